internal import Base
package import ClusterModel
internal import ServiceRegistration
internal import UnitFiles
internal import Wire

/// A port at which clients outside the cluster may try to reach a service.
package struct ProjectPort: Equatable {
    package let service: String
    /// Such as "5432/tcp".
    package let ports: String
    /// As in `PortReach`.
    package let clients: String
}

/// What a deployment means for the ports of the machines.
extension DeploymentPlan {

    /// All that the project has afterwards. `firewalls` has the machines' reports.
    package func ports(_ firewalls: ClusterView) -> [ProjectPort] {
        units(\.wanted).flatMap { unit in
            let served = ServiceSections.declared(in: unit.text, of: unit.name) { 1 }
                .flatMap(\.ingressEntries).compactMap { entry in
                    entry.domain.port.map {
                        let clients = OpenPort(sources: entry.options.allowed).clients
                        return ProjectPort(service: unit.service, ports: "\($0)", clients: clients)
                    }
                }
            return served
                + unit.openings.map { PortReach($0, in: firewalls) }.map {
                    ProjectPort(service: unit.service, ports: "\($0.ports)", clients: $0.clients)
                }
        }
    }

    /// A phrase for each port that stays published, and that clients who reach it now no longer do.
    /// The file need not have changed for that, so it takes the operator's confirmation.
    package var closings: [String] {
        guard !writes.isEmpty else { return [] }
        let present = Dictionary(grouping: presentUnits, by: \.service)
        return units(\.wanted).flatMap { unit in
            let old = (present[unit.service] ?? []).flatMap(\.openings)
            return unit.openings.compactMap { new -> String? in
                let before = old.filter { $0.ports.overlaps(new.ports) }
                let port = "closes the port \(new.ports) of '\(unit.service)'"
                switch new.reach {
                case .privateAddresses where before.contains(where: { $0.reach == .everyone }):
                    return "\(port) to the internet. To keep it open, put '0.0.0.0:' before it in "
                        + "'ports'"
                case .guarded(let domain) where before.contains(where: \.isOpen):
                    return "\(port), which would bypass the restriction of '\(domain)'"
                case .everyone, .privateAddresses, .guarded: return nil
                }
            }
        }
    }
}
