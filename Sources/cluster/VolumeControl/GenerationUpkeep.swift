internal import Base
internal import ClusterModel
internal import UnitFiles
internal import Volumes
internal import Wire

/// Gives records their generations, corrects restored ones by the disks, and updates the grants.
///
/// A restored record moves at once to the newest copy that is known, so that a unit which runs there
/// goes on. It stays in doubt until no newer one can exist. Only then is another copy set aside.
struct GenerationUpkeep {
    private let draft: Draft
    /// The records of copies that a backup has brought back, before this step has dealt with them.
    private let restoredCopies: [VolumeCopy]
    private let hasWaited: Bool

    private static let waiting = "the machines have yet to report their copies"
    private static let replaced = "a newer copy has replaced it"

    init(_ draft: Draft) {
        self.draft = draft
        restoredCopies = draft.transfers.copies.filter { $0.cluster != draft.context.cluster }
        hasWaited = draft.hasAwaitedReports
    }

    private var cluster: UInt64 { draft.context.cluster }

    func run() {
        let abandoned = (draft.view.volumes ?? []).filter(\.abandoned)
        abandoned.forEach(adoptAbandoned)
        let marked = abandoned.filter { !$0.doubt.isEmpty }
        for group in draft.groups where draft.hasRoom && !isChangingHands(group) {
            let elections = draft.elections(of: group)
            let replaced = ReplacedCopies(group: group, elections: elections, draft: draft)
            elections.forEach(review)
            if draft.isInDoubt(group) {
                replaced.recallDiverged()
            } else if group.records.allSatisfy({ $0.cluster == cluster && !$0.chosen }) {
                replaced.setAside(marked: marked)
            }
        }
        updateGrants()
    }

    private func isChangingHands(_ group: VolumeGroup) -> Bool {
        group.records.contains { draft.hasWritten($0.key) }
            || draft.transfers.operations(on: group.data).contains { $0.phase == .installing }
    }

    /// A restored store drops its order to set a copy aside, and gives it again if it is still right.
    private func adoptAbandoned(_ old: VolumeRecord) {
        var record = old
        let wasLeaving = restoredCopies.contains {
            $0.place == .inPlace && $0.machine == old.machine && $0.contents.contains(old)
        }
        guard wasLeaving || old.isRestored(in: cluster) && draft.hasRoom else { return }
        record.cluster = cluster
        if wasLeaving { record.doubt = GenerationUpkeep.replaced }
        draft.set(record)
    }

    // MARK: Records

    private func review(_ election: CopyElection) {
        let records = election.records
        if records.contains(where: { $0.chosen && !$0.isRestored(in: cluster) }) {
            confirm(election, as: next(election))
        } else if records.contains(where: { $0.isInDoubt(in: cluster) }) {
            judge(election)
        } else if records.contains(where: { $0.cluster == 0 }) {
            adopt(election)
        } else if let highest = election.highest, highest.machine != election.home,
            highest.generation > election.generation,
            election.stamp(on: highest.machine)?.cluster != cluster,
            election.hasCopy(election.home)
        {
            // That machine has reported too late, and must not win after another restore.
            confirm(election, as: next(election))
        }
    }

    private func next(_ election: CopyElection) -> UInt64 {
        election.records.map { $0.nextGeneration(at: draft.context.time, draft.view.machines) }
            .max() ?? 0
    }

    private func change(_ records: [VolumeRecord], _ body: (inout VolumeRecord) -> Void) {
        for old in records {
            var record = old
            body(&record)
            if record != old { draft.set(record) }
        }
    }

    private func confirm(_ election: CopyElection, as generation: UInt64) {
        change(election.records) { $0.confirm(generation: generation, in: cluster) }
    }

    /// The record of an earlier release does not say whether it was restored, but the stamps do.
    private func adopt(_ election: CopyElection) {
        let known = election.stamps.map(\.stamp).filter {
            $0.generation != 0 && $0.exists || $0.tenure == .departed
        }
        let isRestored = !known.isEmpty && known.allSatisfy { $0.cluster != cluster }
        guard !isRestored else { return judge(election) }
        guard hasWaited, draft.view.machines[election.home]?.ledger?.cluster == cluster else {
            return
        }
        confirm(election, as: next(election))
    }

    private func judge(_ election: CopyElection) {
        let winner = election.winner
        let conflict = election.conflict(with: winner)
        guard conflict != nil || winner.machine == election.home else {
            return follow(election, to: winner)
        }
        let waiting = CopyElection.Doubt(reason: GenerationUpkeep.waiting)
        let isNew = election.records.contains { $0.doubt.isEmpty || $0.cluster != cluster }
        guard hasWaited || isNew else { return }
        guard let doubt = isNew ? waiting : conflict ?? election.silence else {
            return confirm(
                election, as: winner.generation == 0 ? next(election) : winner.generation)
        }
        change(election.records) {
            ($0.cluster, $0.doubt, $0.bestMachine, $0.chosen) = (
                cluster, doubt.reason, doubt.best, false
            )
        }
    }

    private func follow(_ election: CopyElection, to winner: CopyElection.Candidate) {
        let stamp = election.stamp(on: winner.machine)
        for old in election.records(on: winner.machine, abandoned: true) {
            draft.set(old, isStored: false)
        }
        change(election.records) {
            ($0.abandoned, $0.movingTo, $0.chosen) = (true, "", false)
            ($0.cluster, $0.doubt, $0.bestMachine) = (cluster, GenerationUpkeep.replaced, "")
        }
        change(election.records) {
            $0.confirm(generation: winner.generation, in: cluster)
            ($0.machine, $0.machineID) = (
                winner.machine, draft.view.machines[winner.machine]?.id ?? ""
            )
            ($0.movingTo, $0.resumes) = ("", true)
            ($0.doubt, $0.copy) = (GenerationUpkeep.waiting, stamp?.copy ?? 0)
        }
        // The recorded standby copies are of the replaced data. Their files stay for the next copy.
        for copy in draft.transfers.copies(of: election.records[0].data)
        where copy.role == .standby
            || copy.machine == winner.machine && (copy.id == stamp?.copy || copy.place != .aside)
        {
            draft.delete(copy)
        }
    }

    // MARK: Assignments

    private func updateGrants() {
        let records = Dictionary(grouping: draft.view.volumes ?? [], by: \.unit)
        for unit in records.keys.sorted() {
            for location in draft.view.locations[unit] ?? [] where draft.hasRoom {
                guard var assignment = location.assignment, assignment.target != .gone else {
                    continue
                }
                let grants = VolumeGrant.all(on: location.machine, records[unit]!, draft.transfers)
                guard !grants.isEmpty, grants != assignment.volumes else { continue }
                assignment.volumes = grants
                draft.replace(assignment, of: unit, on: location.machine)
            }
        }
    }
}
