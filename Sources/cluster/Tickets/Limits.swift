package import Base

/// Limits on tickets and exec sessions.
package enum Limits {
    /// Bytes of a ticket's key: names of a unit and of a machine, and what stands between.
    package static let key = 512
    /// Bytes of a secret, at the least.
    package static let secret = 32
    /// Arguments of a command, and bytes of them together: what Linux takes, or less.
    package static let arguments = 1_024
    package static let command = 96 * 1024
    /// Bytes of the name of a kind of terminal.
    package static let terminal = 64
    /// Lines that were said before somebody asked.
    package static let lines: UInt32 = 100_000
    /// How long a ticket may lie unused, in seconds.
    package static let life: Int64 = 10
    /// The time for three keys.
    package static let detachment = Instant.Span.seconds(1)
    /// Calls that are open at once on one machine. A further one is refused.
    package static let calls = 64
    /// The same for forwarded connections, each of which is a process.
    package static let connections = 100
    /// Bytes of input that are under way to a command.
    package static let input = 256 * 1024
    /// Bytes of output in one frame.
    package static let output = 64 * 1024
    /// After so long without a word from either side a terminal is hung up.
    package static let idle = Instant.Span.seconds(12 * 60 * 60)
}
