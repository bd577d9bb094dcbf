internal import BackupOperations
internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop

/// The last part of a recovery from a backup: the pushed images and the volumes of lost machines.
struct DataRecovery {
    let session: CommandContext
    let members: [String]

    func perform(_ directory: ClusterDirectory, isAgreed: Bool) throws(CommandError) {
        let view = try VolumeClient(session).view
        guard view.volumes?.isEmpty == false || !view.pushedImages.images.isEmpty,
            let restore = try VolumeRestore(session, directory)
        else { return }
        guard try !job(restore.catalog.isEmpty()) else { return }
        try awaitMachines()
        let names = try restore.restoreLost(isAgreed: isAgreed)
        if !names.isEmpty { session.note("restored \(Formatting.names(names))".printable) }
    }

    /// The records of lost machines last until their leases end, and survivors have to reconnect.
    private func awaitMachines() throws(CommandError) {
        session.note("waiting to see which machines still have their volumes and images")
        let deadline = session.loop.now + Limits.recovery
        _ = session.loop.run(for: Limits.survivors) { false }
        while session.loop.now < deadline, try MachineShell.members(session).count < members.count {
            _ = session.loop.run(for: Limits.surveyPause) { false }
        }
    }
}
