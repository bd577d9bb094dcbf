internal import Base

/// The limits of the scheduled jobs.
enum Limits {
    /// The bytes of its earlier backups that a member reads again when it takes one.
    static let verifiedBytes = 1 << 30
    /// The files that a member lists in its record.
    static let listedFiles = 100
    /// The bytes that may wait on their way to or from restic.
    static let resticBuffer = 1 << 20
    /// The bytes of restic's messages that are kept, and the characters of a line that are shown.
    static let resticErrors = 64 << 10
    static let resticLine = 300
    /// How long a stream may stall. restic itself retries a request for 15 minutes.
    static let resticStall = Instant.Span.seconds(3_600)
    /// How long any other command of restic may take, such as a check.
    static let resticCommand = Instant.Span.seconds(12 * 3_600)
    /// How long a killed restic is waited for.
    static let resticExit = Instant.Span.seconds(10)
    /// The settings of Go that bound restic's memory. Each thread has its own buffers.
    static let resticMemory = ["GOGC=20", "GOMEMLIMIT=160MiB", "GOMAXPROCS=2"]
    /// The share of a repository that may stay unused, so that pruning seldom rewrites data.
    static let unusedSpace = "10%"
}
