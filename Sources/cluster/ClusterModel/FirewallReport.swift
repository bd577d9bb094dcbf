internal import NetworkModel
package import Wire

/// What one machine has reported about its firewall.
package struct FirewallReport: Equatable, Sendable {
    package let machine: String
    package let isOn: Bool
    package let ports: [OpenPort]
    /// Why the report may not be true any more.
    package let doubt: String?

    package init(of machine: String, _ view: ClusterView) {
        let status = view.networkStatuses[machine]
        (self.machine, isOn, ports) = (
            machine, status?.hasFirewall == true, status?.openPorts ?? []
        )
        doubt = status.flatMap { status in
            guard let record = view.machines[machine] else { return "it is offline" }
            let daemon = record.health?.daemons.first { $0.unit == ContainerNetwork.unit }
            let isRunning = daemon.map { $0.failure.isEmpty || !status.failure.isEmpty }
            guard isRunning ?? (record.health == nil) else {
                return "\(ContainerNetwork.unit) is not running"
            }
            return status.failure.isEmpty ? nil : status.failure
        }
    }
}
