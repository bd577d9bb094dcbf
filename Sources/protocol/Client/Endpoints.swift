package import Base
package import EventLoop
internal import RPC

/// Chooses the member to use.
///
/// It keeps using one endpoint until that fails, and then tries the next. Failed endpoints are
/// retried with exponential backoff. Unix sockets and loopback addresses are preferred.
package struct Endpoints: Equatable, Sendable {
    private struct Entry: Equatable, Sendable {
        var address: Address
        /// The store told of it; the others were given, and stay.
        var isLearnt = false
        /// It is learnt, and may refuse a client that the configured endpoints accept.
        var isFallback = false
        var failures = 0
        var notBefore = Instant.zero
        var why: String?
    }

    private var entries: [Entry]
    private var generator: SeededGenerator

    package init(_ addresses: [Address], generator: SeededGenerator) {
        precondition(!addresses.isEmpty, "a client needs somewhere to call")
        precondition(addresses.count <= Limits.endpoints, "too many endpoints")
        var unique: [Address] = []
        for address in addresses where !unique.contains(address) { unique.append(address) }
        entries = (0...2).flatMap { distance in
            unique.filter { Endpoints.distance(to: $0) == distance }.map { Entry(address: $0) }
        }
        self.generator = generator
    }

    /// 0 for a unix socket, 1 for loopback, 2 for all else.
    private static func distance(to address: Address) -> Int {
        switch address {
        case .unix: 0
        case .host: address.isLoopback ? 1 : 2
        }
    }

    package var addresses: [Address] { entries.map(\.address) }

    var count: Int { entries.count }

    /// Replaces the endpoints that were learnt before.
    package mutating func learn(_ addresses: [Address], fallbacks: [Address] = []) {
        let all = addresses + fallbacks
        entries.removeAll { $0.isLearnt && !all.contains($0.address) }
        for address in all where !self.addresses.contains(address) {
            guard entries.count < Limits.endpoints else { return }
            entries.append(
                Entry(address: address, isLearnt: true, isFallback: !addresses.contains(address)))
        }
    }

    package func isFallback(_ address: Address) -> Bool {
        entries.contains { $0.isFallback && $0.address == address }
    }

    /// The preferred endpoint, if it is on this machine and another is used in its place.
    package var failedLocal: Address? {
        guard let first = entries.first, Endpoints.distance(to: first.address) < 2,
            first.failures > 0, entries.contains(where: { $0.failures == 0 })
        else { return nil }
        return first.address
    }

    /// Where to go next, and when that is at the earliest. Those that failed come after those that
    /// did not; of those, the one whose pause ends first.
    package func choice(at now: Instant) -> (address: Address, at: Instant) {
        if let open = entries.first(where: { $0.failures == 0 }) { return (open.address, now) }
        let first = entries.min { $0.notBefore < $1.notBefore }!
        return (first.address, max(now, first.notBefore))
    }

    package var reasons: [ClientFailure.Unreached] {
        entries.compactMap { entry in entry.why.map { .init(entry.address, $0) } }
    }

    /// Takes it out of service for a pause: its own, or the given one. A thousand calls that fail
    /// together count once.
    package mutating func failed(
        _ address: Address, _ why: String, pause: Instant.Span? = nil, at now: Instant
    ) {
        guard let index = entries.firstIndex(where: { $0.address == address }),
            entries[index].failures == 0 || entries[index].notBefore <= now
        else { return }
        let isNear = Endpoints.distance(to: address) < 2
        let pause =
            pause
            ?? Endpoints.pause(
                after: entries[index].failures,
                atMost: isNear ? Limits.longestPauseNearby : Limits.longestPause, &generator)
        entries[index].failures += 1
        entries[index].notBefore = now + pause
        entries[index].why = why
    }

    package mutating func served(_ address: Address) {
        guard let index = entries.firstIndex(where: { $0.address == address }) else { return }
        entries[index].failures = 0
        entries[index].notBefore = .zero
        entries[index].why = nil
    }

    /// Doubles with every failure; the second half of it is left to chance, so that a thousand
    /// clients of one member do not come back all at once.
    package static func pause(
        after failures: Int, atMost longest: Instant.Span = Limits.longestPause,
        _ generator: inout SeededGenerator
    ) -> Instant.Span {
        let doubled = Limits.shortestPause.nanoseconds << UInt64(min(failures, 20))
        return Backoff.jittered(min(Instant.Span(nanoseconds: doubled), longest), &generator)
    }
}
