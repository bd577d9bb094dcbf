import Base
internal import ClusterModel
import Placement
import Records
import UnitFiles
import Volumes
import Wire

/// A simple, independent copy of what a leader has received. Its decisions are checked against this
/// view, because it cannot act on changes that have not reached it.
struct LeaderView {
    private(set) var desiredStates: [String: DesiredUnitRecord] = [:]
    /// The units that each desired state stands for: itself, or the instances of a template.
    private var members: [String: [UnitName]] = [:]
    /// By machine, the units that have an assignment or a report there.
    private var residents: [String: Set<String>] = [:]
    private(set) var rollouts: [String: RolloutRecord] = [:]
    private(set) var runs: [String: Run] = [:]
    private var records: [String: MachineRecord] = [:]
    private(set) var marks: [String: MachineMark] = [:]
    private(set) var reboots: [String: RebootRecord] = [:]
    /// Keyed by unit, then by machine.
    private var assignments: [String: [String: Assignment]] = [:]
    /// By unit, the files that it has been assigned.
    private(set) var assignedTexts: [String: Set<String>] = [:]
    /// By unit and machine, the file that this leader has assigned last. Its watch may still deliver
    /// earlier assignments, which the store no longer has.
    private var decidedTexts: [String: [String: String]] = [:]
    /// By "MACHINE/UNIT", this leader's assignments that its watch has not delivered yet.
    private var undelivered: [String: [Assignment]] = [:]
    private var reports: [String: [String: UnitReport]] = [:]
    private var pendingReasons: [String: Verdict] = [:]
    private(set) var volumes: [[UInt8]: VolumeRecord] = [:]
    var disruptions: DisruptionChecker?
    /// By global unit, the earlier file whose CPU and memory stay reserved wherever it is.
    private var lastGoodFiles: [UnitName: UnitSpec] = [:]

    mutating func apply(_ key: [UInt8], _ value: [UInt8]?, _ prefix: [UInt8]) {
        let name = String(decoding: key.dropFirst(prefix.count), as: UTF8.self)
        switch prefix {
        case SystemKeys.units: set(name, LeaderView.read(value))
        case SystemKeys.machines: records[name] = LeaderView.read(value)
        case SystemKeys.machineMarks: marks[name] = LeaderView.read(value)
        case SystemKeys.reboots: reboots[name] = LeaderView.read(value)
        case SystemKeys.pendingReasons: pendingReasons[name] = LeaderView.read(value)
        case SystemKeys.volumes: volumes[key] = value.flatMap { VolumeRecord(key: key, value: $0) }
        case SystemKeys.rollouts: rollouts[name] = LeaderView.read(value)
        case SystemKeys.jobs:
            let record: JobRecord? = LeaderView.read(value)
            runs[name] = record?.progress
        case SystemKeys.assignments:
            let (machine, unit) = SystemKeys.pair(key)!
            let assignment: Assignment? = LeaderView.read(value)
            if let assignment, isSuperseded(assignment, name) { return }
            set(unit.description, on: machine, assignment)
        case SystemKeys.reports:
            let (machine, unit) = SystemKeys.pair(key)!
            reports[unit.description, default: [:]][machine] = LeaderView.read(value)
            updateResidents(unit.description, on: machine)
        default: break
        }
    }

    private mutating func set(_ unit: String, _ desired: DesiredUnitRecord?) {
        let name = try! UnitName(unit)
        desiredStates[unit] = desired
        members[unit] = desired.map {
            name.isTemplate ? (0..<Int($0.count)).map { name.instance($0 + 1) } : [name]
        }
    }

    /// A leader knows which of its own assignments it has replaced.
    private mutating func isSuperseded(_ stored: Assignment, _ name: String) -> Bool {
        let own = Assignment(text: stored.text, target: stored.target, restarts: stored.restarts)
        guard let written = undelivered[name], let index = written.firstIndex(of: own) else {
            return false
        }
        undelivered[name]!.removeFirst(index + 1)
        return own != written.last
    }

    private mutating func updateResidents(_ unit: String, on machine: String) {
        if assignments[unit]?[machine] != nil || reports[unit]?[machine] != nil {
            residents[machine, default: []].insert(unit)
        } else {
            residents[machine]?.remove(unit)
        }
    }

    /// A unit that is being removed keeps its unit file until it is gone. Its report is deleted
    /// before its assignment, whichever deletion arrives first.
    private mutating func set(_ unit: String, on machine: String, _ new: Assignment?) {
        var new = new
        if new == nil, assignments[unit]?[machine]?.target == .gone {
            reports[unit]?[machine] = nil
        }
        if new == nil { decidedTexts[unit]?[machine] = nil }
        if new?.target == .gone { new!.text = assignments[unit]?[machine]?.text ?? "" }
        assignments[unit, default: [:]][machine] = new
        if let new, new.target == .running { assignedTexts[unit, default: []].insert(new.text) }
        updateResidents(unit, on: machine)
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
            decidedTexts[unit, default: [:]][machine] = edition.text
            undelivered["\(machine)/\(unit)", default: []].append(assignment)
        case .release(let unit, let machine):
            set(unit, on: machine, Assignment(target: .gone))
        case .explain(let unit, let reason):
            pendingReasons[unit] = reason.map { Verdict(reason: $0) }
        case .noteRun(let unit, let run): runs[unit] = run
        case .noteReboot(let machine, let note): reboots[machine] = RebootRecord(note)
        case .revert(let unit, let text, _, _): desiredStates[unit]?.text = text
        case .bind(let binding): volumes[binding.record.key] = binding.record
        case .unbind(let binding): volumes[binding.record.key] = nil
        case .setUpdateStatus(let unit, let note):
            rollouts[unit] = note.map { RolloutRecord($0, at: 0) }
        }
    }

    // MARK: Machines

    func machine(_ name: String) -> Machine? {
        records[name].map { Machine($0, marks[name], name: name) }
    }

    func isRegistered(_ machine: String) -> Bool { records.index(forKey: machine) != nil }

    // MARK: Assignments

    /// The machines on which the unit is assigned, or runs without an assignment.
    func places(_ unit: String) -> [String] {
        let assigned = assignments[unit] ?? [:]
        var places: [String] = []
        for (machine, assignment) in assigned where assignment.target != .gone {
            places.append(machine)
        }
        for (machine, report) in reports[unit] ?? [:]
        where assigned[machine] == nil && (report.condition == .up || report.condition == .unwell) {
            places.append(machine)
        }
        if places.count > 1 { places.sort() }
        return places
    }

    private func isOnRegisteredMachine(_ unit: String) -> Bool {
        for machine in places(unit) where isRegistered(machine) { return true }
        return false
    }

    /// A removal that its machine has not confirmed yet.
    var unconfirmedRemoval: (unit: String, machine: String)? {
        for unit in assignments.keys.sorted() {
            let machine = assignments[unit]!.filter { $0.value.target == .gone }.keys.min()
            if let machine { return (unit, machine) }
        }
        return nil
    }

    func assignment(_ unit: String, on machine: String) -> Assignment? {
        assignments[unit]?[machine]
    }

    func condition(_ unit: String, on machine: String) -> Placement.Condition? {
        reports[unit]?[machine]?.condition
    }

    func isUp(_ unit: String, on machine: String) -> Bool {
        condition(unit, on: machine) == .up
    }

    /// Whether the unit is up with its assigned version.
    func isSteady(_ unit: String, on machine: String) -> Bool {
        guard isUp(unit, on: machine), let assignment = assignments[unit]?[machine] else {
            return false
        }
        return assignment.target == .running
            && reports[unit]![machine]!.version == assignment.edition.version
            && records[machine] != nil
    }

    func pendingReason(_ unit: String) -> String? { pendingReasons[unit]?.reason }

    /// The units for which others are being preempted on the machine.
    func claimants(of machine: String) -> [UnitName] {
        pendingReasons.filter { $0.value.reason.contains("for it on '\(machine)'") }.keys.sorted()
            .map { try! UnitName($0) }
    }

    /// All units on the machine, with the options of the unit files that they have there.
    func neighbours(on machine: String, _ world: World) -> [(name: UnitName, unitSpec: UnitSpec)] {
        var neighbours: [(name: UnitName, unitSpec: UnitSpec)] = []
        for unit in (residents[machine] ?? []).sorted() {
            let assignment = assignments[unit]?[machine]
            let isAssigned = assignment != nil && assignment?.target != .gone
            guard isAssigned || isUp(unit, on: machine),
                let text = decidedTexts[unit]?[machine] ?? assignment?.text
                    ?? strayText(unit, on: machine)
            else { continue }
            let name = world.unitName(unit)
            if let unitSpec = world.unitSpec(text, of: name) { neighbours.append((name, unitSpec)) }
        }
        return neighbours
    }

    /// The unit file of an unassigned running unit is known only if it is the desired version.
    private func strayText(_ unit: String, on machine: String) -> String? {
        desiredStates.value(ofUnit: unit).flatMap {
            $0.controllerState.edition.version == reports[unit]?[machine]?.version ? $0.text : nil
        }
    }

    // MARK: Desired state

    /// Every unit with its desired state, with templates expanded into instances.
    var wanted: [(name: UnitName, desired: DesiredUnitRecord)] {
        var wanted: [(name: UnitName, desired: DesiredUnitRecord)] = []
        for unit in desiredStates.keys.sorted() {
            let desired = desiredStates[unit]!
            for name in members[unit]!
            where name.description == unit || members[name.description] == nil {
                wanted.append((name, desired))
            }
        }
        return wanted
    }

    /// The units that should be loaded or run, are on no registered machine, and have no reason.
    var unexplained: [(name: UnitName, desired: DesiredUnitRecord)] {
        var found: [(name: UnitName, desired: DesiredUnitRecord)] = []
        for (unit, names) in members {
            for name in names
            where !isOnRegisteredMachine(name.description) && pendingReason(name.description) == nil
                && (name.description == unit || members[name.description] == nil)
                && desiredStates[unit]!.target != .inactive
            {
                found.append((name, desiredStates[unit]!))
            }
        }
        return found.sorted { $0.name < $1.name }
    }

    /// The unit's desired state, or nil if it is inactive. `surplus` allows for surge instances.
    func desiredState(of name: UnitName, surplus: Int = 0) -> DesiredUnitRecord? {
        if let own = desiredStates[name.description] { return own.target == .inactive ? nil : own }
        guard let number = name.instance.flatMap({ Int($0) }),
            let desired = name.template.flatMap({ desiredStates[$0.description] }),
            desired.target != .inactive
        else { return nil }
        return number - surplus <= Int(desired.count) ? desired : nil
    }

    /// Whether this is a job instance that has finished or is not due.
    func isDone(_ name: UnitName) -> Bool {
        guard let run = runs.value(ofUnit: name.description) else { return false }
        return run.ended != 0 || run.hasEnded(name.instance.flatMap { Int($0) } ?? 1)
    }

    /// Whether a unit on the machine replaces this one. Units that replace each other both stay.
    func isReplaced(_ unit: UnitName, _ unitSpec: UnitSpec, on name: String, _ world: World) -> Bool
    {
        neighbours(on: name, world).contains { other in
            other.name != unit && other.unitSpec.replaces.contains { $0.matches(unit) }
                && !unitSpec.replaces.contains { $0.matches(other.name) }
        }
    }

    /// Why the unit cannot be on the machine, or nil. It is computed independently of `Placement`.
    func obstacle(_ unit: UnitName, _ unitSpec: UnitSpec, on name: String, _ world: World)
        -> String?
    {
        guard let machine = machine(name) else { return "the machine is lost" }
        if machine.isCordoned || machine.isDraining { return "the machine is cordoned" }
        if reboots[name].map({ $0.granted != 0 }) == true { return "the machine is rebooting" }
        for requirement in unitSpec.metadata {
            let values = machine.labels.filter { $0.name == requirement.label }.map(\.value)
            if !requirement.isMet(by: values) { return "the machine does not match \(requirement)" }
        }
        for other in unitSpec.machineOf where !places(other.description).contains(name) {
            return "'\(other)' is not there"
        }
        return shortage(unit, unitSpec, on: machine, world)
    }

    /// The view once every global unit has its desired unit file. The scheduler keeps the room for
    /// that file on each machine, so that a stopped rolling update can continue, and for the last
    /// good one, so that it can be rolled back.
    func withGlobalUnitsUpdated(_ world: World) -> LeaderView {
        var view = self
        for (name, desired) in wanted where world.unitSpec(desired.text, of: name)?.isGlobal == true
        {
            for machine in places(name.description) {
                view.assignments[name.description]?[machine]?.text = desired.text
            }
            if let update = rollouts[name.description], update.phase == .stopped,
                let good = world.unitSpec(update.before, of: name), good.isGlobal
            {
                view.lastGoodFiles[name] = good
            }
        }
        return view
    }

    /// The view once the machine has confirmed all of its removals.
    func withRemovalsConfirmed(on machine: String, _ world: World) -> LeaderView {
        var view = self
        for unit in residents[machine] ?? [] where assignment(unit, on: machine)?.target == .gone {
            view.set(unit, on: machine, nil)
        }
        // A unit that starts on another machine is removed here as soon as it runs there.
        for (name, spec) in neighbours(on: machine, world)
        where !spec.isGlobal
            && places(name.description).contains(where: {
                $0 != machine && isRegistered($0) && !isUp(name.description, on: $0)
            }) && isUp(name.description, on: machine)
        {
            view.set(name.description, on: machine, Assignment(target: .gone))
            view.set(name.description, on: machine, nil)
        }
        return view
    }

    /// A conflict over ports, names or capacity, regardless of cordons and labels.
    func shortage(
        _ unit: UnitName, _ unitSpec: UnitSpec, on machine: Machine, _ world: World
    ) -> String? {
        let name = machine.name
        var (cpu, memory) = (unitSpec.cpu, unitSpec.memory)
        let others = neighbours(on: name, world).filter { $0.name != unit }
        for other in others {
            cpu += max(other.unitSpec.cpu, lastGoodFiles[other.name]?.cpu ?? 0)
            memory += max(other.unitSpec.memory, lastGoodFiles[other.name]?.memory ?? 0)
            if unitSpec.ports.contains(where: other.unitSpec.ports.contains) {
                return "'\(other.name)' uses the same port"
            }
            let isBarred =
                unitSpec.conflicts.contains { $0.matches(other.name) }
                || other.unitSpec.conflicts.contains { $0.matches(unit) }
            if isBarred { return "'\(other.name)' conflicts" }
        }
        if unitSpec.cpu > 0, cpu > machine.cpu {
            return "the machine has \(machine.cpu)m CPU and would need \(cpu)m with "
                + "\(others.filter { $0.unitSpec.cpu > 0 }.map(\.name.description))"
        }
        if unitSpec.memory > 0, memory > machine.memory {
            return
                "the machine has \(machine.memory >> 20) MiB and would need \(memory >> 20) with "
                + "\(others.filter { $0.unitSpec.memory > 0 }.map(\.name.description))"
        }
        return nil
    }
}
