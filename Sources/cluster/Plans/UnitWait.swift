package import Base
package import ClusterModel
internal import Readiness
internal import UnitFiles

/// Decides how long a command waits for its goals. It does no IO, and is given the time.
///
/// - Without a timeout, the wait lasts while the goals make progress or systemd runs a job for
///   them. systemd's own timeouts bound those jobs.
/// - It also lasts while an image is pulled for them. A pull that stalls fails by itself.
/// - A unit that has failed during the wait no longer prolongs it, so a crash loop ends it.
/// - A restarted unit must stay active for a while; see `ReadinessTerms.command`.
package struct UnitWait {
    private struct Entry {
        let goal: UnitGoal
        var progress: UnitGoal.Progress
        var timer: ReadinessTimer
        var mostDone = Int.min
        var pull: ImagePull?
        var hasCrashed = false
        var isFinal = false

        /// Returns whether the goal has advanced, or its machines are working on it.
        mutating func step(_ state: ClusterView, at now: Instant) -> Bool {
            progress = goal.progress(in: state)
            pull = nil
            switch progress {
            case .failed:
                isFinal = true
                return true
            case .reached:
                timer.observe(.ready, at: now)
                isFinal = timer.verdict(at: now) == .passed
                return true
            case .waiting(let done, _):
                let hasAdvanced = done > mostDone
                mostDone = max(mostDone, done)
                timer.observe(.starting, at: now)
                hasCrashed = hasCrashed || goal.isCrashing(in: state)
                pull = goal.pull(in: state)
                return hasAdvanced || pull != nil || (!hasCrashed && goal.hasSystemdJob(in: state))
            }
        }
    }

    private var entries: [Entry]
    /// How long nothing may happen; nil if the deadline is fixed.
    private let idleLimit: Instant.Span?
    package private(set) var deadline: Instant

    package init(_ goals: [UnitGoal], timeout: Instant.Span?, at now: Instant) {
        entries = goals.map {
            Entry(
                goal: $0, progress: .waiting(done: 0, next: $0.name.description),
                timer: ReadinessTimer($0.terms, at: now))
        }
        let longest = goals.map(\.idleLimit).max() ?? Limits.units
        idleLimit = timeout == nil ? longest : nil
        deadline = now + (timeout ?? longest)
    }

    package mutating func step(_ state: ClusterView, at now: Instant) {
        for index in entries.indices where !entries[index].isFinal {
            if entries[index].step(state, at: now), let idleLimit { deadline = now + idleLimit }
        }
    }

    package func isOver(at now: Instant) -> Bool {
        entries.allSatisfy(\.isFinal) || now >= deadline
    }

    /// The latest progress of each goal. If the timeout ends a unit's settle time, it has arrived.
    var results: [UnitGoal.Progress] { entries.map(\.progress) }

    package var pulls: [ImagePull] { entries.compactMap(\.pull) }

    /// The goals that are reached, each with the line to print.
    package var reached: [(goal: UnitGoal, line: String)] {
        entries.compactMap {
            guard case .reached(let line) = $0.progress else { return nil }
            return ($0.goal, line)
        }
    }

    /// Why the other goals are not reached; nil if there are none.
    package var failure: String? {
        var (messages, advice) = ([String](), "")
        for entry in entries {
            switch entry.progress {
            case .reached: continue
            case .failed(let message): messages.append(message)
            case .waiting(_, let next):
                messages.append(
                    "'\(entry.pull?.unit ?? next)' is not \(entry.goal.kind) yet"
                        + (entry.pull.map { ": it is pulling \($0.image)" } ?? ""))
                advice = ". Timed out, but the cluster keeps trying: see 'martlet unit status'"
            }
        }
        return messages.isEmpty ? nil : messages.joined(separator: "; ") + advice
    }

    /// The text of the progress bar; nil if nothing is left to wait for.
    package var summary: String? {
        guard let open = entries.first(where: { !$0.isFinal }) else { return nil }
        var next = open.goal.name.description
        if case .waiting(_, let unit) = open.progress { next = unit }
        return "\(entries.count(where: \.isFinal)) of \(entries.count) \(open.goal.kind); "
            + (pulls.first.map { "pulling \($0.image)" } ?? "waiting for \(next)")
    }
}
