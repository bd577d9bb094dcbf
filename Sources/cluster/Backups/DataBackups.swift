/// The decisions about backups of volumes and of the blobs of pushed images.
extension BackupSchedule {
    /// `kept` are the backups of one subject, and `failed` is the time of its last attempt if that failed.
    package func isDue(_ kept: [BackupName], every interval: UInt64, failed: UInt64?) -> Bool {
        if let failed, failed <= now, now - failed + Limits.slack < min(interval, Limits.retry) {
            return false
        }
        guard let newest = own(kept).first else { return true }
        return newest.time + interval <= now + Limits.slack / 2 || newest.keyID != keyID
    }

    /// Whether parts without an index are of an upload that has died.
    package func isAbandoned(_ backup: BackupName) -> Bool {
        backup.series == series && backup.time + Limits.upload < now
    }

    /// A blob that has been unused since `marker` is deleted when no backup of the store can name it.
    package func hasOutlived(_ marker: BackupName, store backups: [BackupName]) -> Bool {
        own(backups).last.map { $0.time > marker.time + Limits.clockSkew } ?? false
    }
}

extension BackupName {
    /// Of a volume's backup in the restic repository. Release 3a990213 neither lists nor deletes these.
    package static let snapshotPrefix = "snapshot."
    /// Of a volume's backup by that release, which is a sequence of parts.
    package static let partsPrefix = "volume."
    package static let volumePrefixes = [snapshotPrefix, partsPrefix]

    package var isInRepository: Bool { subject.hasPrefix(BackupName.snapshotPrefix) }

    /// The subject without its prefix.
    package var label: String { String(subject.drop { $0 != "." }.dropFirst()) }
}
