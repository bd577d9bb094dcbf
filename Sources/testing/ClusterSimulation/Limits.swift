import Base

/// Limits and timeouts of the simulation.
enum Limits {
    static let machines = 1...100
    /// Machines whose scheduler stands for election; the others only run units.
    static let candidates = 5
    /// How long a healed cluster may take until all is as people want it: who failed somewhere is tried there
    /// again after 600 s.
    static let convergence = Instant.Span.seconds(900)
    /// So long nothing may change any more.
    static let rest = Instant.Span.seconds(20)
    /// Events of one world; more mean that it runs in circles.
    static let events: UInt64 = 5_000_000
    /// When the world begins, in seconds since 1970.
    static let epoch: UInt64 = 1_780_000_000
    /// Seconds by which a clock may be wrong.
    static let clocks = [5, 60, 3_600, 100_000_000]
    /// As the client has them.
    static let attempt = Instant.Span.seconds(2)
    static let callTimeout = Instant.Span.seconds(5)
    static let recordLife: UInt64 = 10
    static let recordRest = Instant.Span.milliseconds(500)
    static let records = 100
    /// How often a waiter checks its place in the queue of a lock or an election.
    static let queuePoll = Instant.Span.milliseconds(250)
    /// The downtime that the manual asks for when a cluster with exclusive units is restored.
    static let restoreWithLocks = Instant.Span.seconds(15)
    static let standIn = Instant.Span.seconds(3)
    static let failedProbe = Instant.Span.milliseconds(750)

    // MARK: Moves and promotions

    /// Where faults are drawn, one in so many phases gets one.
    static let phasesPerFault: UInt64 = 8
    /// For so long after its end, changes count as steps of an operation.
    static let cleanUp = Instant.Span.seconds(8)
    /// After a thaw, the fence stops a unit whose lock has run out within this time.
    static let thaw = Instant.Span.seconds(3)
    /// An outage that ends this long after a machine has begun to drop out finds its unit elsewhere.
    static let limping = Instant.Span.seconds(180)
    static let removalPoll = Instant.Span.seconds(2)
    /// How long the database is down after the faults until the operator looks at the problems.
    static let operatorDelay = Instant.Span.seconds(40)

    // MARK: Runs with an application

    /// One in so many runs has a `LargeProject`.
    static let runsPerLargeProject: UInt64 = 16
    /// The time after the faults for rollouts of both kinds to run into their longest waits.
    static let lastHalt = Instant.Span.seconds(6_000)
    /// An undisturbed cluster learns of an event on a machine, and acts on it, within this time.
    static let reaction = Instant.Span.seconds(10)
    /// After this time, nothing may pass over a service that does not work.
    static let evident = Instant.Span.seconds(30)
    /// After this time, that must be a problem even if it is planned.
    static let plannedOutage = Instant.Span.seconds(180)
    /// How long a container with the defect `exitsLater` runs, and a soak that shows that.
    static let shortRun = Instant.Span.seconds(8)
    static let soak = Instant.Span.seconds(20)
    /// How long the agent watches a container that has no check.
    static let containerWatch = Instant.Span.seconds(2)
    static let reboot = Instant.Span.seconds(8)
    /// The seconds between two steps of an idle updater, and between two questions about health.
    static let updaterPoll: UInt64 = 5
    static let healthPoll: UInt64 = 10
    /// systemd's `StartLimitBurst=` and `StartLimitIntervalSec=`.
    static let startLimit = (count: 5, interval: Instant.Span.seconds(10))
}
