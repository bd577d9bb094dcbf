import Base
import Placement
import Records
import UnitFiles
import Wire

/// Whether what a leader decides keeps what was promised, by all that the leader knew.
extension Picture {
    /// Takes the decisions for done, and looks whether they break a promise.
    mutating func judge(
        _ decisions: [Controller.Decision], _ world: World, at time: Time, isFinished: Bool
    ) {
        let before = self
        for decision in decisions {
            if case .noteRun(let job, let run) = decision { judge(run, of: job, world) }
            apply(decision)
        }
        for decision in decisions {
            switch decision {
            case .assign(let unit, let machine, let edition, _):
                if !before.places(unit).contains(machine) {
                    judge(unit, to: machine, edition, before, world)
                }
            case .release(let unit, let machine):
                judge(unit, from: machine, before, world, at: time)
            case .noteReboot(let machine, let note):
                if note.granted != 0 { judgeReboot(of: machine, world) }
            case .explain, .noteRollout, .noteRun, .revert: break
            }
        }
        var absences = self.absences ?? Absences(before, world, at: time.now)
        absences.judge(decisions, before, self, world, at: time)
        self.absences = absences
        if isFinished { judgeThoseThatWait(world) }
    }

    /// The record of one run of a job never loses an instance that has ended.
    private func judge(_ run: Run?, of job: String, _ world: World) {
        guard let run, let old = runs[job], run.version == old.version, run.due == old.due,
            run.through < old.through
        else { return }
        world.fail("'\(job)' runs again, and has ended already")
    }

    private func judge(
        _ unit: String, to machine: String, _ edition: Controller.Edition, _ before: Picture,
        _ world: World
    ) {
        let name = try! UnitName(unit)
        guard let demand = world.demand(edition.text, of: name),
            wish(of: name, surplus: demand.update.surge) != nil
        else { return world.fail("'\(unit)' is put on \(machine), and nobody wants it") }
        if demand.isJob, wish(of: name)?.target == .launched, isDone(name) {
            return world.fail("'\(unit)' is put on \(machine), and has ended already")
        }
        if let obstacle = obstacle(name, demand, on: machine, world) {
            world.fail("'\(unit)' is put on \(machine), but \(obstacle)")
        }
        let others = before.places(unit).filter { $0 != machine && before.machine($0) != nil }
        if demand.isExclusive, !others.isEmpty {
            world.fail("'\(unit)' is exclusive, is put on \(machine), and is on \(others)")
        }
    }

    private func judge(
        _ unit: String, from machine: String, _ before: Picture, _ world: World, at time: Time
    ) {
        let name = try! UnitName(unit)
        guard let wish = wish(of: name), wish.target == .launched,
            before.isUp(unit, on: machine), self.machine(machine) != nil,
            let demand = world.demand(wish.text, of: name), !demand.isJob
        else { return }
        let runsElsewhere = places(unit).contains { isUp(unit, on: $0) }
        if !demand.isGlobal, runsElsewhere || mustLeave(machine, at: time) { return }
        if givesWay(name, demand, on: machine, world)
            || before.givesWay(name, demand, on: machine, world)
        {
            return
        }
        if demand.isExclusive, before.places(unit).count > 1 { return }
        // Who is to begin anew may do so elsewhere.
        if before.assignment(unit, on: machine)?.edition != wish.controlled.edition { return }
        // It may have another text from now on, and still run by the one before.
        let own = before.assignment(unit, on: machine).flatMap { world.demand($0.text, of: name) }
        let mayGo = demand.isGlobal || demand.isExclusive || own?.isExclusive == true
        if !mayGo || obstacle(name, demand, on: machine, world) == nil, !isAsked(machine) {
            world.fail("'\(unit)' is taken from \(machine), where it runs, without a cause")
        }
    }

    /// What is left there then is stopped.
    func mustLeave(_ machine: String, at time: Time) -> Bool {
        guard let deadline = marks[machine]?.deadline, deadline != 0 else { return false }
        return time.clock >= deadline / 1_000_000_000
    }

    /// Whether it wants to go down, and is emptied when its turn has come.
    private func isAsked(_ machine: String) -> Bool { reboots[machine] != nil }

    /// To one that replaces it, or to a more pressing one that was told so.
    private func givesWay(
        _ name: UnitName, _ demand: Demand, on machine: String, _ world: World
    ) -> Bool {
        let isReplaced = neighbours(on: machine, world).contains { other in
            other.demand.replaces.contains { $0.matches(name) }
        }
        return isReplaced
            || claimants(of: machine).contains { other in
                // It may be held back, and wait by its text from before.
                let texts = [
                    wish(of: other, surplus: .max)?.text,
                    rollouts.value(ofUnit: other.description)?.before,
                ]
                return texts.contains { text in
                    text.flatMap { world.demand($0, of: other) }?.priority ?? 0 > demand.priority
                }
            }
    }

    private func judgeReboot(of machine: String, _ world: World) {
        let zones = Dictionary(uniqueKeysWithValues: world.nodes.map { ($0.name, $0.zone) })
        for (other, record) in reboots where other != machine && record.granted != 0 {
            if zones[other] == zones[machine] {
                return world.fail("\(machine) and \(other) may go down, and are in one zone")
            }
        }
        for (name, wish) in wanted where places(name.description).contains(machine) {
            guard let demand = world.demand(wish.text, of: name), !demand.isGlobal,
                !isStillGlobal(name, world)
            else { continue }
            return world.fail("\(machine) may go down, and has '\(name)'")
        }
    }

    private func judgeThoseThatWait(_ world: World) {
        for (name, wish) in wanted where wish.target != .inactive {
            let unit = name.description
            guard let demand = world.demand(wish.text, of: name), !demand.isGlobal, !demand.isJob,
                !isStillGlobal(name, world)
            else { continue }
            let isSomewhere = places(unit).contains { machine($0) != nil }
            if !isSomewhere, verdict(unit) == nil {
                world.fail("'\(unit)' waits, and nobody says why")
            }
        }
    }

    /// It was everywhere by its text from before, and keeps that until its turn comes.
    private func isStillGlobal(_ name: UnitName, _ world: World) -> Bool {
        places(name.description).contains { machine in
            let text = assignment(name.description, on: machine)?.text ?? ""
            return world.demand(text, of: name)?.isGlobal == true
        }
    }
}
