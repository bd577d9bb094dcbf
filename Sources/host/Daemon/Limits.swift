package import Base

/// The limits of this target.
package enum Limits {
    /// Bytes of a log message, and of one of its fields; the rest is cut off and marked.
    package static let logMessage = 8 * 1024
    package static let logField = 1024
    package static let logFields = 32
    /// Bytes of the status that is shown by `systemctl status`.
    package static let status = 1024
    /// The pause before a notification is sent again, and how long a program without a loop waits.
    package static let notifyRetry = Instant.Span.milliseconds(10)
    package static let notifyWait = Instant.Span.seconds(300)
    /// How long a subprocess may take by default, and the bytes of its output that are kept.
    package static let command = Instant.Span.seconds(120)
    package static let commandOutput = 16 << 20
    /// Bytes that are read from a file at a time.
    package static let readBlock = 16 << 10
    /// Descriptors that are taken over.
    package static let activated = 64
    /// Descriptors that are handed over at a time.
    package static let handedOver = 16
    /// Bytes of a configuration file, and of one of its lines.
    package static let configFile = 1024 * 1024
    package static let configLine = 4096
    /// Settings in one configuration file.
    package static let configEntries = 2_000
    /// Mistakes in one file that are told.
    package static let configFaults = 50
    /// The shortest beat of a watchdog.
    package static let watchdog = Instant.Span.milliseconds(1)
}
