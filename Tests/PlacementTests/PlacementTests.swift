import Base
import Placement
import Testing
import UnitFiles

/// Drives `Placement` with machines that apply every decision immediately.
struct Yard {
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
        isDraining: Bool = false
    ) {
        var machine = Machine(
            name: name, id: "id-" + name,
            labels: labels.map { label in
                let halves = label.split(separator: "=").map(String.init)
                return .init(halves[0], halves[1])
            }, cpu: cpu, memory: memory)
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
        let demand = Demand(file, of: unit, &faults)
        try #require(faults.isEmpty, "\(faults)")
        placement.set(
            unit: unit,
            .init(
                demand: demand, target: target, revision: target == nil ? 0 : revision,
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
        }
    }

    subscript(_ unit: String) -> [String] { (running[unit + ".service"] ?? []).sorted() }
}

@Suite struct PlacementTests {
    private func yard(_ count: Int = 3) -> Yard {
        var yard = Yard()
        for number in 1...count { yard.machine("m\(number)") }
        return yard
    }

    @Test func unitsSpreadOverTheMachines() throws {
        var yard = yard()
        for number in 1...9 { try yard.want("u\(number)") }
        try yard.settle()
        for machine in ["m1", "m2", "m3"] {
            #expect(yard.running.values.count { $0 == [machine] } == 3)
        }
    }

    @Test func whatItIsToldAgainChangesNothing() throws {
        var yard = yard()
        try yard.want("a")
        try yard.settle()
        try yard.want("a")
        yard.machine("m1")
        yard.machine("m4")
        #expect(yard.placement.plan(at: yard.now) == [])
    }

    @Test func aLostMachinesUnitsRunElsewhere() throws {
        var yard = yard()
        for number in 1...6 { try yard.want("u\(number)") }
        try yard.settle()
        yard.lose("m2")
        try yard.settle()
        #expect(yard.running.values.allSatisfy { $0.count == 1 && $0 != ["m2"] })
    }

    /// It comes back with what it ran: one copy stays, and no moment is without one.
    @Test func whoComesBackGivesWay() throws {
        var yard = yard(2)
        try yard.want("a")
        try yard.settle()
        let first = yard["a"][0]
        yard.lose(first)
        yard.broken = [first == "m1" ? "m2" : "m1"]
        #expect(
            yard.placement.plan(at: yard.now).contains(
                .assign("a.service", to: first == "m1" ? "m2" : "m1")))
        yard.machine(first)
        try yard.settle()
        #expect(yard["a"] == [first], "the old copy runs, and the new one never came up")
    }

    @Test func nothingStopsBeforeItRunsElsewhere() throws {
        var yard = yard(2)
        try yard.want("a")
        try yard.settle()
        let first = yard["a"][0]
        let second = first == "m1" ? "m2" : "m1"
        yard.machine(first, isDraining: true)
        #expect(yard.placement.plan(at: yard.now) == [.assign("a.service", to: second)])
        yard.placement.heard(try UnitName("a"), on: second, .up, version: 1)
        #expect(yard.placement.plan(at: yard.now) == [.release("a.service", from: first)])
    }

    @Test func whatRunsAndIsNotWellGoesWhenAnotherIsWell() throws {
        var yard = yard(2)
        try yard.want("a")
        try yard.settle()
        let first = yard["a"][0]
        let second = first == "m1" ? "m2" : "m1"
        let name = try UnitName("a")
        yard.placement.heard(name, on: first, .unwell)
        #expect(yard.placement.plan(at: yard.now) == [])
        yard.machine(first, isDraining: true)
        #expect(yard.placement.plan(at: yard.now) == [.assign("a.service", to: second)])
        yard.placement.heard(name, on: second, .unwell)
        #expect(yard.placement.plan(at: yard.now) == [])
        yard.placement.heard(name, on: second, .up, version: 1)
        #expect(yard.placement.plan(at: yard.now) == [.release("a.service", from: first)])
        let there = yard.placement.standings(of: name).first { $0.machine == second }
        #expect(there?.condition == .up && there?.assigned?.target == .running)
    }

    @Test func theLastMachineKeepsWhatItHas() throws {
        var yard = yard(1)
        try yard.want("a")
        try yard.settle()
        yard.machine("m1", isDraining: true)
        try yard.settle()
        #expect(yard["a"] == ["m1"] && yard.stops.isEmpty)
        #expect(yard.reasons["a.service"]?.contains("1 cordoned") == true)
    }

    @Test func conflictsHoldBothWays() throws {
        var yard = yard(2)
        try yard.want("db", "Conflicts=web*")
        try yard.want("web1")
        try yard.want("web2")
        try yard.settle()
        #expect(yard["web1"] == yard["web2"] && yard["web1"] != yard["db"])
        try yard.want("web3", "Conflicts=db.service web*")
        try yard.settle()
        #expect(yard["web3"] == [])
        #expect(yard.reasons["web3.service"]?.contains("2 running a conflicting unit") == true)
        yard.machine("m3")
        try yard.settle()
        #expect(yard["web3"] == ["m3"] && yard.reasons["web3.service"] == nil)
    }

    @Test func whoReplacesIsGivenWay() throws {
        var yard = yard(2)
        try yard.want("old")
        try yard.settle()
        try yard.want("new", "Replaces=old.service\nMachineMetadata=x!=y")
        let other = yard["old"] == ["m1"] ? "m2" : "m1"
        yard.machine(other, labels: ["x=y"])
        try yard.settle()
        #expect(yard["new"] != yard["old"] && yard["old"] == [other])
    }

    @Test func labelsMemoryAndPortsCount() throws {
        var yard = Yard()
        yard.machine("m1", labels: ["disk=ssd"], memory: 1 << 30)
        yard.machine("m2", memory: 4 << 30)
        try yard.want("a", "MachineMetadata=disk=ssd")
        try yard.want("b", "Memory=2G")
        try yard.want("c", "MachineMetadata=disk=ssd\nMemory=2G")
        try yard.want("d", "Ports=80")
        try yard.want("e", "Ports=80")
        try yard.want("f", "Ports=80")
        try yard.settle()
        #expect(yard["a"] == ["m1"] && yard["b"] == ["m2"] && yard["c"] == [])
        #expect(yard.reasons["c.service"]?.contains("1 insufficient memory") == true)
        #expect(yard["d"] + yard["e"] + yard["f"] != [] && yard.reasons["f.service"] != nil)
    }

    @Test func thoseWhoBelongTogetherMoveTogether() throws {
        var yard = yard(2)
        try yard.want("side", "MachineOf=main")
        try yard.settle()
        #expect(yard["side"] == [])
        try yard.want("main")
        try yard.settle()
        #expect(yard["side"] == yard["main"] && yard["main"].count == 1)
        yard.machine(yard["main"][0], isDraining: true)
        try yard.settle()
        #expect(yard["side"] == yard["main"] && yard["main"].count == 1)
    }

    @Test func whatIsEverywhereComesToNewMachines() throws {
        var yard = yard(2)
        yard.machine("m3", labels: ["kind=edge"])
        try yard.want("log", "Global=true\nMachineMetadata=kind!=edge")
        try yard.settle()
        #expect(yard["log"] == ["m1", "m2"])
        yard.machine("m4")
        try yard.settle()
        #expect(yard["log"] == ["m1", "m2", "m4"])
        try yard.drop("log")
        try yard.settle()
        #expect(yard["log"] == [])
    }

    @Test func templatesHaveInstancesThatStandApart() throws {
        var yard = Yard()
        for number in 1...4 { yard.machine("m\(number)", labels: ["zone=\(number % 2)"]) }
        try yard.want("w@", "Count=4\nSpread=zone")
        try yard.settle()
        let places = (1...4).flatMap { yard["w@\($0)"] }
        #expect(Set(places).count == 4)
        try yard.want("w@", "Count=2\nSpread=zone")
        try yard.settle()
        #expect(yard["w@1"].count == 1 && yard["w@2"].count == 1 && yard["w@3"] + yard["w@4"] == [])
    }

    @Test func thePressingOnesComeFirst() throws {
        var yard = Yard()
        yard.machine("m1", memory: 1 << 30)
        try yard.want("low", "Memory=1G")
        try yard.want("high", "Memory=1G\nPriority=9")
        try yard.settle()
        #expect(yard["high"] == ["m1"] && yard["low"] == [])
    }

    @Test func whatIsHopelessHereIsTriedThere() throws {
        var yard = yard(2)
        try yard.want("a")
        try yard.settle()
        let first = yard["a"][0]
        yard.placement.heard(try UnitName("a"), on: first, .hopeless)
        try yard.settle()
        #expect(yard["a"] == [first == "m1" ? "m2" : "m1"])
    }

    @Test func unitsThatNobodyKnowsGoOn() throws {
        var yard = yard(1)
        yard.placement.heard(try UnitName("stray"), on: "m1", .up)
        #expect(yard.placement.plan(at: yard.now) == [])
        try yard.want("stray")
        #expect(yard.placement.plan(at: yard.now) == [.assign("stray.service", to: "m1")])
        try yard.drop("stray")
        #expect(yard.placement.plan(at: yard.now) == [.release("stray.service", from: "m1")])
    }

    /// A new leader may be of an older version than who wrote the unit down.
    @Test func whatCannotBeReadIsNotStopped() throws {
        var yard = yard(1)
        for name in ["a", "w@1"] {
            let assigned = Placement.Assigned(target: .running, revision: 5)
            yard.placement.set(try UnitName(name), on: "m1", assigned)
        }
        yard.placement.set(unclear: try UnitName("a"))
        yard.placement.set(unclear: try UnitName("w@"))
        #expect(yard.placement.plan(at: yard.now) == [])
        try yard.drop("a")
        #expect(yard.placement.plan(at: yard.now) == [.release("a.service", from: "m1")])
        try yard.drop("w@")
        #expect(yard.placement.plan(at: yard.now) == [.release("w@1.service", from: "m1")])
    }

    @Test func whenManyVanishUnitsMoveSlowly() throws {
        var yard = yard(20)
        for number in 1...40 { try yard.want("u\(number)") }
        try yard.settle()
        for number in 1...5 { yard.lose("m\(number)") }
        #expect(yard.placement.isStorm)
        let moves = yard.placement.plan(at: yard.now)
        #expect(moves.count == 1 && yard.placement.due > yard.now)
        yard.now = yard.placement.due
        #expect(yard.placement.plan(at: yard.now).count == 1)
    }

    /// Whatever happens: no conflict, no machine beyond its room, and each unit runs or has a reason.
    @Test(arguments: 1...20) func itHoldsWhateverHappens(_ seed: Int) throws {
        var chance = Chance(seed: UInt64(seed), name: "yard")
        var yard = Yard()
        var wanted: Set<String> = []
        for _ in 0..<300 {
            let number = Int(chance.below(12))
            switch chance.below(6) {
            case 0:
                yard.machine("m\(number % 6)", labels: ["z=\(number % 2)"], memory: 4 << 30)
            case 1 where chance.below(3) == 0:
                let name = "m\(number % 6)"
                yard.lose(name)
            case 2:
                try yard.drop("u\(number)")
                wanted.remove("u\(number).service")
            default:
                let options = [
                    "", "Memory=1G", "Ports=80", "Conflicts=u\((number + 1) % 12).service",
                    "MachineMetadata=z=1",
                ]
                try yard.want("u\(number)", options[number % options.count])
                wanted.insert("u\(number).service")
            }
            yard.now = yard.now + .seconds(61)
            try yard.settle()
            for (unit, machines) in yard.running {
                #expect(machines.count <= 1, "\(unit) runs on \(machines)")
                #expect(machines.isEmpty || wanted.contains(unit), "nobody wants \(unit)")
            }
            for unit in wanted {
                let isSomewhere = yard.running[unit]?.isEmpty == false
                #expect(
                    isSomewhere || yard.reasons[unit] != nil, "\(unit) is nowhere, without a reason"
                )
            }
            let web = yard.running.filter { $0.value.count == 1 }.mapValues { $0.first! }
            for number in 0..<12 where number % 5 == 3 {
                let other = web["u\((number + 1) % 12).service"]
                if let own = web["u\(number).service"] { #expect(own != other) }
            }
        }
    }
}
