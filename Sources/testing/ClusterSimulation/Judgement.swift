import Base
import Placement
import Records
import UnitFiles
import Wire

/// Checks a leader's decisions against the invariants, using only what that leader knew.
extension Picture {
    /// Applies the decisions and checks them.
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

    /// The record of a job's run must never lose a finished instance.
    private func judge(_ run: Run?, of job: String, _ world: World) {
        guard let run, let old = runs[job], run.version == old.version, run.due == old.due,
            run.through < old.through
        else { return }
        world.fail("job '\(job)' runs again after it finished")
    }

    private func judge(
        _ unit: String, to machine: String, _ edition: Controller.Edition, _ before: Picture,
        _ world: World
    ) {
        let name = try! UnitName(unit)
        guard let demand = world.demand(edition.text, of: name),
            wish(of: name, surplus: demand.update.surge) != nil
        else { return world.fail("'\(unit)' is assigned to \(machine) but is not desired") }
        if demand.isJob, wish(of: name)?.target == .launched, isDone(name) {
            return world.fail("'\(unit)' is assigned to \(machine) after it finished")
        }
        if let obstacle = obstacle(name, demand, on: machine, world) {
            world.fail("'\(unit)' is assigned to \(machine), but \(obstacle)")
        }
        let others = before.places(unit).filter { $0 != machine && before.machine($0) != nil }
        if demand.isExclusive, !others.isEmpty {
            world.fail("exclusive '\(unit)' is assigned to \(machine) while on \(others)")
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
        // A unit that must restart anyway may do so on another machine.
        if before.assignment(unit, on: machine)?.edition != wish.controlled.edition { return }
        // The running unit file may differ from the desired one.
        let own = before.assignment(unit, on: machine).flatMap { world.demand($0.text, of: name) }
        let mayGo = demand.isGlobal || demand.isExclusive || own?.isExclusive == true
        if !mayGo || obstacle(name, demand, on: machine, world) == nil, !isAsked(machine) {
            world.fail("running '\(unit)' is removed from \(machine) without a cause")
        }
    }

    /// Whether the machine's drain deadline has passed, so that its remaining units are stopped.
    func mustLeave(_ machine: String, at time: Time) -> Bool {
        guard let deadline = marks[machine]?.deadline, deadline != 0 else { return false }
        return time.clock >= deadline / 1_000_000_000
    }

    /// Whether the machine has requested a reboot, for which it will be drained.
    private func isAsked(_ machine: String) -> Bool { reboots[machine] != nil }

    /// Whether the unit is displaced by `Replaces=` or preempted by a unit with a higher priority.
    private func givesWay(
        _ name: UnitName, _ demand: Demand, on machine: String, _ world: World
    ) -> Bool {
        let isReplaced = neighbours(on: machine, world).contains { other in
            other.demand.replaces.contains { $0.matches(name) }
        }
        return isReplaced
            || claimants(of: machine).contains { other in
                // During a rolling update, the preempting unit may still have its previous unit
                // file.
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
                return world.fail("\(machine) and \(other) may both reboot in the same zone")
            }
        }
        for (name, wish) in wanted where places(name.description).contains(machine) {
            guard let demand = world.demand(wish.text, of: name), !demand.isGlobal,
                !isStillGlobal(name, world)
            else { continue }
            return world.fail("\(machine) may reboot but still has '\(name)'")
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
                world.fail("'\(unit)' is pending without a reason")
            }
        }
    }

    /// Whether its previous unit file was global, and a rolling update has not replaced it yet.
    private func isStillGlobal(_ name: UnitName, _ world: World) -> Bool {
        places(name.description).contains { machine in
            let text = assignment(name.description, on: machine)?.text ?? ""
            return world.demand(text, of: name)?.isGlobal == true
        }
    }
}
