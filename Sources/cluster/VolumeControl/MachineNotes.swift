internal import ClusterModel
internal import Volumes
internal import Wire

/// Has the machines keep the records of diverged copies and open losses, and takes them back into a
/// restored store. Without its record, a standby copy that was set aside would be reused for the next.
struct MachineNotes {
    let draft: Draft

    private var cluster: UInt64 { draft.context.cluster }

    /// Returns the machines that may have notes which the store still lacks.
    func recall() -> Set<String> {
        Set(draft.view.machines.keys.sorted().filter { !recall(from: $0) })
    }

    /// Returns whether nothing is left to recall.
    private func recall(from name: String) -> Bool {
        guard let machine = draft.view.machines[name], let ledger = machine.ledger else {
            return true
        }
        guard ledger.cluster == cluster else { return false }
        guard let notes = ledger.notes, notes.cluster != cluster,
            draft.work.tasks[name]?.notes?.cluster != cluster
        else { return true }
        let gone = notes.copies.filter { $0.role == .discarded }.map(\.id)
        for copy in draft.transfers.copies
        where copy.machine == name && copy.role == .diverged && gone.contains(copy.id) {
            guard draft.hasRoom else { return false }
            draft.delete(copy)
        }
        for var copy in notes.copies
        where copy.machine == name && copy.place == .aside && isForgotten(copy) {
            guard draft.hasRoom else { return false }
            (copy.role, copy.place) = (.diverged, .aside)
            (copy.machineID, copy.cluster) = (machine.id, cluster)
            draft.put(copy)
        }
        for loss in notes.losses
        where !draft.transfers.losses.contains(where: { $0.id == loss.id }) {
            guard draft.hasRoom else { return false }
            draft.put(loss)
        }
        return true
    }

    /// The restored store may have taken it for a standby copy, and even have discarded it as one.
    private func isForgotten(_ copy: VolumeCopy) -> Bool {
        let known = draft.transfers.copies.first { $0.id == copy.id && $0.machine == copy.machine }
        return known?.cluster != cluster || known?.role != .diverged
    }

    /// The new notes of those machines whose own are outdated. An earlier release keeps none.
    var updates: [String: VolumeNotes] {
        let wanted = wanted
        let copies = draft.transfers.copies + wanted.values.flatMap(\.copies)
        let existing = Set(copies.filter { $0.role != .discarded }.map(\.id))
        var updates: [String: VolumeNotes] = [:]
        for name in draft.view.machines.keys.sorted() where !draft.unrecalled.contains(name) {
            guard let ledger = draft.view.machines[name]?.ledger else { continue }
            var notes = wanted[name] ?? blank
            // The IDs of the last copies that are gone stay, as a backup may still have their records.
            let gone = (ledger.notes?.copies ?? []).map(\.id).filter { !existing.contains($0) }
            notes.copies += gone.prefix(Limits.goneCopies).map {
                VolumeCopy(id: $0, role: .discarded)
            }
            if notes != ledger.notes ?? blank { updates[name] = notes }
        }
        return updates
    }

    private var blank: VolumeNotes { VolumeNotes(cluster: cluster) }

    /// A copy that is being put in place is not recalled, since its stamp tells what became of it.
    private var wanted: [String: VolumeNotes] {
        let installed = draft.transfers.operations.filter { $0.phase == .installing }.map(\.copy)
        var all: [String: VolumeNotes] = [:]
        for var copy in draft.transfers.copies where copy.role == .diverged && copy.place == .aside
        {
            if installed.contains(copy.id) { copy.place = .maybeInstalled }
            all[copy.machine, default: blank].copies.append(copy)
        }
        // The machine replaces its current copy before the store can record that.
        for operation in draft.transfers.operations where operation.isIrreversible {
            all[operation.target, default: blank].copies.append(
                Handover(operation, draft).displaced)
        }
        for loss in draft.transfers.losses where !loss.accepted {
            var names = draft.groups.filter { $0.data.isRelated(to: loss.contents) }.map(\.machine)
            if let copy = draft.transfers.copy(with: loss) { names.append(copy.machine) }
            for name in Set(names).sorted() { all[name, default: blank].losses.append(loss) }
        }
        return all
    }
}
