package import Base

/// The size limits, intervals and default timeouts that the commands share.
package enum Limits {
    /// Bytes that are read from a file or a pipe at once.
    package static let inputBlock = 256 * 1024
    /// The largest value or transaction that is read from a file or standard input.
    package static let inputDocument = 16 * 1024 * 1024
    /// Bytes that are kept before they are written to standard output.
    package static let outputBlock = 64 * 1024
    /// How often a progress bar is drawn.
    package static let progressEvery = Instant.Span.milliseconds(100)
    /// How long a call may take, unless told otherwise.
    package static let timeout = Instant.Span.seconds(5)
    /// How long it may take to give back a lock or to end a session; they end by themselves, too.
    package static let releaseTimeout = Instant.Span.seconds(2)
    /// How long `status --wait` waits, unless told otherwise.
    package static let wait = Instant.Span.seconds(60)
    /// Between two looks of `status --wait`.
    package static let pollInterval = Instant.Span.milliseconds(200)
    /// How long one member may take to answer `status` when others have.
    package static let memberTimeout = Instant.Span.seconds(2)
    /// How long the other members may take to name their cluster when one has.
    static let otherMembers = Instant.Span.milliseconds(200)
    /// How long the members may reject a command's certificate before the command ends.
    static let lockout = Instant.Span.seconds(5)
    /// The longest that may be asked for with `--timeout`.
    package static let maximumTimeout = Instant.Span.seconds(24 * 60 * 60)
    /// How long `trace` gives an instance to take a connection.
    package static let traceConnect = Instant.Span.seconds(2)
    /// Between two looks at the keyboard.
    package static let keyEvery = Instant.Span.milliseconds(50)
    /// The width that help is laid out for.
    package static let columns = 100
}
