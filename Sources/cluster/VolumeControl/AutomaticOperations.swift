internal import Base
internal import ClusterModel
internal import UnitFiles
internal import Volumes
internal import Wire

/// Starts standby copies, switches before reboots, the moves of a drain, and automatic promotions.
struct AutomaticOperations {
    let draft: Draft

    private var view: ClusterView { draft.view }

    /// The volume with the oldest standby copy comes first. `downtimes` is kept from step to step.
    func run(_ downtimes: inout [String: Downtime]) {
        let sources = Set(draft.transfers.copies.map(\.source)).filter {
            view.rebootLocks[$0] != nil
        }
        let groups = draft.groups.filter {
            $0.standby != nil || view.isEmptying($0.machine) || sources.contains($0.machine)
        }
        let standbys = groups.filter { !$0.data.volumes.isEmpty }.map { group in
            (group, draft.transfers.copies(of: group.data).first { $0.role == .standby })
        }
        let earlier = exchange(&downtimes, with: [:])
        for (group, standby) in standbys.sorted(by: { $0.1?.time ?? 0 < $1.1?.time ?? 0 }) {
            if let limit = group.standby?.promote {
                let key = "\(group.data.id) \(group.machine)"
                var downtime = earlier[key] ?? Downtime()
                downtime.observe(group, standby, draft)
                downtimes[key] = downtime
                promote(
                    standby,
                    AutomaticPromotion(group: group, limit: limit, downtime: downtime, draft: draft)
                )
            }
            consider(group, standby)
        }
        for failed in draft.transfers.operations
        where failed.kind == .replicate && failed.isOver
            && draft.group(of: failed.contents, on: failed.source)?.standby == nil
        {
            draft.delete(failed)
        }
    }

    private func consider(_ group: VolumeGroup, _ standby: VolumeCopy?) {
        let open = draft.transfers.operations(on: group.data).filter { !$0.isOver }
        guard group.isOnline(view.machines) else {
            // The loss of a later promotion goes by this timer.
            _ = draft.duration(of: "offline \(group.machine)")
            return
        }
        guard open.allSatisfy({ $0.kind == .replicate }) else { return }
        if view.holdsRebootLock(group.machine) {
            if let standby { switchOver(group, to: standby) }
        } else if view.isEmptying(group.machine), mayTry(.move, group, after: Limits.backoff) {
            start(
                .move, group,
                draft.targets.choose(
                    for: group, near: standby?.machine, failed: failedTarget(.move, group)))
        } else if open.isEmpty, let policy = group.standby {
            replicate(group, standby, policy)
        }
    }

    private func lastFailure(_ kind: VolumeOperationKind, _ group: VolumeGroup) -> VolumeOperation?
    {
        draft.transfers.operations(on: group.data).last {
            $0.automatic && $0.kind == kind && $0.phase == .failed && $0.source == group.machine
        }
    }

    private func failedTarget(_ kind: VolumeOperationKind, _ group: VolumeGroup) -> String? {
        lastFailure(kind, group)?.target
    }

    private func mayTry(
        _ kind: VolumeOperationKind, _ group: VolumeGroup, after pause: Instant.Span
    ) -> Bool {
        let open = draft.transfers.operations.count {
            !$0.isOver && $0.kind == kind && $0.source == group.machine
        }
        guard open < Limits.parallel || kind == .promote else { return false }
        guard let failure = lastFailure(kind, group) else { return true }
        return draft.duration(of: failure)
            >= min(pause, failure.target.isEmpty ? Limits.silence : Limits.backoff)
    }

    /// Without a target, the operation is recorded as failed, so that its reason is shown.
    private func start(
        _ kind: VolumeOperationKind, _ group: VolumeGroup, _ choice: VolumeTargets.Choice,
        copy: UInt64 = 0, planned: PlannedSwitch? = nil
    ) {
        var operation = VolumeOperation(kind, of: group, to: choice.machine ?? "", in: view)
        (operation.id, operation.copy, operation.automatic) = (draft.newID(), copy, true)
        (operation.cluster, operation.plannedSwitch) = (draft.context.cluster, planned)
        if kind == .replicate { operation.rate = UInt64(group.standby?.rate ?? 0) }
        guard case .refused(let reason) = choice else { return draft.enter(.requested, operation) }
        Handover(operation, draft).forgetFailures()
        draft.enter(.failed, operation, reason: reason)
    }

    /// It is tried once for each reboot. If the data cannot move, the units stop with their machine.
    /// Units that are broken already have nothing to go back to, and the reboot may be their repair.
    private func switchOver(_ group: VolumeGroup, to standby: VolumeCopy) {
        guard let lock = view.rebootLocks[group.machine], lock.granted == 0,
            standby.reboot != lock.asked
        else { return }
        draft.change(standby) { $0.reboot = lock.asked }
        guard !view.runningUnits(of: group).isEmpty else { return }
        let obstacle = draft.targets.obstacle(to: group, on: standby.machine)
        let planned = PlannedSwitch(asked: lock.asked, wave: lock.wave)
        start(
            .move, group, obstacle.map { .refused($0) } ?? .machine(standby.machine),
            planned: draft.fault(of: group) == nil ? planned : nil)
    }

    /// A refusal is recorded as a failed promotion for as long as it holds. A machine's return ends the
    /// pause after a real failure, since one that keeps dropping out leaves little time.
    private func promote(_ standby: VolumeCopy?, _ promotion: AutomaticPromotion) {
        let group = promotion.group
        let failure = lastFailure(.promote, group)
        guard !group.isOnline(view.machines) else {
            if let failure, !draft.hasWritten(failure.key), draft.hasRoom { draft.delete(failure) }
            return
        }
        let absence = draft.duration(of: "offline \(group.machine)")
        // The group is as it was before this step, in which it may have left that machine.
        guard !group.records.contains(where: { draft.hasWritten($0.key) }),
            draft.transfers.operations(on: group.data).allSatisfy({ $0.isOver || $0.awaitsSource })
        else { return }
        let refusal = failure?.target.isEmpty == true ? failure : nil
        switch promotion.verdict(on: standby, after: absence) {
        case .refuse(let reason):
            if refusal?.reason != reason, draft.hasRoom { start(.promote, group, .refused(reason)) }
        case .wait:
            if let refusal, absence >= Limits.dropout, draft.hasRoom { draft.delete(refusal) }
        case .promote(let copy):
            if let refusal { draft.delete(refusal) }
            guard mayTry(.promote, group, after: Limits.lost) else { return }
            start(.promote, group, .machine(copy.machine), copy: copy.id)
        }
    }

    private func replicate(_ group: VolumeGroup, _ standby: VolumeCopy?, _ policy: StandbyPolicy) {
        guard !draft.isInDoubt(group), group.copyObstacle(view.machines) == nil else { return }
        let isAway = standby.map {
            view.machines[$0.machine] == nil || view.holdsRebootLock($0.machine)
        }
        if let standby, isAway == true, draft.duration(of: "away \(standby.machine)") < Limits.away
        {
            return
        }
        guard standby != nil || group.exists(view.machines),
            standby.map({ isDue($0, group, policy) }) ?? true,
            mayTry(.replicate, group, after: policy.interval)
        else { return }
        let failed = failedTarget(.replicate, group)
        start(
            .replicate, group,
            draft.targets.chooseStandby(for: group, present: standby?.machine, failed: failed))
    }

    private func isDue(_ standby: VolumeCopy, _ group: VolumeGroup, _ policy: StandbyPolicy) -> Bool
    {
        let now = draft.context.time
        return max(now, standby.time) - min(now, standby.time) >= policy.interval.nanoseconds
            || standby.contents.volumes != group.data.volumes || view.isEmptying(standby.machine)
            || policy.promote != nil && !standby.fenced && draft.isFenced(group)
    }
}
