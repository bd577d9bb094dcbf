internal import Base
internal import ClusterModel
internal import Problems
internal import UnitFiles
internal import Volumes
internal import Wire

/// Says when waiting cannot help the units of a planned switch any more.
///
/// That is when one is in a crash loop, or has used up its retries. Many programs exit until their
/// database is ready, so an exit proves nothing while another unit of the project is still starting.
struct CertainFailure {
    let draft: Draft

    private var view: ClusterView { draft.view }

    /// It times conditions, and so must be asked at each step.
    func isShown(by group: VolumeGroup, in operation: VolumeOperation) -> Bool {
        let total = draft.duration(of: operation)
        let health = UnitConditions(view)
        var isShown = false
        for unit in view.runningUnits(of: group) {
            let report = draft.location(of: unit, on: group.machine)?.report ?? UnitReport()
            let key = "\(operation.id) \(unit)"
            let sinceExit = draft.duration(of: "\(key) restart \(report.automaticRestarts)")
            guard !isAnyStarting(beside: unit, health) else { continue }
            let alone = draft.duration(of: "\(key) alone")
            let isUnexcused =
                alone >= total
                || alone.nanoseconds >= sinceExit.nanoseconds + Limits.dependency.nanoseconds
            if isUnexcused, report.crashLoopSince != 0 || report.hopeless { isShown = true }
        }
        return isShown
    }

    /// Whether another service of the unit's namespace is neither up nor failing yet.
    private func isAnyStarting(beside unit: String, _ health: UnitConditions) -> Bool {
        let namespace = UnitName(exactly: unit)?.namespace
        var specs = SpecCache(view)
        return view.unsortedUnits.contains { other in
            let isStarting = view.currentLocations(other).allSatisfy {
                [.pulling, .starting, .unchecked, .stopped, .unknown].contains(
                    health.condition(of: other, $0)) && $0.report?.crashLoopSince ?? 0 == 0
            }
            return isStarting && other != unit && UnitName(exactly: other)?.namespace == namespace
                && view.shouldRun(other) && specs[other]?.spec.isJob == false
        }
    }
}
