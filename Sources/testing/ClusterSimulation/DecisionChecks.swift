import Base
import Placement
import Records
import Scheduling
import UnitFiles
import Wire

/// Checks a leader's decisions against the invariants, using only what that leader knew.
extension LeaderView {
    /// Applies the decisions and checks them.
    mutating func check(
        _ decisions: [Controller.Decision], _ world: World, at time: Time, isFinished: Bool
    ) {
        let before = self
        for decision in decisions {
            if case .noteRun(let job, let run) = decision { check(run, of: job, world) }
            apply(decision)
        }
        for (index, decision) in decisions.enumerated() {
            switch decision {
            case .assign(let unit, let machine, let edition, _):
                if !before.places(unit).contains(machine) {
                    check(unit, to: machine, edition, before, after: decisions[..<index], world)
                }
            case .release(let unit, let machine):
                check(unit, from: machine, before, world, at: time)
            case .noteReboot(let machine, let note):
                if note.granted != 0 { checkReboot(of: machine, world) }
            case .explain, .setUpdateStatus, .noteRun, .revert, .bind, .unbind: break
            }
        }
        var disruptions = self.disruptions ?? DisruptionChecker(before, world, at: time.now)
        disruptions.check(decisions, before, self, world, at: time)
        self.disruptions = disruptions
        if isFinished { checkPendingUnits(world) }
    }

    /// The record of a job's run must never lose a finished instance.
    private func check(_ run: Run?, of job: String, _ world: World) {
        guard let run, let old = runs[job], run.version == old.version, run.due == old.due,
            run.through < old.through
        else { return }
        world.fail("job '\(job)' runs again after it finished")
    }

    private func check(
        _ unit: String, to machine: String, _ edition: Controller.Edition, _ before: LeaderView,
        after earlier: ArraySlice<Controller.Decision>, _ world: World
    ) {
        let name = try! UnitName(unit)
        guard let unitSpec = world.unitSpec(edition.text, of: name),
            desiredState(of: name, surplus: unitSpec.update.surge) != nil
        else { return world.fail("'\(unit)' is assigned to \(machine) but is not desired") }
        if unitSpec.isJob, desiredState(of: name)?.target == .launched, isDone(name) {
            return world.fail("'\(unit)' is assigned to \(machine) after it finished")
        }
        if let obstacle = obstacle(name, unitSpec, on: machine, world) {
            // Later in the plan, another unit's new file may take the room of units that are being
            // removed. This unit must fit at its turn, and also once those have gone.
            var atItsTurn = before
            for decision in earlier { atItsTurn.apply(decision) }
            let fits = [atItsTurn, withRemovalsConfirmed(on: machine, world)].allSatisfy {
                $0.obstacle(name, unitSpec, on: machine, world) == nil
            }
            if !fits { world.fail("'\(unit)' is assigned to \(machine), but \(obstacle)") }
        }
        let others = before.places(unit).filter { $0 != machine && before.machine($0) != nil }
        if unitSpec.stopsFirst, !others.isEmpty {
            world.fail("'\(unit)' is assigned to \(machine) while on \(others)")
        }
    }

    private func check(
        _ unit: String, from machine: String, _ before: LeaderView, _ world: World, at time: Time
    ) {
        let name = try! UnitName(unit)
        guard let desired = desiredState(of: name), desired.target == .launched,
            before.isUp(unit, on: machine), self.machine(machine) != nil,
            let unitSpec = world.unitSpec(desired.text, of: name), !unitSpec.isJob
        else { return }
        let runsElsewhere = places(unit).contains { isUp(unit, on: $0) }
        if !unitSpec.isGlobal, runsElsewhere || mustLeave(machine, at: time) { return }
        if isDisplaced(name, unitSpec, on: machine, world)
            || before.isDisplaced(name, unitSpec, on: machine, world)
        {
            return
        }
        if unitSpec.stopsFirst, before.places(unit).count > 1 { return }
        if hasDataElsewhere(name, than: machine) { return }
        // Its own data, or that of a unit beside it, may call it to another machine.
        if unitSpec.stopsFirst, mayBeHeldByData(name, world) { return }
        // A unit that must restart anyway may do so on another machine.
        if before.assignment(unit, on: machine)?.edition != desired.controllerState.edition {
            return
        }
        // The running unit file may differ from the desired one.
        let own = before.assignment(unit, on: machine).flatMap { world.unitSpec($0.text, of: name) }
        let mayGo = unitSpec.isGlobal || unitSpec.isExclusive || own?.isExclusive == true
        if !mayGo || obstacle(name, unitSpec, on: machine, world) == nil, !wantsReboot(machine) {
            world.fail("running '\(unit)' is removed from \(machine) without a cause")
        }
    }

    /// Whether the machine's drain deadline has passed, so that its remaining units are stopped.
    func mustLeave(_ machine: String, at time: Time) -> Bool {
        guard let deadline = marks[machine]?.deadline, deadline != 0 else { return false }
        return time.clock >= deadline / 1_000_000_000
    }

    /// Whether the machine has requested a reboot, for which it will be drained.
    private func wantsReboot(_ machine: String) -> Bool { reboots[machine] != nil }

    /// Whether the unit is displaced by `Replaces=` or preempted by a unit with a higher priority.
    private func isDisplaced(
        _ name: UnitName, _ unitSpec: UnitSpec, on machine: String, _ world: World
    ) -> Bool {
        let isReplaced = neighbours(on: machine, world).contains { other in
            other.unitSpec.replaces.contains { $0.matches(name) }
        }
        return isReplaced
            || claimants(of: machine).contains { other in
                // During a rolling update, the preempting unit may still have an earlier unit file.
                var texts = [desiredState(of: other, surplus: .max)?.text]
                if rollouts.value(ofUnit: other.description) != nil {
                    texts += Array(assignedTexts[other.description] ?? [])
                }
                return texts.contains { text in
                    text.flatMap { world.unitSpec($0, of: other) }?.priority ?? 0
                        > unitSpec.priority
                }
            }
    }

    private func checkReboot(of machine: String, _ world: World) {
        let zones = Dictionary(uniqueKeysWithValues: world.nodes.map { ($0.name, $0.zone) })
        for (other, record) in reboots where other != machine && record.granted != 0 {
            if zones[other] == zones[machine] {
                return world.fail("\(machine) and \(other) may both reboot in the same zone")
            }
        }
        for (name, desired) in wanted where places(name.description).contains(machine) {
            guard let unitSpec = world.unitSpec(desired.text, of: name), !unitSpec.isGlobal,
                !isStillGlobal(name, world), !mayBeHeldByData(name, world)
            else { continue }
            return world.fail("\(machine) may reboot but still has '\(name)'")
        }
    }

    private func checkPendingUnits(_ world: World) {
        for (name, desired) in unexplained {
            guard let unitSpec = world.unitSpec(desired.text, of: name), !unitSpec.isGlobal,
                !unitSpec.isJob, !isStillGlobal(name, world)
            else { continue }
            world.fail("'\(name)' is pending without a reason")
        }
    }

    /// Whether its previous unit file was global, and a rolling update has not replaced it yet.
    private func isStillGlobal(_ name: UnitName, _ world: World) -> Bool {
        places(name.description).contains { machine in
            let text = assignment(name.description, on: machine)?.text ?? ""
            return world.unitSpec(text, of: name)?.isGlobal == true
        }
    }
}

extension UnitSpec {
    /// The manual lets none of these run beside its successor.
    fileprivate var stopsFirst: Bool { isExclusive || !isGlobal && (keepsData || isJob) }
}
