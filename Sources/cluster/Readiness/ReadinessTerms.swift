package import Base

/// The durations by which each kind of change is judged; docs/reference/units.md lists them.
package struct ReadinessTerms: Equatable, Sendable {
    /// How long the subject must be ready without a break.
    package let steady: Instant.Span
    /// How long it may keep failing; nil if only the deadline counts.
    package private(set) var grace: Instant.Span?
    /// How long it may make no progress; nil if it is waited for without an end.
    package private(set) var deadline: Instant.Span?

    /// What has been restarted during the wait must stay ready for at least this long.
    static let afterRestart = Instant.Span.seconds(10)

    /// An instance in a rolling update, with the durations of its `Update=`.
    package static func update(healthy: Instant.Span, deadline: Instant.Span) -> Self {
        Self(steady: healthy, deadline: deadline)
    }

    /// These terms for a service of a deployment. Many programs exit until their database is
    /// ready, so one may fail for longer if other services change too.
    package func inDeployment(isAlone: Bool) -> Self {
        Self(steady: steady, grace: .seconds(isAlone ? 3 : 30), deadline: deadline)
    }

    /// These terms for a service that was failing before. It is retried at least every 30 seconds.
    package var inRecovery: Self {
        Self(steady: steady, grace: .seconds(45), deadline: .seconds(45))
    }

    /// A unit on the machine to which a drain has taken it.
    package static let drain = Self(steady: .seconds(5))

    /// The same for the scheduler, which tries another machine at the deadline. That doubles with
    /// each miss, so that a unit which is only slow gets its time.
    package static func successor(misses: Int) -> Self {
        Self(steady: drain.steady, deadline: .seconds(300 << min(misses, 10)))
    }

    /// The units of a volume on the machine that has received it.
    package static let move = Self(steady: .seconds(5), deadline: .seconds(300))

    /// The same ahead of a reboot, where they can go back to a machine on which they have worked.
    package static let plannedSwitch = Self(
        steady: move.steady, grace: .seconds(60), deadline: move.deadline)

    /// A unit that a command starts or restarts. systemd calls most units active as soon as their
    /// process exists, even if it exits at once.
    package static func command(restarts: Bool) -> Self { Self(steady: .seconds(restarts ? 3 : 0)) }

    /// The applications on the machines that a rollout has changed. After an outage, the units that
    /// depend on the absent one need time to recover.
    package static func rollout(soak: Instant.Span, afterOutage: Bool) -> Self {
        Self(steady: soak, grace: .seconds(afterOutage ? 180 : 30))
    }
}
