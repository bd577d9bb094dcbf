internal import Base

/// The size limits, intervals and default timeouts of these commands.
enum Limits {
    /// How long a backup may bring nothing, unless told otherwise; beside the time that one part takes
    /// at the rate that is asked for.
    static let backupIdleTimeout = Instant.Span.seconds(60)
    /// Bytes of the key of a backup; what is shorter can be guessed.
    static let shortestKey = 12
    /// The largest part of a backup, in bytes.
    static let backupPart: UInt64 = 2 << 20
    /// Revisions that a restored store may skip.
    static let bump: Int64 = 1 << 40
    /// How often, in bytes, the bar of a work on files is drawn.
    static let progressBytes = 8 << 20
}
