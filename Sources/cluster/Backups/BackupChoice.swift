/// Which backup of a directory or a bucket a recovery takes.
package enum BackupChoice: Equatable, Sendable {
    case newest(BackupName)
    case none
    /// There are backups, but none is encrypted with one of the keys.
    case foreign
    /// All that the keys open are of empty clusters; this is the newest.
    case onlyEmpty(BackupName)
    /// Several clusters with data have had this CA; these are the newest of each.
    case ambiguous([BackupName])

    /// `keyIDs` are those of the cluster's present and earlier CAs.
    package init(among backups: [BackupName], keyIDs: [String], now: UInt64) {
        let ours = backups.filter { keyIDs.contains($0.keyID) }.sorted { left, right in
            let (isLate, isOtherLate) = (left.isInFuture(at: now), right.isInFuture(at: now))
            return isLate == isOtherLate ? left > right : isOtherLate
        }
        var unseen = Set(ours.filter { !$0.isEmpty }.map(\.series))
        let newest = ours.filter { unseen.remove($0.series) != nil }
        switch (newest.count, ours.first) {
        case (1, _): self = .newest(newest[0])
        case (0, let empty?): self = .onlyEmpty(empty)
        case (0, nil): self = backups.isEmpty ? .none : .foreign
        default: self = .ambiguous(newest)
        }
    }

    /// The newest backup with data that an empty cluster of `series` may have replaced. A cluster that
    /// has had data itself was emptied on purpose.
    package static func unrestored(among backups: [BackupName], keyIDs: [String], series: String?)
        -> BackupName?
    {
        let filled = backups.filter { keyIDs.contains($0.keyID) && !$0.isEmpty }
        return filled.contains { $0.series == series } ? nil : filled.max()
    }
}
