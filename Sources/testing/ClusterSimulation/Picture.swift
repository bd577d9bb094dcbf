import Base
import Placement
import Records
import UnitFiles
import Wire

/// What a leader was told, kept plainly, to judge what it decides: nobody can be blamed for what has not
/// reached him yet.
struct Picture {
    private(set) var wishes: [String: UnitWish] = [:]
    private(set) var rollouts: [String: RolloutRecord] = [:]
    private(set) var runs: [String: Run] = [:]
    private var records: [String: MachineRecord] = [:]
    private(set) var marks: [String: MachineMark] = [:]
    private(set) var reboots: [String: RebootRecord] = [:]
    /// By unit and machine.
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

    /// What is to go runs by its text until it has gone.
    private mutating func set(_ unit: String, on machine: String, _ new: Assignment?) {
        var new = new
        if new?.target == .gone { new!.text = work[unit]?[machine]?.text ?? "" }
        work[unit, default: [:]][machine] = new
    }

    static func read<Message: WireMessage>(_ value: [UInt8]?) -> Message? {
        value.flatMap { try? Message(decoding: $0.span) }
    }

    /// Takes a decision for done.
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

    // MARK: Where units are

    /// Where it is, or will be.
    func places(_ unit: String) -> [String] {
        let assigned = (work[unit] ?? [:]).filter { $0.value.target != .gone }.map(\.key)
        let strays = (reports[unit] ?? [:]).filter {
            work[unit]?[$0.key] == nil && $0.value.condition == .up
        }.map(\.key)
        return (assigned + strays).sorted()
    }

    /// One that was told to go, and has not said yet that it has.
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

    /// It is up, and by what it is to run by.
    func isSteady(_ unit: String, on machine: String) -> Bool {
        guard isUp(unit, on: machine), let assignment = work[unit]?[machine] else { return false }
        return assignment.target == .running
            && reports[unit]![machine]!.version == assignment.edition.version
            && records[machine] != nil
    }

    func verdict(_ unit: String) -> String? { verdicts[unit]?.reason }

    /// Those for whom others make room there.
    func claimants(of machine: String) -> [UnitName] {
        verdicts.filter { $0.value.reason.hasSuffix("for it on '\(machine)'") }.keys.sorted()
            .map { try! UnitName($0) }
    }

    /// All that a machine has, by the texts that it has it by.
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

    /// Of what runs there though nobody has assigned it, only one text is known: the one that is wanted.
    private func strayText(_ unit: String, on machine: String) -> String? {
        wishes.value(ofUnit: unit).flatMap {
            $0.controlled.edition.version == reports[unit]?[machine]?.version ? $0.text : nil
        }
    }

    // MARK: What is wanted

    /// Units by their own names, instances of templates among them, with what is wanted of each.
    var wanted: [(name: UnitName, wish: UnitWish)] {
        wishes.keys.sorted().flatMap { text -> [(name: UnitName, wish: UnitWish)] in
            let (name, wish) = (try! UnitName(text), wishes[text]!)
            guard name.isTemplate else { return [(name, wish)] }
            return (0..<Int(wish.count)).map { (name.instance($0 + 1), wish) }
                .filter { wishes[$0.0.description] == nil }
        }
    }

    /// The wish that a unit is of, unless it is to be nowhere; `surplus` instances more than there are to be.
    func wish(of name: UnitName, surplus: Int = 0) -> UnitWish? {
        if let own = wishes[name.description] { return own.target == .inactive ? nil : own }
        guard let number = name.instance.flatMap({ Int($0) }),
            let wish = name.template.flatMap({ wishes[$0.description] }), wish.target != .inactive
        else { return nil }
        return number - surplus <= Int(wish.count) ? wish : nil
    }

    /// Whether it is an instance of a job that is not to run, or not any more.
    func isDone(_ name: UnitName) -> Bool {
        guard let run = runs.value(ofUnit: name.description) else { return false }
        return run.ended != 0 || run.hasEnded(name.instance.flatMap { Int($0) } ?? 1)
    }

    /// Whether one there wants the unit gone; when both do, they are left alone.
    func isReplaced(_ unit: UnitName, _ demand: Demand, on name: String, _ world: World) -> Bool {
        neighbours(on: name, world).contains { other in
            other.name != unit && other.demand.replaces.contains { $0.matches(unit) }
                && !demand.replaces.contains { $0.matches(other.name) }
        }
    }

    /// Why the unit cannot be on the machine, looked up the long way; nil when it can.
    func obstacle(_ unit: UnitName, _ demand: Demand, on name: String, _ world: World) -> String? {
        guard let machine = machine(name) else { return "the machine is gone" }
        if machine.isCordoned || machine.isDraining { return "the machine takes nothing" }
        if reboots[name].map({ $0.granted != 0 }) == true { return "the machine goes down" }
        for wish in demand.metadata {
            let values = machine.labels.filter { $0.name == wish.label }.map(\.value)
            if !wish.isMet(by: values) { return "it lacks \(wish)" }
        }
        for other in demand.beside where !places(other.description).contains(name) {
            return "'\(other)' is not there"
        }
        return shortage(unit, demand, on: machine, world)
    }

    /// What it needs there and others have, whatever people say of the machine.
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
                return "'\(other.name)' has a port of its"
            }
            let isBarred =
                demand.conflicts.contains { $0.matches(other.name) }
                || other.demand.conflicts.contains { $0.matches(unit) }
            if isBarred { return "'\(other.name)' conflicts" }
        }
        if demand.cpu > 0, cpu > machine.cpu {
            return "it has \(machine.cpu) thousandths of a core, and would need \(cpu) with "
                + "\(others.filter { $0.demand.cpu > 0 }.map(\.name.description))"
        }
        if demand.memory > 0, memory > machine.memory {
            return "it has \(machine.memory >> 20) MiB, and would need \(memory >> 20) with "
                + "\(others.filter { $0.demand.memory > 0 }.map(\.name.description))"
        }
        return nil
    }
}
