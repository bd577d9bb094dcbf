package import Balance

/// The routes that nftables forwards, in the table `ip martlet`, and the commands that keep it current.
///
/// Established connections outlast a change, because the kernel translates only a connection's first
/// packet, and tracks the result.
package struct KernelRouteRules: Equatable, Sendable {
    private var routes: [String: KernelRoute] = [:]
    /// The table that the kernel has; nil if that is unknown.
    private var installed: RuleTable?
    /// Whether this daemon turned on `route_localnet`. An empty chain records that in the table, so
    /// that the daemon knows what to undo after a restart.
    package var ownsRouteLocalnet = false

    /// For each route, the instances to which datagrams may have been sent.
    private var datagramTargets: [String: [KernelRoute.Endpoint]] = [:]
    private var gone: [KernelRoute.Endpoint] = []

    private static let name = "ip martlet"
    private static let marker = RuleTable.Chain(name: "opener", rules: [])

    /// Deletes the table, which also ends the connections that it forwards.
    package static let removal = RuleTable.removal(of: name)
    /// Changes nothing, and succeeds only if the table records `ownsRouteLocalnet`.
    package static let ownershipTest = "flush chain \(name) \(marker.name)"

    package init() {}

    /// With nil, the kernel does not forward the route.
    ///
    /// - Parameter present: the instances that still serve the clients that they have.
    package mutating func set(_ name: String, _ route: KernelRoute?, present: [Backend]) {
        routes[name] = route
        let new = route?.transport == .udp ? route?.slots ?? [] : []
        var targets: [KernelRoute.Endpoint] = []
        for target in (datagramTargets[name] ?? []) + new where !targets.contains(target) {
            targets.append(target)
        }
        let remaining = targets.filter { target in
            present.contains { $0.address == target.address && $0.port == target.port }
        }
        gone += targets.filter { !remaining.contains($0) }
        datagramTargets[name] = remaining.isEmpty ? nil : remaining
    }

    /// Returns the instances that no longer exist. The kernel would send them a client's datagrams for
    /// as long as that keeps sending, so their flows must be deleted once the new rules are installed.
    package mutating func takeGone() -> [KernelRoute.Endpoint] {
        defer { gone = [] }
        return gone
    }

    /// Returns the transaction that brings the kernel up to date, and assumes that it will succeed.
    /// It is nil if nothing has changed.
    package mutating func takeCommands() -> String? {
        let new = table
        guard new != installed else { return nil }
        defer { installed = new }
        return new.commands(replacing: installed)
    }

    /// Call this when the kernel refuses a transaction. The next one replaces the whole table.
    package mutating func forgetInstalled() { installed = nil }

    private var table: RuleTable {
        var byKey: [String: KernelRoute] = [:]
        for (_, route) in routes.sorted(by: { $0.key < $1.key }) { byKey[route.key] = route }
        let sorted = byKey.values.sorted { $0.key < $1.key }
        let chains = sorted.map { RuleTable.Chain(name: $0.chain, rules: [$0.rule]) }
        let map = RuleTable.VerdictMap(
            name: "routes", keyType: "ipv4_addr . inet_proto . inet_service",
            chains: byKey.mapValues(\.chain))
        return RuleTable(
            name: Self.name,
            chains: Self.baseChains + (ownsRouteLocalnet ? [Self.marker] : []) + chains,
            map: map)
    }

    private static let baseChains = [
        // With `route_localnet`, other hosts could otherwise reach loopback addresses.
        RuleTable.Chain(
            name: "strangers", type: "filter hook prerouting priority -300",
            rules: [
                // Containers reach the routes; see the hook container-network.
                "iifname \"podman*\" ip daddr != 127.0.0.0/24 return",
                "iifname != \"lo\" ip daddr 127.0.0.0/8 drop",
            ]),
        RuleTable.Chain(
            name: "callers", type: "nat hook output priority -100",
            rules: [
                // A connection that is older than the table looks new to the kernel.
                "tcp flags & (syn | ack) != syn return",
                "ip daddr . meta l4proto . th dport vmap @routes",
            ]),
        RuleTable.Chain(
            name: "leaving", type: "nat hook postrouting priority 100",
            rules: ["oifname != \"lo\" ip saddr 127.0.0.0/8 masquerade"]),
    ]
}
