internal import Base
internal import NetworkModel

extension Plan {
    private static let firewallLine = "firewall = yes"
    private static let sharedHostLine = "firewall-cluster-only = yes"
    private static let firstLines = Reader.networkLines(range: nil) + [firewallLine]

    /// For a host with the package that begins a cluster without any cloud-config.
    package static var networkFileOfPackage: Entry { networkFile(firstLines + [sharedHostLine]) }

    /// A cloud-config that does not mention the network or the firewall leaves it as it is, so that an
    /// omission neither cuts the applications off nor opens the machine. A new machine begins with both.
    mutating func addNetworkFile(_ config: CloudConfig, _ machine: MachineFacts, _ naming: Naming) {
        let isFirewalls = { (line: String) in line.hasPrefix("firewall") }
        var kept = machine.restoredNetworkSettings ?? machine.networkSettings
        // A firewall that has closed all of a host's ports must not open any.
        let isShared =
            machine.installation == .debianPackage
            && (kept.contains(Plan.sharedHostLine) || !kept.contains(Plan.firewallLine))
        if naming == .ensure, machine.installation != nil, machine.isNew, kept.isEmpty {
            kept = Plan.firstLines
            if config.firewall == nil, let cluster = config.etcdCluster {
                kept += openings(for: cluster, machine).map { "firewall-open = \($0)" }
            }
        }
        var lines =
            (config.network ?? kept.filter { !isFirewalls($0) })
            + (config.firewall ?? kept.filter(isFirewalls))
        if isShared, lines.contains(Plan.firewallLine), !lines.contains(Plan.sharedHostLine) {
            lines.append(Plan.sharedHostLine)
        }
        if lines != machine.networkSettings { entries.append(Plan.networkFile(lines)) }
    }

    private static func networkFile(_ lines: [String]) -> Entry {
        let text = ([DaemonSettings.header] + lines).map { $0 + "\n" }.joined()
        var entry = Entry(
            path: ContainerNetwork.configFile,
            content: lines.isEmpty ? .absent : .file(Array(text.utf8), mode: 0o644))
        entry.daemon = ContainerNetwork.unit
        return entry.permanent
    }

    /// Whoever reaches a store without TLS is root, so only those get there who may want to join.
    private mutating func openings(for cluster: CloudConfig.EtcdCluster, _ machine: MachineFacts)
        -> [String]
    {
        guard !cluster.isProxy else { return [] }
        let isPublic = { (host: String) in IPAddress(host)?.isPrivate == false }
        let own = cluster.address ?? machine.variables.values[.privateIPv4] ?? ""
        if isPublic(own),
            cluster.discoveryURL != nil || !cluster.members.allSatisfy(Names.isAddress)
        {
            let message =
                "this cluster would have no TLS, and its members' public addresses are not listed, so "
                + "anybody could be root on it. Use 'martlet cluster init', or say who may reach "
                + "the machine: 'martlet: {firewall: {open: [all from RANGE]}}'"
            diagnostics.append(Diagnostic(.error, message))
        }
        let sources = IPAddress.privateRanges + cluster.members.filter(isPublic)
        return [2380, 2390].map { "\($0)/tcp from \(sources.joined(separator: " "))" }
    }
}
