internal import Backups
internal import ClusterQueries
package import CommandBase
internal import Join
internal import Plans

/// The arguments of `martlet backup restore`, and the checks for someone who wants only a volume back.
package struct RestoreRequest: Equatable {
    package let backup: String
    package let hosts: [String]

    package static func volumeAdvice(_ name: String = "VOLUME") -> String {
        "To restore one application's data, use 'martlet volume restore \(name)'"
    }

    /// A bare first word may be a volume, so it is never taken for a machine.
    package init(_ words: [String]) throws(CommandError) {
        guard let first = words.first, !Self.isMachine(first) else {
            (backup, hosts) = ("latest", words)
            return
        }
        guard
            first == "latest" || first.contains("/") || BackupName(first) != nil
                || Descriptor.exists(first)
        else {
            throw .usage(
                "'\(first.printable)' is not a backup of the cluster, and nothing was changed. "
                    + "\(Self.volumeAdvice(first.printable)). To restore a lost cluster on new "
                    + "machines, use 'martlet backup restore latest HOST...'")
        }
        (backup, hosts) = (first, Array(words.dropFirst()))
    }

    private static func isMachine(_ word: String) -> Bool {
        guard !word.contains("/"), !Descriptor.exists(word) else { return false }
        return word.contains("@") || Join.unicastAddress(word) != nil
    }

    /// Comes before the backup is fetched and any new machine is contacted. If the members cannot be
    /// asked, the recovery reports that.
    package static func refuseRunningCluster(_ session: CommandContext) throws(CommandError) {
        guard (try? RecoveryClient(session).survey())?.isInService == true else { return }
        throw .failed(
            "the cluster is running and has data, so nothing was changed. \(volumeAdvice()). "
                + "--overwrite would return all units, secrets and users to the backup's state, "
                + "and restore no volume")
    }
}
