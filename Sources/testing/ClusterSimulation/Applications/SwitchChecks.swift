import Base
import ClusterModel
import Volumes
import Wire

/// Requires that an undisturbed rollout of a release switches the database to its standby copy once.
struct SwitchChecks {
    private var rollout: UInt64?
    /// The machines of the volume and of its standby copy when the rollout began.
    private var pair: [String] = []
    private var switches: Set<UInt64> = []
    private var isCalm = false

    mutating func storeChanged(_ trial: ApplicationTrial) {
        let view = trial.view
        guard let active = view.activeRollout, !active.isPlanning else { return }
        let standby = view.volumeTransfers.copies.first { $0.role == .standby }
        if exchange(&rollout, with: active.id) != active.id {
            pair = standby.map { [$0.source, $0.machine] } ?? []
            (switches, isCalm) = ([], standby != nil && active.wave == 0)
        }
        for move in view.volumeTransfers.operations where move.kind != .replicate && !move.isOver {
            guard move.plannedSwitch?.wave == active.waveID else {
                isCalm = isCalm && switches.contains(move.id)
                continue
            }
            // The rollout turns back or halts for it in its next step.
            if move.plannedSwitch?.goesBack == true { isCalm = false }
            if switches.insert(move.id).inserted { trial.world.count(\.switches) }
        }
        isCalm = isCalm && !isDisturbed(active, standby, trial)
        if isCalm, switches.count > 1 { trial.world.fail("a rollout switches the volume twice") }
    }

    /// A machine that is away or late at its turn changes the order, and so does another standby copy.
    private func isDisturbed(
        _ active: ReleaseRollout, _ standby: VolumeCopy?, _ trial: ApplicationTrial
    ) -> Bool {
        let view = trial.view
        let isAnyAway = pair.contains { name in
            if view.machines[name] == nil, view.rebootLocks[name] == nil { return true }
            if view.marks[name] != nil || active.skipped.contains(name) { return true }
            return view.updateRecords[name]?.hold.isEmpty != true
        }
        if isAnyAway || active.rollingBack || active.phase == .halted { return true }
        if trial.world.store.cluster > 0 { return true }
        guard let standby else { return switches.isEmpty }
        return !pair.contains(standby.machine) || switches.isEmpty && trial.isStopped(.db)
    }
}
