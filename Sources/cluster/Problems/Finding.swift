internal import Base

/// What a rule has found. It may be too young to be a problem.
struct Finding: Equatable {
    let problem: Problem
    /// Nil if no record says when it began.
    private(set) var since: Instant?
    /// How long it must last. It is nil for planned work, which only prolongs an earlier problem.
    private(set) var delay: Instant.Span?

    /// `since` is in nanoseconds since 1970, and 0 if it is unknown.
    init(_ problem: Problem, since: UInt64 = 0, after delay: Instant.Span? = .seconds(0)) {
        self.problem = problem
        self.since = since == 0 ? nil : Instant(nanoseconds: since)
        self.delay = delay
    }

    func excused(if isPlanned: Bool) -> Finding {
        var finding = self
        if isPlanned { finding.delay = nil }
        return finding
    }

    /// `firstSeen` stands in for a start that is unknown, or that a wrong clock has put in the future.
    func isDue(at now: Instant, firstSeen: Instant? = nil) -> Bool {
        guard let delay else { return false }
        return now.since(min(since ?? now, firstSeen ?? now)) >= delay
    }
}
