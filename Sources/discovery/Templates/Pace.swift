package import Base

/// Decides when to render a file: debounces changes, and backs off after failures.
package struct Pace: Equatable, Sendable {
    package enum Phase: Equatable, Sendable {
        /// → `debouncing` on a change.
        case rests
        /// Waits for further changes; → `rendering` at the deadline.
        case settles(since: Instant, until: Instant)
        /// → `idle` on success, `backingOff` on failure, `debouncing` if there was a change
        /// meanwhile.
        case works(isOutdated: Bool)
        /// The last attempt failed; → `rendering` at the deadline, `debouncing` on a change.
        case waits(until: Instant)
    }

    package private(set) var phase = Phase.rests
    private var failures: UInt64 = 0

    package init() {}

    /// When to call `isDue` next; nil if nothing is pending.
    package var next: Instant? {
        switch phase {
        case .rests, .works: nil
        case .settles(_, let until), .waits(let until): until
        }
    }

    package mutating func changed(at now: Instant) {
        switch phase {
        case .rests, .waits: settle(since: now, now)
        case .settles(let since, _): settle(since: since, now)
        case .works: phase = .works(isOutdated: true)
        }
    }

    private mutating func settle(since: Instant, _ now: Instant) {
        phase = .settles(
            since: since, until: min(now + Limits.settling, since + Limits.longestSettling))
    }

    /// Whether to render now. If true, `ended` must be called afterwards.
    package mutating func isDue(at now: Instant) -> Bool {
        guard let next, next <= now else { return false }
        phase = .works(isOutdated: false)
        return true
    }

    package mutating func ended(isWell: Bool, at now: Instant) {
        guard case .works(let isOutdated) = phase else { return }
        failures = isWell ? 0 : failures + 1
        if isOutdated {
            settle(since: now, now)
        } else if isWell {
            phase = .rests
        } else {
            let pause = Limits.firstPause.nanoseconds << min(failures - 1, 16)
            phase = .waits(
                until: now + min(Instant.Span(nanoseconds: pause), Limits.longestPause))
        }
    }
}
