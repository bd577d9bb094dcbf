package import Base

/// Decides when to render a file: debounces changes, and backs off after failures.
package struct RenderSchedule: Equatable, Sendable {
    package enum Phase: Equatable, Sendable {
        /// → `debouncing` on a change.
        case idle
        /// Waits for further changes; → `rendering` at the deadline.
        case debouncing(since: Instant, until: Instant)
        /// → `idle` on success, `backingOff` on failure, `debouncing` if there was a change
        /// meanwhile.
        case rendering(isOutdated: Bool)
        /// The last attempt failed; → `rendering` at the deadline, `debouncing` on a change.
        case backingOff(until: Instant)
    }

    package private(set) var phase = Phase.idle
    private var failures: UInt64 = 0

    package init() {}

    /// When to call `isDue` next; nil if nothing is pending.
    package var next: Instant? {
        switch phase {
        case .idle, .rendering: nil
        case .debouncing(_, let until), .backingOff(let until): until
        }
    }

    package mutating func changed(at now: Instant) {
        switch phase {
        case .idle, .backingOff: debounce(since: now, now)
        case .debouncing(let since, _): debounce(since: since, now)
        case .rendering: phase = .rendering(isOutdated: true)
        }
    }

    private mutating func debounce(since: Instant, _ now: Instant) {
        phase = .debouncing(
            since: since, until: min(now + Limits.settling, since + Limits.longestSettling))
    }

    /// Whether to render now. If true, `ended` must be called afterwards.
    package mutating func isDue(at now: Instant) -> Bool {
        guard let next, next <= now else { return false }
        phase = .rendering(isOutdated: false)
        return true
    }

    package mutating func ended(succeeded isWell: Bool, at now: Instant) {
        guard case .rendering(let isOutdated) = phase else { return }
        failures = isWell ? 0 : failures + 1
        if isOutdated {
            debounce(since: now, now)
        } else if isWell {
            phase = .idle
        } else {
            let pause = Limits.firstPause.nanoseconds << min(failures - 1, 16)
            phase = .backingOff(
                until: now + min(Instant.Span(nanoseconds: pause), Limits.longestPause))
        }
    }
}
