internal import Base
internal import UnitFiles

/// The state of a rolling update that is kept in the store, for the CLI and the next leader.
package struct RollingUpdateStatus: Equatable, Sendable {
    package enum Phase: Equatable, Sendable {
        case inProgress
        case awaitingApproval
        case paused
        case stopped
        case reverted
        case done
    }

    /// The previous unit file, and the hash of the new one. When `reverted`, the previous one failed.
    package var before: String
    package var hash: UInt64
    package var phase: Phase
    /// Why the update stopped or was rolled back.
    package var reason: String

    package init(before: String, hash: UInt64, phase: Phase, reason: String = "") {
        self.before = before
        self.hash = hash
        self.phase = phase
        self.reason = reason
    }
}

extension Controller {
    /// A rolling update in progress, with the unit and the version that it deploys.
    struct ActiveUpdate: Equatable, Sendable {
        var progress: RollingUpdate
        let name: UnitName
        let unitSpec: UnitSpec
        let edition: Edition
        /// The unit file that most instances ran before.
        let before: String
        var surplus: Int
    }

    // MARK: The beginning

    /// An instance that runs another unit file keeps it until its turn. The others get the new one at once.
    mutating func startRollingUpdate(
        _ name: UnitName, _ desired: DesiredState, _ unitSpec: UnitSpec, from old: Edition?,
        at now: Instant
    ) {
        let id = name.description
        guard desired.target == .running else {
            return place(name, Controller.desiredState(unitSpec, desired.edition, desired.target))
        }
        var outdated: [String] = []
        // They may run there still, and come back all at once.
        var unseen: [String] = []
        var updating: [String] = []
        var previous = PreviousFiles()
        // The previous files by hash, each parsed once however many instances run it.
        var specs: [UInt64: UnitSpec] = [:]
        for member in members(of: name, unitSpec.count)
        where !placement.completions.covers(member, desired.edition.version) {
            noteStrays(member, desired.edition, old, isGlobal: unitSpec.isGlobal)
            for assignment in assignments(of: member, isGlobal: unitSpec.isGlobal, old) {
                let label = unitSpec.isGlobal ? assignment.machine : member.description
                let its = running(member, assignment, old)
                guard its != desired.edition, let its,
                    assignment.isSteady(by: its) || !assignment.isMachinePresent
                else {
                    updating.append(label)
                    // It has that until it is assigned the new one.
                    strays["\(assignment.machine)/\(member)"] = its == desired.edition ? nil : its
                    if let its, its != desired.edition { previous.add(its, assignment) }
                    continue
                }
                previous.add(its, assignment)
                assignment.isMachinePresent ? outdated.append(label) : unseen.append(label)
                strays["\(assignment.machine)/\(member)"] = its
                var spec = specs[its.hash] ?? UnitSpec(its.text, of: name)
                spec.count = unitSpec.count
                specs[its.hash] = spec
                if unitSpec.isGlobal {
                    placement.set(heldBack: spec, of: member, on: assignment.machine)
                } else {
                    keep(member, its, spec)
                }
            }
        }
        guard !previous.isEmpty || isUnfinished(id, desired) else {
            return place(name, Controller.desiredState(unitSpec, desired.edition, .running))
        }
        let good = lastGoodText(
            of: id, before: desired.edition, running: previous.good, replaced: old)
        // A file whose update has stopped gets another try if it comes back after another file.
        if let old, old.hash != desired.edition.hash, updateStatuses[id]?.phase == .stopped,
            updateStatuses[id]?.hash == desired.edition.hash
        {
            updateStatuses[id] = nil
        }
        begin(name, desired, unitSpec, outdated + unseen, updating, before: good, at: now)
    }

    /// The unit file that a rollback of the update to `new` returns to; empty if none is known.
    private func lastGoodText(
        of id: String, before new: Edition, running: [Edition], replaced: Edition?
    ) -> String {
        guard let note = updateStatuses[id] else { return running.first?.text ?? "" }
        // The file of an update that was still in progress was never known to be good.
        guard note.hash != new.hash, note.phase == .done || note.phase == .reverted else {
            return note.before
        }
        // Some instances may still run an older file, or the one that was rolled back.
        let rejected = note.phase == .reverted ? note.before : nil
        let good =
            ([replaced].compactMap { $0 } + running).first { $0.hash == note.hash }
            ?? running.first { $0.text != rejected }
        return good?.text ?? ""
    }

    /// The leader before this one was not done with it.
    private func isUnfinished(_ id: String, _ desired: DesiredState) -> Bool {
        guard let note = updateStatuses[id], note.hash == desired.edition.hash else {
            return false
        }
        return note.phase != .done && note.phase != .reverted
    }

    private mutating func begin(
        _ name: UnitName, _ desired: DesiredState, _ unitSpec: UnitSpec, _ outdated: [String],
        _ updating: [String],
        before good: String, at now: Instant
    ) {
        let id = name.description
        let note = updateStatuses[id]
        let isSame = note?.hash == desired.edition.hash
        let isRollback = isSame && note?.phase == .reverted
        var policy = unitSpec.update
        if good == desired.edition.text { policy.canary = 0 }
        let count = unitSpec.count ?? 0
        let maySurge = name.isTemplate && !outdated.isEmpty && !isRollback
        let surplus = maySurge ? placement.volumeTable.completing(unitSpec).surplus : 0
        if surplus == 0 { policy.surge = 0 }
        var progress = RollingUpdate(
            policy, outdated: outdated,
            updating: updating + (0..<surplus).map { name.instance(count + 1 + $0).description },
            isRollback: isRollback, isQuick: unitSpec.updatesQuickly, at: now)
        progress.follow(desired)
        if isSame, let note, note.phase == .stopped { progress.stop(note.reason) }
        rollingUpdates[id] = ActiveUpdate(
            progress: progress, name: name, unitSpec: unitSpec, edition: desired.edition,
            before: good,
            surplus: surplus)
        updatingUnits.append(id)
        placeAll(id)
    }

    /// The unit as it is to be; while a surplus runs, with more instances.
    private mutating func placeAll(_ id: String) {
        guard let active = rollingUpdates[id], holdings[id] == nil else { return }
        var unitSpec = active.unitSpec
        if active.surplus > 0 { unitSpec.count = (unitSpec.count ?? 0) + active.surplus }
        if unitSpec.isGlobal {
            // Where it runs as before, it takes the room that it took. A rollback needs room on every
            // machine only if it returns to a global file.
            let good = UnitSpec(active.before, of: active.name)
            for old in outdatedSpecs(of: active.name) + (good.isGlobal ? [good] : []) {
                unitSpec.cpu = max(unitSpec.cpu, old.cpu)
                unitSpec.memory = max(unitSpec.memory, old.memory)
            }
        }
        place(active.name, Controller.desiredState(unitSpec, active.edition, .running))
    }

    /// Wherever it is by another text than the new one, that is known until it has gone there.
    private mutating func noteStrays(
        _ unit: UnitName, _ new: Edition, _ old: Edition?, isGlobal: Bool
    ) {
        for assignment in placement.statuses(of: unit) where assignment.assigned?.target == .running
        {
            let its = running(unit, assignment, old)
            strays["\(assignment.machine)/\(unit)"] = its == new ? nil : its
            guard !isGlobal, let its, its.revision(.running) != assignment.assigned?.revision
            else { continue }
            // The unit was global, and placement counts a file as assigned that was held back here.
            take(unit, on: assignment.machine, its)
            placement.set(unit, on: assignment.machine, runsBy: UnitSpec(its.text, of: unit))
        }
    }

    /// A unit that moves has two places. The one counts where it runs by the new text, then the one where it
    /// runs, and then the one where it is about to.
    private func assignments(
        of unit: UnitName, isGlobal: Bool, _ old: Edition?
    ) -> [Placement.AssignmentStatus] {
        let all = placement.statuses(of: unit).filter { $0.assigned?.target == .running }
        guard isGlobal else {
            guard all.count > 1 else { return all }
            let new = desiredState(of: unit.description)?.edition.revision(.running)
            let steady = all.filter { running(unit, $0, old).map($0.isSteady) ?? false }
            let updating = all.filter { $0.isMachinePresent && $0.assigned?.revision == new }
            let place =
                steady.first { $0.assigned?.revision == new } ?? steady.first ?? updating.first
                ?? all.first { $0.isRunning } ?? all.first { $0.isMachinePresent } ?? all[0]
            return [place]
        }
        return all.sorted {
            ($0.machine.utf8.count, $0.machine) < ($1.machine.utf8.count, $1.machine)
        }
    }

    private func running(
        _ unit: UnitName, _ assignment: Placement.AssignmentStatus, _ old: Edition?
    ) -> Edition? {
        if let stray = strays["\(assignment.machine)/\(unit)"] { return stray }
        let revision = assignment.assigned?.revision
        if let old, old.revision(.running) == revision { return old }
        return desiredState(of: unit.description).map(\.edition).flatMap {
            $0.revision(.running) == revision ? $0 : nil
        }
    }

    private mutating func keep(_ unit: UnitName, _ edition: Edition, _ unitSpec: UnitSpec) {
        holdings[unit.description] = edition
        place(unit, Controller.desiredState(unitSpec, edition, .running))
    }

    /// A global unit's new text is held back, machine by machine.
    func isKept(_ unit: String, on machine: String) -> Bool {
        guard let active = rollingUpdates[unit], active.unitSpec.isGlobal else { return false }
        return active.progress.isOutdated(machine)
    }

    // MARK: Its course

    mutating func advance(_ id: String, at now: Instant, _ decisions: inout [Decision]) {
        guard var active = rollingUpdates[id] else { return }
        active.progress.observe(at: now) { [active] in instanceState($0, active) }
        if hasRecovered(active) { active.progress.finish() }
        let absent = placement.countDisruptions(
            of: active.name, besides: active.progress.watched, at: now)
        let ready = active.progress.step(at: now, absent: absent)
        rollingUpdates[id] = active
        for label in ready { change(label, active, &decisions) }
        // The room of the earlier files is free from now on, even if the update stops.
        if active.unitSpec.isGlobal, !ready.isEmpty, active.progress.hasReachedAll { placeAll(id) }
        wake(at: active.progress.due)
        note(id, active, at: now, &decisions)
        if active.progress.phase == .done {
            endRollingUpdate(id)
            place(active.name, Controller.desiredState(active.unitSpec, active.edition, .running))
        }
    }

    /// A return to the last good file has nothing to be reverted to. If it has stopped, it ends once all
    /// instances are healthy.
    private func hasRecovered(_ active: ActiveUpdate) -> Bool {
        guard case .stopped = active.progress.phase, active.progress.hasReachedAll,
            active.before == active.edition.text
        else { return false }
        let labels =
            active.unitSpec.isGlobal
            ? placement.statuses(of: active.name).map(\.machine)
            : members(of: active.name, active.unitSpec.count).map(\.description)
        return !labels.isEmpty && labels.allSatisfy { instanceState($0, active) == .healthy }
    }

    private func instanceState(_ label: String, _ active: ActiveUpdate)
        -> RollingUpdate.InstanceState
    {
        let unit = active.unitSpec.isGlobal ? active.name : try? UnitName(label)
        guard let unit else { return .gone }
        if let state = endState(of: unit, in: active.name.description) { return state }
        // A rollback would go on after the deadline anyway.
        if active.progress.isRollback, let job = placement.places[unit.description],
            RemainingCopies.keepsOldFile(Int(job), in: placement)
        {
            return .gone
        }
        let revision = active.edition.revision(.running)
        let assignments = placement.statuses(of: unit).filter {
            active.unitSpec.isGlobal ? $0.machine == label : $0.assigned?.revision == revision
        }
        if active.unitSpec.isGlobal, assignments.first?.isMachinePresent != true { return .gone }
        if let assignment = assignments.first(where: {
            $0.condition == .hopeless && $0.version == active.edition.version
        }) {
            return .failed("keeps failing on '\(assignment.machine)'")
        }
        let isGood = assignments.contains {
            $0.condition == .up && $0.assigned?.revision == revision
                && $0.version == active.edition.version
        }
        guard !isGood else { return .healthy }
        return assignments.contains { pulls.contains("\($0.machine)/\(unit)") }
            ? .pulling : .starting
    }

    private mutating func change(
        _ label: String, _ active: ActiveUpdate, _ decisions: inout [Decision]
    ) {
        guard !active.unitSpec.isGlobal else {
            strays["\(label)/\(active.name)"] = nil
            placement.set(heldBack: nil, of: active.name, on: label)
            take(active.name, on: label, active.edition)
            return decisions.append(
                .assign(active.name.description, to: label, active.edition, .running))
        }
        holdings[label] = nil
        guard let unit = try? UnitName(label), unit != active.name else {
            return placeAll(active.name.description)
        }
        place(unit, nil)
    }

    /// Everybody gets what is wanted now.
    mutating func endRollingUpdate(_ id: String) {
        guard let active = rollingUpdates.removeValue(forKey: id) else { return }
        updatingUnits.removeAll { $0 == id }
        guard !active.unitSpec.isGlobal else {
            for status in placement.statuses(of: active.name) {
                placement.set(heldBack: nil, of: active.name, on: status.machine)
            }
            return
        }
        for member in members(of: active.name, active.unitSpec.count) {
            guard holdings.removeValue(forKey: member.description) != nil else { continue }
            if member != active.name { place(member, nil) }
        }
    }

    private mutating func note(
        _ id: String, _ active: ActiveUpdate, at now: Instant, _ decisions: inout [Decision]
    ) {
        var note = RollingUpdateStatus(
            before: active.before, hash: active.edition.hash, phase: .inProgress)
        switch active.progress.phase {
        case .inProgress: break
        case .awaitingApproval: note.phase = .awaitingApproval
        case .paused: note.phase = .paused
        case .done: note.phase = .done
        case .stopped(let why):
            note.phase = .stopped
            note.reason = why
        }
        let old = updateStatuses[id]
        // A rollback keeps the status `reverted`.
        if active.progress.isRollback { return }
        let isRecovery = note.phase == .done && old?.phase == .stopped && old?.hash == note.hash
        let isNews =
            old != note
            && (active.before != active.edition.text || note.phase == .stopped || isRecovery)
        guard isNews else { return }
        if note.phase == .stopped, active.progress.policy.reverts, !active.before.isEmpty,
            active.before != active.edition.text
        {
            let back = RollingUpdateStatus(
                before: active.edition.text, hash: Hash64.of(Array(active.before.utf8)),
                phase: .reverted, reason: note.reason)
            guard old != back else { return }
            updateStatuses[id] = back
            decisions.append(.revert(id, to: active.before, from: active.edition.hash, back))
            return takeBack(active, at: now)
        }
        updateStatuses[id] = note
        decisions.append(.setUpdateStatus(id, note))
    }

    /// Before the store says so: else the text that fails would be tried on other machines meanwhile.
    private mutating func takeBack(_ active: ActiveUpdate, at now: Instant) {
        guard var desired = desiredStates[active.name.description] else { return }
        desired.edition = Edition(active.before, restarts: desired.edition.restarts)
        _ = set(unit: active.name, desired, at: now)
        wake(at: now)
    }
}

extension RollingUpdate {
    mutating func follow(_ desired: Controller.DesiredState) {
        set(
            isApproved: desired.approved == desired.edition.hash,
            isPaused: desired.paused == desired.edition.hash)
    }
}

extension Placement.AssignmentStatus {
    var isRunning: Bool { condition == .up || condition == .unwell }

    /// Who runs by another text than it was told to is about to end.
    func isSteady(by edition: Controller.Edition) -> Bool {
        isRunning && version == edition.version
    }
}
