internal import ClusterModel
internal import Wire

extension ClusterView {
    /// Of rolling updates and rollouts.
    var updateFindings: [Finding] {
        rollingUpdates.compactMap(stoppedUpdate)
            + RolloutKind.allCases.compactMap(rolloutFinding)
    }

    private func stoppedUpdate(of unit: String, _ record: RolloutRecord) -> Finding? {
        guard record.phase == .stopped, desiredStates[unit]?.target == .launched,
            unfinishedUpdate(of: unit) != nil
        else { return nil }
        let problem = Problem(
            "update/\(unit)", .updateStopped, .error, .init(.unit, unit),
            "has a rolling update that stopped: \(record.reason)",
            run: "martlet unit \(canRevert(unit) ? "revert" : "journal") \(unit.shellWord)")
        return Finding(problem, since: record.since)
    }

    private func rolloutFinding(_ kind: RolloutKind) -> Finding? {
        guard let rollout = active(kind), rollout.phase == .halted || rollout.rollingBack else {
            return nil
        }
        let isHalted = rollout.phase == .halted
        let rollback = rollout.phase == .paused ? "is paused in its rollback" : "is rolling back"
        return Finding(
            Problem(
                kind == .release ? "rollout" : "rollout/config",
                isHalted ? .rolloutHalted : .rolloutRollingBack,
                isHalted ? .error : .warning,
                .init(.rollout, kind == .release ? rollout.version : "cloud-config"),
                isHalted
                    ? "has halted. The reason at that time: \(rollout.halt)"
                    : "\(rollback): \(rollout.cause)",
                run: kind.command("follow")))
    }
}
