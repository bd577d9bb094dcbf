internal import Base
internal import EventLoop
internal import Wire

/// Where the members are, for as long as they are followed: a client that was told of three keeps the store
/// when all three were replaced.
///
/// Picture the secretary's telephone book. She corrects it whenever a branch moves, and says so when not one
/// of the numbers that she was given at the beginning is a branch's any more: with those alone, she would
/// find nobody tomorrow.
package final class AddressBook {
    private let client: Client
    private let given: [Address]
    private let onOutdated: (String) -> Void
    private var errand: Errand?
    private var pause: Timer?
    /// Where the members are, as it was said last; empty while there is no need to.
    private var told: Set<String> = []
    /// Members may lag: what an older entry of the log says is passed over.
    private var newest: UInt64 = 0

    fileprivate init(_ client: Client, _ onOutdated: @escaping (String) -> Void) {
        self.client = client
        self.onOutdated = onOutdated
        given = client.addresses
        pause = Timer(on: client.loop) { [weak self] _ in self?.follow() }
    }

    fileprivate func follow() {
        errand = client.watchMembers(
            Patience(timeout: nil, rounds: nil),
            onAnswer: { [weak self] in self?.hear($0) },
            then: { [weak self] failure in
                // Who may not know the members does not learn of them.
                guard failure != .cancelled, failure.code != .notPermitted else { return }
                self?.pause?.start(after: Limits.reread)
            })
    }

    private func hear(_ list: MemberListResponse) {
        guard list.appliedIndex >= newest else { return }
        newest = list.appliedIndex
        let places = list.members.flatMap(\.clientAddresses).compactMap { try? Address($0) }
        client.learn(AddressBook.usable(places, given))
        let isOutdated = !places.isEmpty && !given.contains { isMember($0, places) }
        let news = Set(isOutdated ? places.map(\.description) : [])
        guard news != told else { return }
        told = news
        if isOutdated { onOutdated(words(places)) }
    }

    private func words(_ places: [Address]) -> String {
        let (old, new) = (AddressBook.list(given), AddressBook.list(places))
        return "no member of the store is reached at '\(old)' any more. This program goes on with "
            + "'\(new)': write that in its place, or it finds nobody when it starts again"
    }

    private static func list(_ addresses: [Address]) -> String {
        addresses.map(\.description).joined(separator: ",")
    }

    /// A socket's path and a host's name say nothing of who is there.
    private func isMember(_ address: Address, _ places: [Address]) -> Bool {
        guard case .host(let host, _) = address, !host.utf8.contains(where: AddressBook.isLetter)
        else { return true }
        return places.contains(address) || places.contains(where: \.isWildcard)
    }

    private static func isLetter(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20)
    }

    /// Nobody is called further away than this client was sent: what goes over the network may have to be
    /// secret there. And what a member of another machine calls its loopback is not ours.
    static func usable(_ places: [Address], _ given: [Address]) -> [Address] {
        let calls = { (isLoopback: Bool) in
            given.contains { if case .host = $0 { $0.isLoopback == isLoopback } else { false } }
        }
        let (callsHere, callsAbroad) = (calls(true), calls(false))
        return places.filter { !$0.isWildcard && ($0.isLoopback ? callsHere : callsAbroad) }
    }

    package func close() {
        errand?.cancel()
        pause?.close()
    }
}

extension Client {
    /// Follows the members to wherever they move, until it is closed. `onOutdated` gets a line for people
    /// when none of the addresses that the client was made with is a member's any more.
    package func keepAddressBook(onOutdated: @escaping (String) -> Void) -> AddressBook {
        let book = AddressBook(self, onOutdated)
        book.follow()
        return book
    }
}
