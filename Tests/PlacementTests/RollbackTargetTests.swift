import Placement
import Testing

@Suite struct RollbackTargetTests {
    @Test func anUpdateIsNotRolledBackToAFileThatNeverRan() throws {
        var harness = ControllerHarness()
        harness.add("m1")
        harness.isSlow = true
        try harness.want("w@.service", "v1", "Count=2")
        try harness.turn()
        try harness.want("w@.service", "v2", "Count=2\nUpdate=revert=yes deadline=10s")
        try harness.turn()
        try harness.arrive("w@1", on: "m1")
        try harness.wait(60)
        #expect(
            harness.versions == "v2 v2" && harness.updateStatuses["w@.service"]?.phase == .stopped)
    }

    @Test(arguments: [(["m1"], true), (["m1", "m2"], false)])
    func aLostMachineSpeaksForAFileOnlyIfNoOtherSpeaksAgainstIt(machines: [String], isGood: Bool)
        throws
    {
        var harness = ControllerHarness()
        for machine in machines { harness.add(machine) }
        harness.isSlow = true
        try harness.want("w@.service", "v1", "Count=2")
        try harness.turn()
        harness.controller.set(machine: "m1", nil, at: harness.now)
        try harness.want("w@.service", "v2", "Count=2")
        try harness.turn()
        #expect(harness.updateStatuses["w@.service"]?.before.contains("v1") == isGood)
    }
}
