import Placement
import Testing
import UnitFiles

@Suite struct PenaltyTests {
    private func harness() -> PlacementHarness {
        var harness = PlacementHarness()
        for number in 1...3 { harness.machine("m\(number)") }
        return harness
    }

    /// Starts 12 units, and counts them by machine.
    private func spread(_ harness: inout PlacementHarness) throws -> [Int] {
        for number in 1...12 { try harness.want("u\(number)") }
        try harness.carryOutOnce()
        return ["m1", "m2", "m3"].map { machine in (1...12).count { harness["u\($0)"] == [machine] }
        }
    }

    @Test(arguments: [true, false])
    func oneFaultyUnitDoesNotSkewPlacement(isDestroyed: Bool) throws {
        var harness = harness()
        try harness.want("bad")
        try harness.settle()
        harness.placement.heard(try UnitName("bad"), on: harness["bad"][0], .hopeless)
        for _ in 0..<3 { try harness.carryOutOnce() }
        if isDestroyed { try harness.drop("bad") }
        for _ in 0..<3 { try harness.carryOutOnce() }
        // While it exists, it takes the place of one unit.
        #expect(try spread(&harness).sorted() == (isDestroyed ? [4, 4, 4] : [3, 4, 5]))
    }

    private func fillDisk(of name: String, _ harness: inout PlacementHarness) {
        var machine = Machine(name: name, id: "id-" + name, cpu: 4_000, memory: 8 << 30)
        machine.hasFullDisk = true
        harness.placement.set(machine: name, machine, at: harness.now)
    }

    @Test(arguments: [
        ("", true), ("Exclusive=yes", true), ("Sticky=yes", false), ("Ports=80", false),
    ])
    func anInstanceLeavesAFullDiskWithItsNextVersion(option: String, moves: Bool) throws {
        var harness = harness()
        try harness.want("web@", "Count=3\n\(option)")
        try harness.settle()
        let machine = try #require(harness["web@1"].first)
        fillDisk(of: machine, &harness)
        try harness.settle()
        #expect(harness.stops.isEmpty)
        try harness.want("web@", "Count=3\n\(option)", revision: 2)
        try harness.settle()
        #expect(harness.stops == (moves ? ["web@1.service \(machine)"] : []))
        #expect(harness["web@1"].count == 1)
    }

    @Test func aMachineWithAFullDiskIsTheLastChoice() throws {
        var harness = harness()
        fillDisk(of: "m1", &harness)
        try harness.want("pinned", "MachineID=m1")
        #expect(try spread(&harness) == [0, 6, 6])
        #expect(harness["pinned"] == ["m1"])
    }

    @Test func severalFailingUnitsPenalizeTheirMachineUntilTheyAreGone() throws {
        var harness = harness()
        for name in ["a", "b"] { try harness.want(name, "MachineID=m1") }
        try harness.settle()
        for name in ["a", "b"] { harness.placement.heard(try UnitName(name), on: "m1", .hopeless) }
        #expect(harness.placement.penalties(of: "m1").failingUnits == 2)
        var penalized = harness
        #expect(try spread(&penalized) == [0, 6, 6])
        for name in ["a", "b"] { try harness.drop(name) }
        for _ in 0..<3 { try harness.carryOutOnce() }
        #expect(try spread(&harness) == [4, 4, 4])
    }

    /// A rollout must learn of it before a change of the leader can lose it.
    @Test func aBanIsListedOnceTheUnitIsOrderedToLeave() throws {
        var harness = harness()
        try harness.want("bad")
        try harness.settle()
        let home = harness["bad"][0]
        harness.placement.heard(try UnitName("bad"), on: home, .hopeless)
        let decisions = harness.placement.plan(at: harness.now)
        try #require(decisions.contains(.release("bad.service", from: home)))
        #expect(harness.placement.bans == ["bad.service": [home]])
    }
}
