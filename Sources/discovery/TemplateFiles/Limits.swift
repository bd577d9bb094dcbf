package import Base

/// The limits and timeouts of template files.
package enum Limits {
    /// Files of the configuration that are looked at.
    package static let resources = 1_000
    /// How long a command may take, unless its order says otherwise.
    package static let command = Instant.Span.seconds(30)
    /// The same for confd's resources, which cannot set it.
    package static let confdCommand = Instant.Span.seconds(600)
    /// Bytes of one of confd's TOML files.
    package static let resourceFile = 1 << 20
    /// How often a template that looks up names or files is rendered without a change of its keys.
    package static let lookupInterval = Instant.Span.seconds(30)
    /// How often keys that could not be read are tried again, and the timeout of each attempt.
    package static let accessCheck = Instant.Span.seconds(5)
    /// How long it may take to end after SIGTERM, before SIGKILL.
    package static let killAfter = Instant.Span.seconds(2)
}
