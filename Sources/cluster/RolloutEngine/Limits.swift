/// The defaults and deadlines of rollouts, in seconds; docs/reference/rollouts.md lists them.
package enum RolloutLimits {
    package static let soak: UInt32 = 60
    /// From the grant of the lock: three tries and the fallback.
    package static let reboot: UInt32 = 1_200
    /// One worker in this many may be in a wave, unless `--parallel` says otherwise.
    static let share = 10
    /// How long all must be healthy after a wave that needs no soak.
    static let settle: UInt64 = 5
    /// After the store or the scheduler was down, the machines renew their reports in this time.
    static let freshReports: UInt64 = 15
    /// For the applications to become healthy, not counting the soak.
    static let verification: UInt64 = 600
    /// For a download, a drain, the disruption budget, and a machine that is offline or on hold.
    static let wait: UInt64 = 1_800
    /// For the jobs of a draining machine, before that.
    static let job: UInt64 = 6 * 3_600
    /// After this time a wave begins without the machines that have not installed the release, and an
    /// automatic rollout without those that were not offered it.
    static let stragglers: UInt64 = 120
    /// After this time a rollout begins although units are still starting.
    static let steady: UInt64 = 300
    /// The same for units that fail in a deployment, which takes its deadline and its rollback.
    static let deployment: UInt64 = 900
    /// The most soak times for which the end of a rollout waits for an application that has restarted.
    static let lastSoaks: UInt64 = 3
    /// For the scheduler to begin a trial.
    static let trialStart: UInt64 = 30
    /// The most trials on one machine.
    static let trials = 50
    /// The machines that are considered for a wave, beyond twice its size.
    static let spareCandidates = 8
    /// For a machine to accept a request. And for its report, beyond the times that the request gives
    /// it: it restarts its daemons, and may have to reboot.
    static let pickup: UInt64 = 30
    static let report: UInt64 = 300
    /// For a machine to be reachable after a revert, and after the reboot that follows.
    static let recovery: UInt64 = 20
    static let recoveryByReboot: UInt64 = 300
    /// Characters of a problem in the reason of a wait.
    static let awaitedLength = 200
    /// The services of a machine that its peers connect to.
    static let probedServices = 32
    /// What a plan's estimate assumes.
    static let estimated: (drain: UInt64, reboot: UInt64, change: UInt64) = (20, 60, 10)
}
