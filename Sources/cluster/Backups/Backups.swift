/// The decisions of scheduled backups: what is due, sent, deleted and restored.
///
/// A `BackupName` says all that these decisions need, so a listing of a directory or a bucket is
/// their whole state, and members need not coordinate. Times are seconds since 1970.
///
/// A cluster that starts empty from the same cloud-config has the same CA, and may have the same
/// cluster ID. So each cluster draws a series, and keeps it among its keys, where it survives a
/// restore.
///
/// Invariants:
/// - A cluster counts and deletes only backups of its own series, and never its newest one.
/// - Retention counts backups and the days that have one, so a pause deletes nothing.
/// - Frequent changes do not shorten the time that the store's backups reach back.
/// - A series of empty backups is never chosen for a recovery.
///
/// Imports: `Base`. Never: files, clocks, the store.
package struct BackupSchedule: Equatable, Sendable {
    package let series: String
    /// Of the key that a new backup would be encrypted with.
    package let keyID: String
    /// Whether the cluster has no keys, units or secrets.
    package let isEmpty: Bool
    package let now: UInt64
    /// The revision of the last deployment or handover of a volume, which a restore should not undo.
    package var lastChange: Int64 = 0

    package init(series: String, keyID: String, isEmpty: Bool, now: UInt64) {
        (self.series, self.keyID, self.isEmpty, self.now) = (series, keyID, isEmpty, now)
    }

    /// This cluster's backups, newest first. One that a wrong clock has dated into the future would
    /// hold back all others, and is left alone until its time has come.
    package func own(_ backups: [BackupName]) -> [BackupName] {
        backups.filter { $0.series == series && !$0.isInFuture(at: now) }.sorted(by: >)
    }

    /// Whether a member that keeps these backups takes another.
    package func isDue(_ kept: [BackupName]) -> Bool {
        own(kept).first.map { isOutdated($0, at: now) } ?? true
    }

    /// Whether a member sends `backup` to a target that holds these. Of all members, the first to
    /// take a backup after the interval or a change does.
    package func sends(_ backup: BackupName, to target: [BackupName]) -> Bool {
        guard let newest = own(target).first else { return true }
        return newest < backup && isOutdated(newest, at: backup.time)
    }

    private func isOutdated(_ backup: BackupName, at time: UInt64) -> Bool {
        backup.time + Limits.interval - Limits.slack <= time || backup.keyID != keyID
            || backup.isEmpty && !isEmpty || backup.revision < lastChange
    }

    /// The backups that `retention` deletes.
    package func expired(_ backups: [BackupName], _ retention: Retention) -> [BackupName] {
        var days: [UInt64] = []
        return own(backups).enumerated().filter { place, backup in
            let isLastOfDay = days.last != backup.time / 86_400
            if isLastOfDay { days.append(backup.time / 86_400) }
            return place >= max(1, retention.newest)
                && !(isLastOfDay && days.count <= retention.days)
        }.map(\.element)
    }

    /// The same for the store, which also keeps the last backup of each of `newest` hours that have one.
    package func expiredOfStore(_ backups: [BackupName], _ retention: Retention) -> [BackupName] {
        var hours = Set<UInt64>()
        let hourly = own(backups).filter { hours.insert($0.time / Limits.interval).inserted }
            .prefix(max(1, retention.newest))
        return expired(backups, retention).filter { !hourly.contains($0) }
    }
}

/// How many backups are kept.
package struct Retention: Equatable, Sendable {
    package var newest: Int
    /// The last backup of each day (UTC) is kept too, for this many days that have one.
    package var days: Int

    package static let member = Retention(newest: 6, days: 7)
    package static let target = Retention(newest: 24, days: 30)

    package init(newest: Int, days: Int) { (self.newest, self.days) = (newest, days) }
}
