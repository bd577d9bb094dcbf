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
    static let patience = Instant.Span.seconds(5)
    static let recordLife: UInt64 = 10
    static let recordRest = Instant.Span.milliseconds(500)
    static let records = 100
    /// How often a waiter checks its place in the queue of a lock or an election.
    static let queuePoll = Instant.Span.milliseconds(250)
    /// The downtime that the manual asks for when a cluster with exclusive units is restored.
    static let restoreWithLocks = Instant.Span.seconds(15)
    static let failedProbe = Instant.Span.milliseconds(750)
}
