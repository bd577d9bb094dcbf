package import Base

/// When a file is made anew: not with every change of many, and not at once again after a failure.
package struct Pace: Equatable, Sendable {
    package enum Phase: Equatable, Sendable {
        /// → `settles` when something changes.
        case rests
        /// Waits for more changes since the first; → `works` when it is time.
        case settles(since: Instant, until: Instant)
        /// A file is being made; → `rests`, `settles` when something changed meanwhile, or `waits`.
        case works(isOutdated: Bool)
        /// The last try failed; → `works` when it is time, `settles` when something changes.
        case waits(until: Instant)
    }

    package private(set) var phase = Phase.rests
    private var failures: UInt64 = 0

    package init() {}

    /// When `isDue` is to be asked next; nil when nothing is to be done.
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

    /// Whether a file is to be made now; then `ended` must follow.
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
