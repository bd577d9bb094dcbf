internal import BootSlots
internal import ClusterModel
internal import Wire

/// The invariants of rollouts.
extension World {
    /// A decision that was right can meet a fault that nobody knew of yet.
    private var isSurprised: Bool { lastFault.map { time < $0 + 10 } ?? false }

    func checkReboot(of machine: SimulatedMachine) {
        guard scenario != .machine else { return }
        checkChange(of: machine)
        for application in applications {
            let lost = machine.units.healthy.count {
                self.application(of: $0).service == application.service
            }
            if lost > 0 { checkLoss(of: lost, application, on: machine) }
        }
    }

    /// Before a reboot, and before the trial of a cloud-config.
    func checkChange(of machine: SimulatedMachine) {
        let (name, wave) = (machine.name, cluster.rebootLocks[machine.name]?.wave)
        if isRestored, cluster.activeRollout?.phase == .running,
            machine.table.next != machine.running
        {
            fail("\(name) reboots for a rollout that was restored from a backup")
        }
        guard !isSurprised else { return }
        let others = cluster.lockHolders.filter { $0 != name }
        if wave == nil
            || others.contains(where: { wave == 0 || cluster.rebootLocks[$0]?.wave != wave })
        {
            fail("\(name) changes, and the lock is with \(cluster.lockHolders)")
        }
        if members.contains(name), members.count > 1,
            members.count(where: { $0 != name && self.machine($0).votes }) <= members.count / 2
        {
            fail("the change of \(name) costs the quorum")
        }
    }

    /// A reboot takes healthy instances down. A unit with data can be nowhere else.
    private func checkLoss(
        of lost: Int, _ application: SimulatedApplication, on machine: SimulatedMachine
    ) {
        let left = healthyInstances(of: application.service) - lost
        let minimum = application.service == "db" ? application.count! - 1 : application.minimum
        guard left < minimum, !isSurprised, failure(of: application, on: machine) == nil else {
            return
        }
        fail(
            "\(application.service) is left with \(left) of \(minimum) instances by \(machine.name)"
        )
    }

    /// The scheduler stops a healthy instance. Each service of a movable unit needs all its instances.
    func checkStop(of unit: String, on old: SimulatedMachine) {
        let hasSuccessor = machines.contains { $0 !== old && $0.units.healthy.contains(unit) }
        guard !hasSuccessor, lastFault == nil, configEffect(on: old.name) != .cutsOff,
            application(of: unit).needs.map(hasHealthyInstance) ?? true, !exitsLater(unit)
        else { return }
        fail("'\(unit)' stops on \(old.name), and is healthy nowhere else")
    }

    /// A change that breaks every machine must stop at the canaries.
    func touched(_ kind: RolloutKind, _ name: String) {
        touchedMachines[kind, default: []].insert(name)
        guard isBadEverywhere(kind), !hasInterference, touchedMachines[kind]!.count > 1 else {
            return
        }
        fail("a bad \(kind) has reached \(touchedMachines[kind]!.sorted())")
    }

    /// After each step of the controller.
    func check(_ rollout: ReleaseRollout) {
        if rollout.phase == .running, rollout.waiting.isEmpty, !rollout.rollingBack {
            silentSteps += 1
            if silentSteps > 2 { fail("the rollout gives no reason: \(state)") }
        } else {
            silentSteps = 0
        }
        if rollout.phase == .running, rollout.deadline != 0, time > rollout.deadline + 1,
            cluster.active(rollout.kind.other) == nil
        {
            fail("the rollout has passed its deadline: \(state)")
        }
        if isBadEverywhere(rollout.kind), change(in: rollout.version) != 3, !hasInterference,
            !rollout.rollingBack,
            rollout.machines.contains(where: { $0.stage == .done })
        {
            fail("a bad \(rollout.kind) has passed on its canary")
        }
        if rollout.halt.hasPrefix("timed out"), !hasBreakage, lastFault == nil {
            fail("a good change has halted: \(rollout.halt)")
        }
        guard rollout.phase == .finished else { return }
        report.waves = max(report.waves, Int(rollout.wave))
        if rollout.rollingBack { return checkRollback(rollout) }
        report.completions += 1
        for machine in machines where rollout.machines.contains(where: { $0.name == machine.name })
        {
            for unit in cluster.locations.keys.sorted()
            where application(of: unit).service != "broken" {
                let isThere = cluster.locations[unit]!.contains {
                    $0.machine == machine.name && $0.assignment?.target == .running
                }
                if isThere, isBroken(application(of: unit), by: rollout.kind, on: machine) {
                    fail("the rollout is complete, and '\(unit)' is broken on \(machine.name)")
                }
            }
        }
    }

    private func checkRollback(_ rollout: ReleaseRollout) {
        report.rollbacks += 1
        if !hasBreakage, lastFault == nil, !hasInterference {
            fail("a good change was rolled back: \(rollout.cause)")
        }
    }

    /// When all has ended. A restore makes a rollout forget what it has changed.
    func checkEnd() {
        if scenario.isAutomatic { checkOutcomeOfOffer() }
        for kind in kinds {
            guard let rollout = cluster[kind], kind == .release || report.restores == 0 else {
                continue
            }
            let odd = machines.filter {
                !rollout.skipped.contains($0.name)
                    && (kind == .release ? $0.release : $0.config.generation)
                        != (rollout.rollingBack ? 1 : 2)
            }
            if !odd.isEmpty { fail("\(odd.map(\.name)) differ after the \(kind): \(state)") }
            if isBadEverywhere(kind), !rollout.rollingBack, rollout.skipped.isEmpty {
                fail("a bad \(kind) was not rolled back")
            }
        }
    }
}
