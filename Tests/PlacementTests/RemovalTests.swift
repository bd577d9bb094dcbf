import Base
import Placement
import Testing
import UnitFiles

/// A unit occupies its machine until the machine confirms the removal, and no longer.
@Suite struct RemovalTests {
    @Test(arguments: [Placement.Target.running, .held, nil], [true, false])
    func aNewLeaderKeepsConflictsAwayFromADeletedUnit(
        target: Placement.Target?, isFirstPlan: Bool
    ) throws {
        var harness = ControllerHarness()
        harness.add("m1")
        let old = try UnitName("old")
        let text = target == nil ? "" : ControllerHarness.text("v1", "")
        harness.controller.set(old, on: "m1", .init(text, restarts: 0), target)
        if !isFirstPlan { _ = try harness.begun() }
        try harness.want("new", "v1", "Conflicts=ol*")
        #expect(try harness.begun() == [])
        harness.controller.set(old, on: "m1", nil, nil)
        #expect(try harness.begun() == ["new.service"])
    }

    @Test func aConfirmedRemovalOutdatesTheReport() throws {
        var harness = PlacementHarness()
        harness.machine("m1")
        try harness.want("a", "Replaces=b.service")
        try harness.settle()
        try harness.drop("a")
        try harness.want("b")
        #expect(harness.placement.plan(at: harness.now).contains(.release("a.service", from: "m1")))
        harness.placement.set(try UnitName("a"), on: "m1", nil)
        #expect(harness.placement.plan(at: harness.now).contains(.assign("b.service", to: "m1")))
    }

    /// A machine that never sees the removal has no reason to report the failure again.
    @Test func aUnitDoesNotReturnToAMachineWhereItIsStillFailing() throws {
        var harness = PlacementHarness()
        harness.machine("m1")
        harness.machine("m2")
        harness.placement.set(try UnitName("a"), on: "m1", .init(target: nil, revision: 0))
        harness.placement.heard(try UnitName("a"), on: "m1", .hopeless, version: 1)
        try harness.want("a")
        #expect(harness.placement.plan(at: harness.now) == [.assign("a.service", to: "m2")])
    }

    @Test(arguments: [true, false])
    func anInstanceBeyondTheRestoredCountTakesItsRoom(isReportFirst: Bool) throws {
        var harness = PlacementHarness()
        harness.machine("m1")
        let surplus = try UnitName("w@2")
        if isReportFirst { harness.placement.heard(surplus, on: "m1", .up, version: 1) }
        try harness.want("w@", "Count=1\nMemory=3G")
        if !isReportFirst { harness.placement.heard(surplus, on: "m1", .up, version: 1) }
        try harness.settle()
        try harness.want("a", "Memory=3G")
        try harness.settle()
        #expect(harness["w@1"] == ["m1"] && harness["a"].isEmpty)
    }

    @Test func aUnitThatRunsAFileWhichARestoreHasLostJoinsTheVolumeThatItShares() throws {
        var harness = PlacementHarness()
        for name in ["m1", "m2"] { harness.machine(name) }
        let shared = UnitVolume(.stateDirectory, "data")
        harness.placement.set(VolumeBinding(try UnitName("a"), shared, on: "m1"), isStored: true)
        harness.placement.heard(try UnitName("b"), on: "m2", .up, version: 7)
        try harness.want("b", "[Service]\nStateDirectory=data")
        let machines = harness.placement.plan(at: harness.now).compactMap {
            if case .bind(let binding) = $0 { binding.machine } else { nil }
        }
        #expect(!machines.contains("m2"))
    }

    /// Both files arrive between two plans.
    @Test func aNewPatternMatchesAUnitThatIsLeavingWithAnEarlierFile() throws {
        var harness = PlacementHarness()
        harness.machine("m1", labels: ["rack=1"])
        harness.machine("m2", labels: ["rack=2"])
        try harness.want("old", "MachineMetadata=rack=1")
        try harness.settle()
        try harness.want("new", "MachineMetadata=rack=1\nConflicts=ol*")
        try harness.want("old", "MachineMetadata=rack=2", revision: 2)
        #expect(!harness.placement.plan(at: harness.now).contains(.assign("new.service", to: "m1")))
    }
}
