import Placement
import Testing

@Suite struct GlobalUpdateCapacityTests {
    /// m3 runs a unit file that is neither the last good one nor the desired one.
    @Test func aGlobalUnitKeepsTheCapacityOfAnUpdateThatWasReplaced() throws {
        var harness = ControllerHarness()
        harness.add("m1", "m2")
        try harness.want("g", "v1", "Global=yes\nMemory=1G")
        try harness.settle()
        try harness.want("g", "v2", "Global=yes\nMemory=5G\nUpdate=canary=1")
        try harness.settle()
        harness.add("m3")
        try harness.settle()
        try harness.want("g", "v3", "Global=yes\nUpdate=canary=1")
        try harness.settle()
        #expect(harness.versions == "v3 v1 v2")

        try harness.want("large", "v1", "Memory=6G\nMachineID=m3")
        try harness.settle()
        #expect(!harness.work.contains { $0.key == "m3/large.service" })

        try harness.want("g", "v3", "Global=yes\nUpdate=canary=1", approved: true)
        try harness.wait(60)
        #expect(harness.work.contains { $0.key == "m3/large.service" })
    }
}
