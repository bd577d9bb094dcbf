package import Base

/// The nftables table that silences an exclusive unit when its lock runs out.
///
/// The unit's packets pass while a set has elements, and the kernel expires those by itself. So a unit
/// that was frozen together with systemd answers nobody in the moment before its timer stops it.
package struct FenceGate: Equatable, Sendable {
    /// How the kernel recognises the unit's packets.
    package enum Source: Equatable, Sendable {
        /// A container's address. The bridge also sees what goes to other containers of this machine.
        case address(String)
        /// The path of a control group that exists, for the sockets in the host's network.
        case controlGroup(String)
    }

    /// The table's family and name.
    package let table: String
    private let source: Source

    package init(of unit: String, _ source: Source) {
        let family = if case .address = source { "bridge" } else { "inet" }
        table = "\(family) martlet-fence-\(Hex.id(Hash64.of(Array(unit.utf8))))"
        self.source = source
    }

    /// One transaction for nft(8), which does not depend on what the kernel has.
    package func script(until end: Instant, at time: Time) -> String {
        let now = time.now
        let (hook, rules) = filter
        // A timeout of 0 would never expire.
        let left = end > now ? end.since(now).nanoseconds / 1_000_000 : 0
        let elements = "{ ip timeout \(left)ms, ip6 timeout \(left)ms }"
        var lines = [
            "add table \(table)", "add set \(table) held { type ether_type; flags timeout; }",
            "add chain \(table) gate { type filter hook \(hook) priority 0; }",
            "flush chain \(table) gate", "flush set \(table) held",
        ]
        if left >= Limits.shortestGate { lines.append("add element \(table) held \(elements)") }
        // The wall clock may jump, but it also covers a suspend, and a freeze before nft has run.
        let second = (time.wall / 1_000_000 + left) / 1_000 + 1
        let passes = [
            "meta protocol @held meta time < \(second) accept", "tcp flags & rst == rst accept",
        ]
        lines += (passes + rules).map { "add rule \(table) gate \($0)" }
        return lines.joined(separator: "\n") + "\n"
    }

    package static func removal(of table: String) -> String {
        "add table \(table)\ndelete table \(table)\n"
    }

    private var filter: (hook: String, rules: [String]) {
        switch source {
        case .address(let address): return ("prerouting", ["ip saddr \(address) drop"])
        case .controlGroup(let path):
            let parts = path.split(separator: "/")
            let match = "socket cgroupv2 level \(parts.count) \"\(parts.joined(separator: "/"))\""
            // A socket outlives its process, and would send a dropped answer again later.
            return ("output", ["\(match) meta l4proto tcp reject with tcp reset", "\(match) drop"])
        }
    }
}
