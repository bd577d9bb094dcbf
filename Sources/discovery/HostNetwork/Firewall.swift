internal import Base
internal import NetworkModel
internal import UnitFiles
internal import Wire

/// What is open to clients outside the cluster. The rules and their description come from one list.
package struct Firewall: Equatable, Sendable {
    private struct Entry: Equatable {
        /// Nil for all.
        var ports: PortRange?
        var sources: [String] = []
        var reason: String
        var isAutomatic = true
    }

    private let entries: [Entry]
    private let machines: [String]
    private let range: AddressRange?
    private let guardsClusterOnly: Bool
    private let unitsGroup: UInt?
    /// The addresses of the host's own containers, whose published ports stay open.
    private let ownContainers: [String]

    private static let memberPorts: [(UInt16, String)] = [
        (2380, "members that join or change their address (TLS)"),
        (2385, "the CLI: logs, exec and the relay (TLS)"), (2386, "machines that join (TLS)"),
        (2387, "the CLI: updates, also while the other daemons are down (TLS)"),
        (2390, "the store, for the CLI and workers (TLS)"),
    ]
    /// The address from which such a machine calls is shared with others, and may change.
    private static let portsForNAT = [
        ("\(ContainerNetwork.port)/udp", "WireGuard"), ("2385", "TLS"), ("2387", "TLS"),
    ].map { Entry(ports: try! PortRange($0.0), reason: "machines behind NAT (\($0.1))") }
    private static let trustedLinks = ["lo", ContainerNetwork.link, "podman*", "docker0"]

    /// An opening for exactly the ports of SSH, a member, the ingress or a unit limits their sources.
    init(
        _ settings: NetworkSettings, unitPorts: [(unit: String, opening: PortOpening)],
        isIngress: Bool, ingressPorts: [IngressPort] = [], hasPeersBehindNAT: Bool = false,
        machines: [String], range: AddressRange?, unitsGroup: UInt?, ownContainers: [String]
    ) {
        self.ownContainers = ownContainers
        (guardsClusterOnly, self.unitsGroup) = (settings.guardsClusterOnly, unitsGroup)
        let fixed: [(UInt16, String)] =
            [(22, "SSH")] + (settings.isMember ? Firewall.memberPorts : [])
            + (isIngress ? IngressHost.ports.map { ($0, "the ingress") } : [])
        let forwarded = (isIngress ? ingressPorts : []).compactMap(\.port)
        let open =
            fixed.map { Entry(ports: PortRange($0.0), reason: $0.1) }
            + forwarded.map { Entry(ports: $0, reason: "the ingress") }
        let forNAT = (hasPeersBehindNAT ? Firewall.portsForNAT : []).filter { entry in
            !open.contains { $0.ports == entry.ports }
        }
        let needed =
            open + forNAT
            + unitPorts.map { unit, opening in
                Entry(ports: opening.ports, sources: opening.sources, reason: "the unit '\(unit)'")
            }
        let configured = settings.openings.map { opening in
            let reasons = needed.filter { $0.ports == opening.ports }.map(\.reason)
            return Entry(
                ports: opening.ports, sources: opening.sources,
                reason: (reasons + ["the cloud-config"]).joined(separator: "; "), isAutomatic: false
            )
        }
        let replaced = Set(configured.map(\.ports))
        entries = needed.filter { !replaced.contains($0.ports) } + configured
        (self.machines, self.range) = (Set(machines).sorted(), range)
    }

    /// What is open to everyone, apart from SSH and the cluster's own ports.
    var publicPorts: [PortRange] {
        let own =
            [PortRange(22)] + Firewall.memberPorts.map { PortRange($0.0) }
            + Firewall.portsForNAT.map(\.ports)
        return entries.filter { $0.sources.isEmpty && !own.contains($0.ports) }.compactMap(\.ports)
    }

    var openPorts: [OpenPort] {
        let sorted = entries.sorted {
            $0.ports?.numbers.lowerBound ?? .max < $1.ports?.numbers.lowerBound ?? .max
        }
        return [OpenPort(ports: "icmp", reason: "ping, and errors of the network", automatic: true)]
            + sorted.map {
                OpenPort(
                    ports: $0.ports?.description ?? "all", sources: $0.sources, reason: $0.reason,
                    automatic: $0.isAutomatic)
            }
    }

    package var table: RuleTable {
        let trusted = Firewall.trustedLinks.map { "iifname \"\($0)\" accept" }
        let known = "ct state established,related accept"
        let basics = [
            "meta l4proto { icmp, ipv6-icmp } accept", "udp sport 67 udp dport 68 accept",
            "ip6 saddr fe80::/10 udp dport 546 accept",
        ]
        let spoofed = range.map { ["ip daddr \($0) drop", "ip saddr \($0) drop"] } ?? []
        let scope = guardsClusterOnly ? clusterScope : Firewall.machineScope
        return RuleTable(
            name: ContainerNetwork.firewallTable,
            chains: [
                RuleTable.refusal, Firewall.closure, Firewall.metadata,
                .init(name: "admit", rules: admissions),
                .init(
                    name: "guard", type: "filter hook prerouting priority -300",
                    rules: trusted + spoofed),
                .init(
                    name: "input", type: "filter hook input priority -1",
                    rules: [known] + trusted + basics + ["jump admit"] + scope.input),
                .init(
                    name: "forward", type: "filter hook forward priority -1",
                    rules: [known, scope.metadata] + trusted + fullAccess
                        + ["ct status dnat jump admit"] + scope.forward),
                .init(
                    name: "output", type: "filter hook output priority -1",
                    rules: [known] + scope.output),
            ])
    }

    /// The rules that say what is closed, unless it has been admitted.
    private struct Scope {
        var input: [String]
        var forward: [String]
        var metadata: String
        var output: [String] = []
    }

    private static let machineScope = Scope(
        input: ["goto close"], forward: ["goto close"], metadata: "jump metadata",
        output: ["meta skuid != 0 jump metadata"])

    /// nft looks the cgroup up once. Its ID is in the rule, so that a new cgroup makes a new rule.
    private var clusterScope: Scope {
        let limited = entries.filter { !$0.sources.isEmpty }.compactMap(\.ports).map {
            "meta l4proto \($0.transport) ct original proto-dst \($0.span) goto close"
        }
        let listeners = unitsGroup.map {
            "socket cgroupv2 level 2 \"\(ContainerNetwork.unitsGroup)\" goto close comment \"\($0)\""
        }
        let daemons = [
            "tcp dport { 2379, 2380, 2385-2390, 4001 } goto close",
            "udp dport \(ContainerNetwork.port) goto close",
        ]
        let own = ownContainers.compactMap { address in
            AddressFamily(address: address).map { "\($0.rawValue) daddr \(address) accept" }
        }
        let bridges = "\"\(ContainerNetwork.bridges)\""
        return Scope(
            input: daemons + limited + (listeners.map { [$0] } ?? []),
            forward: (limited + own).map { "ct status dnat \($0)" } + [
                "oifname \(bridges) goto close"
            ],
            metadata: "iifname \(bridges) jump metadata")
    }

    /// A reset would end a connection that is older than the kernel's tracking.
    private static let closure = RuleTable.Chain(
        name: "close",
        rules: ["ct state invalid drop", "tcp flags & (syn | ack) != syn drop", "goto refuse"])

    /// A published port has been translated by now, so the connection's original port decides.
    private var admissions: [String] {
        let cluster = AddressFamily.allCases.compactMap { family -> String? in
            let addresses = machines.filter { AddressFamily(address: $0) == family }
            guard !addresses.isEmpty else { return nil }
            return "\(family.rawValue) saddr { \(addresses.joined(separator: ", ")) } "
                + "\(Firewall.reversePath) accept"
        }
        let ports = entries.flatMap { entry -> [String] in
            guard let ports = entry.ports else { return [] }
            let match = "meta l4proto \(ports.transport) ct original proto-dst \(ports.span) accept"
            return entry.sources.isEmpty
                ? [match] : entry.sources.compactMap(Firewall.source).map { "\($0) \(match)" }
        }
        return cluster + fullAccess + ports
    }

    private var fullAccess: [String] {
        entries.filter { $0.ports == nil }.flatMap(\.sources).compactMap(Firewall.source)
            .map { "\($0) \(Firewall.reversePath) accept" }
    }

    /// A private address does not count when it arrives on the public card.
    private static let reversePath = "fib saddr . iif oif exists"

    private static func source(_ range: String) -> String? {
        AddressFamily(range: range).map { "\($0.rawValue) saddr \(range)" }
    }

    /// Some clouds also serve DNS and NTP at these addresses.
    private static let metadata = RuleTable.Chain(
        name: "metadata",
        rules: ["meta l4proto { tcp, udp } th dport 53 return", "udp dport { 67, 123 } return"]
            + AddressFamily.allCases.map { family in
                let ranges = IPAddress.metadataRanges.filter { AddressFamily(range: $0) == family }
                return "\(family.rawValue) daddr { \(ranges.joined(separator: ", ")) } "
                    + "meta l4proto { tcp, udp } goto refuse"
            })
}
