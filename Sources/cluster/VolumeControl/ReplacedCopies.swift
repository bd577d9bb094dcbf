internal import ClusterModel
internal import UnitFiles
internal import Volumes
internal import Wire

/// Records the copies of a group that a restored store does not know as `diverged`. None is deleted.
struct ReplacedCopies {
    let group: VolumeGroup
    /// One for each of its volumes.
    let elections: [CopyElection]
    let draft: Draft

    /// Those that machines have set aside since the backup, too recently for `MachineNotes`.
    func recallDiverged() {
        for (machine, stamp) in elections.flatMap(\.stamps)
        where stamp.tenure == .departed && stamp.copy != 0 && !stamp.exists
            && stamp.cluster != draft.context.cluster
            && !draft.transfers.copies.contains(where: { $0.id == stamp.copy })
        {
            let parts = elections.filter { $0.stamp(on: machine)?.copy == stamp.copy }
            record(parts, on: machine, id: stamp.copy, .aside)
        }
    }

    /// Those that are still in the volumes' place. `marked` are the abandoned records with a doubt.
    func setAside(marked: [VolumeRecord]) {
        let own = marked.filter { group.data.units.contains($0.unit) }
        let stamped = elections.flatMap {
            $0.stamps.filter { draft.isOutdated($0.stamp) }.map(\.machine)
        }
        for machine in Set(own.map(\.machine) + stamped).sorted()
        where machine != group.machine && isIdle(machine) {
            let parts = elections.filter { isReplaced($0, on: machine) }
            if parts.contains(where: { $0.hasCopy(machine) }) {
                forgetInstalled(parts, on: machine)
                record(parts, on: machine, id: draft.newID(), .inPlace)
            } else {
                for old in parts.flatMap({ $0.records(on: machine, abandoned: true) }) {
                    draft.set(old, isStored: false)
                }
            }
        }
    }

    /// A copy that an operator has abandoned stays where it is.
    private func isReplaced(_ election: CopyElection, on machine: String) -> Bool {
        guard election.hasReported(machine), !election.isTaken(machine),
            group.data.contains(election.records[0])
        else { return false }
        let abandoned = election.records(on: machine, abandoned: true)
        guard abandoned.isEmpty else { return abandoned.contains { !$0.doubt.isEmpty } }
        return election.stamp(on: machine).map(draft.isOutdated) ?? false
    }

    private func isIdle(_ machine: String) -> Bool {
        !draft.transfers.copies.contains {
            $0.machine == machine && $0.place != .aside && $0.contents.overlaps(group.data)
        }
            && !draft.transfers.operations.contains {
                $0.isUnderWay && $0.kind != .replicate && $0.target == machine
                    && $0.contents.overlaps(group.data)
            }
    }

    /// A copy that was put in place is no longer where its record says.
    private func forgetInstalled(_ parts: [CopyElection], on machine: String) {
        let stamps = parts.compactMap { $0.stamp(on: machine) }
        for copy in draft.transfers.copies(of: group.data)
        where copy.machine == machine && stamps.contains(where: { $0.hasUsedUp(copy) }) {
            draft.delete(copy)
        }
    }

    private func record(
        _ parts: [CopyElection], on machine: String, id: UInt64, _ place: VolumeCopyPlace
    ) {
        var data = group.data
        data.volumes.removeAll { name in !parts.contains { $0.records[0].volume == name.volume } }
        draft.put(
            VolumeCopy(
                id: id, role: .diverged, place: place, data: data, machine: machine,
                machineID: draft.view.machines[machine]?.id ?? "", source: group.machine,
                time: min(id, draft.context.time), cluster: draft.context.cluster))
        // The lost writes are in this copy, for which the earlier store had another ID.
        let loss = draft.transfers.losses(of: data).last {
            $0.kind == .lostWrites && $0.machine == machine
        }
        guard place == .inPlace, let loss, !loss.accepted, loss.copy != 0,
            draft.transfers.copy(with: loss) == nil
        else { return }
        draft.change(loss) { $0.copy = id }
    }
}

extension Draft {
    /// Whether a unit would find this copy, although it was last stamped before a restore of the store.
    /// A departure is stamped before the copy is set aside, so a power cut can leave that in place too.
    func isOutdated(_ stamp: VolumeStamp) -> Bool {
        stamp.tenure != .unstamped && stamp.exists && stamp.cluster != context.cluster
    }
}

extension VolumeStamp {
    /// A later copy to the same machine takes over the files of its standby copy.
    func hasUsedUp(_ other: VolumeCopy) -> Bool {
        isInPlace && (copy == other.id || other.role == .standby && copy > other.id)
    }
}
