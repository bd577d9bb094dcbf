internal import Base
package import UnitFiles
package import Wire

/// Who can reach a published port: what its unit asks for, and what the machines make of that.
package struct PortReach: Equatable, Sendable {
    package let ports: PortRange
    /// Such as "anywhere" or "private addresses".
    package let clients: String

    /// A user who may not read the machines' firewalls has none of them in `view`.
    package init(_ opening: PortOpening, in view: ClusterView) {
        ports = opening.ports
        let names = view.networkStatuses.isEmpty ? [] : view.machineNames
        let firewalls = names.map { FirewallReport(of: $0, view) }
        let configured = firewalls.flatMap(\.ports).filter {
            !$0.automatic && (try? PortRange($0.ports))?.overlaps(opening.ports) == true
        }
        if case let off = firewalls.filter({ !$0.isOn }).map(\.machine), !off.isEmpty {
            clients = "anywhere, without a firewall on \(listed(machines: off))"
        } else if let widest = configured.first(where: \.sources.isEmpty) ?? configured.first {
            clients = "\(widest.clients), by the cloud-config"
        } else {
            clients = opening.reach.clients
        }
    }
}

extension PortOpening.Reach {
    package var clients: String {
        switch self {
        case .everyone: "anywhere"
        case .privateAddresses: "private addresses"
        case .guarded(let domain): "the cluster's machines, because '\(domain)' is restricted"
        }
    }
}

extension OpenPort {
    package var clients: String {
        if sources == IPAddress.privateRanges { return PortOpening.Reach.privateAddresses.clients }
        return sources.isEmpty
            ? PortOpening.Reach.everyone.clients : sources.joined(separator: ", ")
    }
}
