package import ClusterModel
package import Placement
internal import Problems
internal import Wire

extension ClusterView {
    /// Units go to the machines that are done, and keep away from a change that has failed.
    package var rolloutHints: RolloutHints {
        var hints = RolloutHints()
        hints.holdsReplicas = RolloutKind.allCases.compactMap(active).contains(where: \.isAtWork)
        hints.deployments = Set(
            projects.filter { $1.isChangingUnits }.keys)
        for rollout in RolloutKind.allCases.compactMap(active) where !rollout.isPlanning {
            for trial in rollout.trials where rollout.phase != .halted {
                hints.trials[trial.unit] = trial.machine
            }
            for machine in rollout.machines {
                guard let outlook = outlook(of: machine, in: rollout) else { continue }
                hints.machines[machine.name] = max(outlook, hints.machines[machine.name] ?? outlook)
            }
        }
        return hints
    }

    private func outlook(of machine: RolloutMachine, in rollout: ReleaseRollout)
        -> RolloutHints.Outlook?
    {
        if rollout.rollingBack { return rollout.hasChanged(machine, in: self) ? .avoided : nil }
        guard rollout.kind == .release else { return nil }
        switch machine.stage {
        case .pending: return rollout.hasChanged(machine, in: self) ? nil : .drainedLater
        case .preparing: return .drainedSoon
        case .changing: return .avoided
        default: return nil
        }
    }
}
