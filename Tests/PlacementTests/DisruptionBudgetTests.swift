import Base
import Placement
import Readiness
import Testing
import UnitFiles

/// Only so many instances of a template are down at once, whoever takes them.
@Suite struct AbsencesTests {
    /// Three that never run twice, of which the first has left a machine that is emptied.
    private func townWithOneAway() throws -> ControllerHarness {
        var town = ControllerHarness()
        town.add("m1")
        try town.want("w@.service", "v1", "Count=3\nExclusive=yes")
        try town.settle()
        town.add("m2")
        town.drain("m1")
        let decisions = town.controller.plan(at: town.now, clock: town.clock)
        let gone = decisions.filter { if case .release = $0 { true } else { false } }
        try #require(gone.count == 1, "\(decisions)")
        return town
    }

    @Test func anUpdateWaitsForWhoHasLeftItsMachine() throws {
        var town = try townWithOneAway()
        try town.want("w@.service", "v2", "Count=3")
        #expect(try town.begun() == ["w@1.service"], "it is down anyway")
    }

    @Test func aDrainWaitsForWhoGetsANewText() throws {
        var town = ControllerHarness()
        town.add("m1", "m2")
        try town.want("w@.service", "v1", "Count=4\nExclusive=yes")
        try town.settle()
        town.isSlow = true
        town.drain("m1")
        try town.want("w@.service", "v2", "Count=4\nExclusive=yes")
        let decisions = town.controller.plan(at: town.now, clock: town.clock)
        let taken = decisions.count {
            switch $0 {
            case .assign, .release: true
            default: false
            }
        }
        #expect(taken == 1, "\(decisions)")
    }

    /// What runs by a text from before has the budget of the one that is wanted now.
    @Test func theNewestTextSaysHowManyMayLeave() throws {
        var town = ControllerHarness()
        town.add("m1")
        try town.want("w@.service", "v1", "Count=3\nExclusive=yes\nDrain=3")
        try town.settle()
        try town.want("w@.service", "v2", "Count=3\nExclusive=yes\nDrain=0\nUpdate=canary=1")
        try town.settle()
        town.add("m2")
        town.drain("m1")
        let decisions = town.controller.plan(at: town.now, clock: town.clock)
        #expect(!decisions.contains { if case .release = $0 { true } else { false } })
    }

    @Test func instancesThatWaitedPastTheDeadlineStillRestartInTurn() throws {
        var harness = ControllerHarness()
        harness.add("m1")
        try harness.want("large", "v1", "Memory=8G")
        try harness.settle()
        harness.isSlow = true
        try harness.want("w@.service", "v1", "Count=3")
        try harness.turn()
        try harness.want("w@.service", "v2", "Count=3\nMemory=1G")
        try harness.turn()
        for number in 1...3 { try harness.arrive("w@\(number)", on: "m1") }
        try harness.wait(1_000)
        try harness.wait(1_000)
        harness.starts = []
        try harness.set("large", nil)
        for _ in 0..<3 { try harness.turn() }
        #expect(harness.starts == ["w@1 v2"])
    }

    @Test func aRollbackPassesOverAnInstanceWithoutRoom() throws {
        var harness = ControllerHarness()
        harness.add("m1", "m2")
        let (small, large) = ("Count=2\nMemory=1G", "Count=2\nMemory=3G")
        for (name, options) in [("w@.service", small), ("a", "Memory=7G"), ("b", "Memory=5G")] {
            try harness.want(name, "v2", options)
            try harness.settle()
        }
        try #require(
            harness.work.map(\.key).sorted() == [
                "m1/a.service", "m1/w@1.service", "m2/b.service", "m2/w@2.service",
            ])
        harness.starts = []
        let status = RollingUpdateStatus(
            before: ControllerHarness.text("v2", small),
            hash: Controller.Edition(ControllerHarness.text("v1", large), restarts: 0).hash,
            phase: .reverted)
        harness.controller.remember(update: status, of: "w@.service")
        try harness.want("w@.service", "v1", large)
        try harness.settle()
        #expect(harness.starts == ["w@2 v1"])
        try harness.set("a", nil)
        try harness.settle()
        #expect(harness.starts == ["w@2 v1", "w@1 v1"])
    }

    /// The copies with the new file keep failing on the other machine, and the old ones still run well.
    @Test func instancesThatFailedElsewhereStillRestartInTurn() throws {
        var harness = PlacementHarness()
        harness.machine("m1")
        try harness.want("w@.service", "Count=3")
        try harness.settle()
        harness.machine("m2")
        harness.machine("m1", isDraining: true)
        try harness.want("w@.service", "Count=3", revision: 2)
        try #require(harness.placement.plan(at: harness.now).count == 3)
        harness.machine("m1")
        for number in 1...3 {
            harness.placement.heard(try UnitName("w@\(number)"), on: "m2", .hopeless, version: 2)
        }
        let decisions = harness.placement.plan(at: harness.now)
        let restarts = decisions.count { if case .assign(_, "m1") = $0 { true } else { false } }
        #expect(restarts == 1, "\(decisions)")
    }

    /// With version 0, the unit still runs the process of an earlier file.
    @Test(arguments: [1, 0] as [UInt64])
    func aMoveThatIsCalledOffFreesNoRoom(version: UInt64) throws {
        var harness = PlacementHarness()
        harness.machine("m1", labels: ["disk=ssd"], memory: 2 << 30)
        try harness.want("a", "Memory=1G")
        try harness.want("b", "Memory=512M\nMachineMetadata=disk=ssd")
        try harness.settle()
        harness.machine("m2")
        harness.machine("m1", labels: ["disk=ssd"], memory: 2 << 30, isDraining: true)
        try #require(
            harness.placement.plan(at: harness.now).contains(.assign("a.service", to: "m2")))
        harness.machine("m1", labels: ["disk=ssd"], memory: 2 << 30)
        harness.placement.heard(try UnitName("a"), on: "m1", .up, version: version)
        try harness.want("b", "Memory=2G\nMachineMetadata=disk=ssd", revision: 2)
        let decisions = harness.placement.plan(at: harness.now)
        #expect(decisions.contains(.release("a.service", from: "m2")))
        #expect(!decisions.contains(.assign("b.service", to: "m1")))
    }

    @Test func whoIsNotToRunLeavesAtOnce() throws {
        var harness = PlacementHarness()
        harness.machine("m1")
        try harness.want("a", "Exclusive=yes\nDrain=0")
        try harness.settle()
        harness.machine("m2")
        harness.machine("m1", isDraining: true)
        try harness.want("a", "Exclusive=yes\nDrain=0", target: .held, revision: 2)
        #expect(harness.placement.plan(at: harness.now).contains(.release("a.service", from: "m1")))
    }

    /// The new copy is about to begin anew by another text.
    @Test func theOldCopyStaysUntilTheNewOneRunsByWhatIsWanted() throws {
        var harness = PlacementHarness()
        harness.machine("m1")
        try harness.want("a")
        try harness.settle()
        harness.machine("m2")
        harness.machine("m1", isDraining: true)
        #expect(harness.placement.plan(at: harness.now) == [.assign("a.service", to: "m2")])
        try harness.want("a", revision: 2)
        harness.placement.heard(try UnitName("a"), on: "m2", .up, version: 1)
        #expect(harness.placement.plan(at: harness.now) == [.assign("a.service", to: "m2")])
        harness.placement.heard(try UnitName("a"), on: "m2", .up, version: 2)
        #expect(harness.placement.plan(at: harness.now) == [])
        #expect(
            harness.placement.plan(at: harness.now + ReadinessTerms.drain.steady) == [
                .release("a.service", from: "m1")
            ])
    }

    /// They are on their way to another machine when a text comes, and there when the next one does.
    @Test func whoHasMovedMeanwhileIsStillKnownToRunWell() throws {
        var town = ControllerHarness()
        town.add("m1")
        try town.want("w@.service", "v1", "Count=3")
        try town.settle()
        town.add("m2")
        town.drain("m1")
        town.isSlow = true
        try town.turn()
        try town.want("w@.service", "v2", "Count=3")
        try town.turn()
        for number in 1...3 { try town.arrive("w@\(number)", on: "m2") }
        try town.turn()
        try town.want("w@.service", "v3", "Count=3")
        #expect(try town.begun().count <= 1)
    }
}

extension ControllerHarness {
    mutating func drain(_ name: String) {
        var machine = ControllerHarness.machine(name)
        machine.isCordoned = true
        machine.isDraining = true
        controller.set(machine: name, machine, at: now)
    }

    /// It is up there by what it was told to.
    mutating func arrive(_ unit: String, on machine: String) throws {
        let one = try #require(work.first { $0.key == "\(machine)/\(unit).service" })
        controller.heard(
            try UnitName("\(unit).service"), on: machine, .up, version: one.edition.version)
    }

    /// Units that the next plan gives something.
    mutating func begun() throws -> [String] {
        controller.plan(at: now, clock: clock).compactMap {
            if case .assign(let unit, _, _, _) = $0 { unit } else { nil }
        }
    }
}
