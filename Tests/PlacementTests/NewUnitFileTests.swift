import Base
import Placement
import Testing
import UnitFiles

/// What runs gets a text with other needs.
@Suite struct NewTextTests {
    private func harness(_ names: String...) -> PlacementHarness {
        var harness = PlacementHarness()
        for name in names { harness.machine(name) }
        return harness
    }

    @Test func whatLeavesTakesTheRoomOfItsOldText() throws {
        var harness = harness("m1")
        try harness.want("a", "Memory=6G")
        try harness.settle()
        harness.machine("m2", labels: ["disk=ssd"], memory: 2 << 30)
        try harness.want("a", "Memory=1G\nMachineMetadata=disk=ssd", revision: 2)
        try harness.want("b", "Memory=6G")
        let decisions = harness.placement.plan(at: harness.now)
        #expect(decisions.contains(.assign("a.service", to: "m2")))
        #expect(!decisions.contains(.assign("b.service", to: "m1")))
    }

    @Test func theRoomOfANewTextIsNotGivenAway() throws {
        var harness = harness("m1")
        try harness.want("a", "Memory=2G")
        try harness.settle()
        try harness.want("b", "Memory=4G")
        try harness.want("a", "Memory=6G", revision: 2)
        let decisions = harness.placement.plan(at: harness.now)
        #expect(decisions.contains(.assign("a.service", to: "m1")))
        #expect(!decisions.contains(.assign("b.service", to: "m1")))
    }

    @Test func aNewLeaderCountsTheNewFileOfAnInstanceThatMoves() throws {
        var harness = ControllerHarness()
        harness.add("m1")
        try harness.want("w@.service", "v1", "Count=2\nMachineID=m1")
        try harness.settle()
        harness.add("m2")
        harness.isSlow = true
        let options = "Count=2\nMachineID=m2\nCPU=6"
        try harness.want("w@.service", "v2", options)
        try harness.turn()
        try harness.want("w@.service", "v2", options, paused: true)
        try harness.want("b.service", "v1", "MachineID=m2\nCPU=4")
        try harness.changeLeader()
        try harness.turn()
        #expect(harness.reasons["b.service"]?.contains("insufficient CPU") == true)
    }

    @Test func whatNeedsMoreThanThereIsMoves() throws {
        var harness = harness("m1")
        try harness.want("a", "Memory=2G")
        try harness.want("b", "Memory=6G")
        try harness.settle()
        harness.machine("m2")
        try harness.want("a", "Memory=4G", revision: 2)
        try harness.settle()
        #expect(harness["a"] == ["m2"] && harness["b"] == ["m1"])
    }

    /// There is no other machine, and others have the room.
    @Test(arguments: ["Memory=4G", "Ports=80"])
    func whatHasNoRoomGoesOnByItsOldText(options: String) throws {
        var harness = harness("m1")
        try harness.want("a", "Memory=2G")
        try harness.want("b", "Memory=6G\nPorts=80")
        try harness.settle()
        try harness.want("a", options, revision: 2)
        let decisions = harness.placement.plan(at: harness.now)
        #expect(!decisions.contains(.assign("a.service", to: "m1")))
        #expect(
            decisions.contains {
                if case .explain("a.service", .some) = $0 { true } else { false }
            })
        try harness.drop("b")
        try harness.settle()
        let place = harness.placement.statuses(of: try UnitName("a"))
        #expect(place.map(\.assigned?.revision) == [2] && harness.reasons["a.service"] == nil)
    }

    @Test(arguments: ["Ports=80", "Memory=6G", "Replaces=a*"])
    func whoIsAboutToGoDrivesNobodyOut(options: String) throws {
        var harness = harness("m1")
        try harness.want("a")
        try harness.want("x", options)
        try harness.settle()
        try harness.drop("x")
        #expect(harness.placement.plan(at: harness.now).contains(.release("x.service", from: "m1")))
        harness.machine("m2")
        try harness.want("a", options == "Memory=6G" ? options : "Ports=80", revision: 2)
        #expect(harness.placement.plan(at: harness.now).contains(.assign("a.service", to: "m1")))
    }

    /// Another one has grown into its room.
    @Test(arguments: ["", "\nGlobal=yes"])
    func whatWasToGoDoesNotComeBackWhereItIsFull(options: String) throws {
        var harness = harness("m1")
        try harness.want("a", "Memory=1G")
        try harness.want("b", "Memory=7G")
        try harness.settle()
        try harness.drop("a")
        #expect(harness.placement.plan(at: harness.now).contains(.release("a.service", from: "m1")))
        try harness.want("b", "Memory=8G", revision: 2)
        #expect(harness.placement.plan(at: harness.now).contains(.assign("b.service", to: "m1")))
        try harness.want("a", "Memory=1G" + options, revision: 2)
        #expect(!harness.placement.plan(at: harness.now).contains(.assign("a.service", to: "m1")))
    }

    @Test func whatMustBeBesideAnotherGoesWhereThatStays() throws {
        var harness = harness("m1", "m2")
        let unit = try UnitName("a.service")
        try harness.want("b", "MachineOf=a.service\nMemory=1G")
        try harness.want("a")
        for machine in ["m1", "m2"] {
            harness.placement.set(unit, on: machine, .init(target: .running, revision: 1))
            harness.placement.heard(unit, on: machine, .up, version: 1)
        }
        harness.machine("m1", memory: 4 << 30)
        let decisions = harness.placement.plan(at: harness.now)
        #expect(decisions.contains(.release("a.service", from: "m2")))
        #expect(decisions.contains(.assign("b.service", to: "m1")))
    }

    @Test func whatIsUpAfterAllStays() throws {
        var harness = harness("m1")
        try harness.want("a")
        try harness.settle()
        let unit = try UnitName("a.service")
        harness.placement.heard(unit, on: "m1", .hopeless, version: 1)
        _ = harness.placement.plan(at: harness.now)
        harness.placement.heard(unit, on: "m1", .up, version: 1)
        harness.machine("m2")
        #expect(!harness.placement.plan(at: harness.now).contains(.assign("a.service", to: "m2")))
    }

    // MARK: Leaders

    /// Only the assignment says what it needs: its desired state was deleted while there was no leader.
    @Test func aNewLeaderKnowsTheRoomOfWhatNobodyWants() throws {
        var town = ControllerHarness()
        town.add("m1")
        try town.want("a.service", "v1", "Memory=6G")
        try town.settle()
        town.desiredStates = []
        try town.changeLeader()
        try town.want("b.service", "v1", "Memory=6G")
        let decisions = town.controller.plan(at: town.now, clock: town.clock)
        #expect(decisions.contains(.release("a.service", from: "m1")))
        #expect(!decisions.contains { if case .assign = $0 { true } else { false } })
    }

    /// They would all begin anew when it is back.
    @Test func whoIsOnAMachineThatIsAwayWaitsForItsTurn() throws {
        var town = ControllerHarness()
        town.add("m1")
        try town.want("w@.service", "v1", "Count=3")
        try town.settle()
        town.isSlow = true
        town.controller.set(machine: "m1", nil, at: town.now)
        for number in 1...3 {
            let unit = try UnitName("w@\(number).service")
            town.controller.heard(unit, on: "m1", nil, version: 0)
        }
        try town.want("w@.service", "v2", "Count=3")
        try town.turn()
        town.add("m1")
        try town.turn()
        #expect(town.versions.split(separator: " ").count { $0 == "v2" } <= 1)
    }

    /// They have moved, and still run by an old text where they were.
    @Test func whoRunsWellSomewhereIsNotTakenForOneThatEnds() throws {
        var town = ControllerHarness()
        town.add("m1", "m2")
        try town.want("w@.service", "v1", "Count=4")
        try town.settle()
        let old = ControllerHarness.Edition(ControllerHarness.text("v0", "Count=4"), restarts: 0)
        for one in town.work where one.key.hasPrefix("m2/") {
            let (_, unit) = try ControllerHarness.halves(one.key)
            town.controller.set(unit, on: "m1", old, .running)
            town.controller.heard(unit, on: "m1", .up, version: 7)
        }
        town.isSlow = true
        try town.want("w@.service", "v2", "Count=4")
        try town.turn()
        #expect(town.starts.count { $0.hasSuffix("v2") } == 1)
    }

    @Test func whoIsAboutToBeginAnewGetsTheNextTextFirst() throws {
        var town = ControllerHarness()
        town.add("m1")
        try town.want("w@.service", "v1", "Count=2")
        try town.settle()
        let unit = try UnitName("w@2.service")
        let old = town.work.first { $0.key == "m1/\(unit)" }!.edition
        try town.want("w@.service", "v2", "Count=2")
        try town.settle()
        try #require(town.versions == "v2 v2")
        // It has not heard of that yet.
        town.controller.heard(unit, on: "m1", .up, version: old.version)
        town.isSlow = true
        try town.want("w@.service", "v3", "Count=2")
        try town.turn()
        #expect(town.versions == "v2 v3")
    }

    @Test func whatComesBackToAMachineHasTheNewText() throws {
        var town = ControllerHarness()
        town.add("m1", "m2", "m3")
        try town.want("all.service", "v1", "Global=yes")
        try town.settle()
        town.isSlow = true
        try town.want("all.service", "v2", "Global=yes\nMachineMetadata=disk=ssd")
        for (name, disk) in [("m1", "ssd"), ("m2", "ssd"), ("m3", "hdd"), ("m3", "ssd")] {
            var machine = ControllerHarness.machine(name)
            machine.labels = [.init("disk", disk)]
            town.controller.set(machine: name, machine, at: town.now)
            if name == "m3" { try town.turn() }
        }
        #expect(town.versions == "v2 v1 v2")
    }
}
