internal import Wire

/// A range of system keys that is read, watched and permitted as a whole; see proto/.
package enum RecordKind: CaseIterable, Sendable {
    case pushedImages, imagePins
    case reports, assignments, units, services, verdicts, machines, marks, jobs, rollingUpdates
    case projects, history, confinements
    case volumes, reboots, updates, provisioning, nodes, health, network

    /// What every question about units and machines needs.
    package static let scheduling: [RecordKind] = [
        .units, .machines, .marks, .assignments, .reports, .verdicts,
    ]
    /// What the leading scheduler records about its own work. A role may lack the permission.
    package static let progress: [RecordKind] = [.jobs, .rollingUpdates]
    /// What updates of the operating system depend on.
    package static let updating: [RecordKind] = [.updates, .reboots, .machines]

    package var prefix: [UInt8] {
        switch self {
        case .pushedImages: SystemKeys.pushedImages
        case .imagePins: SystemKeys.imagePins
        case .reports: SystemKeys.reports
        case .assignments: SystemKeys.assignments
        case .units: SystemKeys.units
        case .services: SystemKeys.services
        case .verdicts: SystemKeys.pendingReasons
        case .machines: SystemKeys.machines
        case .marks: SystemKeys.machineMarks
        case .jobs: SystemKeys.jobs
        case .rollingUpdates: SystemKeys.rollouts
        case .projects: SystemKeys.projects
        case .history: SystemKeys.history
        case .confinements: SystemKeys.confinements
        case .volumes: SystemKeys.volumes
        case .reboots: SystemKeys.reboots
        case .updates: SystemKeys.updates
        case .provisioning: SystemKeys.provisioning
        case .nodes: SystemKeys.nodes
        case .health: SystemKeys.health
        case .network: SystemKeys.network
        }
    }

    /// The parts that concern one namespace, or all if that is nil. Assignments have no such part,
    /// because their keys begin with the machine.
    package func prefixes(of namespace: String?) -> [[UInt8]] {
        guard let namespace else { return [prefix] }
        switch self {
        case .units, .reports, .verdicts, .jobs, .rollingUpdates, .projects, .history, .volumes,
            .confinements:
            return [prefix + "\(namespace):".utf8]
        case .assignments: return []
        case .pushedImages:
            return (namespace.isEmpty ? [""] : [namespace, ""]).map(ImageKey.prefix)
                + [SystemKeys.memberBlobs, SystemKeys.workerBlobs]
        case .imagePins: return [prefix + "\(namespace):".utf8]
        case .services, .machines, .marks, .reboots, .updates, .provisioning, .nodes, .health,
            .network:
            return [prefix]
        }
    }

    private static let byPrefix = allCases.map { (kind: $0, prefix: $0.prefix) }

    package init?(key: [UInt8]) {
        guard let match = RecordKind.byPrefix.first(where: { key.starts(with: $0.prefix) }) else {
            return nil
        }
        self = match.kind
    }
}

extension [RecordKind] {
    package func prefixes(of namespace: String?) -> [[UInt8]] {
        flatMap { $0.prefixes(of: namespace) }
    }
}
