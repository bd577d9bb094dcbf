internal import ClusterModel
internal import Readiness
internal import Volumes
internal import Wire

/// Decides what becomes of the copies that no unit runs on.
struct CopyUpkeep {
    let draft: Draft

    func run() {
        releasePlaceholders()
        forgetBackupsOfRemovedVolumes()
        for copy in draft.transfers.copies {
            if let machine = draft.view.machines[copy.machine], machine.id != copy.machineID {
                release(copy)
                draft.delete(copy)
            } else if copy.cluster != draft.context.cluster {
                adopt(copy)
            } else if let action = copy.action {
                follow(copy, action)
            } else if draft.isSought(copy), draft.hasRoom,
                draft.work.report(copy.taskName(.find), by: copy.machine)?.missing == true
            {
                draft.change(copy) { $0.role = .discarded }
            }
        }
        for copy in draft.transfers.copies where copy.role == .standby || copy.role == .previous {
            if copy.role == .standby, wasInstalled(copy) {
                draft.delete(copy)
                continue
            }
            let role = role(of: copy)
            draft.change(copy) {
                ($0.role, $0.imageFailure) = (role, draft.work.imageFailure(for: copy))
            }
        }
    }

    /// The backups stay in the target. The record of the last attempt would be a problem without a cure.
    private func forgetBackupsOfRemovedVolumes() {
        guard let records = draft.view.volumes else { return }
        let namespaces = Dictionary(grouping: records, by: \.namespace)
        for backup in draft.transfers.backups where draft.hasRoom {
            let data = backup.contents
            guard !data.volumes.isEmpty,
                namespaces[data.namespace]?.contains(where: data.contains) != true
            else { continue }
            draft.delete(backup)
        }
    }

    /// Whether a move or a promotion that the restored store does not know has used up this copy.
    private func wasInstalled(_ copy: VolumeCopy) -> Bool {
        copy.contents.volumes.allSatisfy {
            guard let stamp = draft.stamps[$0.volume]?[copy.machine] else { return false }
            return draft.isOutdated(stamp) && stamp.hasUsedUp(copy)
        }
    }

    /// What a restored store takes for an old copy may have become the current one since.
    private func adopt(_ copy: VolumeCopy) {
        guard copy.action == nil else { return draft.delete(copy) }
        draft.change(copy) {
            ($0.cluster, $0.fenced) = (draft.context.cluster, false)
            if $0.role == .previous { $0.role = .diverged }
        }
    }

    private func follow(_ copy: VolumeCopy, _ action: VolumeAction) {
        // An operator has made it the current copy.
        if action != .discard,
            draft.records(of: copy.contents, on: copy.machine).contains(where: {
                $0.machineID == copy.machineID
            })
        {
            return draft.delete(copy)
        }
        guard let report = draft.work.report(copy.taskName(action), by: copy.machine) else {
            return
        }
        guard report.done else {
            return draft.change(copy) { $0.failure = String(report.failure.prefix(Limits.reason)) }
        }
        guard action != .discard else { return draft.delete(copy) }
        // The report can overtake the machine's ledger, by which the copy would be set aside again.
        let isBehind = copy.contents.volumes.contains {
            draft.stamps[$0.volume]?[copy.machine].map(draft.isOutdated) ?? false
        }
        if action == .retire, isBehind { return }
        if action == .retire { release(copy) }
        draft.change(copy) { ($0.place, $0.failure) = (.aside, "") }
    }

    private func release(_ copy: VolumeCopy) {
        for record in draft.records(of: copy.contents, on: copy.machine, abandoned: true) {
            draft.set(record, isStored: false)
        }
    }

    private func role(of copy: VolumeCopy) -> VolumeRole {
        // The copy of data that was abandoned must not be overwritten with its empty successor.
        guard let group = draft.group(of: copy.contents, on: copy.source) else { return .diverged }
        guard group.isOnline(draft.view.machines), !draft.isInDoubt(group) else { return copy.role }
        guard copy.role == .previous else {
            return group.standby == nil && !group.specs.isEmpty ? .discarded : .standby
        }
        guard draft.verdict(on: group) == .passed else { return .previous }
        let hasStandby = draft.transfers.copies(of: group.data).contains { $0.role == .standby }
        if group.standby != nil, !hasStandby, copy.machine != group.machine { return .standby }
        return draft.view.runningUnits(of: group).isEmpty ? .previous : .discarded
    }
}

extension Draft {
    /// Whether its machine is asked if it has the copy. A restore of the store, or a volume that did not
    /// exist, leaves records of diverged copies without data, which an operator could not export.
    func isSought(_ copy: VolumeCopy) -> Bool {
        copy.role == .diverged && copy.place == .aside
            && !transfers.operations.contains { $0.isUnderWay && $0.copy == copy.id }
    }
}

extension VolumeCopy {
    /// What its machine has yet to do.
    var action: VolumeAction? {
        switch place {
        case .inPlace: .retire
        case .maybeInstalled: .uninstall
        case .aside: role == .discarded ? .discard : nil
        case .unrecognized: nil
        }
    }
}
