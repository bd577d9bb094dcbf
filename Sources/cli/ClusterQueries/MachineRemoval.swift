internal import Client
package import ClusterModel
package import CommandBase
internal import Join
internal import Plans
internal import Records
internal import VolumeControl
internal import Wire

extension CommandContext {
    /// False if the machine is online although it must not be. `leavesKeys` is for a disk that is given
    /// up as it is.
    package func deleteRecords(
        of machine: String, _ view: ClusterView, onlyIfOffline: Bool, keepsIdentity: Bool = false,
        leavesKeys: Bool = false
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
        let isMember =
            !keepsIdentity && identity.flatMap { Identity(decoding: $0.value) }?.role == .member
        let key = SystemKeys.exposedKeys + machine.utf8
        let exposure =
            isMember && leavesKeys ? [GuardedWrite(key: key, operation: .put(key, []))] : []
        guard try commit("remove '\(machine)'", removal.writes + revocation + exposure) else {
            return false
        }
        KeptRevocations.keep(revocation, self)
        // The members delete a worker's user themselves.
        if isMember { _ = try UserDeleteRequest(name: MachineRole.member.user(machine)).send(self) }
        if !exposure.isEmpty {
            note(
                "warning: the disk of '\(machine.printable)' has the key of the cluster's CA. Replace "
                    + "that with 'martlet cluster rotate-ca'")
        }
        return true
    }

}

extension UserDeleteRequest {
    /// False if there is no such user.
    func send(_ session: CommandContext) throws(CommandError) -> Bool {
        try session.call("delete the user '\(name)'") { client, then in
            client.deleteUser(self, session.retryPolicy) { result in
                if case .failure(let failure) = result, failure.code == .userNotFound {
                    return then(.success(false))
                }
                then(result.map { _ in true })
            }
        }
    }
}

extension ClusterView {
    /// `verb` is what the command does to the machine.
    package func refuseToDropVolumes(of machine: String, _ verb: String) throws(CommandError) {
        guard let reason = MachineVolumes(on: machine, self).refusal else { return }
        throw .failed("cannot \(verb) '\(machine)': \(reason), or add --force".printable)
    }
}
