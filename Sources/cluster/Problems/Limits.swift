internal import Base

/// The thresholds and delays of the rules; docs/reference/health.md lists them.
enum Limits {

    /// Unicode scalars of a problem's texts.
    static let textLength = 500

    /// A unit may be down, or wait for a machine, for this long.
    static let unitDown = Instant.Span.seconds(5)
    /// A running unit may take this long to pass its checks. After the second time it is an error.
    static let firstCheck = Instant.Span.seconds(15)
    static let neverHealthy = Instant.Span.seconds(300)
    /// A unit may take this long to become active, not counting its pull.
    static let unitStart = Instant.Span.seconds(120)
    /// A unit that has failed must be healthy for this long before its problem ends.
    static let unitSteady = Instant.Span.seconds(10)
    /// A unit that begins to fail this soon after it was deployed is blamed on that.
    static let afterDeployment = Instant.Span.seconds(600)
    static let serviceDown = Instant.Span.seconds(10)
    /// By then a machine that has crashed is offline, which explains its tunnels.
    static let tunnelDown = Instant.Span.seconds(10)
    /// A service that waits for a reboot or a start is a warning after this long without an instance.
    static let plannedOutage = Instant.Span.seconds(120)
    /// The scheduler, or a machine that joins, may take this long to act.
    static let reaction = Instant.Span.seconds(15)
    /// The scheduler may take this long to spread replicas.
    static let spreading = Instant.Span.seconds(30)
    /// A machine that was installed again may wait this long for its earlier registration to end.
    static let oldRegistration = Instant.Span.seconds(60)
    /// A domain may wait this long for its first certificate, unless the order fails.
    static let firstCertificate = Instant.Span.seconds(300)
    /// A new member may take this long to start.
    static let join = Instant.Span.seconds(300)
    /// A coordinated reboot outside a rollout may take this long.
    static let reboot = Instant.Span.seconds(900)
    /// An automatic rollout may be blocked for this long.
    static let blockedRollout = Instant.Span.seconds(600)
    /// A release that was rolled back is a warning for this many seconds, unless another follows.
    static let rejectionSeconds: UInt64 = 7 * 86_400
    /// A release that nothing replaces is a warning after this many days.
    static let releaseDays: UInt64 = 60
    /// Security updates are overdue when this many windows have passed without them.
    static let patchWindows = 2
    static let patchJobStart = Instant.Span.seconds(900)
    /// How long a machine may run an older release than the cluster: if it catches up by itself, and if not.
    static let behind = (
        automatic: Instant.Span.seconds(86_400), manual: Instant.Span.seconds(3_600)
    )
    /// A problem names a release if it began within these seconds of martlet-update's first start on it.
    static let releaseSeconds: (before: UInt64, after: UInt64) = (10, 900)

    /// The newest backup may be this old. An older one is a problem after the second time.
    static let backupSeconds: UInt64 = 3 * 3_600
    static let backupCatchUp = Instant.Span.seconds(600)

    /// With fewer old revisions than this, or than it has keys, a store is not worth compacting.
    static let oldRevisions: Int64 = 1_000
    /// A store that was never compacted is a warning from either of these on.
    static let neverCompacted = (revisions: Int64(100_000), bytes: Int64(256 << 20))
    /// Any other is when it takes one part in so many of its quota, or of the space that it can use.
    static let historyShare: Int64 = 4
    /// The seconds by which a clock may be off.
    static let clockWarning: Int64 = 5
    static let clockError: Int64 = 60
    /// The days before its end at which a certificate or a CA is a warning, and an error.
    static let certificateDays = (warning: Int64(30), error: Int64(7))
    static let caDays = (warning: Int64(365), error: Int64(30))
    /// The seconds by which a machine's certificate is dated back.
    static let backdating: Int64 = 86_400

    /// A daemon's failure is published after this long. It ends when the daemon has stayed up for the
    /// second time.
    static let daemonDown = Instant.Span.seconds(8)
    static let daemonSteady = Instant.Span.seconds(5)
    /// A daemon that was up may take this long to stop, and again to start.
    static let daemonRestart = Instant.Span.seconds(60)

    /// A problem is announced after it has lasted this long, and its end after the second time.
    static let beginDelay = Instant.Span.seconds(3)
    static let endDelay = Instant.Span.seconds(10)
    /// A problem that the store does not take is announced after this long all the same.
    static let storeWait = Instant.Span.seconds(8)
    /// A problem that begins more often than this within the window is flapping, and ends only after
    /// the longer delay.
    static let flaps = 2
    static let flapWindow = Instant.Span.seconds(600)
    static let flappingEndDelay = Instant.Span.seconds(300)
    /// An open problem is announced again when another cause, or its return, has lasted this long.
    /// That is well before a standby copy is promoted.
    static let changeDelay = Instant.Span.seconds(20)
    /// The announced causes that a problem's record keeps.
    static let keptCauses = 8
    /// A machine is unstable with this many outages within the window.
    static let unstableOutages = 3
    static let outageWindow = Instant.Span.seconds(1_800)
    static let keptOutages = 200
    /// The time between two calls of the heartbeat's URL.
    static let heartbeat = Instant.Span.seconds(60)
    /// How long the store refuses a write of the leader before that is a problem.
    static let refusedWrite = Instant.Span.seconds(5)
    /// Problems in one request to the webhook, and records in one transaction.
    static let batch = 100
    /// The problems that a request's `text` names.
    static let namedProblems = 10
    /// The pause after a failed request doubles from the first to the second.
    static let firstRetry = Instant.Span.seconds(1)
    static let longestRetry = Instant.Span.seconds(15)

    /// For so long the checks of a tag may fail, for a service with `auto_update`.
    static let tagFailureSeconds: UInt64 = 6 * 3_600
    /// Samples of one metric.
    static let samples = 10_000
    /// What a standby copy may take beyond two of its intervals, and a step of a move in all.
    static let standbySlack = Instant.Span.seconds(60)
}
