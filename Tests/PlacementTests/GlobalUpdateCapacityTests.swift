import Placement
import Testing

@Suite struct GlobalUpdateCapacityTests {
    @Test func aGlobalUnitThatStartsElsewhereDoesNotCountAsLeaving() throws {
        var harness = ControllerHarness()
        harness.add("m1")
        try harness.want("g", "v1", "Global=yes\nMemory=5G")
        try harness.want("a", "v1", "Memory=1G\nMachineID=m1")
        try harness.settle()
        harness.isSlow = true
        harness.add("m2")
        try harness.settle()
        try harness.want("a", "v2", "Memory=4G\nMachineID=m1")
        try harness.settle()
        #expect(harness.starts.contains("a v1") && !harness.starts.contains("a v2"))
    }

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

    @Test func aFileThatFailedEverywhereReservesNothingOnceItIsReplaced() throws {
        var harness = ControllerHarness()
        harness.add("m1")
        try harness.want("g", "bad1", "Global=yes\nMemory=5G")
        try harness.settle()
        try harness.want("g", "bad2", "Global=yes")
        try harness.settle()
        #expect(harness.updateStatuses["g.service"]?.phase == .stopped)

        try harness.want("large", "v1", "Memory=6G")
        try harness.settle()
        #expect(harness.versions == "bad2 v1")
    }

    @Test(arguments: [[("v1", "Memory=5G")], [("v1", "Memory=5G"), ("bad1", "")]])
    func aReplacedFileReservesNothingIfItWasNotGlobal(earlier: [(String, String)]) throws {
        var harness = ControllerHarness()
        harness.add("m1")
        for (version, options) in earlier + [("bad2", "Global=yes")] {
            try harness.want("g", version, options)
            try harness.settle()
        }
        #expect(harness.updateStatuses["g.service"]?.phase == .stopped)

        try harness.want("large", "v1", "Memory=6G")
        try harness.settle()
        #expect(harness.versions == "bad2 v1")
    }

    /// m2 never got v2, and runs v1 until v3 is up on m1.
    @Test func aUnitThatStopsBeingGlobalKeepsTheCapacityOfItsEarlierFile() throws {
        var harness = ControllerHarness()
        harness.add("m1", "m2")
        try harness.want("g", "v1", "Global=yes\nMemory=5G")
        try harness.settle()
        try harness.want("g", "v2", "Global=yes\nUpdate=canary=1")
        try harness.settle()
        harness.isSlow = true
        try harness.want("g", "v3", "MachineID=m1")
        try harness.settle()
        #expect(harness.versions == "v3 v1")

        try harness.want("large", "v1", "Memory=6G\nMachineID=m2")
        try harness.settle()
        #expect(!harness.work.contains { $0.key == "m2/large.service" })
    }

    @Test(arguments: [("Conflicts=a*", ""), ("Ports=80", "Ports=80")], [true, false])
    func theEarlierFileOfAGlobalUnitKeepsOthersAway(
        options: (old: String, other: String), changesLeader: Bool
    ) throws {
        var harness = ControllerHarness()
        harness.add("m1", "m2")
        try harness.want("g", "v1", "Global=yes\n" + options.old)
        try harness.settle()
        try harness.want("g", "v2", "Global=yes\nUpdate=canary=1")
        try harness.settle()
        #expect(harness.versions == "v2 v1")
        if changesLeader { try harness.changeLeader() }

        try harness.want("a", "v1", "MachineID=m2\n" + options.other)
        try harness.settle()
        #expect(!harness.work.contains { $0.key == "m2/a.service" })

        try harness.want("g", "v2", "Global=yes\nUpdate=canary=1", approved: true)
        try harness.wait(60)
        #expect(harness.work.contains { $0.key == "m2/a.service" })
    }
}
