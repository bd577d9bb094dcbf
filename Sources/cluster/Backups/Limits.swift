/// The intervals and sizes of scheduled backups; docs/reference/backups.md lists them.
enum Limits {
    /// The seconds between backups.
    static let interval: UInt64 = 3_600
    /// A backup is due this much early, which is one period of martlet-backup.timer.
    static let slack: UInt64 = 300
    /// The seconds by which another machine's clock may be ahead.
    static let clockSkew: UInt64 = 900
    /// Backups leave a third of a volume free, or this much if that is less.
    static let freeBytes = 1 << 30
    /// A member's backups take at most this part of their volume, unless the newest alone does.
    static let volumeShare = 10
    /// The pause after a volume's backup has failed, since each attempt may freeze its units.
    static let retry: UInt64 = 1_800
    /// No backup takes longer to upload.
    static let upload: UInt64 = 86_400
    /// The seconds between two checks of the repository, and after one that has failed.
    static let check: UInt64 = 86_400
    static let checkRetry: UInt64 = 3 * 3_600
    /// A check reads about this much, unless a round would then take more than so many checks.
    static let checkedBytes = 256 << 20
    static let checkedParts = 64
}
