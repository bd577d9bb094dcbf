internal import NetworkModel

extension Plan {
    /// A cloud-config that does not mention the network or the firewall leaves it as it is, so that an
    /// omission neither cuts the applications off nor opens the machine.
    mutating func addNetworkFile(_ config: CloudConfig, _ machine: MachineFacts) {
        let isFirewalls = { (line: String) in line.hasPrefix("firewall") }
        let kept = machine.restoredNetworkSettings ?? machine.networkSettings
        let lines =
            (config.network ?? kept.filter { !isFirewalls($0) })
            + (config.firewall ?? kept.filter(isFirewalls))
        guard lines != machine.networkSettings else { return }
        let text = ([DaemonSettings.header] + lines).map { $0 + "\n" }.joined()
        var entry = Entry(
            path: ContainerNetwork.configFile,
            content: lines.isEmpty ? .absent : .file(Array(text.utf8), mode: 0o644))
        entry.daemon = ContainerNetwork.unit
        entries.append(entry.permanent)
    }
}
