internal import Balance
internal import Catalog
internal import NetworkModel
internal import UnitFiles
internal import Wire

/// The rules that balance each service's address over its instances.
package struct ServiceForwarding {
    private struct Target {
        var instance: Instance
        var endpoint: NetworkPlan.Endpoint
    }

    package private(set) var datagrams: DatagramRoutes
    private var services: [(address: IPv4Address, rules: [String])] = []
    /// The UDP ports of the ingress that have an instance. haproxy serves those of TCP.
    private var ingressPorts: [(port: UInt16, targets: [Target])] = []
    private let records: NetworkRecords
    private let tunnel: WireGuardLink
    private let facts: HostFacts

    init(
        _ records: NetworkRecords, _ tunnel: WireGuardLink, _ facts: HostFacts,
        avoiding: Set<String>
    ) {
        (self.records, self.tunnel, self.facts) = (records, tunnel, facts)
        datagrams = DatagramRoutes(
            serviceRange: tunnel.range.serviceRange,
            silentSubnets: avoiding.sorted().compactMap(records.plan.subnet(of:)), facts)
        let lost = records.lostInstances
        var targets: [IPv4Address: [Target]] = [:]
        for id in records.plan.services.keys.sorted() {
            guard let address = records.plan.address(of: id) else { continue }
            let chosen = self.targets(of: id, lost, avoiding)
            let priority = chosen.map(\.instance.priority).min()
            targets[address, default: []] += chosen.filter { $0.instance.priority == priority }
            for target in chosen { datagrams.add(target.endpoint, to: address) }
        }
        services = targets.keys.sorted().map { ($0, ServiceForwarding.rules(targets[$0]!)) }
        guard let head = records.plan.ingress, head.machines.contains(records.machine) else {
            return
        }
        for entry in head.ports { forward(entry, lost, avoiding) }
    }

    private func targets(of id: ServiceID, _ lost: [ServiceID: [Instance]], _ avoiding: Set<String>)
        -> [Target]
    {
        let candidates = records.routable(id) ?? lost[id] ?? []
        let reachable = candidates.filter { !avoiding.contains($0.machine) }
        return (reachable.isEmpty ? records.catalog[id].routable : reachable).compactMap(target)
    }

    private mutating func forward(
        _ entry: IngressPort, _ lost: [ServiceID: [Instance]], _ avoiding: Set<String>
    ) {
        guard let port = entry.port, port.isUDP else { return }
        let all = entry.targets.flatMap { wanted in
            targets(of: ServiceID(namespace: entry.namespace, name: wanted.service), lost, avoiding)
                .filter { target in
                    let instance = target.instance
                    return instance.transport == .udp
                        && [0, instance.port, instance.containerPort].contains(wanted.port)
                }
        }.map(direct)
        let priority = all.map(\.instance.priority).min()
        datagrams.forward(port.numbers.lowerBound, to: all.map(\.endpoint))
        guard !all.isEmpty else { return }
        ingressPorts.append(
            (port.numbers.lowerBound, all.filter { $0.instance.priority == priority }))
    }

    /// Through the tunnel, a program that listens on all addresses of another machine would answer
    /// from an address that was not asked. These datagrams have crossed the open network anyway.
    private func direct(_ target: Target) -> Target {
        let instance = target.instance
        guard !target.endpoint.isContainer, instance.machine != records.machine,
            instance.address == records.plan.peers[instance.machine]?.address,
            IPv4Address(instance.address) != nil
        else { return target }
        return Target(instance: instance, endpoint: .init(instance.address, instance.port))
    }

    /// The loopback and the gateway stay the machine's own, because containers find their DNS there.
    private var ingressRules: [String] {
        ingressPorts.map { port, targets in
            "udp dport \(port) ip daddr != { 127.0.0.0/8, \(tunnel.range) } fib daddr type local "
                + "dnat ip addr . port to "
                + ServiceForwarding.choice(targets) { "\($0.address) . \($0.port)" }
        }
    }

    /// An instance on this machine's bridge sees a client from outside as it is. Otherwise the answer
    /// would not pass this machine again.
    private var ingressSources: [String] {
        ingressPorts.flatMap { port, _ in
            ["ip saddr \(tunnel.subnet)", "ip daddr != \(tunnel.range)"].map {
                "meta l4proto udp ct status dnat ct original proto-dst \(port) \($0) "
                    + "oifname != { \"\(ContainerNetwork.link)\", \"lo\" } masquerade"
            }
        }
    }

    /// A connection is translated once on each machine, so a local published port is skipped.
    private func target(_ instance: Instance) -> Target? {
        guard var endpoint = records.plan.endpoint(of: instance, from: records.machine) else {
            return nil
        }
        let port = PortRange(endpoint.port, isUDP: instance.transport == .udp)
        if !endpoint.isContainer, instance.machine == records.machine,
            facts.mtus[instance.address] != nil,
            let container = facts.published.first(where: { $0.port == port })?.container
        {
            endpoint = container
        }
        guard IPv4Address(endpoint.address)?.isLoopback == false else { return nil }
        return Target(instance: instance, endpoint: endpoint)
    }

    private static func rules(_ targets: [Target]) -> [String] {
        var (ports, byPort) = ([PortRange](), [PortRange: [Target]]())
        for target in targets {
            for number in target.instance.servicePorts {
                let port = PortRange(number, isUDP: target.instance.transport == .udp)
                if byPort[port] == nil { ports.append(port) }
                byPort[port, default: []].append(target)
            }
        }
        var seen: Set<String> = []
        let containers = targets.filter {
            $0.endpoint.isContainer && seen.insert($0.endpoint.address).inserted
        }
        return ports.map { port in
            let count = port.isUDP ? "" : ConnectionCounts.statement + " "
            return "\(port.transport) dport \(port.span) \(count)dnat ip addr . port to "
                + choice(byPort[port]!) { "\($0.address) . \($0.port)" }
        } + (containers.isEmpty ? [] : ["dnat to " + choice(containers, \.address)])
    }

    /// Instances of equal weight take turns. Otherwise each has an interval of random numbers.
    private static func choice(_ targets: [Target], _ value: (NetworkPlan.Endpoint) -> String)
        -> String
    {
        let weights = targets.map { Backend($0.instance).weight }
        let isEven = weights.allSatisfy { $0 == weights[0] }
        var (total, entries) = (0, [String]())
        for (target, weight) in zip(targets, weights) {
            let width = isEven ? 1 : weight
            let key = width == 1 ? "\(total)" : "\(total)-\(total + width - 1)"
            entries.append("\(key) : \(value(target.endpoint))")
            total += width
        }
        return
            "numgen \(isEven ? "inc" : "random") mod \(total) map { \(entries.joined(separator: ", ")) }"
    }

    package var table: RuleTable {
        let served = services.filter { !$0.rules.isEmpty }
        let entries = served.map { "\($0.address) : goto to-\($0.address)" }.joined(separator: ", ")
        return RuleTable(
            name: ContainerNetwork.servicesTable,
            chains: served.map { .init(name: "to-\($0.address)", rules: $0.rules) }
                + [
                    .init(
                        name: "services",
                        rules: served.isEmpty ? [] : ["ip daddr vmap { \(entries) }"])
                ]
                + translation + filter,
            sets: ["\(ConnectionCounts.set) { \(ConnectionCounts.declaration) }"])
    }

    /// These come after netavark's DNAT at -100, and before its masquerading at 100.
    private var translation: [RuleTable.Chain] {
        let (range, subnet, link) = (tunnel.range, tunnel.subnet, "\"\(ContainerNetwork.link)\"")
        let dispatch = "ip daddr \(range.serviceRange) goto services"
        // A service of the machine itself may listen on the machine's address alone.
        let own = IPv4Address(records.plan.peers[records.machine]?.address ?? "").map {
            ["iifname \(link) ip daddr \(subnet.gateway) meta l4proto { tcp, udp } dnat to \($0)"]
        }
        let sources = [
            "oifname \(link) ip saddr != \(subnet) snat to \(subnet.gateway)",
            // The answer must pass this machine again, which it would not on one bridge or outside.
            "ct original ip daddr \(range.serviceRange) oifname != { \(link), \"lo\" } masquerade",
            // This keeps netavark from hiding the container. 0x2000 marks what it has to masquerade.
            "ip saddr \(range) ip daddr \(range) meta mark & 0x2000 == 0 snat to ip saddr",
        ]
        return [
            .init(
                name: "arriving", type: "nat hook prerouting priority -95",
                rules: [dispatch] + (own ?? []) + ingressRules),
            .init(
                name: "local", type: "nat hook output priority -95",
                rules: [dispatch] + ingressRules),
            .init(
                name: "leaving", type: "nat hook postrouting priority 99",
                rules: ingressSources + sources),
        ]
    }

    private var filter: [RuleTable.Chain] {
        let link = "\"\(ContainerNetwork.link)\""
        let unserved = "ip daddr \(tunnel.range.serviceRange) goto refuse"
        // A container keeps the MTU that it was started with.
        let clamp = "tcp flags & syn == syn tcp option maxseg size set rt mtu"
        // Without the link, the default route would carry these packets in plain text.
        let leak =
            "ip daddr \(tunnel.range) oifname != { \(link), \"lo\" } oifname != \"podman*\" drop"
        let answer =
            "tcp flags & (syn | ack) == syn | ack ct original ip daddr \(tunnel.range.serviceRange) "
            + ConnectionCounts.statement
        return [
            RuleTable.refusal,
            .init(name: "answers", type: "filter hook prerouting priority 0", rules: [answer]),
            .init(
                name: "forward", type: "filter hook forward priority -2",
                rules: [unserved, "oifname \(link) \(clamp)", "iifname \(link) \(clamp)"]),
            .init(
                name: "output", type: "filter hook output priority -2",
                rules: [unserved, "oifname != \"lo\" \(answer)"]),
            .init(name: "leaks", type: "filter hook postrouting priority 0", rules: [leak]),
        ]
    }
}
