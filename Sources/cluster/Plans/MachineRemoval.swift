package import ClusterModel
package import Records
internal import Volumes
internal import Wire

/// The writes that make the cluster forget a machine.
package struct MachineRemoval {
    package let writes: [GuardedWrite]

    /// A role that may manage machines need not have access to their provisioning. Without
    /// `identityKey`, the machine keeps its identity.
    package init(
        of machine: String, _ view: ClusterView, onlyIfOffline: Bool, withProvisioning: Bool,
        withNetwork: Bool = false, identityKey: [UInt8]?
    ) {
        let name = Array(machine.utf8)
        let assignments = view.locations.keys.sorted().filter { unit in
            view.locations[unit]?.contains { $0.machine == machine } == true
        }.map { SystemKeys.assignments + name + Array("/\($0)".utf8) }
        var folders = [SystemKeys.machineMarks, SystemKeys.reboots, SystemKeys.updateRecords]
        if withProvisioning { folders += [SystemKeys.provisioning, SystemKeys.changeReports] }
        if withNetwork { folders.append(SystemKeys.networkStatuses) }
        let records = folders.map { $0 + name } + (identityKey.map { [$0] } ?? [])
        let guards =
            onlyIfOffline ? [GuardedWrite(key: SystemKeys.machines + name, revision: 0)] : []
        // The records of data in use stay, so that its units do not start empty elsewhere.
        let abandoned = (view.volumes ?? []).filter { $0.machine == machine && $0.abandoned }
        let copies = view.volumeTransfers.copies.filter { $0.machine == machine }.map(\.key)
        let deletions = (assignments + copies + abandoned.map(\.key) + records).map {
            GuardedWrite(key: $0, operation: .delete($0))
        }
        writes = guards + deletions
    }
}
