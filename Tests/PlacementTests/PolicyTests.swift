import Base
import Placement
import Testing
import UnitFiles

/// What units and machines may ask for beyond room and labels.
@Suite struct PolicyTests {
    private func yard(_ count: Int = 2, memory: Int = 8 << 30) -> Yard {
        var yard = Yard()
        for number in 1...count { yard.machine("m\(number)", memory: memory) }
        return yard
    }

    private func other(_ machine: String) -> String { machine == "m1" ? "m2" : "m1" }

    // MARK: Priority

    @Test func whatIsPressingGetsRoom() throws {
        var yard = yard(1, memory: 1 << 30)
        try yard.want("low", "Memory=1G")
        try yard.settle()
        try yard.want("high", "Memory=1G\nPriority=9")
        try yard.settle()
        #expect(yard["high"] == ["m1"] && yard["low"] == [])
        #expect(yard.reasons["low.service"]?.contains("1 insufficient memory") == true)
        yard.machine("m2")
        try yard.settle()
        #expect(yard["low"] == ["m2"] && yard.reasons["low.service"] == nil)
    }

    /// Who gives way to another runs elsewhere before it stops.
    @Test func thoseWhoMakeRoomMoveWhereTheyCan() throws {
        var yard = Yard()
        yard.machine("m1", labels: ["disk=ssd"], memory: 1 << 30)
        try yard.want("low", "Memory=1G")
        try yard.settle()
        yard.machine("m2", memory: 1 << 30)
        try yard.want("high", "Memory=1G\nPriority=9\nMachineMetadata=disk=ssd")
        let first = yard.placement.plan(at: yard.now)
        #expect(first.count == 1, "\(first)")
        #expect(yard.placement.plan(at: yard.now) == [.assign("low.service", to: "m2")])
        yard.placement.heard(try UnitName("low"), on: "m2", .up, version: 1)
        #expect(yard.placement.plan(at: yard.now) == [.release("low.service", from: "m1")])
        yard.placement.heard(try UnitName("low"), on: "m1", nil)
        #expect(yard.placement.plan(at: yard.now) == [], "it may not be gone yet")
        yard.placement.set(try UnitName("low"), on: "m1", nil)
        #expect(
            yard.placement.plan(at: yard.now) == [
                .explain("high.service", nil), .assign("high.service", to: "m1"),
            ])
    }

    @Test(arguments: ["Priority=9", "Priority=5\nDrain=0", "Priority=5\nSticky=yes"])
    func someMakeNoRoom(_ options: String) throws {
        var yard = yard(1, memory: 1 << 30)
        try yard.want("old", "Memory=1G\n" + options)
        try yard.settle()
        try yard.want("new", "Memory=1G\nPriority=9")
        try yard.settle()
        #expect(yard["old"] == ["m1"] && yard["new"] == [] && yard.stops.isEmpty)
        #expect(yard.reasons["new.service"] != nil)
    }

    // MARK: Machines that are away

    @Test func whatIsStickyWaitsForItsMachine() throws {
        var yard = yard()
        try yard.want("a", "Sticky=5m")
        try yard.settle()
        let first = yard["a"][0]
        yard.lose(first)
        #expect(
            yard.placement.plan(at: yard.now) == [
                .explain("a.service", "waiting for machine '\(first)', which is unreachable")
            ])
        #expect(yard.placement.due == yard.now + .seconds(300))
        yard.machine(first)
        try yard.settle()
        #expect(yard["a"] == [first] && yard.stops.isEmpty)
        yard.lose(first)
        try yard.settle()
        #expect(yard["a"] == [other(first)], "it has waited long enough")
    }

    @Test func whatIsExclusiveWaitsForTheFence() throws {
        var yard = yard()
        try yard.want("a", "Exclusive=yes")
        try yard.settle()
        let first = yard["a"][0]
        yard.lose(first)
        #expect(yard.placement.plan(at: yard.now).count == 1)
        #expect(yard.placement.due == yard.now + Placement.fence)
        yard.now = yard.placement.due
        let decisions = yard.placement.plan(at: yard.now)
        #expect(decisions.contains(.assign("a.service", to: other(first))))
        #expect(decisions.contains(.release("a.service", from: first)))
    }

    /// By its text from before it could run twice while it moved.
    @Test(arguments: ["", "\nMachineMetadata=disk=ssd"])
    func whatIsExclusiveFromNowOnEndsElsewhereFirst(unmet: String) throws {
        var yard = Yard()
        let unit = try UnitName("a.service")
        for machine in ["m1", "m2"] {
            yard.machine(machine)
            yard.placement.set(unit, on: machine, .init(target: .running, revision: 1))
            yard.placement.heard(unit, on: machine, .up, version: 1)
        }
        try yard.want("a", "Exclusive=yes" + unmet, revision: 2)
        let reason = "waiting for the exclusive unit to stop on 'm2'"
        #expect(
            yard.placement.plan(at: yard.now) == [
                .release("a.service", from: "m2"), .explain("a.service", reason),
            ])
        yard.placement.heard(unit, on: "m2", nil)
        #expect(yard.placement.plan(at: yard.now) == [])
        yard.placement.set(unit, on: "m2", nil)
        let last = yard.placement.plan(at: yard.now)
        #expect(last.count == 2 && last.last == .assign("a.service", to: "m1"))
    }

    @Test func whatIsExclusiveEndsBeforeItBeginsElsewhere() throws {
        var yard = yard()
        try yard.want("a", "Exclusive=yes")
        try yard.settle()
        let first = yard["a"][0]
        yard.machine(first, isDraining: true)
        #expect(yard.placement.plan(at: yard.now).contains(.release("a.service", from: first)))
        #expect(yard.placement.plan(at: yard.now) == [])
        yard.placement.heard(try UnitName("a"), on: first, nil)
        #expect(yard.placement.plan(at: yard.now) == [], "it may not be gone yet")
        yard.placement.set(try UnitName("a"), on: first, nil)
        #expect(
            yard.placement.plan(at: yard.now).contains(.assign("a.service", to: other(first))))
    }

    @Test func onlySoManyAreAwayAtOnce() throws {
        var yard = Yard()
        yard.machine("m1")
        try yard.want("w@", "Count=4\nExclusive=yes\nDrain=2")
        try yard.settle()
        yard.machine("m2")
        yard.machine("m1", isDraining: true)
        let released = yard.placement.plan(at: yard.now).count {
            if case .release = $0 { true } else { false }
        }
        #expect(released == 2)
    }

    @Test func whoIsDownWaitsForNobody() throws {
        var yard = Yard()
        yard.machine("m1")
        yard.broken = ["m1"]
        try yard.want("w@", "Count=3\nExclusive=yes")
        try yard.settle()
        yard.machine("m2")
        yard.machine("m1", isDraining: true)
        try yard.settle()
        #expect((1...3).allSatisfy { yard["w@\($0)"] == ["m2"] })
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
        var yard = yard(1)
        try yard.want("a")
        try yard.settle()
        yard.placement.set(machine: "m1", busy("m1") { $0.memoryStall = 100 }, at: yard.now)
        try yard.want("b")
        try yard.settle()
        #expect(yard["a"] == ["m1"] && yard["b"] == [])
        #expect(yard.reasons["b.service"]?.contains("1 under memory pressure") == true)
        yard.placement.set(machine: "m1", busy("m1") { $0.memoryStall = 10 }, at: yard.now)
        try yard.settle()
        #expect(yard["b"] == ["m1"])
    }

    @Test func whatIsMeasuredCounts() throws {
        var yard = yard()
        yard.placement.set(machine: "m1", busy("m1") { $0.cpu = 3_000 }, at: yard.now)
        for number in 1...5 { try yard.want("u\(number)", "CPU=300m") }
        try yard.settle()
        #expect((1...5).allSatisfy { yard["u\($0)"] == ["m2"] })
    }

    @Test func whoPacksLeavesMachinesEmpty() throws {
        var yard = yard(4)
        for number in 1...8 { try yard.want("u\(number)", "Memory=1G\nPack=yes") }
        try yard.settle()
        #expect(Set(yard.running.values).count == 1)
    }

    // MARK: The balance

    @Test func aNewMachineGetsItsPartSlowly() throws {
        var yard = Yard()
        yard.machine("m1")
        for number in 1...6 { try yard.want("u\(number)", "Memory=1G\nCPU=10m") }
        try yard.want("s", "Memory=1G\nSticky=yes")
        try yard.want("p", "Memory=1G\nPack=yes")
        try yard.settle()
        yard.machine("m2")
        try yard.settle()
        #expect(yard["u1"] == ["m1"] && yard.placement.due == .never)
        yard.placement.isBalancing = true
        #expect(yard.placement.plan(at: yard.now) == [])
        for _ in 0..<20 {
            yard.now = max(yard.now, yard.placement.due)
            for _ in 0..<4 { try yard.carryOutOnce() }
        }
        let moved = (1...6).count { yard["u\($0)"] == ["m2"] }
        #expect((2...4).contains(moved) && yard["s"] == ["m1"], "\(moved)")
        #expect(yard["p"] == ["m1"])
    }

    // MARK: Those who wait

    /// Of a thousand that wait, those are looked at for whom there may be room now.
    @Test func roomWakesAsManyAsItHolds() throws {
        var yard = yard(1, memory: 4 << 30)
        for number in 1...1_000 { try yard.want("u\(number)", "Memory=1G") }
        try yard.settle()
        #expect(yard.running.count { !$0.value.isEmpty } == 4)
        #expect(yard.reasons.count { $0.value.contains("1 insufficient memory") } == 996)
        yard.machine("m2", memory: 2 << 30)
        try yard.settle()
        #expect(yard.running.count { !$0.value.isEmpty } == 6)
        #expect(yard.reasons.count == 994)
    }

    @Test func whatFailedEverywhereIsTriedAgain() throws {
        var yard = yard()
        try yard.want("a")
        try yard.settle()
        let first = yard["a"][0]
        let name = try UnitName("a")
        yard.placement.heard(name, on: first, .hopeless)
        #expect(yard.placement.plan(at: yard.now).contains(.assign("a.service", to: other(first))))
        yard.placement.set(name, on: first, nil)
        yard.placement.heard(name, on: first, nil)
        yard.placement.heard(name, on: other(first), .hopeless)
        let decisions = yard.placement.plan(at: yard.now)
        #expect(decisions.count == 1, "\(decisions)")
        yard.now = yard.now + .seconds(600)
        #expect(yard.placement.plan(at: yard.now).contains(.assign("a.service", to: first)))
    }
}
