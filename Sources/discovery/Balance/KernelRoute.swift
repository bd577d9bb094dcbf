internal import Base

/// A route that nftables forwards with DNAT, so that local clients reach an instance without the
/// proxy.
package struct KernelRoute: Equatable, Sendable {
    package struct Endpoint: Equatable, Sendable {
        /// An IPv4 address in dotted form.
        package var address: String
        package var port: UInt16
    }

    /// How a connection is mapped to a slot.
    enum Distribution: Equatable, Sendable { case roundRobin, sourceHash }

    let address: String
    let port: UInt16
    package let transport: Frontend.Transport
    let distribution: Distribution
    /// The backend of each slot.
    package let slots: [Endpoint]

    /// Nil if the route needs the proxy: it has an option that nftables cannot implement, an
    /// address outside 127.0.0.0/8, no backends or too many, or a backend that is not IPv4.
    package init?(_ frontend: Frontend, _ backends: [Backend], zone: String?) {
        let parts = frontend.address.split(separator: ":", omittingEmptySubsequences: false)
        guard !frontend.needsProxy, parts.count == 2, let port = UInt16(parts[1]), port > 0,
            let numbers = IPAddress.octets(ofIPv4: parts[0]), numbers[0] == 127,
            (1...Limits.slots).contains(backends.count),
            backends.allSatisfy({ IPAddress.octets(ofIPv4: $0.address[...]) != nil })
        else { return nil }
        address = numbers.map(String.init).joined(separator: ".")
        self.port = port
        transport = frontend.transport
        distribution = frontend.policy == .consistentHash ? .sourceHash : .roundRobin
        slots = KernelRoute.slots(frontend.policy, backends, zone)
    }

    /// Precomputes the balancer's choices: one per step of a round-robin cycle, or per hash bucket.
    private static func slots(
        _ policy: Frontend.Policy, _ backends: [Backend], _ zone: String?
    ) -> [Endpoint] {
        var balancer = Balancer(policy, zone: zone)
        _ = balancer.setBackends(backends)
        let count =
            policy == .consistentHash
            ? Limits.callers : cycleLength(backends.map { max(1, $0.weight) })
        return (0..<count).compactMap { step in
            let caller = UInt64(step) * (UInt64.max / UInt64(count))
            return balancer.choose(for: caller, at: .zero)
                .map { Endpoint(address: $0.backend.address, port: $0.backend.port) }
        }
    }

    /// The length of a weighted round-robin cycle.
    private static func cycleLength(_ weights: [Int]) -> Int {
        let common = weights.reduce(0) { one, other in
            var (one, other) = (one, other)
            while other > 0 { (one, other) = (other, one % other) }
            return one
        }
        return min(Limits.slots, weights.reduce(0, +) / max(1, common))
    }

    /// The route's unique key in the nftables map.
    package var key: String { "\(address) . \(transport.rawValue) . \(port)" }

    package var chain: String { "to-\(address)-\(port)-\(transport.rawValue)" }

    /// The DNAT rule.
    package var rule: String {
        let match = "meta l4proto \(transport.rawValue) dnat to"
        guard Set(slots.map { "\($0.address):\($0.port)" }).count > 1 else {
            return "\(match) \(slots[0].address):\(slots[0].port)"
        }
        let number = distribution == .sourceHash ? "jhash ip saddr" : "numgen inc"
        let map = slots.enumerated().map { "\($0) : \($1.address) . \($1.port)" }
        return "\(match) \(number) mod \(slots.count) map { \(map.joined(separator: ", ")) }"
    }
}
