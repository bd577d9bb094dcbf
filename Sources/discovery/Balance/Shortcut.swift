internal import Base

/// A route that the kernel can follow by itself: callers on this machine reach an instance with nobody
/// in between who would look at what they say.
package struct Shortcut: Equatable, Sendable {
    package struct Place: Equatable, Sendable {
        /// Of version 4, as people write it.
        package var address: String
        package var port: UInt16
    }

    /// How callers are told apart.
    enum Order: Equatable, Sendable { case inTurn, byCaller }

    let address: String
    let port: UInt16
    let transport: Frontend.Transport
    let order: Order
    /// Who gets the callers of each slot.
    let slots: [Place]

    /// Nil when the route takes somebody who stands between: it has a term that the kernel does not know, an
    /// address that other machines reach, or instances that IPv4 does not.
    package init?(_ frontend: Frontend, _ backends: [Backend], zone: String?) {
        let parts = frontend.address.split(separator: ":", omittingEmptySubsequences: false)
        guard !frontend.needsRelay, parts.count == 2, let port = UInt16(parts[1]), port > 0,
            let numbers = Shortcut.numbers(parts[0]), numbers[0] == 127,
            (1...Limits.slots).contains(backends.count),
            backends.allSatisfy({ Shortcut.numbers($0.address[...]) != nil })
        else { return nil }
        address = numbers.map(String.init).joined(separator: ".")
        self.port = port
        transport = frontend.transport
        order = frontend.policy == .consistentHash ? .byCaller : .inTurn
        slots = Shortcut.slots(frontend.policy, backends, zone)
    }

    private static func numbers(_ address: Substring) -> [UInt8]? {
        let numbers = address.split(separator: ".", omittingEmptySubsequences: false)
            .compactMap { UInt8($0) }
        return numbers.count == 4 && numbers.map(String.init).joined(separator: ".") == address
            ? numbers : nil
    }

    /// The choices that a relay would make, written down: one for each step of a round, or for each of
    /// many callers.
    private static func slots(
        _ policy: Frontend.Policy, _ backends: [Backend], _ zone: String?
    ) -> [Place] {
        var balancer = Balancer(policy, zone: zone)
        _ = balancer.offer(backends)
        let count =
            policy == .consistentHash ? Limits.callers : round(backends.map { max(1, $0.weight) })
        return (0..<count).compactMap { step in
            let caller = UInt64(step) * (UInt64.max / UInt64(count))
            return balancer.choose(for: caller, at: .zero)
                .map { Place(address: $0.backend.address, port: $0.backend.port) }
        }
    }

    /// Steps until all begins anew.
    private static func round(_ weights: [Int]) -> Int {
        let common = weights.reduce(0) { one, other in
            var (one, other) = (one, other)
            while other > 0 { (one, other) = (other, one % other) }
            return one
        }
        return min(Limits.slots, weights.reduce(0, +) / max(1, common))
    }

    /// By what the kernel finds it; no two have the same.
    var key: String { "\(address) . \(transport.rawValue) . \(port)" }

    var chain: String { "to-\(address)-\(port)-\(transport.rawValue)" }

    /// Sends a caller on.
    var rule: String {
        let match = "meta l4proto \(transport.rawValue) dnat to"
        guard Set(slots.map { "\($0.address):\($0.port)" }).count > 1 else {
            return "\(match) \(slots[0].address):\(slots[0].port)"
        }
        let number = order == .byCaller ? "jhash ip saddr" : "numgen inc"
        let map = slots.enumerated().map { "\($0) : \($1.address) . \($1.port)" }
        return "\(match) \(number) mod \(slots.count) map { \(map.joined(separator: ", ")) }"
    }
}
