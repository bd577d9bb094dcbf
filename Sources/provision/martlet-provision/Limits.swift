import Base

enum Limits {
    /// The size of the cluster's cloud-config, and how long a new machine waits for its unit jobs.
    static let adoptedConfig = 2 << 20
    static let adoptedJobs = Instant.Span.seconds(30)
    /// For an answer to JOIN_STATUS, and to JOIN, from the end of the handshake.
    static let probe = Instant.Span.seconds(5)
    static let admission = Instant.Span.seconds(20)
    /// For one call to the store.
    static let storeCall = Instant.Span.seconds(10)
    /// Before the permissions of a worker are tried again after a failure.
    static let accessRetry = Instant.Span.seconds(1)
    /// Before the files are read again after a failure.
    static let observeRetry = Instant.Span.seconds(2)
    /// How long the interfaces may settle after a change before the address is chosen again.
    static let addressDelay = Instant.Span.milliseconds(300)
    /// Between attempts to enter a cluster that etcd's settings describe.
    static let etcdRetry = Instant.Span.seconds(1)
    /// Between checks of the files that `ChangeWatcher` follows.
    static let changeCheck = Instant.Span.seconds(1)
    /// How long a change may settle before the machine reports it.
    static let trialDelay = Instant.Span.seconds(3)
    /// How long a read or a report of a change is retried, and how often.
    static let changeCall = Instant.Span.seconds(60)
    static let changePoll = Instant.Span.milliseconds(100)
    /// How long the store may stay unreachable after a revert before the machine reboots.
    static let revertGrace = Instant.Span.seconds(30)
    /// Between starts of the change unit for a request that has no final report.
    static let unfinishedCheck = Instant.Span.seconds(5)
    /// Bytes of a report.
    static let report = 4 << 20
    /// Bytes of file contents in the report of a plan.
    static let reportedContents = 200 << 10
    /// A certificate must outlive two checks of whether it is due.
    static let shortestLifetime = Instant.Span.seconds(20)

    /// For one command of a recovery, which may have to read and write the whole store.
    static let recoveryCommand = Instant.Span.seconds(6 * 3_600)

    /// Connections to the join port, and admissions under way. More are refused as overloaded.
    static let connections = 256
    static let admissions = 32
    /// Refusals that are logged in one interval; the others are counted.
    static let loggedRefusals = 10
    static let refusalInterval = Instant.Span.seconds(10)
    /// The seconds for which a duplicate name, or the call of a removed machine, is a problem of the cluster.
    static let conflictTTL: Int64 = 20
    /// Between two reports of one removed machine.
    static let removalReport = Instant.Span.seconds(8)

    /// Seconds between checks for revocations that have expired.
    static let trustCheck: Int64 = 3_600
    /// Bytes of the file of a `MachineTrust`.
    static let trustFile = 4 << 20

    /// Bytes of a certificate, a key or a config file.
    static let file = 256 * 1024
}
