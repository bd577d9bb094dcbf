internal import Base
internal import Client
package import EventLoop
package import Wire

/// The addresses to which a member relays: Martlet's ports on the cluster's machines.
///
/// A worker reports its own addresses, so it never chooses a port, a DNS name, or an address that
/// has a local meaning on the member.
package struct TunnelTargets: Equatable, Sendable {
    /// The prefixes of the records that `add` understands.
    package static let prefixes = [SystemKeys.identities, SystemKeys.machines]

    private var addresses: Set<Address> = []

    package init() {}

    package func contains(_ address: Address) -> Bool { addresses.contains(address) }

    package mutating func add(_ member: MemberInfo) {
        let stores = member.clientAddresses.compactMap { try? Address($0) }
        addresses.formUnion(stores.filter { !$0.isLoopback && !$0.isWildcard })
        for text in member.clientAddresses + [member.peerAddress] {
            add((try? Address(text))?.hostName, ports: Self.machinePorts + [Limits.joinPort])
        }
    }

    /// An identity outlives its machine's record, and a machine that was set up by hand has none.
    package mutating func add(_ pair: KeyValue) {
        if pair.key.starts(with: SystemKeys.identities) {
            let identity = try? JSON(parsing: pair.value)
            let more = identity?["role"]?.text == "member" ? [Limits.joinPort] : []
            for host in identity?["addresses"]?.items ?? [] {
                add(host.text, ports: Self.machinePorts + more)
            }
        } else if let record = try? MachineRecord(decoding: pair.value.span) {
            add(record.address, ports: Self.machinePorts)
            add((try? Address(record.listen))?.hostName, ports: Self.machinePorts)
        }
    }

    private static let machinePorts = [Limits.schedulerPort, Limits.updatePort]

    private mutating func add(_ host: String?, ports: [UInt16]) {
        guard let host, Self.isRoutable(host) else { return }
        addresses.formUnion(ports.map { .host(host, port: $0) })
    }

    /// It is false for names, and for wildcard, loopback, link-local, mapped and multicast addresses.
    private static func isRoutable(_ host: String) -> Bool {
        guard let octets = SocketAddress(literal: host, port: 0)?.octets else { return false }
        guard octets.count == 4 else { return (1..<0xFE).contains(octets[0]) }
        return (1..<224).contains(octets[0]) && octets[0] != 127
            && !octets.starts(with: [169, 254])
    }
}

extension Address {
    var hostName: String? { if case .host(let host, _) = self { host } else { nil } }
}
