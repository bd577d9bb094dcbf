/// The routes that the kernel follows, in the words of nftables (nft(8)), and what it has to hear when
/// they change. All stands in one table of our own, `ip martlet`.
///
/// Each text is one transaction: callers meet the old routes or the new ones. Who is connected stays so,
/// because the kernel looks at a connection's first packet only, and remembers.
package struct Ruleset: Equatable, Sendable {
    private var wanted: [String: KernelRoute] = [:]
    /// What the kernel has; nil when that is not known.
    private var told: [String: KernelRoute]?
    /// It was us who let addresses 127.0.0.0/8 leave this machine. The table says so to a later life, which
    /// then knows what to undo.
    package var isOpener = false

    /// Whom datagrams were sent to, by route.
    private var heard: [String: [KernelRoute.Endpoint]] = [:]
    private var gone: [KernelRoute.Endpoint] = []

    package init() {}

    /// Nil: callers of the route are not sent on.
    ///
    /// - Parameter present: instances that still answer those who know them.
    package mutating func set(_ route: String, _ shortcut: KernelRoute?, present: [Backend]) {
        wanted[route] = shortcut
        let new = shortcut?.transport == .udp ? shortcut?.slots ?? [] : []
        var places: [KernelRoute.Endpoint] = []
        for place in (heard[route] ?? []) + new where !places.contains(place) {
            places.append(place)
        }
        let left = places.filter { place in
            present.contains { $0.address == place.address && $0.port == place.port }
        }
        gone += places.filter { !left.contains($0) }
        heard[route] = left.isEmpty ? nil : left
    }

    /// Instances that are no more, to whom the kernel would send datagrams as long as their callers do not
    /// fall silent: those are to be forgotten once the kernel has the new rules.
    package mutating func takeGone() -> [KernelRoute.Endpoint] {
        defer { gone = [] }
        return gone
    }

    /// What it takes until the kernel has what is wanted, which it then is taken to have; nil when it has
    /// it already.
    package mutating func next() -> String? {
        var new: [String: KernelRoute] = [:]
        for route in wanted.keys.sorted() { new[wanted[route]!.key] = wanted[route] }
        guard new != told else { return nil }
        let lines =
            told.map { Ruleset.change(from: $0, to: new) }
            ?? Ruleset.frame + (isOpener ? ["add chain \(Ruleset.table) opener"] : [])
            + Ruleset.change(from: [:], to: new)
        told = new
        return lines.joined(separator: "\n")
    }

    /// It did not take the last text, or somebody else has emptied its tables: all is said anew.
    package mutating func isLost() { told = nil }

    /// Ends it. Connections that go this way end, too.
    package static let end = "add table \(table)\ndelete table \(table)"

    private static let table = "ip martlet"

    /// Does nothing. The kernel takes it when its table is of an opener.
    package static let question = "flush chain \(table) opener"

    private static let frame = [
        end,
        "add table \(table)",
        "add map \(table) routes { type ipv4_addr . inet_proto . inet_service : verdict; }",
        // Strangers may not use that addresses of the loopback can pass.
        "add chain \(table) strangers { type filter hook prerouting priority -300; }",
        // Containers reach the routes; see the image's container-network hook.
        "add rule \(table) strangers iifname \"podman*\" ip daddr != 127.0.0.0/24 return",
        "add rule \(table) strangers iifname != \"lo\" ip daddr 127.0.0.0/8 drop",
        "add chain \(table) callers { type nat hook output priority -100; }",
        // A connection from before this table looks new to the kernel, and is none.
        "add rule \(table) callers tcp flags & (syn | ack) != syn return",
        "add rule \(table) callers ip daddr . meta l4proto . th dport vmap @routes",
        "add chain \(table) leaving { type nat hook postrouting priority 100; }",
        "add rule \(table) leaving oifname != \"lo\" ip saddr 127.0.0.0/8 masquerade",
    ]

    private static func change(
        from old: [String: KernelRoute], to new: [String: KernelRoute]
    ) -> [String] {
        let gone = old.keys.filter { new[$0] == nil }.sorted().flatMap { key in
            [
                "delete element \(table) routes { \(key) }",
                "flush chain \(table) \(old[key]!.chain)",
                "delete chain \(table) \(old[key]!.chain)",
            ]
        }
        let changed = new.keys.filter { new[$0] != old[$0] }.sorted().flatMap { key in
            let route = new[key]!
            let isNew = old[key] == nil
            return [
                "\(isNew ? "add" : "flush") chain \(table) \(route.chain)",
                "add rule \(table) \(route.chain) \(route.rule)",
            ] + (isNew ? ["add element \(table) routes { \(key) : goto \(route.chain) }"] : [])
        }
        return gone + changed
    }
}
