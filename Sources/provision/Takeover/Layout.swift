internal import Base
internal import Join
package import NetworkModel

/// The names, addresses and roles of the machines that a command sets up.
package struct Layout: Equatable, Sendable {
    /// The cluster that they join.
    package struct Cluster: Equatable, Sendable {
        package var names: [String]
        /// Of the members that answer.
        package var memberAddresses: [String]
        package var range: AddressRange?

        package init(names: [String], memberAddresses: [String], range: AddressRange?) {
            (self.names, self.memberAddresses, self.range) = (names, memberAddresses, range)
        }
    }

    /// In the order of the hosts. All are workers until `makeMembers`.
    package private(set) var machines: [PlannedMachine]
    /// The containers' range of a new cluster; nil for the default.
    package private(set) var range: AddressRange?
    private let hosts: [SurveyedHost]

    private static let ranges = [
        "172.24.0.0/14", "172.20.0.0/14", "100.72.0.0/13", "198.18.0.0/15",
    ]
    /// The kinds of addresses, in the order of preference. A cluster has one IP version.
    private static let kinds: [@Sendable (String) -> Bool] = [
        { !$0.isIPv6Address && $0.isPrivateAddress }, { !$0.isIPv6Address }, { $0.isIPv6Address },
    ]

    /// `cluster` is nil for a new one.
    package init(_ hosts: [SurveyedHost], joining cluster: Cluster?) throws(Refusal) {
        self.hosts = hosts
        machines = hosts.map { PlannedMachine(host: $0.host) }
        chooseNames(avoiding: cluster?.names ?? [])
        try chooseAddresses(cluster)
        try chooseRange(cluster)
    }

    /// The machines that can be members.
    package var reachable: Int { machines.count { $0.address != nil } }

    /// Whether the members talk over the internet, where round trips are long.
    package var isSpread: Bool {
        machines.count { $0.role == .member } > 1
            && machines.contains { $0.member?.address.isPrivateAddress == false }
    }

    /// The first machines that others can reach become members.
    package mutating func makeMembers(_ count: Int) {
        for index in machines.indices.filter({ machines[$0].address != nil }).prefix(count) {
            machines[index].role = .member
        }
    }

    /// The CLI needs at least one member.
    package func requireWayIn() throws(Refusal) {
        let members = machines.filter { $0.role == .member }
        guard members.allSatisfy({ $0.outside == nil }) else { return }
        throw Refusal(
            "this workstation cannot connect to port \(Join.port) of "
                + members.map { "'\($0.host)'" }.joined(separator: " or ")
                + ". Open the TCP ports 2385, 2386 and 2390 for it in the provider's firewall")
    }

    /// A machine keeps its name, unless another has it or it is none of its own.
    private mutating func chooseNames(avoiding names: [String]) {
        var taken = Set(names.map { $0.lowercased() } + ["localhost", "martlet"])
        var unnamed: [Int] = []
        for index in hosts.indices {
            machines[index].hostName = hosts[index].report.hostName
            let name = machines[index].name
            if !Layout.isName(name) || !taken.insert(name.lowercased()).inserted {
                unnamed.append(index)
            }
        }
        for index in unnamed {
            let own = machines[index].name
            let stem = Layout.isName(own) && own != "localhost" ? own.prefix(56) : "machine"
            let free = (2...).lazy.map { "\(stem)-\($0)" }.first {
                !taken.contains($0.lowercased())
            }!
            taken.insert(free.lowercased())
            machines[index].hostName = free
        }
    }

    private static func isName(_ name: String) -> Bool {
        Join.fault(inName: name) == nil && !name.contains("_") && name.last != "-"
    }

    // MARK: Addresses

    private mutating func chooseAddresses(_ cluster: Cluster?) throws(Refusal) {
        let isIPv6 = cluster?.memberAddresses.first?.isIPv6Address
        let choices = Layout.kinds.map { isOfKind in
            hosts.indices.map { index in
                let usable = hosts[index].addresses.filter {
                    isOfKind($0) && $0.isIPv6Address == (isIPv6 ?? $0.isIPv6Address)
                        && isReached(index, at: $0, byCluster: cluster != nil)
                }
                return usable.first { !$0.isPrivateAddress } ?? usable.first
            }
        }
        let most = choices.map { $0.count { $0 != nil } }.max() ?? 0
        let chosen = choices.first { $0.count { $0 != nil } == most } ?? []
        let reasons = hosts.indices.compactMap {
            obstacle(hosts[$0], isReached: chosen[$0] != nil, cluster, hasPeers: most > 0)
        }
        guard reasons.isEmpty else { throw Refusal(reasons) }
        for (index, host) in hosts.enumerated() {
            Layout.place(host, at: chosen[index], &machines[index])
        }
    }

    /// With no other machine to try it, only an address of its own is certain.
    private func isReached(_ index: Int, at address: String, byCluster: Bool) -> Bool {
        let host = hosts[index]
        guard byCluster || hosts.count > 1 else { return host.ownAddresses.contains(address) }
        return (!byCluster || host.reachedByCluster.contains(address))
            && hosts.indices.allSatisfy { $0 == index || hosts[$0].reaches(host, at: address) }
    }

    /// A machine that nobody reaches is behind NAT, unless it has a public address.
    private func obstacle(
        _ host: SurveyedHost, isReached: Bool, _ cluster: Cluster?, hasPeers: Bool
    )
        -> String?
    {
        let ports = "Open the cluster's ports between the machines in the provider's firewall"
        if let silent = cluster?.memberAddresses.first(where: { !host.reachesMember(at: $0) }) {
            return "'\(host.host)' cannot connect to port \(Join.port) of the member at \(silent). "
                + "It needs a route there. \(ports)"
        }
        let isPublic = host.ownAddresses.contains { !$0.isPrivateAddress && !$0.isIPv6Address }
        guard !isReached, isPublic || !hasPeers && cluster == nil else { return nil }
        return "not all other machines can connect to port \(Join.port) of '\(host.host)', at "
            + "\(host.addresses.joined(separator: " or ")). \(ports)"
    }

    private static func place(
        _ host: SurveyedHost, at address: String?, _ machine: inout PlannedMachine
    ) {
        (machine.address, machine.isBehindNAT) = (address, address == nil)
        machine.isTranslated = address.map { !host.ownAddresses.contains($0) } ?? false
        guard let address else { return }
        machine.outside = [host.dialled, address].compactMap { $0 }
            .first {
                host.reachedByWorkstation.contains($0) || host.hasFirewall && $0 == host.dialled
            }
        let found = ([host.dialled].compactMap { $0 } + host.addresses).filter {
            !$0.isPrivateAddress
        }
        let each = [found.first { !$0.isIPv6Address }, found.first { $0.isIPv6Address }].compactMap
        { $0 }
        machine.publicAddresses = each.isEmpty ? [host.dialled ?? address] : each
    }

    private mutating func chooseRange(_ cluster: Cluster?) throws(Refusal) {
        let networks = hosts.flatMap { host in
            KeptNetwork(host.report).ranges.map { (host.host, $0) }
        }
        let conflict = { (range: AddressRange) in networks.first { $0.1.overlaps(range) } }
        guard let wanted = cluster == nil ? NetworkLimits.defaultRange : cluster?.range,
            let (host, network) = conflict(wanted)
        else { return }
        range = Layout.ranges.compactMap { AddressRange($0) }.first { conflict($0) == nil }
        guard cluster != nil || range == nil else { return }
        throw Refusal("'\(host)' is on \(network), which overlaps the containers' range \(wanted)")
    }
}
