internal import ClusterModel
internal import Join
internal import Wire

/// The permissions of a machine whose certificate is from `martlet cert machine`.
///
/// Without martlet-provision nothing adjusts them to the machine's units, so they cover what any
/// unit may need. They exclude exec tickets, which would open the units of other machines.
enum MachineRolePermissions {
    static func all(for machine: String) -> [Permission] {
        let work = WorkerAccess.workPrefix(of: machine)
        let own = WorkerAccess(of: machine, work: [], requests: [], held: [], isIngress: true)
            .grants
        let writable = [
            work, SystemKeys.reports, SystemKeys.services, SystemKeys.unitLocks,
            SystemKeys.tickets + Array("journal/".utf8),
        ]
        return WorkerAccess.sharedPermissions.filter { $0.key != SystemKeys.services }
            + own.filter { $0.key != work }
            + writable.map { Permission(prefix: $0, .readWrite) }
            + [Permission(prefix: SystemKeys.secrets, .read)]
    }
}
