package import Base

/// The CLI's size limits, intervals and default timeouts.
package enum Limits {
    /// How long `unit start` and `machine drain` wait unless told otherwise.
    package static let units = Instant.Span.seconds(30)
    /// Bytes of a secret.
    package static let secret = 256 << 10
    /// Bytes of a cloud-config that goes through the store.
    static let rolledOutConfig = 1 << 20
    /// How long a machine may take to accept a request, and how long it waits for the confirmation.
    static let changePickup = Instant.Span.seconds(30)
    static let revertAfter = Instant.Span.seconds(60)
    static let changeLeaseSeconds: Int64 = 30
    package static let drain = Instant.Span.seconds(600)
    /// Letters of a machine's id that may stand for it, at least.
    static let shortID = 4
    /// Complaints of systemd about one unit that are told.
    static let verifyMessages = 20
    /// How long systemd may take to look at a unit.
    static let verify = Instant.Span.seconds(30)
    /// Machines, or units, that `why` looks at one by one, and those that it names.
    static let reasons = 1_000
    static let shownReasons = 20
    /// How long `store scrub --now` waits unless told otherwise.
    package static let scrub = Instant.Span.seconds(600)
    /// Bytes that are read from a file or a pipe at once.
    package static let inputBlock = 256 * 1024
    /// The largest value or transaction that is read from a file or standard input.
    package static let inputDocument = 16 * 1024 * 1024
    /// Bytes that are kept before they are written to standard output.
    package static let outputBlock = 64 * 1024
    /// Puts of an import that wait for their answers at the same time, unless told otherwise.
    package static let putsInFlight = 256
    /// The most that may be asked for.
    package static let maximumPutsInFlight = 10_000
    /// How long one put of an import may take, over any number of tries, unless told otherwise.
    package static let importTimeout = Instant.Span.seconds(60)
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
    /// How long a backup may bring nothing, unless told otherwise; beside the time that one part takes
    /// at the rate that is asked for.
    package static let backupIdleTimeout = Instant.Span.seconds(60)
    /// Bytes of the key of a backup; what is shorter can be guessed.
    static let shortestKey = 12
    /// The largest part of a backup, in bytes.
    static let backupPart: UInt64 = 2 << 20
    /// Revisions that a restored store may skip.
    static let bump: Int64 = 1 << 40
    /// How often, in bytes, the bar of a work on files is drawn.
    static let progressBytes = 8 << 20
    /// How often a progress bar is drawn.
    package static let progressEvery = Instant.Span.milliseconds(100)
    /// Pairs that a mirror reads at once.
    package static let mirrorPage: Int64 = 1_000
    /// Operations, and bytes, of one transaction of a mirror; a larger revision takes several.
    package static let mirrorBatch = 100
    package static let mirrorBatchBytes = 512 << 10
    /// Bytes that wait for the target of a mirror; above, the source is not heard for a while.
    package static let mirrorQueue = 32 << 20
    /// Before a target that could not be reached is tried again.
    package static let mirrorRetry = Instant.Span.seconds(1)
    /// How often at most a mirror writes down how far it came.
    package static let mirrorSaveEvery = Instant.Span.seconds(1)
    /// How often a check looks which puts are due.
    package static let trialTick = Instant.Span.milliseconds(5)
    /// Puts of a check that may fail before it is given up.
    package static let trialFailures = 100
    /// Keys of a check that are removed at one revision.
    package static let trialClean = 1_000
    /// How long a call may take, unless told otherwise.
    package static let timeout = Instant.Span.seconds(5)
    /// How long a command may take to end after SIGTERM, before SIGKILL.
    package static let killAfter = Instant.Span.seconds(5)
    /// How long it may take to give back a lock or to end a session; they end by themselves, too.
    package static let releaseTimeout = Instant.Span.seconds(2)
    /// Leases that are kept alive together, as the store has it.
    package static let leasesTogether = 100_000
    /// How long `status --wait` waits, unless told otherwise.
    package static let wait = Instant.Span.seconds(60)
    /// Between two looks of `status --wait`.
    package static let pollInterval = Instant.Span.milliseconds(200)
    /// How long one member may take to answer `status` when others have.
    package static let memberTimeout = Instant.Span.seconds(2)
    /// The longest that may be asked for with `--timeout`.
    package static let maximumTimeout = Instant.Span.seconds(24 * 60 * 60)
    /// How long `trace` gives an instance to take a connection.
    package static let traceConnect = Instant.Span.seconds(2)
    /// Between two looks at the keyboard.
    package static let keyEvery = Instant.Span.milliseconds(50)
    /// How long certificates are valid, unless told otherwise: an authority's, and all others.
    package static let authorityDays = 3_650
    package static let certificateDays = 365
    /// The width that help is laid out for.
    package static let columns = 100
}
