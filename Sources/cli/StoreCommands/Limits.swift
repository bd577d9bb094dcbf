internal import Base

/// The size limits, intervals and default timeouts of these commands.
enum Limits {
    /// How long `store scrub --now` waits unless told otherwise.
    static let scrub = Instant.Span.seconds(600)
    /// Puts of an import that wait for their answers at the same time, unless told otherwise.
    static let putsInFlight = 256
    /// The most that may be asked for.
    static let maximumPutsInFlight = 10_000
    /// How long one put of an import may take, over any number of tries, unless told otherwise.
    static let importTimeout = Instant.Span.seconds(60)
    /// Keys of one page that is read from etcd, and the size that a page should have.
    static let etcdPageKeys = 16...10_000
    static let etcdPageBytes = 8 << 20
    /// Bytes of one response of etcd. The v2 tree is one response.
    static let etcdResponse = 1 << 30
    /// Leases whose TTL is read from etcd before they are granted.
    static let etcdLeaseBatch = 100
    /// Longer TTLs are copied, but count as this many seconds when times are computed from them.
    static let longestImportedTTL: Int64 = 1 << 32
    /// Writes that an import spends on advancing the v2 index past the copied in-order keys.
    static let importIndexGap: UInt64 = 10_000_000
    /// Pairs that a mirror reads at once.
    static let mirrorPage: Int64 = 1_000
    /// Operations, and bytes, of one transaction of a mirror; a larger revision takes several.
    static let mirrorBatch = 100
    static let mirrorBatchBytes = 512 << 10
    /// Bytes that wait for the target of a mirror; above, the source is not heard for a while.
    static let mirrorQueue = 32 << 20
    /// Before a target that could not be reached is tried again.
    static let mirrorRetry = Instant.Span.seconds(1)
    /// How often at most a mirror writes down how far it came.
    static let mirrorSaveEvery = Instant.Span.seconds(1)
    /// How often a check looks which puts are due.
    static let trialTick = Instant.Span.milliseconds(5)
    /// Puts of a check that may fail before it is given up.
    static let trialFailures = 100
    /// Keys of a check that are removed at one revision.
    static let trialClean = 1_000
    /// How long a command may take to end after SIGTERM, before SIGKILL.
    static let killAfter = Instant.Span.seconds(5)
    /// Leases that are kept alive together, as the store has it.
    static let leasesTogether = 100_000
}
