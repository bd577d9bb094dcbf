package import Base
package import Wire

/// The interval, timeout and thresholds of a health check.
package struct Rhythm: Equatable, Sendable {
    package var interval = Limits.interval
    package var timeout = Limits.timeout
    /// Consecutive successes after which a failing instance is healthy.
    package var rise = 2
    /// Consecutive failures after which a healthy instance is failing.
    package var fall = 3

    package init() {}
}

/// The health of one instance, derived from its probe results.
package struct Checkup: Equatable, Sendable {
    /// `.starting` → `.healthy` on the first success, however late; then → `.failing` after `fall`
    /// failures, and back after `rise` successes.
    package private(set) var condition: ServiceCondition
    package private(set) var reason = ""
    /// When the next probe is due; `.never` while one is running.
    package private(set) var due: Instant
    /// Consecutive results that contradict `condition`.
    private var against = 0
    private var looks = 0

    package init(_ condition: ServiceCondition, at now: Instant) {
        self.condition = condition
        due = now
    }

    package mutating func begin() { due = .never }

    /// Skips the starting phase for an instance that was healthy before the daemon restarted.
    mutating func believe() {
        if condition == .starting { condition = .healthy }
    }

    mutating func wait(until due: Instant) { self.due = due }

    /// Records a probe result: nil for success, otherwise the reason for the failure.
    package mutating func hear(
        _ complaint: String?, _ rhythm: Rhythm, at now: Instant, _ chance: inout Chance
    ) {
        looks += 1
        due = now + pause(rhythm, &chance)
        let isWell = complaint == nil
        guard isWell != (condition == .healthy) else {
            against = 0
            if let complaint { reason = complaint }
            return
        }
        against += 1
        let needed = condition == .starting && isWell ? 1 : isWell ? rhythm.rise : rhythm.fall
        guard against >= needed else { return }
        against = 0
        condition = isWell ? .healthy : .failing
        reason = complaint ?? ""
    }

    /// The delay until the next probe, with 10% jitter. A starting instance is probed sooner, with
    /// exponential backoff.
    private func pause(_ rhythm: Rhythm, _ chance: inout Chance) -> Instant.Span {
        var span = rhythm.interval.nanoseconds
        if condition == .starting {
            span = min(span, Limits.firstPause.nanoseconds << UInt64(min(looks, 10)))
        }
        return Instant.Span(nanoseconds: span - span / 10 + chance.below(span / 5 + 1))
    }
}
