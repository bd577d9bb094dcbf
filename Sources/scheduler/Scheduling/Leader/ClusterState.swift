internal import Base
internal import Placement
internal import Records
internal import UnitFiles
internal import Wire

/// What a leader has read from the store. It is replaced as a whole whenever it may be wrong.
struct ClusterState {
    typealias Effects = [Dispatcher.Effect]

    var controller: Controller
    var monitor: LostMachineMonitor
    var auditor = Auditor()
    /// The prefixes whose snapshot has not arrived.
    private(set) var unread = Set(Dispatcher.prefixes)
    private(set) var records: [String: MachineRecord] = [:]
    private var marks: [String: MachineMark] = [:]
    /// The modification revision of each machine's mark.
    private(set) var markRevisions: [String: Int64] = [:]

    init(machine: String, seed: UInt64, isBalancing: Bool) {
        controller = Controller(seed: seed, isBalancing: isBalancing)
        monitor = LostMachineMonitor(from: machine, seed: seed)
    }

    mutating func load(
        _ pairs: [KeyValue], under prefix: [UInt8], at now: Instant, _ effects: inout Effects
    ) {
        unread.remove(prefix)
        for pair in pairs {
            // After the snapshot only this leader writes these two, so their changes are not applied.
            switch prefix {
            case SystemKeys.rollouts:
                guard let record = RolloutRecord(stored: pair.value) else { continue }
                controller.remember(rollout: record.note, of: pair.name(after: prefix))
            case SystemKeys.jobs:
                guard let record = JobRecord(stored: pair.value) else { continue }
                controller.remember(record.progress, of: pair.name(after: prefix))
            default: apply(pair, pair.value, under: prefix, at: now, &effects)
            }
        }
    }

    /// `value` is nil for a deleted key.
    mutating func apply(
        _ pair: KeyValue, _ value: [UInt8]?, under prefix: [UInt8], at now: Instant,
        _ effects: inout Effects
    ) {
        let name = pair.name(after: prefix)
        switch prefix {
        case SystemKeys.units: setUnit(name, value, at: now, &effects)
        case SystemKeys.pendingReasons:
            guard let unit = try? UnitName(name) else { return }
            controller.set(verdict: Verdict(stored: value)?.reason, of: unit)
        case SystemKeys.machines:
            let record = MachineRecord(stored: value)
            if monitor.update(name, record, at: now, &effects) { setMachine(name, record, at: now) }
        case SystemKeys.machineMarks:
            marks[name] = MachineMark(stored: value)
            markRevisions[name] = value == nil ? nil : pair.modRevision
            setMachine(name, records[name], at: now)
        case SystemKeys.reboots:
            controller.set(reboot: RebootRecord(stored: value)?.note, of: name, at: now)
        case SystemKeys.assignments: setAssignment(pair.key, Assignment(stored: value))
        case SystemKeys.reports: setReport(pair.key, UnitReport(stored: value))
        case SystemKeys.volumes:
            guard let binding = VolumeBinding(key: pair.key, value: value) else { return }
            controller.set(binding, isStored: value != nil)
        default: break
        }
    }

    mutating func setMachine(_ name: String, _ record: MachineRecord?, at now: Instant) {
        records[name] = record
        let machine = record.map { Machine($0, marks[name], name: name) }
        let deadline = (marks[name]?.deadline ?? 0) / 1_000_000_000
        controller.set(machine: name, machine, deadline: deadline, at: now)
    }

    private mutating func setAssignment(_ key: [UInt8], _ assignment: Assignment?) {
        guard let (machine, unit) = SystemKeys.pair(key, under: SystemKeys.assignments) else {
            return
        }
        auditor.noteChange(on: machine)
        let target = assignment.flatMap { Placement.Target($0.target) }
        controller.set(unit, on: machine, assignment?.edition, target)
    }

    private mutating func setReport(_ key: [UInt8], _ report: UnitReport?) {
        guard let (machine, unit) = SystemKeys.pair(key, under: SystemKeys.reports) else { return }
        controller.heard(
            unit, on: machine, report?.condition, version: report?.version ?? 0,
            reason: report?.trouble ?? "")
    }

    private mutating func setUnit(
        _ text: String, _ value: [UInt8]?, at now: Instant, _ effects: inout Effects
    ) {
        guard let name = try? UnitName(text), name.description == text else {
            return effects.log(.warning, "ignoring unit '\(text)': invalid unit name")
        }
        let desired = UnitWish(stored: value)
        guard desired != nil || value == nil else {
            effects.log(
                .warning, "cannot decode the record of unit '\(text)'; leaving the unit unchanged")
            return controller.set(unclear: name)
        }
        guard let fault = controller.set(unit: name, desired?.controllerState, at: now) else {
            return
        }
        effects.log(
            .warning, "invalid unit file for '\(text)': \(fault); leaving the unit unchanged")
    }

    /// Compares a machine's assignments with the cache. Returns whether any had to be corrected.
    mutating func audit(_ machine: String, _ pairs: [KeyValue], _ effects: inout Effects) -> Bool {
        let found = pairs.compactMap { pair -> Controller.Finding? in
            guard let (_, unit) = SystemKeys.pair(pair.key, under: SystemKeys.assignments),
                let assignment = Assignment(stored: pair.value)
            else { return nil }
            return .init(unit, assignment.edition, Placement.Target(assignment.target))
        }
        let wrong = controller.audit(machine, found)
        guard let first = wrong.first else { return false }
        effects.log(
            .warning,
            "audit of machine '\(machine)': corrected \(wrong.count) cached "
                + (wrong.count == 1 ? "assignment" : "assignments")
                + " that differed from the store, including '\(first)'")
        return true
    }
}
