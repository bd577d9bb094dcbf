internal import Base

/// Limits of the cluster's records.
package enum Limits {
    /// Labels that an operator may set on one machine.
    package static let labels = 256
    /// The shortest prefix of a machine's ID that may stand for it.
    static let shortID = 4
    /// The leading scheduler acts on a rollout within this time.
    static let rolloutStall = Instant.Span.seconds(30)
    /// The rejected versions that the cluster remembers; the oldest is dropped.
    static let rejectedVersions = 20
    /// The machines that one line names.
    static let listedMachines = 3
    /// A voter that lags by more log entries cannot be counted on for the quorum.
    static let voterLag: UInt64 = 5_000
}
