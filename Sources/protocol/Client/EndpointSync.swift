internal import Base
internal import EventLoop
internal import RPC
internal import Wire

/// Keeps a client's endpoints in sync with the membership, so that it still reaches the store after
/// all configured members have been replaced.
///
/// It warns when none of the configured endpoints is a member any more, because the program would
/// not find the store after a restart.
package final class EndpointSync {
    private let client: Client
    private let configured: [Address]
    private let onOutdated: (String) -> Void
    private var operation: RetriedCall?
    private var pause: Timer?
    /// The addresses in the last warning; empty while the configuration is current.
    private var reported: Set<String> = []
    /// The highest applied index seen. Older lists, from lagging members, are ignored.
    private var newest: UInt64 = 0
    private var members: [MemberInfo] = []
    private var failover: LocalFailover?
    private var observer: ClusterObserver?
    /// Called when a client that was given only local endpoints can first use the other members.
    package var onFailoverAvailable: () -> Void = {}

    fileprivate init(_ client: Client, _ onOutdated: @escaping (String) -> Void) {
        self.client = client
        self.onOutdated = onOutdated
        configured = client.addresses
        pause = Timer(on: client.loop) { [weak self] _ in self?.follow() }
        failover = LocalFailover(client) { [weak self] in
            self?.updateEndpoints()
            self?.onFailoverAvailable()
        }
        observer = client.onClusterChange { [weak self] _ in self?.newest = 0 }
    }

    fileprivate func follow() {
        operation = client.watchMembers(
            CallPolicy(timeout: nil, rounds: nil),
            onAnswer: { [weak self] in self?.receive($0) },
            then: { [weak self] failure in
                // A client without permission to list members stops trying.
                guard failure != .cancelled, failure.code != .notPermitted else { return }
                self?.pause?.start(after: Limits.reread)
            })
    }

    private func receive(_ list: MemberListResponse) {
        guard list.appliedIndex >= newest else { return }
        newest = list.appliedIndex
        members = list.members
        updateEndpoints()
        verifyFallbacks(at: list.header?.memberID)
        let places = members.flatMap(EndpointSync.addresses)
        let isOutdated = !places.isEmpty && !configured.contains { isMember($0, places) }
        let news = Set(isOutdated ? places.map(\.description) : [])
        guard news != reported else { return }
        reported = news
        if isOutdated { onOutdated(warning(places)) }
    }

    private func updateEndpoints() {
        client.learn(
            EndpointSync.usable(members.flatMap(EndpointSync.addresses), configured),
            fallbacks: failover?.isVerified == true ? fallbacks : [])
    }

    /// The members' addresses that differ in kind from all configured ones, if those are local.
    private var fallbacks: [Address] {
        guard configured.allSatisfy({ !$0.isTCP || $0.isLoopback }) else { return [] }
        let all = members.flatMap(EndpointSync.reachable)
        let usable = EndpointSync.usable(all, configured)
        return all.filter { !usable.contains($0) }
    }

    private func verifyFallbacks(at local: UInt64?) {
        guard members.count > 1, !fallbacks.isEmpty,
            let own = members.first(where: { $0.id == local }),
            let address = EndpointSync.addresses(of: own).first(where: {
                $0.isTCP && !$0.isWildcard
            })
        else { return }
        failover?.verify(address)
    }

    private static func addresses(of member: MemberInfo) -> [Address] {
        member.clientAddresses.compactMap { try? Address($0) }
    }

    /// A member's loopback address is on this machine only if its peers reach it on loopback too.
    static func reachable(_ member: MemberInfo) -> [Address] {
        let isLocal = (try? Address(member.peerAddress))?.isLoopback == true
        return addresses(of: member).filter {
            $0.isTCP && !$0.isWildcard && (isLocal || !$0.isLoopback)
        }
    }

    private func warning(_ places: [Address]) -> String {
        let (old, new) = (EndpointSync.list(configured), EndpointSync.list(places))
        return "the configured endpoints '\(old)' are no longer store members; using "
            + "'\(new)'. Update the configuration, or the store will be unreachable after a restart"
    }

    private static func list(_ addresses: [Address]) -> String {
        addresses.map(\.description).joined(separator: ",")
    }

    /// A unix socket or a host name cannot be compared, and is assumed to be a member.
    private func isMember(_ address: Address, _ places: [Address]) -> Bool {
        guard case .host(let host, _) = address, !host.utf8.contains(where: EndpointSync.isLetter)
        else { return true }
        return places.contains(address) || places.contains(where: \.isWildcard)
    }

    private static func isLetter(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20)
    }

    /// Uses remote addresses only if one was configured, because they may need TLS. Likewise for
    /// loopback addresses, which may be those of another machine.
    static func usable(_ places: [Address], _ given: [Address]) -> [Address] {
        let calls = { (isLoopback: Bool) in
            given.contains { if case .host = $0 { $0.isLoopback == isLoopback } else { false } }
        }
        let (callsHere, callsAbroad) = (calls(true), calls(false))
        return places.filter { !$0.isWildcard && ($0.isLoopback ? callsHere : callsAbroad) }
    }

    /// Replaces the connections to other machines. Those from an address that this machine has lost
    /// would stay silent until a ping times out.
    package func reconnect() {
        for address in client.addresses where !address.isLoopback {
            guard let channel = client.channels[address] else { continue }
            client.down(channel, "this machine's address has changed")
            channel.close()
        }
    }

    package func close() {
        operation?.cancel()
        pause?.close()
        failover?.close()
        observer?.cancel()
    }
}

extension Address {
    fileprivate var isTCP: Bool { if case .host = self { true } else { false } }
}

extension Client {
    /// Keeps the endpoints in sync with the membership until closed. `onOutdated` gets a
    /// warning when none of the configured addresses is a member's any more.
    package func syncEndpoints(onOutdated: @escaping (String) -> Void) -> EndpointSync {
        let sync = EndpointSync(self, onOutdated)
        sync.follow()
        return sync
    }
}
