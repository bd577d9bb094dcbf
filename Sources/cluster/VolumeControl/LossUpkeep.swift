internal import Base
internal import ClusterModel
internal import Volumes
internal import Wire

/// Records the data that volumes have lost, and keeps the copies that still have it.
struct LossUpkeep {
    let draft: Draft

    /// It comes before the operations, so that a copy of an emptied volume never replaces a good one.
    func run() {
        var reported: [String: [VolumeFreshStart]] = [:]
        for group in draft.groups
        where group.isOnline(draft.view.machines) && !draft.unrecalled.contains(group.machine) {
            let starts = reported[group.machine] ?? freshStarts(on: group.machine)
            reported[group.machine] = starts
            for loss in group.losses(from: starts)
            where !draft.transfers.losses.contains(where: { $0.id == loss.id }) {
                recordFreshStart(loss, of: group)
            }
        }
        for loss in draft.transfers.losses
        where loss.accepted && draft.view.volumes?.contains(where: loss.contents.contains) == false
            && draft.duration(of: "removed \(loss.id)") >= Limits.record
        {
            draft.delete(loss)
        }
    }

    private func freshStarts(on machine: String) -> [VolumeFreshStart] {
        let sent = draft.transfers.operations.filter { $0.source == machine }.flatMap {
            draft.work.report($0.taskName, by: machine)?.freshStarts ?? []
        }
        return (draft.view.machines[machine]?.inventory?.freshStarts ?? []) + sent
    }

    private func recordFreshStart(_ found: VolumeLoss, of group: VolumeGroup) {
        var loss = found
        let open = draft.transfers.losses(of: group.data).filter {
            !$0.accepted && $0.kind == .beganAgain
        }
        // The group's other volumes are in the same copy, and may have been emptied a moment earlier.
        loss.copy = open.first { $0.data != loss.data && $0.until >= loss.since }?.copy ?? 0
        if open.count(where: { $0.data == loss.data && $0.copy != 0 }) < Limits.copiesSetAside {
            for copy in draft.transfers.copies(of: loss.contents).reversed()
            where copy.role != .diverged && copy.progress?.frozenAt ?? 0 <= loss.until {
                draft.change(copy) { $0.role = .diverged }
                loss.copy = copy.id
            }
        }
        add(loss)
    }

    /// Call it before the records change. `aside` is the ID of the copy that is replaced, or 0.
    func recordPromotion(_ operation: VolumeOperation, aside: UInt64) {
        let data = operation.contents
        guard operation.kind == .promote,
            let promoted = draft.transfers.copies(of: data).first(where: { $0.id == operation.copy }
            )
        else { return }
        for undone in draft.transfers.losses(of: data) where undone.copy == promoted.id {
            draft.change(undone) { $0.accepted = true }
        }
        let hasVanished = draft.records(of: data, on: operation.source).allSatisfy {
            $0.hasVanished(draft.view.machines)
        }
        add(
            VolumeLoss(
                id: operation.id, kind: .lostWrites, data: data, machine: operation.source,
                since: promoted.time, until: max(promoted.time, lastWrite(before: operation)),
                copy: hasVanished ? 0 : aside, successor: operation.target))
    }

    /// Exclusive units have stopped about when their machine went offline.
    private func lastWrite(before operation: VolumeOperation) -> UInt64 {
        let now = draft.context.time
        guard operation.needsLostSource,
            draft.group(of: operation.contents, on: operation.source).map(draft.isFenced) == true
        else { return now }
        let absence = draft.duration(of: "offline \(operation.source)").nanoseconds
        return min(now, now - min(now, absence) + Limits.fencing.nanoseconds)
    }

    /// At the limit, the first open loss stays, and so do those that name a copy.
    private func add(_ loss: VolumeLoss) {
        let earlier = draft.transfers.losses(of: loss.contents).filter { $0.kind == loss.kind }
        if earlier.count >= Limits.losses,
            let oldest = earlier.first(where: \.accepted)
                ?? earlier.dropFirst().first(where: { draft.transfers.copy(with: $0) == nil })
        {
            draft.delete(oldest)
        }
        draft.put(loss)
        // That makes a backup of the store due. An earlier one does not know which copy must stay.
        draft.write(SystemKeys.volumeRevision, [])
    }
}
