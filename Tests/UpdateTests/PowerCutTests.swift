import BootSlots
import Testing

/// Cuts the power after every step of every plan, with every subset of the unsynced writes lost.
@Suite struct PowerCutTests {
    private static let machines = [
        MachineModel([("martlet-a.conf", "1", 1)]),
        MachineModel(running: .b, [("martlet-a.conf", "1", 1), ("martlet-b.conf", "2", 2)]),
        MachineModel([("martlet-a.conf", "1", 1), ("martlet-b+3.conf", "2", 2)]),
        MachineModel([("martlet-a.conf", "1", 1), ("martlet-b+0-3.conf", "2", 2)]),
        MachineModel([("martlet-a.conf", "1", 1), ("martlet-b.conf", "2", 2)]),
        MachineModel(running: .b, [("martlet-a.conf", "1", 1), ("martlet-b+2-1.conf", "2", 2)]),
        MachineModel(running: .b, [("martlet-a.conf", "1", 1), ("martlet-b+0-3.conf", "2", 2)]),
    ]

    /// The first invariant that `plan` can break; nil if there is none.
    private func violation(of plan: [DiskStep], on start: MachineModel) -> String? {
        var machine = start
        for step in plan {
            guard machine.perform(step, release: "9") else { return nil }
            for var cut in machine.powerCuts {
                guard cut.loaderEntries.allSatisfy(cut.isIntact) else {
                    return "after \(step) an entry starts what it does not name"
                }
                guard cut.loaderEntries.contains(where: { $0.triesLeft == nil }) else {
                    return "after \(step) no slot is good"
                }
                guard cut.table.runningRelease == start.table.runningRelease, cut.reboot() != nil
                else { return "after \(step) the machine does not boot" }
            }
        }
        let outcomes = Set(machine.powerCuts.map { $0.durable.entries })
        return outcomes.count == 1 ? nil : "the plan ends before its result is durable"
    }

    @Test(arguments: machines.indices, [false, true])
    func noPlanCanBreakTheMachine(index: Int, corruptsWrites: Bool) {
        var machine = Self.machines[index]
        machine.corruptsWrites = corruptsWrites
        let table = machine.table
        let plans = [
            try? table.planInstall(of: "9"), try? table.planRollback(), table.planConfirm(),
            table.planMarkBad(),
        ]
        for plan in plans.compactMap({ $0 }) { #expect(violation(of: plan, on: machine) == nil) }
    }

    @Test(arguments: machines.indices.prefix(5))
    func anInterruptedInstallationCanBeRepeated(index: Int) throws {
        var machine = Self.machines[index]
        for step in try machine.table.planInstall(of: "9") {
            machine.perform([step], release: "9")
            // After a crash of the daemon the cache is still there; after a power cut it is not.
            for var again in [machine] + machine.powerCuts {
                let plan = try again.table.planInstall(of: "9")
                again.perform(plan, release: "9")
                #expect(again.reboot() == "9")
            }
        }
    }

    /// Shows that the model notices mistakes. Only the sync before the last rename is left out of this:
    /// without it an installation can leave an empty entry, which is harmless; a rollback needs it.
    @Test func everyStepThatGuardsAnInstallationIsNeeded() throws {
        var corrupting = Self.machines[1]
        corrupting.corruptsWrites = true
        let plan = try corrupting.table.planInstall(of: "9")
        let without = { (omitted: Set<Int>) in
            plan.indices.filter { !omitted.contains($0) }.map { plan[$0] }
        }
        let verifications = Set(
            plan.indices.filter { if case .verify = plan[$0] { true } else { false } })
        #expect(violation(of: without(verifications), on: corrupting) != nil)
        for index in plan.indices {
            switch plan[index] {
            case .removeEntry, .sync, .syncEntries:
                guard index != plan.count - 3 else { continue }
                #expect(
                    violation(of: without([index]), on: Self.machines[1]) != nil, "step \(index)")
            default: continue
            }
        }
    }

    @Test func aRollbackNeedsItsFirstSync() throws {
        var plan = try Self.machines[5].table.planRollback()
        plan.remove(at: try #require(plan.firstIndex(of: .syncEntries)))
        #expect(violation(of: plan, on: Self.machines[5]) != nil)
    }
}
