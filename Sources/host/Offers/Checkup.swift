package import Base
package import Wire

/// How often a service is looked at, and how many looks it takes to change one's mind.
package struct Rhythm: Equatable, Sendable {
    package var interval = Limits.interval
    package var timeout = Limits.timeout
    /// Good looks in a row until one that was failing is well again.
    package var rise = 2
    /// Bad looks in a row until one that was well is failing.
    package var fall = 3

    package init() {}
}

/// The health of one service: what the looks at it come to.
package struct Checkup: Equatable, Sendable {
    /// `.starting` → `.healthy` with the first good look, however late; then → `.failing` after `fall` bad
    /// ones, and back after `rise` good ones.
    package private(set) var condition: ServiceCondition
    package private(set) var reason = ""
    /// When to look next; never while a look is under way.
    package private(set) var due: Instant
    /// Looks in a row that speak against the condition.
    private var against = 0
    private var looks = 0

    package init(_ condition: ServiceCondition, at now: Instant) {
        self.condition = condition
        due = now
    }

    package mutating func begin() { due = .never }

    /// It was well a moment ago, in a former life of ours.
    mutating func believe() {
        if condition == .starting { condition = .healthy }
    }

    mutating func wait(until due: Instant) { self.due = due }

    /// `complaint` is nil when all was well.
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

    /// A tenth more or less, so that looks that began together do not stay together. What starts is
    /// looked at sooner: it may be ready any moment.
    private func pause(_ rhythm: Rhythm, _ chance: inout Chance) -> Instant.Span {
        var span = rhythm.interval.nanoseconds
        if condition == .starting {
            span = min(span, Limits.firstPause.nanoseconds << UInt64(min(looks, 10)))
        }
        return Instant.Span(nanoseconds: span - span / 10 + chance.below(span / 5 + 1))
    }
}
