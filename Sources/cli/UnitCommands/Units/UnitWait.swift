internal import Base
internal import ClusterModel
internal import UnitFiles

/// Decides how long a command waits for its goals. It does no IO, and is given the time.
///
/// - Without a timeout, the wait lasts while the goals make progress or systemd runs a job for
///   them. systemd's own timeouts bound those jobs.
/// - A unit that has failed during the wait no longer prolongs it, so a crash loop ends it.
/// - A restarted unit must stay active for `Limits.settle`: systemd calls most units active as
///   soon as their process exists, even if it exits at once.
struct UnitWait {
    private struct Entry {
        let goal: UnitGoal
        var progress: UnitGoal.Progress
        var mostDone = Int.min
        var reachedAt: Instant?
        var hasCrashed = false
        var isFinal = false

        /// Returns whether the goal has advanced, or systemd is working on it.
        mutating func step(_ state: ClusterView, at now: Instant) -> Bool {
            progress = goal.progress(in: state)
            switch progress {
            case .failed:
                isFinal = true
                return true
            case .reached:
                let since = reachedAt ?? now
                reachedAt = since
                isFinal = now >= since + goal.settleTime
                return true
            case .waiting(let done, _):
                let hasAdvanced = done > mostDone
                (mostDone, reachedAt) = (max(mostDone, done), nil)
                hasCrashed = hasCrashed || goal.isCrashing(in: state)
                return hasAdvanced || (!hasCrashed && goal.hasSystemdJob(in: state))
            }
        }
    }

    private var entries: [Entry]
    /// How long nothing may happen; nil if the deadline is fixed.
    private let idleLimit: Instant.Span?
    private(set) var deadline: Instant

    init(_ goals: [UnitGoal], timeout: Instant.Span?, at now: Instant) {
        entries = goals.map {
            Entry(goal: $0, progress: .waiting(done: 0, next: $0.name.description))
        }
        let longest = goals.map(\.patience).max() ?? Limits.units
        idleLimit = timeout == nil ? longest : nil
        deadline = now + (timeout ?? longest)
    }

    mutating func step(_ state: ClusterView, at now: Instant) {
        for index in entries.indices where !entries[index].isFinal {
            if entries[index].step(state, at: now), let idleLimit { deadline = now + idleLimit }
        }
    }

    func isOver(at now: Instant) -> Bool { entries.allSatisfy(\.isFinal) || now >= deadline }

    /// The latest progress of each goal. If the timeout ends a unit's settle time, it has arrived.
    var results: [UnitGoal.Progress] { entries.map(\.progress) }

    /// The text of the progress bar; nil if nothing is left to wait for.
    var summary: String? {
        guard let open = entries.first(where: { !$0.isFinal }) else { return nil }
        var next = open.goal.name.description
        if case .waiting(_, let unit) = open.progress { next = unit }
        return "\(entries.count(where: \.isFinal)) of \(entries.count) \(open.goal.kind); "
            + "waiting for \(next)"
    }
}
