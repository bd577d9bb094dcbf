internal import Base
internal import UnitFiles

/// The state of a rolling update that is kept in the store, for the CLI and the next leader.
package struct RolloutNote: Equatable, Sendable {
    package enum Phase: Equatable, Sendable {
        case spreading
        case asking
        case paused
        case stopped
        case reverted
        case done
    }

    /// The previous unit file, and the hash of the new one.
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
    struct Spread: Equatable, Sendable {
        var rollout: Rollout
        let name: UnitName
        let demand: Demand
        let edition: Edition
        /// The unit file that most instances ran before.
        let before: String
        var surplus: Int
    }

    // MARK: The beginning

    /// Whoever runs by another text keeps it until its turn comes; all others get what is wanted at once.
    mutating func spread(
        _ name: UnitName, _ wish: Wish, _ demand: Demand, from old: Edition?, at now: Instant
    ) {
        let id = name.description
        guard wish.target == .running else {
            return place(name, Controller.wish(demand, wish.edition, wish.target))
        }
        var left: [String] = []
        // They may run there still, and come back all at once.
        var unseen: [String] = []
        var begun: [String] = []
        var before: String?
        for member in members(of: name, demand.count) {
            noteStrays(member, wish.edition, old)
            for seat in seats(of: member, isGlobal: demand.isGlobal, old) {
                let label = demand.isGlobal ? seat.machine : member.description
                let its = running(member, seat, old)
                guard its != wish.edition, let its, seat.isSteady(by: its) || !seat.isHere else {
                    begun.append(label)
                    // It has that until it is assigned the new one.
                    strays["\(seat.machine)/\(member)"] = its == wish.edition ? nil : its
                    if its != nil, its != wish.edition { before = before ?? its!.text }
                    continue
                }
                before = before ?? its.text
                seat.isHere ? left.append(label) : unseen.append(label)
                strays["\(seat.machine)/\(member)"] = its
                if !demand.isGlobal { keep(member, its) }
            }
        }
        guard before != nil || isUnfinished(id, wish) else {
            return place(name, Controller.wish(demand, wish.edition, .running))
        }
        begin(name, wish, demand, left + unseen, begun, before: before, at: now)
    }

    /// The leader before this one was not done with it.
    private func isUnfinished(_ id: String, _ wish: Wish) -> Bool {
        guard let note = rolloutNotes[id], note.hash == wish.edition.hash else { return false }
        return note.phase != .done && note.phase != .reverted
    }

    private mutating func begin(
        _ name: UnitName, _ wish: Wish, _ demand: Demand, _ left: [String], _ begun: [String],
        before: String?, at now: Instant
    ) {
        let id = name.description
        let note = rolloutNotes[id]
        let isSame = note?.hash == wish.edition.hash
        let isWayBack = isSame && note?.phase == .reverted
        // What was being spread when this came was never known to be good.
        let isGood = note == nil || note!.phase == .done || note!.phase == .reverted
        let good = isSame || !isGood ? note!.before : before ?? ""
        var policy = demand.update
        if good == wish.edition.text { policy.canary = 0 }
        let count = demand.count ?? 0
        let surplus = name.isTemplate && !left.isEmpty && !isWayBack ? policy.surge : 0
        if surplus == 0 { policy.surge = 0 }
        var rollout = Rollout(
            policy, left: left,
            begun: begun + (0..<surplus).map { name.instance(count + 1 + $0).description },
            isWayBack: isWayBack, at: now)
        rollout.say(wish)
        if isSame, let note, note.phase == .stopped { rollout.stop(note.reason) }
        rollouts[id] = Spread(
            rollout: rollout, name: name, demand: demand, edition: wish.edition, before: good,
            surplus: surplus)
        spreading.append(id)
        placeAll(id)
    }

    /// The unit as it is to be; while a surplus runs, with more instances.
    private mutating func placeAll(_ id: String) {
        guard let spread = rollouts[id], holdings[id] == nil else { return }
        var demand = spread.demand
        if spread.surplus > 0 { demand.count = (demand.count ?? 0) + spread.surplus }
        if demand.isGlobal {
            // Where it runs as before, it takes the room that it took.
            var faults: [UnitFault] = []
            let old = Demand(UnitFile(spread.before), of: spread.name, &faults)
            demand.cpu = max(demand.cpu, old.cpu)
            demand.memory = max(demand.memory, old.memory)
        }
        place(spread.name, Controller.wish(demand, spread.edition, .running))
    }

    /// Wherever it is by another text than the new one, that is known until it has gone there.
    private mutating func noteStrays(_ unit: UnitName, _ new: Edition, _ old: Edition?) {
        for seat in placement.standings(of: unit) where seat.assigned?.target == .running {
            let its = running(unit, seat, old)
            strays["\(seat.machine)/\(unit)"] = its == new ? nil : its
        }
    }

    /// A unit that moves has two places. The one counts where it runs by the new text, then the one where it
    /// runs, and then the one where it is about to.
    private func seats(
        of unit: UnitName, isGlobal: Bool, _ old: Edition?
    ) -> [Placement.Standing] {
        let all = placement.standings(of: unit).filter { $0.assigned?.target == .running }
        guard isGlobal else {
            guard all.count > 1 else { return all }
            let new = wish(of: unit.description)?.edition.revision(.running)
            let steady = all.filter { running(unit, $0, old).map($0.isSteady) ?? false }
            let begun = all.filter { $0.isHere && $0.assigned?.revision == new }
            let place =
                steady.first { $0.assigned?.revision == new } ?? steady.first ?? begun.first
                ?? all.first { $0.isRunning } ?? all.first { $0.isHere } ?? all[0]
            return [place]
        }
        return all.sorted {
            ($0.machine.utf8.count, $0.machine) < ($1.machine.utf8.count, $1.machine)
        }
    }

    private func running(
        _ unit: UnitName, _ seat: Placement.Standing, _ old: Edition?
    ) -> Edition? {
        if let stray = strays["\(seat.machine)/\(unit)"] { return stray }
        let revision = seat.assigned?.revision
        if let old, old.revision(.running) == revision { return old }
        return wish(of: unit.description).map(\.edition).flatMap {
            $0.revision(.running) == revision ? $0 : nil
        }
    }

    private mutating func keep(_ unit: UnitName, _ edition: Edition) {
        var faults: [UnitFault] = []
        let demand = Demand(UnitFile(edition.text), of: unit, &faults)
        holdings[unit.description] = edition
        place(unit, Controller.wish(demand, edition, .running))
    }

    /// A global unit's new text is held back, machine by machine.
    func isKept(_ unit: String, on machine: String) -> Bool {
        guard let spread = rollouts[unit], spread.demand.isGlobal else { return false }
        return spread.rollout.isLeft(machine)
    }

    // MARK: Its course

    mutating func advance(_ id: String, at now: Instant, _ decisions: inout [Decision]) {
        guard var spread = rollouts[id] else { return }
        for label in spread.rollout.watched {
            spread.rollout.see(label, sight(label, spread), at: now)
        }
        let absent = placement.countAbsent(
            of: spread.name, besides: spread.rollout.watched, at: now)
        let ready = spread.rollout.step(at: now, absent: absent)
        rollouts[id] = spread
        for label in ready { change(label, spread, &decisions) }
        wake(at: spread.rollout.due)
        note(id, spread, at: now, &decisions)
        if spread.rollout.phase == .done {
            endSpread(id)
            place(spread.name, Controller.wish(spread.demand, spread.edition, .running))
        }
    }

    private func sight(_ label: String, _ spread: Spread) -> Rollout.Sight {
        let unit = spread.demand.isGlobal ? spread.name : try? UnitName(label)
        guard let unit else { return .gone }
        let revision = spread.edition.revision(.running)
        let seats = placement.standings(of: unit).filter {
            spread.demand.isGlobal ? $0.machine == label : $0.assigned?.revision == revision
        }
        if spread.demand.isGlobal, seats.first?.isHere != true { return .gone }
        if let seat = seats.first(where: {
            $0.condition == .hopeless && $0.version == spread.edition.version
        }) {
            return .failed("keeps failing on '\(seat.machine)'")
        }
        let isGood = seats.contains {
            $0.condition == .up && $0.assigned?.revision == revision
                && $0.version == spread.edition.version
        }
        return isGood ? .good : .coming
    }

    private mutating func change(
        _ label: String, _ spread: Spread, _ decisions: inout [Decision]
    ) {
        guard !spread.demand.isGlobal else {
            strays["\(label)/\(spread.name)"] = nil
            take(spread.name, on: label, spread.edition)
            return decisions.append(
                .assign(spread.name.description, to: label, spread.edition, .running))
        }
        holdings[label] = nil
        guard let unit = try? UnitName(label), unit != spread.name else {
            return placeAll(spread.name.description)
        }
        place(unit, nil)
    }

    /// Everybody gets what is wanted now.
    mutating func endSpread(_ id: String) {
        guard let spread = rollouts.removeValue(forKey: id) else { return }
        spreading.removeAll { $0 == id }
        guard !spread.demand.isGlobal else { return }
        for member in members(of: spread.name, spread.demand.count) {
            guard holdings.removeValue(forKey: member.description) != nil else { continue }
            if member != spread.name { place(member, nil) }
        }
    }

    private mutating func note(
        _ id: String, _ spread: Spread, at now: Instant, _ decisions: inout [Decision]
    ) {
        var note = RolloutNote(
            before: spread.before, hash: spread.edition.hash, phase: .spreading)
        switch spread.rollout.phase {
        case .spreading: break
        case .asking: note.phase = .asking
        case .paused: note.phase = .paused
        case .done: note.phase = .done
        case .stopped(let why):
            note.phase = .stopped
            note.reason = why
        }
        let old = rolloutNotes[id]
        // The way back is told of as what it is.
        if spread.rollout.isWayBack { return }
        let isNews = old != note && (spread.before != spread.edition.text || note.phase == .stopped)
        guard isNews else { return }
        if note.phase == .stopped, spread.rollout.policy.reverts, !spread.before.isEmpty,
            spread.before != spread.edition.text
        {
            let back = RolloutNote(
                before: spread.edition.text, hash: Hash64.of(Array(spread.before.utf8)),
                phase: .reverted, reason: note.reason)
            guard old != back else { return }
            rolloutNotes[id] = back
            decisions.append(.revert(id, to: spread.before, from: spread.edition.hash, back))
            return takeBack(spread, at: now)
        }
        rolloutNotes[id] = note
        decisions.append(.noteRollout(id, note))
    }

    /// Before the store says so: else the text that fails would be tried on other machines meanwhile.
    private mutating func takeBack(_ spread: Spread, at now: Instant) {
        guard var wish = wishes[spread.name.description] else { return }
        wish.edition = Edition(spread.before, restarts: wish.edition.restarts)
        _ = set(unit: spread.name, wish, at: now)
        wake(at: now)
    }
}

extension Rollout {
    mutating func say(_ wish: Controller.Wish) {
        say(
            isApproved: wish.approved == wish.edition.hash,
            isPaused: wish.paused == wish.edition.hash)
    }
}

extension Placement.Standing {
    var isRunning: Bool { condition == .up || condition == .unwell }

    /// Who runs by another text than it was told to is about to end.
    func isSteady(by edition: Controller.Edition) -> Bool {
        isRunning && version == edition.version
    }
}
