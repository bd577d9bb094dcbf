import Base
import Placement
import Testing
import UnitFiles

/// What units and machines may ask for beyond room and labels.
@Suite struct PolicyTests {
    private func harness(_ count: Int = 2, memory: Int = 8 << 30) -> PlacementHarness {
        var harness = PlacementHarness()
        for number in 1...count { harness.machine("m\(number)", memory: memory) }
        return harness
    }

    private func other(_ machine: String) -> String { machine == "m1" ? "m2" : "m1" }

    // MARK: Priority

    @Test func whatIsPressingGetsRoom() throws {
        var harness = harness(1, memory: 1 << 30)
        try harness.want("low", "Memory=1G")
        try harness.settle()
        try harness.want("high", "Memory=1G\nPriority=9")
        try harness.settle()
        #expect(harness["high"] == ["m1"] && harness["low"] == [])
        #expect(harness.reasons["low.service"]?.contains("1 insufficient memory") == true)
        harness.machine("m2")
        try harness.settle()
        #expect(harness["low"] == ["m2"] && harness.reasons["low.service"] == nil)
    }

    /// Who gives way to another runs elsewhere before it stops.
    @Test func thoseWhoMakeRoomMoveWhereTheyCan() throws {
        var harness = PlacementHarness()
        harness.machine("m1", labels: ["disk=ssd"], memory: 1 << 30)
        try harness.want("low", "Memory=1G")
        try harness.settle()
        harness.machine("m2", memory: 1 << 30)
        try harness.want("high", "Memory=1G\nPriority=9\nMachineMetadata=disk=ssd")
        let first = harness.placement.plan(at: harness.now)
        #expect(first.count == 1, "\(first)")
        #expect(harness.placement.plan(at: harness.now) == [.assign("low.service", to: "m2")])
        harness.placement.heard(try UnitName("low"), on: "m2", .up, version: 1)
        #expect(harness.placement.plan(at: harness.now) == [.release("low.service", from: "m1")])
        harness.placement.heard(try UnitName("low"), on: "m1", nil)
        #expect(harness.placement.plan(at: harness.now) == [], "it may not be gone yet")
        harness.placement.set(try UnitName("low"), on: "m1", nil)
        #expect(
            harness.placement.plan(at: harness.now) == [
                .explain("high.service", nil), .assign("high.service", to: "m1"),
            ])
    }

    @Test(arguments: ["Priority=9", "Priority=5\nDrain=0", "Priority=5\nSticky=yes"])
    func someMakeNoRoom(_ options: String) throws {
        var harness = harness(1, memory: 1 << 30)
        try harness.want("old", "Memory=1G\n" + options)
        try harness.settle()
        try harness.want("new", "Memory=1G\nPriority=9")
        try harness.settle()
        #expect(harness["old"] == ["m1"] && harness["new"] == [] && harness.stops.isEmpty)
        #expect(harness.reasons["new.service"] != nil)
    }

    // MARK: Machines that are away

    @Test func whatIsStickyWaitsForItsMachine() throws {
        var harness = harness()
        try harness.want("a", "Sticky=5m")
        try harness.settle()
        let first = harness["a"][0]
        harness.lose(first)
        #expect(
            harness.placement.plan(at: harness.now) == [
                .explain("a.service", "waiting for machine '\(first)', which is unreachable")
            ])
        #expect(harness.placement.due == harness.now + .seconds(300))
        harness.machine(first)
        try harness.settle()
        #expect(harness["a"] == [first] && harness.stops.isEmpty)
        harness.lose(first)
        try harness.settle()
        #expect(harness["a"] == [other(first)], "it has waited long enough")
    }

    @Test func aStickyUnitDoesNotWaitForARemovedMachine() throws {
        var harness = harness()
        try harness.want("a", "Sticky=1h")
        try harness.settle()
        let first = harness["a"][0]
        harness.lose(first)
        _ = harness.placement.plan(at: harness.now)
        harness.placement.set(try UnitName("a.service"), on: first, nil)
        let decisions = harness.placement.plan(at: harness.now)
        #expect(decisions.contains { if case .assign = $0 { true } else { false } })
    }

    @Test func whatIsExclusiveWaitsForTheFence() throws {
        var harness = harness()
        try harness.want("a", "Exclusive=yes")
        try harness.settle()
        let first = harness["a"][0]
        harness.lose(first)
        #expect(harness.placement.plan(at: harness.now).count == 1)
        #expect(harness.placement.due == harness.now + Placement.fence)
        harness.now = harness.placement.due
        let decisions = harness.placement.plan(at: harness.now)
        #expect(decisions.contains(.assign("a.service", to: other(first))))
        #expect(decisions.contains(.release("a.service", from: first)))
    }

    /// By its text from before it could run twice while it moved.
    @Test(arguments: ["", "\nMachineMetadata=disk=ssd"])
    func whatIsExclusiveFromNowOnEndsElsewhereFirst(unmet: String) throws {
        var harness = PlacementHarness()
        let unit = try UnitName("a.service")
        for machine in ["m1", "m2"] {
            harness.machine(machine)
            harness.placement.set(unit, on: machine, .init(target: .running, revision: 1))
            harness.placement.heard(unit, on: machine, .up, version: 1)
        }
        try harness.want("a", "Exclusive=yes" + unmet, revision: 2)
        let reason = "waiting for the exclusive unit to stop on 'm2'"
        #expect(
            harness.placement.plan(at: harness.now) == [
                .release("a.service", from: "m2"), .explain("a.service", reason),
            ])
        harness.placement.heard(unit, on: "m2", nil)
        #expect(harness.placement.plan(at: harness.now) == [])
        harness.placement.set(unit, on: "m2", nil)
        let last = harness.placement.plan(at: harness.now)
        #expect(last.count == 2 && last.last == .assign("a.service", to: "m1"))
    }

    @Test func whatIsExclusiveEndsBeforeItBeginsElsewhere() throws {
        var harness = harness()
        try harness.want("a", "Exclusive=yes")
        try harness.settle()
        let first = harness["a"][0]
        harness.machine(first, isDraining: true)
        #expect(
            harness.placement.plan(at: harness.now).contains(.release("a.service", from: first)))
        #expect(harness.placement.plan(at: harness.now) == [])
        harness.placement.heard(try UnitName("a"), on: first, nil)
        #expect(harness.placement.plan(at: harness.now) == [], "it may not be gone yet")
        harness.placement.set(try UnitName("a"), on: first, nil)
        #expect(
            harness.placement.plan(at: harness.now).contains(.assign("a.service", to: other(first)))
        )
    }

    @Test func onlySoManyAreAwayAtOnce() throws {
        var harness = PlacementHarness()
        harness.machine("m1")
        try harness.want("w@", "Count=4\nExclusive=yes\nDrain=2")
        try harness.settle()
        harness.machine("m2")
        harness.machine("m1", isDraining: true)
        let released = harness.placement.plan(at: harness.now).count {
            if case .release = $0 { true } else { false }
        }
        #expect(released == 2)
    }

    @Test func whoIsDownWaitsForNobody() throws {
        var harness = PlacementHarness()
        harness.machine("m1")
        harness.broken = ["m1"]
        try harness.want("w@", "Count=3\nExclusive=yes")
        try harness.settle()
        harness.machine("m2")
        harness.machine("m1", isDraining: true)
        try harness.settle()
        #expect((1...3).allSatisfy { harness["w@\($0)"] == ["m2"] })
    }

    // MARK: Busy machines

    private func busy(_ name: String, _ change: (inout Machine.Load) -> Void) -> Machine {
        var machine = Machine(name: name, id: "id-" + name, cpu: 4_000, memory: 8 << 30)
        var load = Machine.Load()
        change(&load)
        machine.load = load
        return machine
    }

    @Test func whoIsShortOfMemoryGetsNothingNew() throws {
        var harness = harness(1)
        try harness.want("a")
        try harness.settle()
        harness.placement.set(machine: "m1", busy("m1") { $0.memoryStall = 100 }, at: harness.now)
        try harness.want("b")
        try harness.settle()
        #expect(harness["a"] == ["m1"] && harness["b"] == [])
        #expect(harness.reasons["b.service"]?.contains("1 under memory pressure") == true)
        harness.placement.set(machine: "m1", busy("m1") { $0.memoryStall = 10 }, at: harness.now)
        try harness.settle()
        #expect(harness["b"] == ["m1"])
    }

    @Test func whatIsMeasuredCounts() throws {
        var harness = harness()
        harness.placement.set(machine: "m1", busy("m1") { $0.cpu = 3_000 }, at: harness.now)
        for number in 1...5 { try harness.want("u\(number)", "CPU=300m") }
        try harness.settle()
        #expect((1...5).allSatisfy { harness["u\($0)"] == ["m2"] })
    }

    @Test func whoPacksLeavesMachinesEmpty() throws {
        var harness = harness(4)
        for number in 1...8 { try harness.want("u\(number)", "Memory=1G\nPack=yes") }
        try harness.settle()
        #expect(Set(harness.running.values).count == 1)
    }

    // MARK: The balance

    @Test func aNewMachineGetsItsPartSlowly() throws {
        var harness = PlacementHarness()
        harness.machine("m1")
        for number in 1...6 { try harness.want("u\(number)", "Memory=1G\nCPU=10m") }
        try harness.want("s", "Memory=1G\nSticky=yes")
        try harness.want("p", "Memory=1G\nPack=yes")
        try harness.settle()
        harness.machine("m2")
        try harness.settle()
        #expect(harness["u1"] == ["m1"] && harness.placement.due == .never)
        harness.placement.isBalancing = true
        #expect(harness.placement.plan(at: harness.now) == [])
        for _ in 0..<20 {
            harness.now = max(harness.now, harness.placement.due)
            for _ in 0..<4 { try harness.carryOutOnce() }
        }
        let moved = (1...6).count { harness["u\($0)"] == ["m2"] }
        #expect((2...4).contains(moved) && harness["s"] == ["m1"], "\(moved)")
        #expect(harness["p"] == ["m1"])
    }

    // MARK: Those who wait

    /// Of a thousand that wait, those are looked at for whom there may be room now.
    @Test func roomWakesAsManyAsItHolds() throws {
        var harness = harness(1, memory: 4 << 30)
        for number in 1...1_000 { try harness.want("u\(number)", "Memory=1G") }
        try harness.settle()
        #expect(harness.running.count { !$0.value.isEmpty } == 4)
        #expect(harness.reasons.count { $0.value.contains("1 insufficient memory") } == 996)
        harness.machine("m2", memory: 2 << 30)
        try harness.settle()
        #expect(harness.running.count { !$0.value.isEmpty } == 6)
        #expect(harness.reasons.count == 994)
    }

    @Test func whatFailedEverywhereIsTriedAgain() throws {
        var harness = harness()
        try harness.want("a")
        try harness.settle()
        let first = harness["a"][0]
        let name = try UnitName("a")
        harness.placement.heard(name, on: first, .hopeless)
        #expect(
            harness.placement.plan(at: harness.now).contains(.assign("a.service", to: other(first)))
        )
        harness.placement.set(name, on: first, nil)
        harness.placement.heard(name, on: first, nil)
        harness.placement.heard(name, on: other(first), .hopeless)
        let decisions = harness.placement.plan(at: harness.now)
        #expect(decisions.count == 1, "\(decisions)")
        harness.now = harness.now + .seconds(600)
        #expect(harness.placement.plan(at: harness.now).contains(.assign("a.service", to: first)))
    }
}
