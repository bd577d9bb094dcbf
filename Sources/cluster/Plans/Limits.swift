internal import Base

/// How long requests are waited for, unless the caller gives a timeout.
enum Limits {
    /// Cluster IDs that the record of a recovery keeps.
    static let replacedClusters = 32
    /// For units that make no progress.
    static let units = Instant.Span.seconds(30)
    /// For a rolling update, from its start or its last image pull.
    static let rollingUpdate = Instant.Span.seconds(600)
    /// How long an instance may fail its health check before the user is told.
    static let slowCheck = Instant.Span.seconds(10)
}
