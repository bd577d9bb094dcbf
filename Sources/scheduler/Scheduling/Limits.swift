package import Base

/// The intervals and timeouts of this target. Lease lifetimes are in seconds.
package enum Limits {
    /// Another scheduler leads this long after the leader has crashed.
    static let electionTTL: Int64 = 5
    static let electionPause = Instant.Span.seconds(1)
    /// How long a leader that shuts down waits for the store to revoke its lease.
    static let resignTimeout = Instant.Span.seconds(1)
    /// The pause after the store has refused the writes of a plan.
    static let refusalPause = Instant.Span.seconds(1)
    /// The assignments of a longer plan are not logged one by one.
    static let loggedDecisions = 100
    /// The seconds in which every machine is audited, and the fewest between two steps.
    static let auditRound = 300
    static let auditStep = 2

    /// The lease on a machine ID lives as long as the machine's record.
    static let machineIDTTL: Int64 = 10
    /// A machine without the store probes so many others at once, and is cut off after so many rounds
    /// in a row without an answer.
    static let (probedPeers, silentRounds) = (16, 2)
    static let peerPause = Instant.Span.seconds(2)
    /// From the start of the scheduler until its first probes, if it has not reached the store.
    static let firstDoubt = Instant.Span.seconds(10)
    /// After a restart, the lease of the previous process has expired by this time.
    static let republication = Instant.Span.seconds(15)
    /// The record and the lease of a machine's previous boot expire within these attempts.
    static let registrationAttempts = 8
    static let registrationPause = Instant.Span.seconds(2)
    /// The pause after a refusal or an error.
    static let registrationRetry = Instant.Span.seconds(10)
    static let reconnectPause = Instant.Span.seconds(1)
    static let removalPause = Instant.Span.seconds(5)

    /// A crash loop is this many exits in a row, each after a run that was not long.
    static let loopExits = 3
    static let longRun = Instant.Span.seconds(300)
    /// A unit must stay up for at least this long to end one.
    static let loopRecovery = Instant.Span.seconds(10)
    /// A shorter pull, as of an image that the machine has, is not reported.
    static let quietPull = Instant.Span.seconds(1)

    /// A container without a check must run for this long before it is healthy. At most the second
    /// time is added for its waits on a busy machine, and the third lies between two samples.
    static let containerWatch = Instant.Span.seconds(2)
    static let containerStall = Instant.Span.seconds(10)
    static let containerSample = Instant.Span.milliseconds(100)

    /// After a restore, the leases in the backup expire, a leader is elected and all machines report.
    package static let restoreDelay = Instant.Span.seconds(20)
    /// For this much of that time, the store must be reachable without a break.
    static let restoreContact = Instant.Span.seconds(15)

    static let fenceTTL: Int64 = 15
    static let fenceInterval = Instant.Span.seconds(3)
    static let fenceRetry = Instant.Span.seconds(1)
    /// A renewal that takes longer restarts no fence timer.
    static let fenceReply = Instant.Span.seconds(2)
    /// The milliseconds that a renewal may wait to share a disk sync with others.
    static let fenceSharing: UInt32 = 250
    /// The seconds after which a fence timer stops its unit, and those after which it kills it.
    package static let fenceTimeout: UInt64 = 9
    package static let fenceKill: UInt64 = 2
    /// A unit may send for this long after a renewal: until its timer has killed it at the latest.
    static let fenceGate = Instant.Span.seconds(13)
    /// The fewest milliseconds for which a gate opens. The kernel rounds them down to its ticks.
    static let shortestGate: UInt64 = 100
    /// An exclusive unit starts only this soon after the renewal that last restarted its timer.
    static let fenceStart = Instant.Span.seconds(7)
    /// A restored store has forgotten locks. The timers have stopped their units after this long.
    package static let fenceAfterRestore = Instant.Span.seconds(fenceTimeout + fenceKill + 1)
}
