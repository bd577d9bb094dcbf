internal import Base
internal import ClusterModel
internal import Wire

/// The deployment or rolling update that had passed shortly before a unit began to fail.
struct RecentChange {
    /// To follow the problem's cause.
    let remark: String
    /// The command that goes back; nil if the unit has no earlier file that worked.
    let command: String?

    /// `failure` is in nanoseconds since 1970.
    init?(of unit: String, before failure: UInt64, in view: ClusterView) {
        let owner = view.owner(of: unit)
        let update = view.rollingUpdates[owner].flatMap {
            $0.hash == view.desiredStates[owner]?.hash && $0.phase == .done ? $0 : nil
        }
        // A unit that moves begins a new crash loop, but its problem stays the same.
        let began = min(failure, view.openCrashLoop(of: unit)?.since ?? .max)
        guard let (name, time) = RecentChange.last(of: owner, update, in: view),
            began < (Instant(nanoseconds: time) + Limits.afterDeployment).nanoseconds,
            time < (Instant(nanoseconds: failure) + Limits.unitDown).nanoseconds
        else { return nil }
        remark = "; this began soon after \(name)"
        // A loop that is older than the change would come back with the earlier file.
        let hadWorked = time < (Instant(nanoseconds: began) + Limits.unitDown).nanoseconds
        command =
            hadWorked && update?.before.isEmpty == false
            ? "martlet unit revert \(owner.shellWord)" : nil
    }

    static func last(of owner: String, _ update: RolloutRecord?, in view: ClusterView)
        -> (name: String, time: UInt64)?
    {
        let project = String(owner.prefix { $0 != ":" })
        guard let service = view.projects[project]?.services.first(where: { $0.unit == owner })
        else { return update.map { ("its last update", $0.since) } }
        let isBeingChanged = service.step != .notApplied
        guard service.changedAt != 0, !isBeingChanged else { return nil }
        return ("deployment \(service.changedIn) of project '\(project)'", service.changedAt)
    }
}
