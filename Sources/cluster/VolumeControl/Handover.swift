internal import ClusterModel
internal import Volumes
internal import Wire

/// The records that change when an operation's copy is complete.
struct Handover {
    private let operation: VolumeOperation
    private let draft: Draft

    init(_ operation: VolumeOperation, _ draft: Draft) {
        (self.operation, self.draft) = (operation, draft)
    }

    func copyOnTarget(_ role: VolumeRole) -> VolumeCopy {
        VolumeCopy(
            id: operation.copy, role: role, data: operation.data, machine: operation.target,
            machineID: operation.targetID, source: operation.source, time: operation.since,
            progress: operation.progress, cluster: operation.cluster)
    }

    /// What the target had in the volumes' place.
    var displaced: VolumeCopy {
        var copy = copyOnTarget(.diverged)
        (copy.id, copy.progress) = (operation.id &+ 1, nil)
        return copy
    }

    private var isFenced: Bool {
        draft.group(of: operation.contents, on: operation.source).map(draft.isFenced) ?? false
    }

    /// Deletes the records of earlier automatic attempts.
    func forgetFailures() {
        for old in draft.transfers.operations(on: operation.contents)
        where old.automatic && old.phase == .failed && old.kind == operation.kind {
            draft.delete(old)
        }
    }

    /// The target reuses the files of its last standby copy for the next.
    /// That of a volume which was deleted since is all that is left of it.
    func recordStandby(isRecreated: Bool) {
        var copy = copyOnTarget(.standby)
        // The source's clock may be wrong.
        copy.time = min(max(operation.progress?.frozenAt ?? 0, operation.since), draft.context.time)
        copy.fenced = isFenced
        copy.imageFailure = draft.work.imageFailure(for: copy)
        for old in draft.transfers.copies(of: operation.contents) where old.role == .standby {
            copy.reboot = old.reboot
            if isRecreated, old.contents.volumes == copy.contents.volumes {
                draft.change(old) { ($0.role, $0.time) = (.diverged, copy.time) }
            } else if old.machine == copy.machine {
                draft.delete(old)
            } else {
                draft.change(old) { $0.role = .discarded }
            }
        }
        draft.put(copy)
        forgetFailures()
        draft.delete(operation)
    }

    /// Makes the target's copy the current one.
    func makeCurrent(hasSetAside: Bool) {
        let replaced =
            operation.source != operation.target
            ? operation.id : hasSetAside ? operation.id &+ 1 : 0
        LossUpkeep(draft: draft).recordPromotion(operation, aside: replaced)
        forgetFailures()
        rebind()
        updateFollowers()
        draft.put(copyOnTarget(.discarded))
        if hasSetAside { draft.put(displaced) }
        guard operation.source != operation.target else { return }
        var old = copyOnTarget(operation.kind == .move ? .previous : .diverged)
        (old.id, old.place, old.source) = (operation.id, .inPlace, operation.target)
        (old.machine, old.machineID) = (operation.source, operation.sourceID)
        old.fenced = isFenced
        draft.put(old)
    }

    /// The source's records are abandoned until it has set its copy aside, so that no unit starts on that.
    private func rebind() {
        let data = operation.contents
        for old in draft.records(of: data, on: operation.target, abandoned: true) {
            draft.set(old, isStored: false)
        }
        for var record in draft.records(of: data, on: operation.source) {
            (record.movingTo, record.abandoned) = ("", true)
            draft.set(record)
            (record.machine, record.machineID) = (operation.target, operation.targetID)
            (record.abandoned, record.resumes) = (false, true)
            let generation = record.nextGeneration(at: draft.context.time, draft.view.machines)
            record.confirm(generation: generation, in: draft.context.cluster)
            record.copy = operation.copy
            draft.set(record)
        }
    }

    /// Only a move continues the data that the standby copies are of.
    private func updateFollowers() {
        for copy in draft.transfers.copies(of: operation.contents) where copy.role != .diverged {
            draft.change(copy) {
                if operation.kind == .move, $0.machine != operation.target {
                    $0.source = operation.target
                    $0.progress?.frozenAt = 0
                } else if operation.kind != .move, operation.needsLostSource || $0.role == .previous
                {
                    $0.role = .diverged
                } else if $0.role == .previous {
                    $0.source = operation.target
                } else {
                    $0.role = .discarded
                }
            }
        }
    }
}
