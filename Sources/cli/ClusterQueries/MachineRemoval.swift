internal import Client
package import ClusterModel
package import CommandBase
internal import Join
internal import Records
internal import Volumes
internal import Wire

extension CommandContext {
    /// False if the machine is online although it must not be.
    package func deleteRecords(
        of machine: String, _ view: ClusterView, onlyIfOffline: Bool, keepsIdentity: Bool = false
    ) throws(CommandError) -> Bool {
        let name = Array(machine.utf8)
        let assignments = view.locations.keys.sorted().filter { unit in
            view.locations[unit]?.contains { $0.machine == machine } == true
        }.map { SystemKeys.assignments + name + Array("/\($0)".utf8) }
        var folders = [SystemKeys.machineMarks, SystemKeys.reboots, SystemKeys.updateRecords]
        // A role that may manage machines need not have access to these.
        let identity = try? readKey(Identity.key(of: machine), "look up '\(machine)'")
        if try mayRead(SystemKeys.provisioning + name, "look up '\(machine)'") {
            folders += [SystemKeys.provisioning, SystemKeys.changeReports]
        }
        if identity != nil, !keepsIdentity { folders.append(SystemKeys.identities) }
        let guards =
            onlyIfOffline ? [GuardedWrite(key: SystemKeys.machines + name, revision: 0)] : []
        // The records of data in use stay, so that its units do not start empty elsewhere.
        let abandoned = (view.volumes ?? []).filter { $0.machine == machine && $0.abandoned }
        let deletions = (assignments + abandoned.map(\.key) + folders.map { $0 + name }).map {
            GuardedWrite(key: $0, operation: .delete($0))
        }
        guard try commit("remove '\(machine)'", guards + deletions) else { return false }
        // The members delete a worker's user themselves.
        if !keepsIdentity, identity.flatMap({ Identity(decoding: $0.value) })?.role == .member {
            let user = UserDeleteRequest(name: MachineRole.member.user(machine))
            _ = try call("delete the user '\(user.name)'") {
                $0.deleteUser(user, retryPolicy, then: $1)
            }
        }
        return true
    }
}
