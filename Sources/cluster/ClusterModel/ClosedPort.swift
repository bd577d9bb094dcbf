package import UnitFiles
internal import Wire

/// A port that a unit publishes, and that firewalls keep from clients outside the cluster.
package struct ClosedPort: Equatable, Sendable {
    package let port: UInt16
    package let machines: [String]

    /// Those of a unit's TCP ports that neither its `Public=` nor a machine's cloud-config opens.
    /// What is open for the ingress or for another unit does not lead to this one.
    package static func all(
        among published: [UInt16], public opened: [PortRange], in view: ClusterView
    ) -> [ClosedPort] {
        let firewalls = view.machineNames.map { FirewallReport(of: $0, view) }.filter(\.isOn)
        return published.compactMap { port in
            guard !opened.contains(where: { $0.contains(tcp: port) }) else { return nil }
            let closed = firewalls.filter { !$0.isOpenByCloudConfig(port) }.map(\.machine)
            return closed.isEmpty ? nil : ClosedPort(port: port, machines: closed)
        }
    }

    package var sentence: String {
        "port \(port) is closed to clients outside the cluster by the firewall of "
            + listed(machines: machines)
    }
}

extension FirewallReport {
    fileprivate func isOpenByCloudConfig(_ port: UInt16) -> Bool {
        ports.contains { open in
            !open.automatic && (try? PortRange(open.ports))?.contains(tcp: port) == true
        }
    }
}

extension PortRange {
    fileprivate func contains(tcp port: UInt16) -> Bool { !isUDP && numbers.contains(port) }
}
