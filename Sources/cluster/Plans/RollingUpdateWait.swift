package import Base
package import ClusterModel
internal import Placement
internal import UnitFiles
internal import Wire

/// Follows a rolling update until all instances are updated, or it pauses, stops or is rolled back.
///
/// Without a timeout, the wait ends `Limits.rollingUpdate` after its start or after the last image pull.
package struct RollingUpdateWait {
    private let change: UnitChange
    private let hash: UInt64
    private let hasTimeout: Bool
    private var state = ClusterView.RollingUpdateState.unknown
    private var progress: RollingUpdateProgress
    private var hasEnded = false
    /// When a failing health check is worth a warning; nil after one, until the update advances.
    private var warningDue: Instant?
    package private(set) var deadline: Instant
    package private(set) var pull: ImagePull?

    package init(_ change: UnitChange, timeout: Instant.Span?, at now: Instant) {
        self.change = change
        hash = (change.new ?? DesiredUnitRecord()).hash
        hasTimeout = timeout != nil
        progress = RollingUpdateProgress(of: change.name, hash, ClusterView())
        warningDue = now + Limits.slowCheck
        deadline = now + (timeout ?? Limits.rollingUpdate)
    }

    /// Returns a warning if an instance is slow to pass its health check.
    package mutating func step(_ view: ClusterView, at now: Instant) -> String? {
        let before = progress.summary
        progress = RollingUpdateProgress(of: change.name, hash, view)
        state = view.rollingUpdateState(of: change.name, hash)
        pull = ImagePull(of: change.name, view)
        if pull != nil, !hasTimeout { deadline = now + Limits.rollingUpdate }
        switch state {
        case .running: hasEnded = false
        case .unknown: hasEnded = (change.isNoOp ? progress.active : progress.done) == progress.all
        case .done, .held, .failed: hasEnded = true
        }
        if progress.summary != before { warningDue = now + Limits.slowCheck }
        guard let unit = progress.unhealthy, let due = warningDue, now >= due else { return nil }
        warningDue = nil
        let limit = UnitSpec(change.new?.text ?? "", of: change.name).update.deadline.words
        return "'\(unit)' has not passed its health check yet; it has \(limit) to do so"
    }

    package func isOver(at now: Instant) -> Bool { hasEnded || now >= deadline }

    /// The text of the progress bar.
    package var summary: String {
        "\(progress.summary) updated" + (pull.map { "; pulling \($0.image)" } ?? "")
    }

    /// The line to print once the wait is over.
    package func outcome() throws(PlanRefusal) -> String {
        let line = "\(progress.summary) of '\(change.name)' updated"
        guard hasEnded else {
            throw .failed(
                "timed out with \(line)\(pull.map { "; " + $0.summary } ?? ""). The update continues; "
                    + "follow it with 'martlet unit update \(change.name)'")
        }
        switch state {
        case .failed(let message): throw .failed(message)
        case .held(let advice): return "\(line); \(advice)"
        case .unknown, .running, .done: return line
        }
    }
}
