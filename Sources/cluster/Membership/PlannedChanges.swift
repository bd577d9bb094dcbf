internal import ClusterModel
internal import Wire

/// The reboots and the waves of rollouts that a retirement waits for.
struct PlannedChanges {
    let view: ClusterView

    /// Whether the machine is down for a reboot that the rule of health does not call overdue.
    func isRebooting(_ machine: String) -> Bool {
        view.machines[machine] == nil && view.rebootLocks[machine]?.granted ?? 0 != 0
            && !isOverdue(machine)
    }

    private func isOverdue(_ machine: String) -> Bool {
        view.problemRecords["machine/\(machine)"].map { $0.ended == 0 && $0.absentSince == 0 }
            == true
    }

    /// To follow "waiting for"; nil if nothing is about to change the machine, or is judging it.
    func awaited(on machine: String, includingTrial: Bool) -> String? {
        guard view.machines[machine] != nil || isRebooting(machine) else { return nil }
        let lock = view.rebootLocks[machine].flatMap { $0.calledOff.isEmpty ? $0 : nil }
        let rollout = RolloutKind.allCases.compactMap(view.active).first {
            ($0.phase == .running || lock != nil)
                && ($0.isChanging(machine) || includingTrial && $0.waveMachines.contains(machine))
        }
        guard lock != nil || rollout != nil else { return nil }
        let subject =
            rollout.map { "the rollout of \($0.subject) to finish with '\(machine)'" }
            ?? "the planned reboot of '\(machine)'"
        return subject
            + (isRebooting(machine)
                ? " (if it will not come back, use 'martlet update unlock \(machine)')" : "")
    }
}
