internal import Base

/// The limits of this target.
enum Limits {
    /// How long a server may be silent: a metadata service, and any other.
    static let metadataTimeout = Instant.Span.seconds(3)
    static let downloadTimeout = Instant.Span.seconds(10)
    /// How long a metadata service is retried when the user data came from elsewhere.
    static let optionalMetadata = Instant.Span.seconds(10)
    static let retryDelay = Instant.Span.milliseconds(500)
    /// Failed attempts after which the wait is announced.
    static let quietAttempts = 4
    /// Seconds for udev to find the disks.
    static let deviceSeconds = 60
}
