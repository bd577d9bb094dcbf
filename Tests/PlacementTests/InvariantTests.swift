import Base
import Placement
import Testing
import UnitFiles

/// A cluster with random events, whose machines act late, are lost and return. It checks every
/// decision.
private struct RandomCluster {
    struct Node {
        var machine: Machine
        var isHere = true
        var lost = Instant.zero
        /// Its assignments in the store. One without a target is to be removed.
        var work: [String: Placement.Assigned] = [:]
        /// The options that each unit had when it was assigned.
        var unitSpecs: [String: UnitSpec] = [:]
        var running: Set<String> = []
    }

    var placement: Placement
    var now = Instant.zero
    var generator: SeededGenerator
    var houses: [Node] = []
    var wanted: [String: UnitSpec] = [:]
    private var revision: UInt64 = 0
    var reasons: [String: String] = [:]

    private static let options = [
        "Memory=1G", "Memory=2G\nPriority=5", "Ports=80", "Conflicts=u0* u1*",
        "MachineMetadata=zone=1\nMemory=1G", "Sticky=1m", "Memory=3G\nPriority=9",
        "CPU=500m\nDrain=0",
    ]
    /// The options for exclusive units.
    private static let careful = [
        "", "Memory=1G\nPriority=2", "Ports=80", "MachineMetadata=zone=2",
    ]

    private static func isCareful(_ unit: String) -> Bool { unit.hasPrefix("u2") }

    init(seed: UInt64) {
        placement = Placement(seed: seed)
        generator = SeededGenerator(seed: seed, name: "village")
        for number in 0..<8 {
            let labels = [Machine.Label("zone", "\(number % 3)")]
            let machine = Machine(
                name: "m\(number)", id: "id\(number)", labels: labels, cpu: 4_000,
                memory: 4 << 30)
            houses.append(Node(machine: machine))
            placement.set(machine: machine.name, machine, at: now)
        }
    }

    // MARK: Events

    mutating func randomEvent() throws {
        let number = Int(generator.below(24))
        let house = Int(generator.below(UInt64(houses.count)))
        switch generator.below(12) {
        case 0: try want("u\(number)", nil)
        case 1, 2, 3:
            let options =
                RandomCluster.isCareful("u\(number)")
                ? RandomCluster.careful : RandomCluster.options
            try want("u\(number)", options[Int(generator.below(UInt64(options.count)))])
        case 4 where generator.below(3) == 0: lose(house)
        case 5: comeBack(house)
        case 6 where houses[house].isHere:
            houses[house].machine.isDraining = generator.below(3) == 0
            houses[house].machine.isCordoned = generator.below(3) == 0
            houses[house].machine.hasFullDisk.toggle()
            placement.set(machine: "m\(house)", houses[house].machine, at: now)
        default: break
        }
        now = now + .milliseconds(generator.below(5_000))
        fence()
        try plan()
        for house in houses.indices where generator.below(2) == 0 { try act(house) }
    }

    private mutating func want(_ name: String, _ options: String?) throws {
        let unit = try UnitName(name)
        guard let options else {
            wanted[unit.description] = nil
            return placement.set(unit: unit, nil)
        }
        var faults: [UnitFault] = []
        let exclusive = RandomCluster.isCareful(name) ? "Exclusive=yes\n" : ""
        let unitSpec = UnitSpec(UnitFile("[X-Martlet]\n" + exclusive + options), of: unit, &faults)
        try #require(faults.isEmpty)
        wanted[unit.description] = unitSpec
        revision += 1
        placement.set(unit: unit, .init(unitSpec: unitSpec, target: .running, revision: revision))
    }

    private mutating func lose(_ house: Int) {
        guard houses[house].isHere else { return }
        houses[house].isHere = false
        houses[house].lost = now
        placement.set(machine: "m\(house)", nil, at: now)
        for unit in houses[house].running.sorted() {
            placement.heard(try! UnitName(unit), on: "m\(house)", nil)
        }
    }

    private mutating func comeBack(_ house: Int) {
        guard !houses[house].isHere else { return }
        houses[house].isHere = true
        placement.set(machine: "m\(house)", houses[house].machine, at: now)
        for unit in houses[house].running.sorted() {
            placement.heard(try! UnitName(unit), on: "m\(house)", .up)
        }
    }

    /// Stops the exclusive units of machines that have been partitioned for long enough.
    private mutating func fence() {
        for house in houses.indices where !houses[house].isHere {
            guard houses[house].lost + Placement.fence < now + .seconds(5) else { continue }
            houses[house].running = houses[house].running.filter { !RandomCluster.isCareful($0) }
        }
    }

    /// Applies one of the machine's assignments.
    mutating func act(_ house: Int) throws {
        guard houses[house].isHere else { return }
        let name = "m\(house)"
        for (unit, assigned) in houses[house].work.sorted(by: { $0.key < $1.key }) {
            let isRunning = houses[house].running.contains(unit)
            guard isRunning != (assigned.target != nil) || !isRunning else { continue }
            if assigned.target == nil {
                houses[house].running.remove(unit)
                houses[house].work[unit] = nil
                placement.heard(try UnitName(unit), on: name, nil)
                placement.set(try UnitName(unit), on: name, nil)
            } else {
                houses[house].running.insert(unit)
                placement.heard(try UnitName(unit), on: name, .up)
                checkExclusive(unit)
            }
            return
        }
    }

    // MARK: Decisions

    @discardableResult
    mutating func plan() throws -> Int {
        let decisions = placement.plan(at: now)
        for decision in decisions {
            switch decision {
            case .assign(let unit, let machine): check(unit, Int(machine.dropFirst())!)
            case .release(let unit, let machine): check(unit, leaves: Int(machine.dropFirst())!)
            case .explain(let unit, let reason): reasons[unit] = reason
            case .bind, .unbind: break
            }
        }
        return decisions.count
    }

    private func unitSpecs(_ house: Int, but unit: String) -> [(String, UnitSpec)] {
        houses[house].work.keys.filter { $0 != unit }.sorted().map { other in
            (other, houses[house].unitSpecs[other]!)
        }
    }

    /// No assignment breaks a hard constraint.
    private mutating func check(_ unit: String, _ house: Int) {
        guard let unitSpec = wanted[unit] else {
            Issue.record("nobody wants \(unit)")
            return
        }
        let old = houses[house].work.updateValue(
            .init(target: .running, revision: 0), forKey: unit)
        houses[house].unitSpecs[unit] = unitSpec
        guard old?.target == nil else { return }
        let machine = houses[house].machine
        #expect(houses[house].isHere && !machine.isDraining, "\(unit) on m\(house)")
        let others = unitSpecs(house, but: unit)
        if old == nil {
            #expect(!machine.isCordoned)
            if unitSpec.memory > 0 {
                let memory = others.reduce(unitSpec.memory) { $0 + $1.1.memory }
                #expect(memory <= machine.memory, "\(unit) on m\(house) with \(others.map(\.0))")
            }
        }
        let values = machine.labels.map(\.value)
        #expect(unitSpec.metadata.allSatisfy { $0.isMet(by: values) })
        let name = try! UnitName(unit)
        for (other, theirs) in others {
            #expect(
                unitSpec.ports.isEmpty || unitSpec.ports != theirs.ports, "\(unit) and \(other)")
            let otherName = try! UnitName(other)
            #expect(!unitSpec.conflicts.contains { $0.matches(otherName) }, "\(unit) and \(other)")
            #expect(!theirs.conflicts.contains { $0.matches(name) }, "\(other) and \(unit)")
        }
    }

    /// Nothing is stopped without a cause.
    private mutating func check(_ unit: String, leaves house: Int) {
        houses[house].work[unit] = .init(target: nil, revision: 0)
        guard let unitSpec = wanted[unit], houses[house].running.contains(unit) else { return }
        let runsElsewhere = houses.indices.contains { other in
            other != house && houses[other].isHere && houses[other].running.contains(unit)
        }
        let isPressed = wanted.values.contains { $0.priority > unitSpec.priority }
        #expect(
            runsElsewhere || unitSpec.isExclusive || isPressed || !houses[house].isHere,
            "\(unit) leaves m\(house)")
    }

    private func checkExclusive(_ unit: String) {
        guard wanted[unit]?.isExclusive == true else { return }
        let places = houses.indices.filter { houses[$0].running.contains(unit) }
        #expect(places.count <= 1, "\(unit) runs on \(places) at \(now)")
    }

    // MARK: Convergence

    mutating func calmDown() throws {
        for house in houses.indices {
            comeBack(house)
            houses[house].machine.isDraining = false
            houses[house].machine.isCordoned = false
            placement.set(machine: "m\(house)", houses[house].machine, at: now)
        }
        var quiet = 0
        for _ in 0..<2_000 where quiet < 20 {
            now = now + .seconds(5)
            let count = try plan()
            let before = houses.map(\.running)
            for house in houses.indices { try act(house) }
            quiet = count == 0 && before == houses.map(\.running) ? quiet + 1 : 0
        }
        #expect(quiet >= 20, "the cluster does not converge")
        for unit in wanted.keys.sorted() {
            let places = houses.indices.filter { houses[$0].running.contains(unit) }
            #expect(
                places.count == 1 || (places.isEmpty && reasons[unit] != nil), "\(unit): \(places)")
            let isContent = !places.isEmpty && reasons[unit] == nil
            #expect(
                isContent || reasons[unit]?.hasPrefix("0/8 machines") == true,
                "\(unit) on \(places): \(reasons[unit] ?? "no reason")")
        }
        #expect(houses.allSatisfy { $0.running.allSatisfy { wanted[$0] != nil } })
    }
}

@Suite struct InvariantTests {
    /// Those that once failed.
    private static let telling: [UInt64] = [
        90, 267, 352, 370, 693, 760, 921, 2_244, 2_553, 2_614,
    ]

    @Test(arguments: Array(1...60) + telling) func theyHoldWhateverHappens(_ seed: UInt64) throws {
        var cluster = RandomCluster(seed: seed)
        for _ in 0..<400 { try cluster.randomEvent() }
        try cluster.calmDown()
    }
}
