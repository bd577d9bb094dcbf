internal import Base
internal import ClusterModel
internal import Placement
internal import Records
internal import UnitFiles
internal import Volumes
internal import Wire

/// What a leader has read from the store. It is replaced as a whole whenever it may be wrong.
struct ClusterState {
    typealias Effects = [Dispatcher.Effect]

    var controller: Controller
    var monitor: LostMachineMonitor
    var auditor = Auditor()
    var grants = GrantTable()
    var confined = ConfinedUnits()
    /// The prefixes whose snapshot has not arrived.
    private(set) var unread = Set(Dispatcher.prefixes)
    private(set) var records: [String: MachineRecord] = [:]
    private var marks: [String: MachineMark] = [:]
    /// The modification revision of each machine's mark.
    private(set) var markRevisions: [String: Int64] = [:]
    private var transfers = VolumeTransfers()
    private var hasNewTransfers = false
    private var echoes = AssignmentEchoes()
    /// It fails once a move has held a unit, or taken its data elsewhere, unknown to this state.
    private(set) var volumeCondition = Compare(target: .mod, key: SystemKeys.volumeRevision)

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
            switch ClusterRecord(key: pair.key, value: pair.value) {
            case .rollingUpdate(let unit, let record?)?:
                controller.remember(update: record.note, of: unit)
            case .job(let unit, let record?)?: controller.remember(record.progress, of: unit)
            case .confinement(let project, let record)?: confined.records[project] = record
            case let record:
                if case .assignment(let unit, _, _)? = record, unit.contains(":") {
                    confined.remember(assignment: pair)
                }
                apply(record, pair, isStored: true, at: now, &effects)
            }
        }
    }

    /// `value` is nil for a deleted key.
    mutating func apply(
        _ pair: KeyValue, _ value: [UInt8]?, at now: Instant, _ effects: inout Effects
    ) {
        let record = ClusterRecord(key: pair.key, value: value)
        apply(record, pair, isStored: value != nil, at: now, &effects)
    }

    private mutating func apply(
        _ record: ClusterRecord?, _ pair: KeyValue, isStored: Bool, at now: Instant,
        _ effects: inout Effects
    ) {
        switch record {
        case .unit(let name, let desired)?:
            setUnit(name, desired, isStored: isStored, at: now, &effects)
        case .verdict(let name, let verdict)?:
            guard let unit = try? UnitName(name) else { return }
            controller.set(verdict: verdict?.reason, of: unit)
        case .machine(let name, let record)?:
            if monitor.update(name, record, at: now, &effects) { setMachine(name, record, at: now) }
        case .mark(let name, let mark)?:
            marks[name] = mark
            markRevisions[name] = isStored ? pair.modRevision : nil
            setMachine(name, records[name], at: now)
        case .reboot(let name, let record)?: controller.set(reboot: record?.note, of: name, at: now)
        case .assignment(let unit, let machine, let assignment)?:
            if isStored, echoes.isSuperseded(pair) { return auditor.noteChange(on: machine) }
            setAssignment(assignment, of: unit, on: machine)
        case .report(let unit, let machine, let report)?: setReport(report, of: unit, on: machine)
        case .volume(let record, let isStored)?:
            guard let binding = grants.set(record, isStored: isStored) else { return }
            controller.set(binding, isStored: isStored)
        case .volumeTransfer(let key, let value)?:
            if key == volumeCondition.key {
                volumeCondition.number = isStored ? pair.modRevision : 0
            }
            transfers.apply(key, value)
            hasNewTransfers = true
        default: break
        }
    }

    mutating func plan(at time: Time) -> [Controller.Decision] {
        if exchange(&hasNewTransfers, with: false) {
            controller.reboots.volumeWaits = transfers.rebootWaits
            controller.reboots.cancellations = transfers.rebootCancellations
        }
        return controller.plan(at: time.now, clock: time.clock)
    }

    /// The write for a decision. `time` is in nanoseconds since 1970.
    mutating func operation(for decision: Controller.Decision, at time: UInt64) -> Operation? {
        switch decision {
        case .assign(let unit, let machine, let edition, _):
            let write = decision.operation(
                at: time, machineID: controller.placement.requiredID(of: machine, for: unit),
                grants: grants.grants(of: unit, on: machine, transfers),
                confinement: confined.record(of: unit, edition))
            echoes.expect(write)
            return write
        case .bind(let binding):
            let record = grants.record(for: binding, at: time, records)
            return .put(record.key, record.encoded)
        case .release, .explain, .setUpdateStatus, .noteRun, .revert, .noteReboot, .unbind:
            return decision.operation(at: time)
        }
    }

    mutating func setMachine(_ name: String, _ record: MachineRecord?, at now: Instant) {
        records[name] = record
        let machine = record.map { Machine($0, marks[name], name: name) }
        let deadline = (marks[name]?.deadline ?? 0) / 1_000_000_000
        controller.set(machine: name, machine, deadline: deadline, at: now)
    }

    private mutating func setAssignment(
        _ assignment: Assignment?, of name: String, on machine: String
    ) {
        guard let unit = UnitName(exactly: name) else { return }
        auditor.noteChange(on: machine)
        let target = assignment.flatMap { Placement.Target($0.target) }
        controller.set(unit, on: machine, assignment?.edition, target)
        controller.set(requiredID: assignment?.machineID ?? "", of: unit, on: machine)
    }

    private mutating func setReport(_ report: UnitReport?, of name: String, on machine: String) {
        guard let unit = UnitName(exactly: name) else { return }
        controller.heard(
            unit, on: machine, report?.condition, version: report?.version ?? 0,
            reason: report?.cause ?? "", exit: report?.exit,
            isPulling: report?.pulling.isEmpty == false)
    }

    private mutating func setUnit(
        _ text: String, _ desired: DesiredUnitRecord?, isStored: Bool, at now: Instant,
        _ effects: inout Effects
    ) {
        guard let name = UnitName(exactly: text) else {
            return effects.log(.warning, "ignoring unit '\(text)': invalid unit name")
        }
        guard desired != nil || !isStored else {
            effects.log(
                .warning, "cannot decode the record of unit '\(text)'; leaving the unit unchanged")
            return controller.set(unclear: name)
        }
        if let refusal = confined.admit(desired, as: name) {
            effects.log(.warning, "refusing '\(text)': \(refusal)")
            return controller.set(unclear: name)
        }
        setAdmitted(name, desired, at: now, &effects)
        for (other, desired) in confined.waitingUnits(beside: name)
        where confined.admit(desired, as: other) == nil {
            setAdmitted(other, desired, at: now, &effects)
        }
    }

    private mutating func setAdmitted(
        _ name: UnitName, _ desired: DesiredUnitRecord?, at now: Instant, _ effects: inout Effects
    ) {
        guard let fault = controller.set(unit: name, desired?.controllerState, at: now) else {
            return
        }
        effects.log(
            .warning, "invalid unit file for '\(name)': \(fault); leaving the unit unchanged")
    }

    /// Compares a machine's assignments with the cache. Returns whether any had to be corrected.
    mutating func audit(_ machine: String, _ pairs: [KeyValue], _ effects: inout Effects) -> Bool {
        let found = pairs.compactMap { pair -> Controller.Finding? in
            let record = ClusterRecord(key: pair.key, value: pair.value)
            guard case .assignment(let name, _, let assignment?)? = record,
                let unit = UnitName(exactly: name)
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
