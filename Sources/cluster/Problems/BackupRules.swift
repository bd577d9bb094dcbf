internal import Base
internal import ClusterModel
internal import Volumes
internal import Wire

/// These are all warnings: the applications work, and no rollout has to wait.
extension ClusterView {
    func backupFindings(at now: Instant) -> [Finding] {
        let isRecent = { (time: UInt64) in
            max(time, now.seconds) - min(time, now.seconds) < Limits.backupSeconds
        }
        // A member that has gone back to an earlier release leaves its last record behind.
        let failures = backups.filter { isRecent($0.value.checked) && isInCluster($0.key) }
            .flatMap(backupFailures)
        let isOverdue = !backups.values.contains { isRecent($0.newest) }
        return failures + (isOverdue ? overdueBackup : [])
            + volumeTransfers.backups.compactMap(\.upkeep).flatMap(repositoryFailures)
    }

    private func repositoryFailures(_ upkeep: BackupUpkeep) -> [Finding] {
        let failures: [(id: String, kind: Problem.Kind, opening: String, reason: String)] = [
            (
                "volume-backup-check", .backupDamaged,
                "has backups of volumes that fail their check", upkeep.checkFailure
            ),
            (
                "volume-backup-retention", .backupNotDeleted,
                "leaves old backups of volumes in the target", upkeep.pruneFailure
            ),
        ]
        return failures.filter { !$0.reason.isEmpty }.map {
            Finding(
                Problem(
                    $0.id, $0.kind, .warning, .init(.cluster, "cluster"),
                    "\($0.opening): \($0.reason)", run: "martlet volume backup"))
        }
    }

    private func isInCluster(_ name: String) -> Bool {
        machines[name] != nil || store?.members.contains { $0.name == name } == true
    }

    private func backupFailures(of name: String, _ status: BackupStatus) -> [Finding] {
        let failures: [(id: String, kind: Problem.Kind, opening: String, reason: String)] = [
            ("backup", .backupFailed, "cannot take a backup", status.failure),
            ("backup-damage", .backupDamaged, "had a damaged backup", status.damage),
            ("backup-target", .backupNotSent, "cannot send its backup", status.sendFailure),
            (
                "backup-retention", .backupNotDeleted, "leaves old backups in the target",
                status.deleteFailure
            ),
        ]
        return failures.filter { !$0.reason.isEmpty }.map {
            Finding(
                Problem(
                    "\($0.id)/\(name)", $0.kind, .warning, .init(.machine, name),
                    "\($0.opening): \($0.reason)",
                    run: "martlet backup create --machine \(name.shellWord)"))
        }
    }

    /// The leading scheduler times this, so a cluster that was just switched on has time to catch
    /// up. Stores that nobody has provisioned may run without systemd, and so without the timer.
    private var overdueBackup: [Finding] {
        guard !backups.isEmpty || !provisioning.isEmpty else { return [] }
        let newest = backups.values.map(\.newest).max() ?? 0
        let cause =
            newest == 0 ? "has no backup" : "has had no backup since \(UTC.text(seconds: newest))"
        let problem = Problem(
            "backup", .backupOverdue, .warning, .init(.store, "store"), cause,
            run: "martlet backup create")
        return [Finding(problem, after: Limits.backupCatchUp)]
    }
}
