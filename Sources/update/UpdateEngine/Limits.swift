internal import Base

enum Limits {
    static let history = 100
    static let rejectedVersions = 20
    /// How often a reboot is repeated if the boot loader does not start the new slot.
    static let repeatedReboots: UInt32 = 2
    /// Releases whose cluster versions the journal keeps; the oldest entry is dropped.
    static let knownReleases = 8
    /// Characters of a reason in the journal and the store.
    static let reason = 1_000
    /// The first check falls within this time after the start, so that a fleet does not ask at once.
    static let firstCheck = Instant.Span.seconds(5 * 60)
    /// The same for the check that an automatic rollout prompts.
    static let promptCheck = Instant.Span.seconds(5)
    /// The pause after a failure doubles from the first to the second.
    static let firstBackoff = Instant.Span.seconds(60)
    static let longestBackoff = Instant.Span.seconds(4 * 3_600)
    /// Between attempts at something that waits for the cluster.
    static let retry = Instant.Span.seconds(1)
    /// After a fallback the previous version has a fifth of the boot deadline to become healthy,
    /// within these bounds.
    static let diagnosis = (shortest: Instant.Span.seconds(15), longest: Instant.Span.seconds(60))
    /// Between two starts of the job that builds patches, whose record may not show the first yet.
    static let patchJobRetry = Instant.Span.seconds(10)
    /// Seconds by which the journal's time of the join may be early.
    static let joinPrecision: UInt64 = 10
    /// A maintenance window is noticed this late at most.
    static let idlePoll = Instant.Span.seconds(30)
    /// Seconds that the clock may be before the image's build time without an alarm.
    static let clockSlack: UInt64 = 86_400
}
