package import Base
package import Wire

/// The interval, timeout and thresholds of a health check.
package struct ProbeSettings: Equatable, Sendable {
    package var interval = Limits.interval
    package var timeout = Limits.timeout
    /// Consecutive successes after which a failing instance is healthy.
    package var rise = 2
    /// Consecutive failures after which a healthy instance is failing.
    package var fall = 3

    /// The longest pause between the probes of a starting instance, if shorter than `interval`.
    var startInterval = Limits.longestTime

    package init() {}

    /// `Check=container` only looks for a verdict to which the container's thresholds were applied.
    static var container: ProbeSettings {
        var settings = ProbeSettings()
        (settings.interval, settings.startInterval) = Limits.containerIntervals
        (settings.rise, settings.fall) = (1, 1)
        return settings
    }
}

/// The health of one instance, derived from its probe results.
package struct HealthState: Equatable, Sendable {
    /// `.starting` → `.healthy` on the first success, however late; then → `.failing` after `fall`
    /// failures, and back after `rise` successes.
    package private(set) var condition: ServiceCondition
    package private(set) var reason = ""
    /// When the next probe is due; `.never` while one is running.
    package private(set) var due: Instant
    /// Consecutive results that contradict `condition`.
    private var contraryResults = 0
    private var probeCount = 0

    package init(_ condition: ServiceCondition, at now: Instant) {
        self.condition = condition
        due = now
    }

    package mutating func beginProbe() { due = .never }

    /// Skips the starting phase for an instance that was healthy before the daemon restarted.
    mutating func assumeHealthy() {
        if condition == .starting { condition = .healthy }
    }

    mutating func wait(until due: Instant) { self.due = due }

    /// Records a probe result: nil for success, otherwise the reason for the failure.
    package mutating func record(
        _ failure: String?, _ probeSettings: ProbeSettings, at now: Instant,
        _ generator: inout SeededGenerator
    ) {
        probeCount += 1
        due = now + delay(probeSettings, &generator)
        let hasPassed = failure == nil
        guard hasPassed != (condition == .healthy) else {
            contraryResults = 0
            if let failure { reason = failure }
            return
        }
        contraryResults += 1
        let needed =
            condition == .starting && hasPassed
            ? 1 : hasPassed ? probeSettings.rise : probeSettings.fall
        guard contraryResults >= needed else { return }
        contraryResults = 0
        condition = hasPassed ? .healthy : .failing
        reason = failure ?? ""
    }

    /// The delay until the next probe, with 10% jitter. A starting instance is probed sooner, with
    /// exponential backoff.
    private func delay(_ probeSettings: ProbeSettings, _ generator: inout SeededGenerator)
        -> Instant.Span
    {
        var span = probeSettings.interval.nanoseconds
        if condition == .starting {
            span = min(span, Limits.firstPause.nanoseconds << UInt64(min(probeCount, 10)))
            span = min(span, probeSettings.startInterval.nanoseconds)
        }
        return Instant.Span(nanoseconds: span - span / 10 + generator.below(span / 5 + 1))
    }
}
