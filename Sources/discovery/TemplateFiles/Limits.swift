package import Base

/// What this room refuses to go beyond, and how long it is patient.
package enum Limits {
    /// Files of the configuration that are looked at.
    package static let resources = 1_000
    /// How long a command may take, unless its order says otherwise.
    package static let command = Instant.Span.seconds(30)
    /// How long it may take to end after SIGTERM, before SIGKILL.
    package static let killAfter = Instant.Span.seconds(2)
}
