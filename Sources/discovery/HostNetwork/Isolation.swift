internal import NetworkModel
internal import UnitFiles
internal import Wire

/// The rules that keep this machine's containers within their networks.
///
/// Each connection is judged on the client's machine, which alone knows the true source, and which
/// knows a container before it starts. The bridge's table ties each port to its container's addresses,
/// and judges the frames between two ports. The other table judges all that is routed, and knows the
/// client by its MAC address, for IPv4 and IPv6 alike.
///
/// While isolation is off, the same rules refuse only what comes from or goes to an isolated project.
/// They note what else they would; see `Crossings`.
package struct Isolation {
    private struct Port {
        let link: LocalContainer.Link
        let networks: UnitNetworks
        let isIsolated: Bool
    }

    package let isOn: Bool
    /// Those that are isolated although it is off.
    private let projects: Set<String>
    private let range: AddressRange
    /// The names of those whose containers it judges.
    private let bridges: String
    private let ports: [Port]
    private let destinations: Destinations

    /// A connection with this bit in its mark has been judged. One from before is judged at its next packet.
    private static let mark = "0x8000000"

    init(
        _ containers: [LocalContainer], _ destinations: Destinations, isOn: Bool,
        projects: Set<String>, bridges: String
    ) {
        (self.projects, self.bridges) = (isOn ? [] : projects, bridges)
        (self.isOn, self.destinations, range) = (isOn, destinations, destinations.range)
        let all = containers.flatMap { container in
            let isIsolated = isOn || projects.contains(ServiceID.namespace(of: container.unit))
            return container.links.map {
                ($0.index, Port(link: $0, networks: container.networks, isIsolated: isIsolated))
            }
        }
        ports = Dictionary(all) { _, last in last }.sorted { $0.key < $1.key }.map(\.value)
    }

    package var refusesAny: Bool { isOn || !projects.isEmpty }

    /// The links that the rules know.
    package var links: [Int64] { ports.map(\.link.index) }

    /// Only the networks that have a container here get rules.
    private var networks: [(name: String, members: [LocalContainer.Link])] {
        var members: [String: [LocalContainer.Link]] = [:]
        for port in ports {
            for name in port.networks.names { members[name, default: []].append(port.link) }
        }
        return members.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    private static func set(_ elements: [String]) -> String {
        "{ \(Set(elements).sorted().joined(separator: ", ")) }"
    }

    /// One rule for each family that has an address.
    private static func rules(_ addresses: [String], _ rule: (String, _ set: String) -> String)
        -> [String]
    {
        AddressFamily.allCases.compactMap { family in
            let own = addresses.filter { $0.contains(":") == (family == .ipv6) }
            return own.isEmpty ? nil : rule(family.rawValue, set(own))
        }
    }

    // MARK: What is routed

    package var routedTable: RuleTable {
        let clients = ports.map { ($0.link.mac, "from-\($0.link.index)") }
        return RuleTable(
            name: ContainerNetwork.isolationTable,
            chains: entrances + verdicts + [clusterAPIs, publicPorts, outside]
                + networks.map { network($0.name, $0.members) } + ports.map(client),
            sets: Crossings.routedSets,
            map: .init(
                name: "clients", keyType: "ether_addr",
                chains: Dictionary(clients) { _, last in last }))
    }

    /// A service's address is judged before it is translated, and any other afterwards.
    private var entrances: [RuleTable.Chain] {
        let known = [
            "iifname != \"\(bridges)\" accept", "ct mark & \(Isolation.mark) != 0 accept",
            "ct direction reply accept",
        ]
        let basics = [
            "meta l4proto { icmp, ipv6-icmp } accept",
            "ip daddr 127.0.0.1 meta l4proto { tcp, udp } th dport 53 accept",
        ]
        let judge = [
            "ct state related accept", "ct state invalid \(isOn ? "drop" : "accept")",
            "ether saddr vmap @clients", isOn ? "goto refuse" : "accept",
        ]
        // With br_netfilter, neighbour discovery on the bridge comes here, and a reset would not be
        // translated back to the service's address.
        let neighbours =
            "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } ip6 hoplimit 255 accept"
        let services = ["meta nfproto != ipv4 accept", "ip daddr != \(range.serviceRange) accept"]
        return [
            .init(
                name: "services", type: "filter hook prerouting priority -150",
                rules: services + known + judge),
            .init(
                name: "forward", type: "filter hook forward priority -3",
                rules: known + [neighbours] + judge),
            .init(
                name: "input", type: "filter hook input priority -3", rules: known + basics + judge),
        ]
    }

    private var verdicts: [RuleTable.Chain] {
        [
            RuleTable.refusal,
            .init(name: "admit", rules: ["ct mark set ct mark | \(Isolation.mark) accept"]),
            .init(
                name: "deny",
                rules: isOn ? ["goto refuse"] : projectRules + Crossings.routedRules + ["accept"]),
        ]
    }

    private var isolatedLinks: [LocalContainer.Link] { ports.filter(\.isIsolated).map(\.link) }

    private var projectRules: [String] {
        let (local, found) = (isolatedLinks, destinations.members(ofProjects: projects))
        let clients =
            local.isEmpty ? [] : ["ether saddr \(Isolation.set(local.map(\.mac))) goto refuse"]
        return clients + rules(to: found, local, "goto refuse")
    }

    private func client(_ port: Port) -> RuleTable.Chain {
        RuleTable.Chain(
            name: "from-\(port.link.index)",
            rules: port.networks.names.map { "jump net-\($0)" }
                + ["ct original ip daddr \(range.serviceRange) goto deny"]
                + (port.networks.usesClusterAPIs ? ["jump cluster-apis"] : [])
                + [port.networks.isInternal ? "goto deny" : "goto outside"])
    }

    private func network(_ name: String, _ members: [LocalContainer.Link]) -> RuleTable.Chain {
        RuleTable.Chain(
            name: "net-\(name)",
            rules: rules(to: destinations.members(of: name), members, "goto admit"))
    }

    private func rules(
        to found: Destinations.Members, _ members: [LocalContainer.Link], _ verdict: String
    ) -> [String] {
        // With br_netfilter, what stays on the bridge comes here too.
        let local = members.flatMap { $0.addresses + [$0.linkLocalAddress] }
        let hostPorts = Set(found.hostPorts.map(\.port.transport)).sorted().flatMap { transport in
            AddressFamily.allCases.compactMap { family -> String? in
                let own = found.hostPorts.filter {
                    $0.port.transport == transport && AddressFamily(address: $0.address) == family
                }.map { "\($0.address) . \($0.port.span)" }
                return own.isEmpty
                    ? nil
                    : "meta l4proto \(transport) ct original \(family.rawValue) daddr . "
                        + "ct original proto-dst \(Isolation.set(own)) \(verdict)"
            }
        }
        return Isolation.rules(found.services) { "ct original \($0) daddr \($1) \(verdict)" }
            + Isolation.rules(found.containers + local) { "\($0) daddr \($1) \(verdict)" }
            + hostPorts
    }

    private func toMachines(_ verdict: String) -> [String] {
        Isolation.rules(destinations.machines.flatMap(\.addresses)) {
            "ct original \($0) daddr \($1) \(verdict)"
        }
    }

    /// The host ports that the agents allocate lead to containers, and so are not among the APIs.
    private var clusterAPIs: RuleTable.Chain {
        let allocated = "\(HostPorts.range.lowerBound)-\(HostPorts.range.upperBound)"
        return RuleTable.Chain(
            name: "cluster-apis",
            rules: ["ct original ip daddr 127.0.0.0/8 goto admit"]
                + ["tcp", "udp"].map {
                    "meta l4proto \($0) ct original proto-dst \(allocated) return"
                }
                + toMachines("goto admit") + ["fib daddr type local goto admit"])
    }

    private var publicPorts: RuleTable.Chain {
        var addresses: [PortRange: [String]] = [:]
        for machine in destinations.machines {
            for port in machine.publicPorts { addresses[port, default: []] += machine.addresses }
        }
        let open = addresses.sorted { $0.key.description < $1.key.description }.flatMap {
            port, all in
            Isolation.rules(all) {
                "meta l4proto \(port.transport) ct original proto-dst \(port.span) "
                    + "ct original \($0) daddr \($1) goto admit"
            }
        }
        return RuleTable.Chain(
            name: "public", rules: open + ["meta l4proto { icmp, ipv6-icmp } accept", "goto deny"])
    }

    private var outside: RuleTable.Chain {
        let inside = [
            "ct original ip daddr 127.0.0.0/8", "ip daddr \(range)", "ip6 daddr fe80::/10",
            "oifname \"podman*\"", "fib daddr type != unicast",
        ]
        return RuleTable.Chain(
            name: "outside",
            rules: toMachines("goto public") + inside.map { "\($0) goto deny" } + ["goto admit"])
    }

    // MARK: The bridge

    /// It needs no connection tracking, because two containers share a network or do not.
    package var bridgeTable: RuleTable {
        let strangers = ["ip saddr", "ip daddr", "arp saddr ip"].map { "\($0) \(range) drop" }
        let neighbours = networks.map { name, members in
            RuleTable.Chain(
                name: "net-\(name)",
                rules: ["ether daddr \(Isolation.set(members.map(\.mac))) accept"])
        }
        let entrance = RuleTable.Chain(
            name: "prerouting", type: "filter hook prerouting priority -200",
            rules: ["iif vmap @ports"] + (isOn ? strangers : []))
        let chains = ports.map {
            RuleTable.Chain(name: "from-\($0.link.index)", rules: bridgeRules($0))
        }
        return RuleTable(
            name: ContainerNetwork.bridgeTable, chains: [entrance] + neighbours + chains,
            sets: Crossings.bridgeSets,
            map: .init(
                name: "ports", keyType: "iface_index",
                chains: Dictionary(uniqueKeysWithValues: links.map { ("\($0)", "from-\($0)") })))
    }

    private func bridgeRules(_ port: Port) -> [String] {
        let link = port.link
        // Any other bridge is a podman network of the operator's.
        guard
            let address = link.addresses.compactMap({ IPv4Address($0) }).first(
                where: range.contains)
        else { return ["accept"] }
        let shared = port.networks.names.map { "jump net-\($0)" }
        guard port.isIsolated else {
            let isolated = isolatedLinks.map(\.mac)
            let refusal =
                isolated.isEmpty
                ? [] : ["ether type != arp ether daddr \(Isolation.set(isolated)) drop"]
            return ["meta pkttype != other accept"] + shared + refusal + Crossings.bridgeRules + [
                "accept"
            ]
        }
        let own = Isolation.set(
            link.addresses.filter { $0.contains(":") } + [link.linkLocalAddress])
        return [
            "ether saddr != \(link.mac) drop", "ip saddr != \(address) drop",
            "arp saddr ip \(address) accept", "ether type != { ip, ip6 } drop",
            "ip6 saddr != \(own) drop", "icmpv6 type { nd-router-advert, nd-redirect } drop",
            "icmpv6 type nd-neighbor-advert icmpv6 taddr != \(own) drop",
            "meta pkttype host accept",
        ] + shared + ["icmpv6 type nd-neighbor-solicit accept", "drop"]
    }
}
