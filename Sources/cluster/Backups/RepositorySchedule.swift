/// The decisions about the restic repository. `last` is the time of the last attempt.
extension BackupSchedule {
    package func isCheckDue(last: UInt64, hasFailed: Bool) -> Bool {
        hasPassed(hasFailed ? Limits.checkRetry : Limits.check, since: last)
    }

    package func isDeletionDue(last: UInt64) -> Bool { hasPassed(Limits.retry, since: last) }

    private func hasPassed(_ seconds: UInt64, since time: UInt64) -> Bool {
        time > now + Limits.clockSkew || time + seconds <= now + Limits.slack
    }

    /// Whether the snapshots of `backup` are deleted, given the backups that have an index. They go only
    /// when a later backup of the same volumes is complete, so never while they are being written.
    package func forgets(_ backup: BackupName, listed: [BackupName]) -> Bool {
        backup.series == series && !listed.contains(backup)
            && listed.contains {
                $0.series == series && $0.subject == backup.subject
                    && $0.revision > backup.revision && $0.time >= backup.time
            }
    }
}

/// The part of a repository's data that one check reads, counted from 1.
package struct CheckedShare: Equatable, Sendable {
    package let part: UInt32
    package let parts: UInt32

    package init(part: UInt32, parts: UInt32) { (self.part, self.parts) = (part, parts) }

    /// A part that has failed is read until it passes. The number of parts follows the size only
    /// between two rounds, so that each round reads everything.
    package func next(hasFailed: Bool, bytes: Int) -> CheckedShare {
        if hasFailed, part > 0 { return self }
        if part < parts { return CheckedShare(part: part + 1, parts: parts) }
        let count = min(max(0, bytes) / Limits.checkedBytes + 1, Limits.checkedParts)
        return CheckedShare(part: 1, parts: UInt32(count))
    }
}
