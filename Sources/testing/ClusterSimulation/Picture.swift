import Base
import Placement
import Records
import UnitFiles
import Wire

/// A simple, independent copy of what a leader has received. Its decisions are checked against this
/// view, because it cannot act on changes that have not reached it.
struct Picture {
    private(set) var wishes: [String: UnitWish] = [:]
    private(set) var rollouts: [String: RolloutRecord] = [:]
    private(set) var runs: [String: Run] = [:]
    private var records: [String: MachineRecord] = [:]
    private(set) var marks: [String: MachineMark] = [:]
    private(set) var reboots: [String: RebootRecord] = [:]
    /// Keyed by unit, then by machine.
    private var work: [String: [String: Assignment]] = [:]
    private var reports: [String: [String: UnitReport]] = [:]
    private var verdicts: [String: Verdict] = [:]
    var absences: Absences?

    mutating func note(_ key: [UInt8], _ value: [UInt8]?, _ prefix: [UInt8]) {
        let name = String(decoding: key.dropFirst(prefix.count), as: UTF8.self)
        switch prefix {
        case SystemKeys.units: wishes[name] = Picture.read(value)
        case SystemKeys.machines: records[name] = Picture.read(value)
        case SystemKeys.marks: marks[name] = Picture.read(value)
        case SystemKeys.reboots: reboots[name] = Picture.read(value)
        case SystemKeys.verdicts: verdicts[name] = Picture.read(value)
        case SystemKeys.rollouts: rollouts[name] = Picture.read(value)
        case SystemKeys.jobs:
            let record: JobRecord? = Picture.read(value)
            runs[name] = record?.progress
        case SystemKeys.work:
            let (machine, unit) = SystemKeys.pair(key, under: prefix)!
            set(unit.description, on: machine, Picture.read(value))
        case SystemKeys.reports:
            let (machine, unit) = SystemKeys.pair(key, under: prefix)!
            reports[unit.description, default: [:]][machine] = Picture.read(value)
        default: break
        }
    }

    /// A unit that is being removed keeps its unit file until it is gone.
    private mutating func set(_ unit: String, on machine: String, _ new: Assignment?) {
        var new = new
        if new?.target == .gone { new!.text = work[unit]?[machine]?.text ?? "" }
        work[unit, default: [:]][machine] = new
    }

    static func read<Message: WireMessage>(_ value: [UInt8]?) -> Message? {
        value.flatMap { try? Message(decoding: $0.span) }
    }

    /// Applies a decision as if it had been committed.
    mutating func apply(_ decision: Controller.Decision) {
        switch decision {
        case .assign(let unit, let machine, let edition, let target):
            let assignment = Assignment(
                text: edition.text, target: AssignmentTarget(target), restarts: edition.restarts)
            set(unit, on: machine, assignment)
        case .release(let unit, let machine):
            set(unit, on: machine, Assignment(target: .gone))
        case .explain(let unit, let reason):
            verdicts[unit] = reason.map { Verdict(reason: $0) }
        case .noteRun(let unit, let run): runs[unit] = run
        case .noteReboot(let machine, let note): reboots[machine] = RebootRecord(note)
        case .revert(let unit, let text, _, _): wishes[unit]?.text = text
        case .noteRollout: break
        }
    }

    // MARK: Machines

    func machine(_ name: String) -> Machine? {
        records[name].map { Machine($0, marks[name], name: name) }
    }

    // MARK: Assignments

    /// The machines on which the unit is assigned, or runs without an assignment.
    func places(_ unit: String) -> [String] {
        let assigned = (work[unit] ?? [:]).filter { $0.value.target != .gone }.map(\.key)
        let strays = (reports[unit] ?? [:]).filter {
            work[unit]?[$0.key] == nil && $0.value.condition == .up
        }.map(\.key)
        return (assigned + strays).sorted()
    }

    /// A removal that its machine has not confirmed yet.
    var leaver: (unit: String, machine: String)? {
        for unit in work.keys.sorted() {
            let machine = work[unit]!.filter { $0.value.target == .gone }.keys.min()
            if let machine { return (unit, machine) }
        }
        return nil
    }

    func assignment(_ unit: String, on machine: String) -> Assignment? { work[unit]?[machine] }

    func condition(_ unit: String, on machine: String) -> Placement.Condition? {
        reports[unit]?[machine]?.condition
    }

    func isUp(_ unit: String, on machine: String) -> Bool {
        condition(unit, on: machine) == .up
    }

    /// Whether the unit is up with its assigned version.
    func isSteady(_ unit: String, on machine: String) -> Bool {
        guard isUp(unit, on: machine), let assignment = work[unit]?[machine] else { return false }
        return assignment.target == .running
            && reports[unit]![machine]!.version == assignment.edition.version
            && records[machine] != nil
    }

    func verdict(_ unit: String) -> String? { verdicts[unit]?.reason }

    /// The units for which others are being preempted on the machine.
    func claimants(of machine: String) -> [UnitName] {
        verdicts.filter { $0.value.reason.hasSuffix("for it on '\(machine)'") }.keys.sorted()
            .map { try! UnitName($0) }
    }

    /// All units on the machine, with the options of the unit files that they have there.
    func neighbours(on machine: String, _ world: World) -> [(name: UnitName, demand: Demand)] {
        Set(work.keys).union(reports.keys).sorted().compactMap { unit in
            let isLeaving =
                work[unit]?[machine]?.target == .gone && isUp(unit, on: machine)
            guard isLeaving || places(unit).contains(machine) else { return nil }
            let name = try! UnitName(unit)
            return (work[unit]?[machine]?.text ?? strayText(unit, on: machine))
                .flatMap { world.demand($0, of: name) }.map { (name, $0) }
        }
    }

    /// The unit file of an unassigned running unit is known only if it is the desired version.
    private func strayText(_ unit: String, on machine: String) -> String? {
        wishes.value(ofUnit: unit).flatMap {
            $0.controlled.edition.version == reports[unit]?[machine]?.version ? $0.text : nil
        }
    }

    // MARK: Desired state

    /// Every unit with its desired state, with templates expanded into instances.
    var wanted: [(name: UnitName, wish: UnitWish)] {
        wishes.keys.sorted().flatMap { text -> [(name: UnitName, wish: UnitWish)] in
            let (name, wish) = (try! UnitName(text), wishes[text]!)
            guard name.isTemplate else { return [(name, wish)] }
            return (0..<Int(wish.count)).map { (name.instance($0 + 1), wish) }
                .filter { wishes[$0.0.description] == nil }
        }
    }

    /// The unit's desired state, or nil if it is inactive. `surplus` allows for surge instances.
    func wish(of name: UnitName, surplus: Int = 0) -> UnitWish? {
        if let own = wishes[name.description] { return own.target == .inactive ? nil : own }
        guard let number = name.instance.flatMap({ Int($0) }),
            let wish = name.template.flatMap({ wishes[$0.description] }), wish.target != .inactive
        else { return nil }
        return number - surplus <= Int(wish.count) ? wish : nil
    }

    /// Whether this is a job instance that has finished or is not due.
    func isDone(_ name: UnitName) -> Bool {
        guard let run = runs.value(ofUnit: name.description) else { return false }
        return run.ended != 0 || run.hasEnded(name.instance.flatMap { Int($0) } ?? 1)
    }

    /// Whether a unit on the machine replaces this one. Units that replace each other both stay.
    func isReplaced(_ unit: UnitName, _ demand: Demand, on name: String, _ world: World) -> Bool {
        neighbours(on: name, world).contains { other in
            other.name != unit && other.demand.replaces.contains { $0.matches(unit) }
                && !demand.replaces.contains { $0.matches(other.name) }
        }
    }

    /// Why the unit cannot be on the machine, or nil. It is computed independently of `Placement`.
    func obstacle(_ unit: UnitName, _ demand: Demand, on name: String, _ world: World) -> String? {
        guard let machine = machine(name) else { return "the machine is lost" }
        if machine.isCordoned || machine.isDraining { return "the machine is cordoned" }
        if reboots[name].map({ $0.granted != 0 }) == true { return "the machine is rebooting" }
        for wish in demand.metadata {
            let values = machine.labels.filter { $0.name == wish.label }.map(\.value)
            if !wish.isMet(by: values) { return "the machine does not match \(wish)" }
        }
        for other in demand.beside where !places(other.description).contains(name) {
            return "'\(other)' is not there"
        }
        return shortage(unit, demand, on: machine, world)
    }

    /// A conflict over ports, names or capacity, regardless of cordons and labels.
    func shortage(
        _ unit: UnitName, _ demand: Demand, on machine: Machine, _ world: World
    ) -> String? {
        let name = machine.name
        var (cpu, memory) = (demand.cpu, demand.memory)
        let others = neighbours(on: name, world).filter { $0.name != unit }
        for other in others {
            cpu += other.demand.cpu
            memory += other.demand.memory
            if demand.ports.contains(where: other.demand.ports.contains) {
                return "'\(other.name)' uses the same port"
            }
            let isBarred =
                demand.conflicts.contains { $0.matches(other.name) }
                || other.demand.conflicts.contains { $0.matches(unit) }
            if isBarred { return "'\(other.name)' conflicts" }
        }
        if demand.cpu > 0, cpu > machine.cpu {
            return "the machine has \(machine.cpu)m CPU and would need \(cpu)m with "
                + "\(others.filter { $0.demand.cpu > 0 }.map(\.name.description))"
        }
        if demand.memory > 0, memory > machine.memory {
            return
                "the machine has \(machine.memory >> 20) MiB and would need \(memory >> 20) with "
                + "\(others.filter { $0.demand.memory > 0 }.map(\.name.description))"
        }
        return nil
    }
}
