internal import Client
package import ClusterModel
package import CommandBase
internal import Join
internal import Plans
internal import Records
internal import VolumeControl
internal import Wire

extension CommandContext {
    /// False if the machine is online although it must not be.
    package func deleteRecords(
        of machine: String, _ view: ClusterView, onlyIfOffline: Bool, keepsIdentity: Bool = false
    ) throws(CommandError) -> Bool {
        let what = "look up '\(machine)'"
        let identity = try? readKey(Identity.key(of: machine), what)
        let removal = MachineRemoval(
            of: machine, view, onlyIfOffline: onlyIfOffline,
            withProvisioning: try mayRead(SystemKeys.provisioning + Array(machine.utf8), what),
            withNetwork: try mayRead(SystemKeys.networkStatuses + Array(machine.utf8), what),
            identityKey: keepsIdentity ? nil : identity?.key)
        let revocation =
            keepsIdentity ? [] : try TrustQueries(self).revocationWrites(of: machine, identity)
        guard try commit("remove '\(machine)'", removal.writes + revocation) else { return false }
        // The members delete a worker's user themselves.
        if !keepsIdentity, identity.flatMap({ Identity(decoding: $0.value) })?.role == .member {
            let user = UserDeleteRequest(name: MachineRole.member.user(machine))
            let _: Bool = try call("delete the user '\(user.name)'") { client, then in
                client.deleteUser(user, retryPolicy) { result in
                    if case .failure(let failure) = result, failure.code == .userNotFound {
                        return then(.success(false))
                    }
                    then(result.map { _ in true })
                }
            }
        }
        return true
    }
}

extension ClusterView {
    /// `verb` is what the command does to the machine.
    package func refuseToDropVolumes(of machine: String, _ verb: String) throws(CommandError) {
        guard let reason = MachineVolumes(on: machine, self).refusal else { return }
        throw .failed("cannot \(verb) '\(machine)': \(reason), or add --force".printable)
    }
}
