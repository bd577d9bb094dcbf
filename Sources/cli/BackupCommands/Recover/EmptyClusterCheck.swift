internal import BackupOperations
internal import Backups
package import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import ObjectStorage

/// Looks for the backups of an earlier cluster in the target that the operator's directory names.
package final class EmptyClusterCheck {
    private let session: CommandContext
    /// A command that keeps running lists the target once.
    private var listing: [BackupName]?

    package init(_ session: CommandContext) { self.session = session }

    /// Nil unless the cluster is known to be empty.
    package func result() -> UnrestoredBackups? {
        guard let directory = try? ClusterDirectory.find(nil, session),
            Descriptor.exists(directory.targetFile),
            (try? BackupSchedule.isEmpty(JobSession(session))) == true
        else { return nil }
        do throws(CommandError) { return try find(in: directory) } catch {
            // Members report on a target of their own, which the workstation need not reach.
            guard (try? BackupTarget.read(session)) == nil else { return nil }
            return .unreadable(directory: directory.path, reason: error.message)
        }
    }

    private func find(in directory: ClusterDirectory) throws(CommandError) -> UnrestoredBackups? {
        let location = try directory.requiredTarget().location
        if listing == nil {
            listing = try BlockingCalls(session).run { () throws(CommandError) -> [BackupName] in
                try BackupPlace(location).list().map(\.name)
            }
        }
        let newest = BackupChoice.unrestored(
            among: listing ?? [], keyIDs: directory.keys.map(\.id),
            series: try job(BackupSchedule.series(JobSession(session))))
        guard let newest else { return nil }
        return .found(directory: directory.path, target: location.description, time: newest.time)
    }
}
