package import Base
package import UnitFiles

/// What the scheduler that leads decides: `Placement` says where, and this says which text, and how often.
///
/// It is told what the store has, in any order but for one: what people want comes after all else, so that
/// it is known what runs by which text. It answers with what is to be written.
///
/// - A `RollingUpdate` gives a new unit file to the instances that are already running.
/// - A `Run` counts which instances of a job, or of a service with `Ends=`, have ended.
/// - `RebootLocks` says which machine may go down.
package struct Controller: Equatable, Sendable {
    /// The desired state of a unit.
    package struct DesiredState: Equatable, Sendable {
        package var edition: Edition
        /// Nil: the unit is stored but not assigned to any machine.
        package var target: Placement.Target?
        /// The number of instances of a template; 0: use `Count=`.
        package var count: Int
        /// The hash of the unit file that is approved to continue past its canaries, and the hash
        /// of the one whose rolling update is paused.
        package var approved: UInt64
        package var paused: UInt64
        /// The run that this file had before a deployment that is rolled back.
        package var earlierRun: Run?

        package init(
            _ edition: Edition, target: Placement.Target?, count: Int = 0, approved: UInt64 = 0,
            paused: UInt64 = 0, earlierRun: Run? = nil
        ) {
            self.edition = edition
            self.target = target
            self.count = count
            self.approved = approved
            self.paused = paused
            self.earlierRun = earlierRun
        }
    }

    /// What runs: a text, begun so many times.
    package struct Edition: Equatable, Sendable {
        package let text: String
        package let restarts: UInt64
        package let hash: UInt64

        package init(_ text: String, restarts: UInt64) {
            self.text = text
            self.restarts = restarts
            hash = Hash64.of(Array(text.utf8))
        }

        init(_ edition: Edition, again restarts: UInt64) {
            text = edition.text
            self.restarts = edition.restarts &+ restarts
            hash = edition.hash
        }

        /// As machines report it.
        package static func version(_ hash: UInt64, _ restarts: UInt64) -> UInt64 {
            Hash64.of(Array("\(hash) \(restarts)".utf8))
        }

        package var version: UInt64 { Edition.version(hash, restarts) }

        /// Of all that an assignment says.
        package func revision(_ target: Placement.Target) -> UInt64 {
            target == .held ? ~version : version
        }
    }

    package enum Decision: Equatable, Sendable {
        case assign(String, to: String, Edition, Placement.Target)
        case release(String, from: String)
        case explain(String, String?)
        /// To be kept in the store for whoever leads next; nil: no more.
        case setUpdateStatus(String, RollingUpdateStatus?)
        case noteRun(String, Run?)
        /// Replaces the desired unit file that has this hash, and stores the update's status in the
        /// same transaction.
        case revert(String, to: String, from: UInt64, RollingUpdateStatus)
        case noteReboot(String, RebootLocks.Request)
        case bind(VolumeBinding)
        case unbind(VolumeBinding)
    }

    package internal(set) var placement: Placement
    var desiredStates: [String: DesiredState] = [:]
    /// By which text a unit runs on a machine ("MACHINE/UNIT"), where that is not what is wanted now.
    var strays: [String: Edition] = [:]
    /// The assignments that the first plan finds loaded or being removed, by the same keys.
    private var idle: [String: IdleAssignment] = [:]
    /// What stays as it is until its turn comes.
    var holdings: [String: Edition] = [:]
    var rollingUpdates: [String: ActiveUpdate] = [:]
    /// The keys of `rollingUpdates`, in the order in which the updates began.
    var updatingUnits: [String] = []
    var updateStatuses: [String: RollingUpdateStatus] = [:]
    var jobInstances: [String: JobInstances] = [:]
    var jobNames: [String] = []
    var runs: [String: Run] = [:]
    var endingServices: [String: EndingService] = [:]
    /// Those whose runs the next plan looks at.
    var revisedServices: [String] = []
    var exits: [ReportedExit] = []
    /// "MACHINE/UNIT" for each unit whose image is being pulled.
    private(set) var pulls: Set<String> = []
    /// Why a unit has used up its retries on a machine ("MACHINE/UNIT"), while that is reported.
    var failures: [String: Failure] = [:]
    /// The last of those reasons for each unit, until it is up somewhere.
    private var lastFailures: [String: String] = [:]
    private static let failureSeparator = "; last failure: "
    package var reboots = RebootLocks()
    /// Decisions for the next plan.
    var news: [Decision] = []
    private(set) var machines: [String: Machine] = [:]
    var requiredIDs = RequiredIDs()
    /// When what is left on a machine is stopped.
    private var deadlines: [Deadline] = []

    struct Failure: Equatable {
        let reason: String
        let exitCode: Int32
    }

    private struct IdleAssignment: Equatable {
        var edition: Edition
        var isRemoved: Bool
    }

    private struct Deadline: Equatable {
        var machine: String
        /// In seconds since 1970.
        var time: UInt64
    }

    package private(set) var due = Instant.never
    private var hasPlanned = false

    package init(seed: UInt64, isBalancing: Bool = false) {
        placement = Placement(seed: seed)
        placement.isBalancing = isBalancing
        placement.spreading.isOn = true
    }

    package var isStorm: Bool { placement.isStorm }

    // MARK: News

    /// `deadline` is in seconds since 1970; 0: what has no other place stays.
    package mutating func set(
        machine name: String, _ machine: Machine?, deadline: UInt64 = 0, at now: Instant
    ) {
        if let machine { reboots.set(name, zone: machine.values(of: "zone").first) }
        deadlines.removeAll { $0.machine == name }
        if deadline != 0, machine != nil { deadlines.append(.init(machine: name, time: deadline)) }
        if machines[name]?.id != machine?.id { requiredIDs.check(name) }
        machines[name] = machine
        tell(of: name, at: now)
    }

    /// Who is to go down is emptied, whatever people have marked it with.
    private mutating func tell(of name: String, at now: Instant) {
        var machine = machines[name]
        if reboots.drains(name) { machine?.isDraining = true }
        placement.set(machine: name, machine, at: now)
        placement.spreading.set(placement.machines.place(of: name), machine, at: now)
    }

    /// An assignment as the store has it; nil when there is none, and without a target it is to go.
    package mutating func set(
        _ unit: UnitName, on machine: String, _ edition: Edition?, _ target: Placement.Target?
    ) {
        let key = "\(machine)/\(unit)"
        if !hasPlanned {
            idle[key] =
                target == .running
                ? nil : edition.map { .init(edition: $0, isRemoved: target == nil) }
        }
        guard let edition else {
            strays[key] = nil
            return placement.set(unit, on: machine, nil)
        }
        let isStray = target == .running && desiredState(of: unit.description)?.edition != edition
        strays[key] = isStray ? edition : nil
        placement.set(
            unit, on: machine,
            .init(target: target, revision: target.map(edition.revision) ?? 0))
    }

    package mutating func heard(
        _ unit: UnitName, on machine: String, _ condition: Placement.Condition?, version: UInt64,
        reason: String = "", exit: ProcessExit? = nil, isPulling: Bool = false
    ) {
        if isPulling {
            pulls.insert("\(machine)/\(unit)")
        } else if !pulls.isEmpty {
            pulls.remove("\(machine)/\(unit)")
        }
        if condition == .hopeless, !reason.isEmpty {
            let kept = String(reason.unicodeScalars.prefix(Limits.reasonLength))
            let failure = Failure(
                reason: kept == reason ? kept : kept + "...", exitCode: exit?.code ?? 0)
            failures["\(machine)/\(unit)"] = failure
            lastFailures[unit.description] = failure.reason
        } else if !failures.isEmpty {
            failures["\(machine)/\(unit)"] = nil
        }
        // A report with a reason may be of a new file that cannot start, and show the old process.
        if let exit, condition != .hopeless, reason.isEmpty {
            exits.append(ReportedExit(unit: unit, machine: machine, version: version, exit: exit))
        }
        if condition == .up, !lastFailures.isEmpty { lastFailures[unit.description] = nil }
        placement.heard(unit, on: machine, condition, version: version)
    }

    package mutating func set(verdict: String?, of unit: UnitName) {
        // `plan` adds the last failure to placement's reason, so placement must not get it back.
        let end = verdict?.firstRange(of: Controller.failureSeparator)?.lowerBound
        placement.set(verdict: verdict.map { String($0[..<(end ?? $0.endIndex)]) }, of: unit)
    }

    /// A binding as the store has it, or its removal.
    package mutating func set(_ binding: VolumeBinding, isStored: Bool) {
        placement.set(binding, isStored: isStored)
    }

    package mutating func set(_ hints: RolloutHints) { hints.apply(to: &placement) }

    /// What a leader before this one has noted.
    package mutating func remember(update note: RollingUpdateStatus, of unit: String) {
        updateStatuses[unit] = note
    }

    package mutating func remember(_ run: Run, of unit: String) { runs[unit] = run }

    /// The unit's desired state cannot be read; see `Placement`.
    package mutating func set(unclear unit: UnitName) { placement.set(unclear: unit) }

    /// Nil: it is to be stopped and forgotten. What is wrong with it is told, and then all stays as it was.
    package mutating func set(
        unit name: UnitName, _ desired: DesiredState?, at now: Instant
    ) -> UnitFault? {
        if desired == nil, !lastFailures.isEmpty {
            lastFailures = lastFailures.filter { !$0.key.hasPrefix(name.prefix) }
        }
        let id = name.description
        guard let desired else {
            end(id)
            if updateStatuses.removeValue(forKey: id) != nil {
                news.append(.setUpdateStatus(id, nil))
            }
            replaceRun(of: name, by: nil)
            (desiredStates[id], endingServices[id]) = (nil, nil)
            placement.set(unit: name, nil)
            return nil
        }
        var faults: [UnitFault] = []
        var unitSpec = UnitSpec(UnitFile(desired.edition.text), of: name, &faults)
        if let fault = faults.first {
            placement.set(unclear: name)
            return fault
        }
        // What is on all machines is not counted.
        if desired.count > 0, !unitSpec.isGlobal { unitSpec.count = desired.count }
        let old = desiredStates.updateValue(desired, forKey: id)
        if let old, old.edition == desired.edition, old.target == desired.target,
            old.count == desired.count
        {
            rollingUpdates[id]?.progress.follow(desired)
            return nil
        }
        end(id)
        reviseRun(of: name, desired, unitSpec)
        if unitSpec.isJob, desired.target == .running {
            startJob(name, desired, unitSpec)
        } else {
            startRollingUpdate(name, desired, unitSpec, from: old?.edition, at: now)
        }
        return nil
    }

    /// Whatever brings a text to its units, or lets them do their work, is over.
    private mutating func end(_ id: String) {
        endRollingUpdate(id)
        endJob(id)
    }

    // MARK: Words of one language

    /// What is wanted of a unit, by its own name or its template's.
    func desiredState(of unit: String) -> DesiredState? { desiredStates.value(ofUnit: unit) }

    mutating func place(_ name: UnitName, _ desired: Placement.DesiredState?) {
        placement.set(unit: name, desired)
    }

    static func desiredState(
        _ unitSpec: UnitSpec, _ edition: Edition, _ target: Placement.Target?
    ) -> Placement.DesiredState {
        Placement.DesiredState(
            unitSpec: unitSpec, target: target, revision: target.map(edition.revision) ?? 0,
            version: edition.version)
    }

    mutating func take(_ unit: UnitName, on machine: String, _ edition: Edition) {
        placement.set(
            unit, on: machine,
            .init(target: .running, revision: edition.revision(.running)))
    }

    /// Each instance of a template that gets its text from there, else the unit itself.
    func members(of name: UnitName, _ count: Int?) -> [UnitName] {
        guard name.isTemplate else { return [name] }
        return (1..<(max(0, count ?? 0) + 1)).map(name.instance)
            .filter { desiredStates[$0.description] == nil }
    }

    // MARK: Decisions

    /// What is to be written; `clock` is in seconds since 1970. It is taken to be done: should it fail, begin
    /// anew with what the store has.
    package mutating func plan(at now: Instant, clock: UInt64) -> [Decision] {
        due = .never
        if !hasPlanned { weighStrays() }
        hasPlanned = true
        var decisions: [Decision] = []
        swap(&decisions, &news)
        recordEnds(clock: clock, &decisions)
        for id in updatingUnits { advance(id, at: now, &decisions) }
        for id in jobNames { advanceJob(id, at: now, clock: clock, &decisions) }
        force(at: now, clock: clock, &decisions)
        grant(at: now, clock: clock, &decisions)
        for decision in placement.plan(at: now) {
            switch decision {
            case .assign(let unit, let machine):
                guard !isKept(unit, on: machine), let desired = desiredState(of: unit) else {
                    continue
                }
                let edition = edition(of: unit, desired)
                if !strays.isEmpty || !holdings.isEmpty {
                    strays["\(machine)/\(unit)"] = edition == desired.edition ? nil : edition
                }
                decisions.append(.assign(unit, to: machine, edition, desired.target ?? .running))
            case .release(let unit, let machine):
                strays["\(machine)/\(unit)"] = nil
                // Should it come back there, it comes with what is wanted then.
                rollingUpdates[unit]?.progress.drop(machine)
                decisions.append(.release(unit, from: machine))
            case .explain(let unit, let reason):
                let extras = placement.places[unit].flatMap { placement.extras[Int($0)] }
                let failure = extras?.failures.isEmpty == false ? lastFailures[unit] : nil
                let suffix = failure.map { Controller.failureSeparator + $0 } ?? ""
                decisions.append(.explain(unit, reason.map { $0 + suffix }))
            case .bind(let binding): decisions.append(.bind(binding))
            case .unbind(let binding): decisions.append(.unbind(binding))
            }
        }
        releaseIgnored(at: now, &decisions)
        let spreading = Spreading.review(&placement, at: now) { [rollingUpdates] in
            rollingUpdates[$0.description] != nil
        }
        due = min(due, placement.due, spreading)
        return decisions
    }

    /// What runs by a text that nobody wants any more takes room by that text until it has gone.
    private mutating func weighStrays() {
        var editions = strays
        for (key, one) in exchange(&idle, with: [:]).sorted(by: { $0.key < $1.key }) {
            let desired = desiredState(of: String(key.drop { $0 != "/" }.dropFirst()))
            // A removal has no unit file, but the unit's name can still conflict with others.
            if one.isRemoved ? desired == nil : desired?.edition != one.edition {
                editions[key] = one.edition
            }
        }
        // An instance that waits for its turn may have its new file on a second machine already.
        for name in holdings.keys.sorted() {
            guard let unit = try? UnitName(name), let new = desiredState(of: name)?.edition else {
                continue
            }
            for status in placement.statuses(of: unit)
            where status.assigned?.revision == new.revision(.running) {
                editions["\(status.machine)/\(name)"] = new
            }
        }
        for (key, edition) in editions.sorted(by: { $0.key < $1.key }) {
            let parts = key.split(separator: "/", maxSplits: 1)
            guard let unit = try? UnitName(String(parts[1])) else { continue }
            var faults: [UnitFault] = []
            let unitSpec = UnitSpec(UnitFile(edition.text), of: unit, &faults)
            placement.set(unit, on: String(parts[0]), runsBy: unitSpec)
        }
    }

    /// The options of every unit file that a global unit keeps on a machine that waits for its turn.
    /// After an update that was replaced before it finished, there are several.
    func outdatedSpecs(of unit: UnitName) -> [UnitSpec] {
        var seen: Set<UInt64> = []
        let waiting = placement.statuses(of: unit).filter {
            isKept(unit.description, on: $0.machine)
        }
        let editions = waiting.compactMap { strays["\($0.machine)/\(unit)"] }
        return editions.filter { seen.insert($0.hash).inserted }.map { UnitSpec($0.text, of: unit) }
    }

    mutating func wake(at time: Instant) { due = min(due, time) }

    private func edition(of unit: String, _ desired: DesiredState) -> Edition {
        if let edition = holdings[unit] { return edition }
        guard !jobInstances.isEmpty, jobInstances.value(ofUnit: unit) != nil,
            let run = runs.value(ofUnit: unit)
        else { return desired.edition }
        return Edition(desired.edition, again: run.due)
    }

    /// What must be gone by now is stopped, whether there is another place for it or not.
    private mutating func force(at now: Instant, clock: UInt64, _ decisions: inout [Decision]) {
        for deadline in deadlines {
            guard clock >= deadline.time else {
                wake(at: now + .seconds(deadline.time - clock))
                continue
            }
            let machine = deadline.machine
            for unit in placement.units(toMoveFrom: machine) {
                release(unit, from: machine, &decisions)
            }
        }
        deadlines.removeAll { clock >= $0.time }
    }

    /// Removes an assignment that placement would keep.
    mutating func release(_ unit: UnitName, from machine: String, _ decisions: inout [Decision]) {
        placement.set(unit, on: machine, .init(target: nil, revision: 0))
        strays["\(machine)/\(unit)"] = nil
        decisions.append(.release(unit.description, from: machine))
    }

    // MARK: Reboots

    /// A machine's request for the reboot lock, as the store has it.
    package mutating func set(
        reboot note: RebootLocks.Request?, of machine: String, at now: Instant
    ) {
        if reboots.set(note, of: machine) { tell(of: machine, at: now) }
    }

    private mutating func grant(at now: Instant, clock: UInt64, _ decisions: inout [Decision]) {
        while let (machine, note) = reboots.calledOff.first {
            set(reboot: note, of: machine, at: now)
            decisions.append(.noteReboot(machine, note))
        }
        for machine in reboots.grantLocks(at: now) { tell(of: machine, at: now) }
        for machine in reboots.draining {
            // A unit with data and no standby copy stops with its machine, and starts there again.
            let units = placement.units(toMoveFrom: machine)
            let left = units.filter {
                placement.anchor(of: $0, on: machine) == nil
            }
            let deadline = reboots.drainDeadline(of: machine)
            let isDraining = now < deadline && reboots.drains(machine)
            let isJob = { [placement] (unit: UnitName) in
                placement.places[unit.description].flatMap { placement.jobs[Int($0)].kind }.map {
                    placement.kinds[$0].need.isJob
                } == true
            }
            if isDraining, let job = units.first(where: isJob) {
                wake(at: deadline)
                if let note = reboots.wait(forJob: job.description, on: machine) {
                    decisions.append(.noteReboot(machine, note))
                }
                continue
            }
            let waits = isDraining && !reboots.isAlone(machine)
            let first = waits ? left.first : nil
            let absence =
                waits && first == nil
                ? units.compactMap { absenceReason(for: $0, on: machine) }.first : nil
            if waits, first != nil || absence != nil || !reboots.volumeWaits.isEmpty {
                wake(at: deadline)
            }
            let successor = first.flatMap { unit in
                placement.statuses(of: unit).first {
                    $0.machine != machine && $0.assigned?.target == .running
                }
            }
            let pending = first.flatMap { placement.places[$0.description] }.flatMap {
                placement.jobs[Int($0)].verdict
            }
            let note = reboots.updateDrain(
                machine, left: first?.description, successor: successor?.machine, pending: pending,
                count: left.count, waitsForVolumes: waits, absence: absence, clock: clock)
            if let note { decisions.append(.noteReboot(machine, note)) }
        }
    }
}
