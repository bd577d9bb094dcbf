import Base
import Placement
import Readiness
import Testing
import UnitFiles

/// Drives `Placement` with machines that apply every decision immediately.
struct PlacementHarness {
    var placement = Placement(seed: 1)
    var now = Instant.zero
    /// The machines on which each unit runs.
    var running: [String: Set<String>] = [:]
    var reasons: [String: String] = [:]
    /// Machines on which no unit starts.
    var broken: Set<String> = []
    var stops: [String] = []
    private var versions: [String: UInt64] = [:]
    /// Each machine's assignments in the store, also while the machine is lost.
    private var work: [String: Set<String>] = [:]
    private var lost: Set<String> = []
    private var left: [String: Set<String>] = [:]

    mutating func machine(
        _ name: String, labels: [String] = [], cpu: Int = 4_000, memory: Int = 8 << 30,
        isDraining: Bool = false, takesSecretVariables: Bool = false
    ) {
        var machine = Machine(
            name: name, id: "id-" + name,
            labels: labels.map { label in
                let halves = label.split(separator: "=").map(String.init)
                return .init(halves[0], halves[1])
            }, cpu: cpu, memory: memory)
        machine.takesSecretVariables = takesSecretVariables
        machine.isDraining = isDraining
        machine.isCordoned = isDraining
        placement.set(machine: name, machine, at: now)
        guard lost.remove(name) != nil else { return }
        for unit in (left.removeValue(forKey: name) ?? []).sorted() {
            placement.set(try! UnitName(unit), on: name, nil)
        }
        for unit in work[name, default: []].sorted() { run(unit, on: name) }
    }

    /// Removes a machine with its units and their reports.
    mutating func lose(_ name: String) {
        lost.insert(name)
        placement.set(machine: name, nil, at: now)
        for unit in running.keys.sorted() where running[unit]?.remove(name) != nil {
            placement.heard(try! UnitName(unit), on: name, nil)
        }
    }

    private mutating func run(_ unit: String, on machine: String) {
        guard !broken.contains(machine) else { return }
        running[unit, default: []].insert(machine)
        placement.heard(try! UnitName(unit), on: machine, .up, version: version(unit))
    }

    mutating func want(
        _ name: String, _ options: String = "", target: Placement.Target? = .running,
        revision: UInt64 = 1
    ) throws {
        var faults: [UnitFault] = []
        let unit = try UnitName(name)
        let file = UnitFile("[Service]\nExecStart=/bin/true\n[X-Martlet]\n" + options)
        let unitSpec = UnitSpec(file, of: unit, &faults)
        try #require(faults.isEmpty, "\(faults)")
        placement.set(
            unit: unit,
            .init(
                unitSpec: unitSpec, target: target, revision: target == nil ? 0 : revision,
                version: revision))
        versions[unit.description] = revision
    }

    private func version(_ unit: String) -> UInt64 {
        versions[unit] ?? (try? UnitName(unit))?.template.flatMap { versions[$0.description] } ?? 0
    }

    mutating func drop(_ name: String) throws { placement.set(unit: try UnitName(name), nil) }

    /// Plans until there is nothing left to decide.
    mutating func settle(_ rounds: Int = 50) throws {
        for _ in 0..<rounds {
            let decisions = placement.plan(at: now)
            if decisions.isEmpty, placement.due == .never { return }
            for decision in decisions { try carryOut(decision) }
            if placement.due != .never { now = max(now, placement.due) }
        }
        Issue.record("the cluster does not converge")
    }

    mutating func carryOutOnce() throws {
        for decision in placement.plan(at: now) { try carryOut(decision) }
    }

    private mutating func carryOut(_ decision: Placement.Decision) throws {
        switch decision {
        case .assign(let unit, let machine):
            work[machine, default: []].insert(unit)
            if !lost.contains(machine) { run(unit, on: machine) }
        case .release(let unit, let machine):
            stops.append("\(unit) \(machine)")
            work[machine]?.remove(unit)
            // A lost machine applies the removal when it returns.
            guard !lost.contains(machine) else {
                left[machine, default: []].insert(unit)
                return
            }
            running[unit]?.remove(machine)
            placement.heard(try UnitName(unit), on: machine, nil)
            placement.set(try UnitName(unit), on: machine, nil)
        case .explain(let unit, let reason): reasons[unit] = reason
        case .bind, .unbind: break
        }
    }

    subscript(_ unit: String) -> [String] { (running[unit + ".service"] ?? []).sorted() }
}

@Suite struct PlacementTests {
    private func harness(_ count: Int = 3) -> PlacementHarness {
        var harness = PlacementHarness()
        for number in 1...count { harness.machine("m\(number)") }
        return harness
    }

    @Test func unitsSpreadOverTheMachines() throws {
        var harness = harness()
        for number in 1...9 { try harness.want("u\(number)") }
        try harness.settle()
        for machine in ["m1", "m2", "m3"] {
            #expect(harness.running.values.count { $0 == [machine] } == 3)
        }
    }

    @Test func whatItIsToldAgainChangesNothing() throws {
        var harness = harness()
        try harness.want("a")
        try harness.settle()
        try harness.want("a")
        harness.machine("m1")
        harness.machine("m4")
        #expect(harness.placement.plan(at: harness.now) == [])
    }

    @Test func aLostMachinesUnitsRunElsewhere() throws {
        var harness = harness()
        for number in 1...6 { try harness.want("u\(number)") }
        try harness.settle()
        harness.lose("m2")
        try harness.settle()
        #expect(harness.running.values.allSatisfy { $0.count == 1 && $0 != ["m2"] })
    }

    /// It comes back with what it ran: one copy stays, and no moment is without one.
    @Test func whoComesBackGivesWay() throws {
        var harness = harness(2)
        try harness.want("a")
        try harness.settle()
        let first = harness["a"][0]
        harness.lose(first)
        harness.broken = [first == "m1" ? "m2" : "m1"]
        #expect(
            harness.placement.plan(at: harness.now).contains(
                .assign("a.service", to: first == "m1" ? "m2" : "m1")))
        harness.machine(first)
        try harness.settle()
        #expect(harness["a"] == [first], "the old copy runs, and the new one never came up")
    }

    @Test func nothingStopsBeforeItRunsElsewhere() throws {
        var harness = harness(2)
        try harness.want("a")
        try harness.settle()
        let first = harness["a"][0]
        let second = first == "m1" ? "m2" : "m1"
        harness.machine(first, isDraining: true)
        #expect(harness.placement.plan(at: harness.now) == [.assign("a.service", to: second)])
        harness.placement.heard(try UnitName("a"), on: second, .up, version: 1)
        #expect(harness.placement.plan(at: harness.now) == [])
        #expect(
            harness.placement.plan(at: harness.now + ReadinessTerms.drain.steady) == [
                .release("a.service", from: first)
            ])
    }

    @Test func whatRunsAndIsNotWellGoesWhenAnotherIsWell() throws {
        var harness = harness(2)
        try harness.want("a")
        try harness.settle()
        let first = harness["a"][0]
        let second = first == "m1" ? "m2" : "m1"
        let name = try UnitName("a")
        harness.placement.heard(name, on: first, .unwell)
        #expect(harness.placement.plan(at: harness.now) == [])
        harness.machine(first, isDraining: true)
        #expect(harness.placement.plan(at: harness.now) == [.assign("a.service", to: second)])
        harness.placement.heard(name, on: second, .unwell)
        #expect(harness.placement.plan(at: harness.now) == [])
        harness.placement.heard(name, on: second, .up, version: 1)
        #expect(harness.placement.plan(at: harness.now) == [.release("a.service", from: first)])
        let there = harness.placement.statuses(of: name).first { $0.machine == second }
        #expect(there?.condition == .up && there?.assigned?.target == .running)
    }

    @Test func theLastMachineKeepsWhatItHas() throws {
        var harness = harness(1)
        try harness.want("a")
        try harness.settle()
        harness.machine("m1", isDraining: true)
        try harness.settle()
        #expect(harness["a"] == ["m1"] && harness.stops.isEmpty)
        #expect(harness.reasons["a.service"]?.contains("1 cordoned") == true)
    }

    @Test func conflictsHoldBothWays() throws {
        var harness = harness(2)
        try harness.want("db", "Conflicts=web*")
        try harness.want("web1")
        try harness.want("web2")
        try harness.settle()
        #expect(harness["web1"] == harness["web2"] && harness["web1"] != harness["db"])
        try harness.want("web3", "Conflicts=db.service web*")
        try harness.settle()
        #expect(harness["web3"] == [])
        #expect(harness.reasons["web3.service"]?.contains("2 running a conflicting unit") == true)
        harness.machine("m3")
        try harness.settle()
        #expect(harness["web3"] == ["m3"] && harness.reasons["web3.service"] == nil)
    }

    @Test func whoReplacesIsGivenWay() throws {
        var harness = harness(2)
        try harness.want("old")
        try harness.settle()
        try harness.want("new", "Replaces=old.service\nMachineMetadata=x!=y")
        let other = harness["old"] == ["m1"] ? "m2" : "m1"
        harness.machine(other, labels: ["x=y"])
        try harness.settle()
        #expect(harness["new"] != harness["old"] && harness["old"] == [other])
    }

    @Test func labelsMemoryAndPortsCount() throws {
        var harness = PlacementHarness()
        harness.machine("m1", labels: ["disk=ssd"], memory: 1 << 30)
        harness.machine("m2", memory: 4 << 30)
        try harness.want("a", "MachineMetadata=disk=ssd")
        try harness.want("b", "Memory=2G")
        try harness.want("c", "MachineMetadata=disk=ssd\nMemory=2G")
        try harness.want("d", "Ports=80")
        try harness.want("e", "Ports=80")
        try harness.want("f", "Ports=80")
        try harness.settle()
        #expect(harness["a"] == ["m1"] && harness["b"] == ["m2"] && harness["c"] == [])
        #expect(harness.reasons["c.service"]?.contains("1 insufficient memory") == true)
        #expect(
            harness["d"] + harness["e"] + harness["f"] != [] && harness.reasons["f.service"] != nil)
    }

    @Test(arguments: [(true, "", 3), (false, "", 1), (true, "Public=80", 1)])
    func containersShareAPortOnTheContainerNetwork(hasNetwork: Bool, more: String, count: Int)
        throws
    {
        var (harness, machine) = (
            PlacementHarness(), Machine(name: "m1", cpu: 4_000, memory: 8 << 30)
        )
        machine.hasNetwork = hasNetwork
        harness.placement.set(machine: "m1", machine, at: .zero)
        let name = try UnitName("web@")
        let spec = UnitSpec(
            "[Container]\nImage=web\n[X-Service]\nPort=80\n[X-Martlet]\nCount=3\n" + more, of: name)
        harness.placement.set(
            unit: name, .init(unitSpec: spec, target: .running, revision: 1, version: 0))
        try harness.settle()
        #expect(harness.running.count == count)
    }

    @Test func thoseWhoBelongTogetherMoveTogether() throws {
        var harness = harness(2)
        try harness.want("side", "MachineOf=main")
        try harness.settle()
        #expect(harness["side"] == [])
        try harness.want("main")
        try harness.settle()
        #expect(harness["side"] == harness["main"] && harness["main"].count == 1)
        harness.machine(harness["main"][0], isDraining: true)
        try harness.settle()
        #expect(harness["side"] == harness["main"] && harness["main"].count == 1)
    }

    @Test func whatIsEverywhereComesToNewMachines() throws {
        var harness = harness(2)
        harness.machine("m3", labels: ["kind=edge"])
        try harness.want("log", "Global=true\nMachineMetadata=kind!=edge")
        try harness.settle()
        #expect(harness["log"] == ["m1", "m2"])
        harness.machine("m4")
        try harness.settle()
        #expect(harness["log"] == ["m1", "m2", "m4"])
        try harness.drop("log")
        try harness.settle()
        #expect(harness["log"] == [])
    }

    @Test func templatesHaveInstancesThatStandApart() throws {
        var harness = PlacementHarness()
        for number in 1...4 { harness.machine("m\(number)", labels: ["zone=\(number % 2)"]) }
        try harness.want("w@", "Count=4\nSpread=zone")
        try harness.settle()
        let places = (1...4).flatMap { harness["w@\($0)"] }
        #expect(Set(places).count == 4)
        try harness.want("w@", "Count=2\nSpread=zone")
        try harness.settle()
        #expect(
            harness["w@1"].count == 1 && harness["w@2"].count == 1
                && harness["w@3"] + harness["w@4"] == [])
    }

    @Test func thePressingOnesComeFirst() throws {
        var harness = PlacementHarness()
        harness.machine("m1", memory: 1 << 30)
        try harness.want("low", "Memory=1G")
        try harness.want("high", "Memory=1G\nPriority=9")
        try harness.settle()
        #expect(harness["high"] == ["m1"] && harness["low"] == [])
    }

    @Test func whatIsHopelessHereIsTriedThere() throws {
        var harness = harness(2)
        try harness.want("a")
        try harness.settle()
        let first = harness["a"][0]
        harness.placement.heard(try UnitName("a"), on: first, .hopeless)
        try harness.settle()
        #expect(harness["a"] == [first == "m1" ? "m2" : "m1"])
    }

    @Test func unitsThatNobodyKnowsGoOn() throws {
        var harness = harness(1)
        harness.placement.heard(try UnitName("stray"), on: "m1", .up)
        #expect(harness.placement.plan(at: harness.now) == [])
        try harness.want("stray")
        #expect(harness.placement.plan(at: harness.now) == [.assign("stray.service", to: "m1")])
        try harness.drop("stray")
        #expect(harness.placement.plan(at: harness.now) == [.release("stray.service", from: "m1")])
    }

    /// A new leader may be of an older version than who wrote the unit down.
    @Test func whatCannotBeReadIsNotStopped() throws {
        var harness = harness(1)
        for name in ["a", "w@1"] {
            let assigned = Placement.Assigned(target: .running, revision: 5)
            harness.placement.set(try UnitName(name), on: "m1", assigned)
        }
        harness.placement.set(unclear: try UnitName("a"))
        harness.placement.set(unclear: try UnitName("w@"))
        #expect(harness.placement.plan(at: harness.now) == [])
        try harness.drop("a")
        #expect(harness.placement.plan(at: harness.now) == [.release("a.service", from: "m1")])
        try harness.drop("w@")
        #expect(harness.placement.plan(at: harness.now) == [.release("w@1.service", from: "m1")])
    }

    @Test func whenManyVanishUnitsMoveSlowly() throws {
        var harness = harness(20)
        for number in 1...40 { try harness.want("u\(number)") }
        try harness.settle()
        for number in 1...5 { harness.lose("m\(number)") }
        #expect(harness.placement.isStorm)
        let moves = harness.placement.plan(at: harness.now)
        #expect(moves.count == 1 && harness.placement.due > harness.now)
        harness.now = harness.placement.due
        #expect(harness.placement.plan(at: harness.now).count == 1)
    }

    /// Whatever happens: no conflict, no machine beyond its room, and each unit runs or has a reason.
    @Test(arguments: 1...20) func itHoldsWhateverHappens(_ seed: Int) throws {
        var generator = SeededGenerator(seed: UInt64(seed), name: "yard")
        var harness = PlacementHarness()
        var wanted: Set<String> = []
        for _ in 0..<300 {
            let number = Int(generator.below(12))
            switch generator.below(6) {
            case 0:
                harness.machine("m\(number % 6)", labels: ["z=\(number % 2)"], memory: 4 << 30)
            case 1 where generator.below(3) == 0:
                let name = "m\(number % 6)"
                harness.lose(name)
            case 2:
                try harness.drop("u\(number)")
                wanted.remove("u\(number).service")
            default:
                let options = [
                    "", "Memory=1G", "Ports=80", "Conflicts=u\((number + 1) % 12).service",
                    "MachineMetadata=z=1",
                ]
                try harness.want("u\(number)", options[number % options.count])
                wanted.insert("u\(number).service")
            }
            harness.now = harness.now + .seconds(61)
            try harness.settle()
            for (unit, machines) in harness.running {
                #expect(machines.count <= 1, "\(unit) runs on \(machines)")
                #expect(machines.isEmpty || wanted.contains(unit), "nobody wants \(unit)")
            }
            for unit in wanted {
                let isSomewhere = harness.running[unit]?.isEmpty == false
                #expect(
                    isSomewhere || harness.reasons[unit] != nil,
                    "\(unit) is nowhere, without a reason"
                )
            }
            let web = harness.running.filter { $0.value.count == 1 }.mapValues { $0.first! }
            for number in 0..<12 where number % 5 == 3 {
                let other = web["u\((number + 1) % 12).service"]
                if let own = web["u\(number).service"] { #expect(own != other) }
            }
        }
    }
}
