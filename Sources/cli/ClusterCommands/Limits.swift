internal import Base
internal import ClusterQueries
internal import Wire

/// The size limits, intervals and default timeouts of these commands.
enum Limits {
    /// A machine that retires overwrites its store first.
    static let roleChangeSeconds: Int64 = 300
    /// Bytes of a cloud-config that goes through the store.
    static let rolledOutConfig = 1 << 20
    /// How long a machine may take to accept a request, and how long it waits for the confirmation.
    static let changePickup = Instant.Span.seconds(30)
    static let revertAfter = Instant.Span.seconds(UInt64(ConfigChange.usualConfirmationSeconds))
    static let changeLeaseSeconds: Int64 = 30
    /// How long `machine retire` keeps the lock for a machine that was told to stop.
    static let retirementHold = Instant.Span.seconds(120)
    /// How long certificates are valid, unless told otherwise: an authority's, and all others.
    static let authorityDays = 3_650
    static let certificateDays = 365
    /// Between two looks of `cluster rotate-ca`, and until it says why a machine may be late.
    static let rotationInterval = Instant.Span.milliseconds(500)
    static let rotationDelay = Instant.Span.seconds(5)
    /// How long it keeps trying while the store does not respond.
    static let rotationOutage = Instant.Span.seconds(60)
    /// How long `webhook set` waits for the first request, which may itself take 10 seconds.
    static let webhookWait = Instant.Span.seconds(20)
}
