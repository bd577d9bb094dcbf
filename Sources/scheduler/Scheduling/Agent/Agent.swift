package import Base
internal import Placement
internal import Records
internal import Volumes
package import Wire

/// Runs the units that are assigned to this machine.
///
/// It registers the machine, passes its assignments and systemd's state to `Reconciler`, and turns
/// the resulting actions into effects.
package struct Agent: Core {
    enum Connection: Equatable {
        /// → `listing` at the given time.
        case closed(retry: Instant)
        /// → `ready` when systemd has listed its units, → `closed` on an error.
        case listing
        /// → `closed` when the connection is lost or a list fails.
        case ready
    }

    let machine: String
    /// The prefix of the keys by which a worker asks a member to act for it; nil on a member.
    let workerRequests: [UInt8]?
    var reconciler = Reconciler()
    var fence: Fence
    var assignments = Assignments()
    var confinements = UnitConfinements()
    var jobs = UnitJobs()
    var reports = UnitReports()
    var connection = Connection.closed(retry: .never)
    /// The units that are being monitored.
    var up: Set<String> = []
    /// The assignments have been read from the store, or the wait for them has timed out.
    var hasAssignments = false
    /// The units that must not start from their saved assignments, and why.
    var awaitingStore: [String: String] = [:]
    var nextPlan = Instant.never
    /// When this process learned of a restore, until the delay after that is over.
    var restoredAt: Instant?
    var effects: [Effect] = []
    var volumeGate = VolumeGate()
    var cutOff = CutOff()
    var record: MachineRecord
    private(set) var registration: Registration
    private var storeDeadline = Instant.never
    private var republication = Instant.never

    package init(machine: String, record: MachineRecord, workerRequests: [UInt8]? = nil) {
        self.machine = machine
        self.record = record
        self.workerRequests = workerRequests
        fence = Fence(machine: machine, id: record.id)
        registration = Registration(machine, record, isWorker: workerRequests != nil)
    }

    /// Whether no other machine was found to have this one's name or ID.
    package var isAdmitted: Bool { registration.isAdmitted }

    package var due: Instant {
        min(
            canPlan ? nextPlan : .never, reconnection, storeDeadline, registration.due, fence.due,
            assignments.nextRetry, restoreDelayEnd, reports.due, republication, cutOff.due)
    }

    private var canPlan: Bool {
        hasAssignments && connection == .ready && assignments.unchecked.isEmpty
            && !registration.hasConflict
    }

    private var reconnection: Instant {
        if case .closed(let retry) = connection { retry } else { .never }
    }

    package mutating func step(_ event: Event, at time: Time) -> [Effect] {
        let now = time.now
        switch event {
        case .start(let saved): start(saved, at: now)
        case .store(let event): handle(event, at: now)
        case .savedCluster(isSame: nil): effects.append(.saveClusterID)
        case .savedCluster(let isSame?): if !isSame { beginRestoreDelay(at: now) }
        case .bus(let event): handle(event, at: now)
        case .file(let operation, let result): handle(result, of: operation, at: now)
        case .image(let event): handle(event, at: now)
        case .ledger(let event): handle(event)
        case .peers(let addresses): cutOff.peers = addresses
        case .peersProbed(let isAnswered): handleProbes(isAnswered: isAnswered, at: now)
        case .health(let unit, let health):
            if case .unwell(let reason) = health {
                effects.log(.warning, "'\(unit)' is unhealthy: \(reason)")
            }
            reconciler.looked(unit, health, at: now)
            planSoon()
        case .network(let isReady):
            record.hasNetwork = isReady
            effects.append(.publish(registration.key, record.encoded))
        case .subnetChanged(let units): moveToNewSubnet(units)
        case .load(let load):
            record.load = MachineLoad(load)
            effects.append(.publish(registration.key, record.encoded))
        case .volumes(let inventory):
            record.inventory = inventory
            findVolumes()
            effects.append(.publish(registration.key, record.encoded))
        case .moved(let address, let listen):
            (record.address, record.listen) = (address, listen)
            effects.append(.publish(registration.key, record.encoded))
        case .machineHealth(let health):
            record.health = health
            effects.append(.publish(registration.key, record.encoded))
        }
        for (unit, isHeld) in fence.takeChanges() {
            isHeld ? reconciler.claimed(unit) : reconciler.unclaimed(unit)
            planSoon()
        }
        reports.setPulls(jobs.pulls, at: now)
        return exchange(&effects, with: [])
    }

    package mutating func tick(at time: Time) -> [Effect] {
        let now = time.now
        if reconnection <= now { connect() }
        if registration.due <= now { registration.attempt(at: now, &effects) }
        if storeDeadline <= now { runWithoutStore() }
        if assignments.nextRetry <= now { retryRemovals(at: now) }
        if restoreDelayEnd <= now { endRestoreDelay() }
        if republication <= now { republish() }
        if cutOff.due <= now { checkCutOff(at: now) }
        if canPlan, nextPlan <= now { plan(at: time) }
        if fence.due <= now { fence.tick(at: now, &effects) }
        reports.setPulls(jobs.pulls, at: now)
        for (unit, report) in reports.takeChanges(at: time) { publish(report, of: unit) }
        return exchange(&effects, with: [])
    }

    /// Plans once for all the events that have arrived together.
    mutating func planSoon() { nextPlan = .zero }

    // MARK: Start-up

    private mutating func start(_ saved: [SavedUnit], at now: Instant) {
        for unit in saved {
            confinements.records[unit.name] = unit.confinement
            if unit.isUpgraded { reconciler.requireReload() }
            reconciler.remember(
                unit.name, unit.desired, installed: unit.installed, wasTransient: unit.wasTransient,
                wasTaken: unit.wasStarted)
            // The stand-in deletes the start marker of a unit that it stops.
            if unit.installed != nil, unit.desired.isStarted, !unit.wasStarted,
                reconciler.runtimeOptions(of: unit.name)?.isSingleton == true
            {
                awaitingStore[unit.name] = "it may have moved to another machine"
            }
        }
        let files = Dictionary(saved.map { ($0.name, $0.desired.text) }) { $1 }
        for unit in VolumeGroup.unitsWithStandby(among: files) {
            awaitingStore[unit] = "its standby copy may have been promoted"
        }
        storeDeadline = now + Reconciler.storeTimeout
        // The answer is there before a unit starts from its saved assignment.
        (cutOff.state, cutOff.due) = (.doubting(silent: 0), now + Limits.firstDoubt)
        connect()
        registration.attempt(at: now, &effects)
    }

    private mutating func runWithoutStore() {
        storeDeadline = .never
        guard !hasAssignments, !registration.hasConflict else { return }
        effects.log(
            .warning, "cannot reach the store; running the units from the saved assignments")
        hasAssignments = true
        planSoon()
    }

    private mutating func register(
        at now: Instant, _ step: (inout Registration, inout [Effect]) -> Void
    ) {
        let (wasAdmitted, wasLost) = (registration.isAdmitted, registration.connectedSince == nil)
        step(&registration, &effects)
        if wasLost, registration.connectedSince != nil { regainConnection() }
        guard registration.isAdmitted, !wasAdmitted else { return }
        if registration.isRestart { republication = now + Limits.republication }
        effects += [
            .publish(registration.key, record.encoded), .startPublishing, .readClusterID,
            .store(.watch(SystemKeys.assignments(of: machine))),
        ]
    }

    /// A late write of the previous process may have moved a key to its lease, which has now expired.
    private mutating func republish() {
        republication = .never
        let keys = reports.publishedUnits.map { SystemKeys.report(of: $0, by: machine) }
        effects += ([registration.key] + keys).map(Effect.republish)
    }

    // MARK: Events

    /// The former subnet may be another machine's now, which its containers would make unreachable.
    private mutating func moveToNewSubnet(_ units: [String]) {
        for unit in units where reconciler.runtimeOptions(of: unit)?.runsContainers == true {
            effects.log(.notice, "this machine's subnet has changed since '\(unit)' was installed")
            reconciler.reinstall(unit)
            planSoon()
        }
    }

    private mutating func handle(_ event: StoreEvent<Call>, at now: Instant) {
        switch event {
        case .reply(let call, let reply): handle(reply, to: call, at: now)
        case .update(_, let update): apply(update)
        case .leaseLost:
            registration.leaseLost(at: now, &effects)
            if registration.connectedSince == nil { doubtConnection(at: now) }
        case .clusterChanged:
            registration.leaseLost(at: now, &effects)
            fence.clusterChanged(at: now, &effects)
            beginRestoreDelay(at: now)
            if registration.isAdmitted { readAssignmentsAgain() }
        }
    }

    private mutating func handle(_ reply: StoreReply, to call: Call, at now: Instant) {
        switch call {
        case .readMachines: register(at: now) { $0.handleRecords(reply, at: now, &$1) }
        case .claimMachineID: register(at: now) { $0.handleLease(reply, at: now, &$1) }
        case .renewFenceLease, .grantFenceLease: fence.handleLease(reply, at: now, &effects)
        case .lock(let unit): handleLock(reply, of: unit, at: now)
        case .unlock(let unit): handleUnlock(unit)
        case .readSecret(let unit): handleSecret(reply, of: unit, at: now)
        case .pinImage(let unit): handlePin(reply, of: unit)
        case .readReport(let unit): handleEndReport(reply, of: unit, at: now)
        case .deleteReport(let unit) where reply.failure == nil: deleteAssignment(unit)
        case .deleteReport(let unit), .deleteAssignment(let unit):
            if let failure = reply.failure { postponeRemoval(unit, failure, at: now) }
        }
    }

    private mutating func handle(_ result: FileResult, of operation: FileOperation, at now: Instant)
    {
        switch (operation, result) {
        case (.saveLedger, _): handleSavedLedger(result)
        case (.findVolumes(let sought, let unit), _):
            handleFound(result, among: sought, before: unit, at: now)
        case (.installFenceUnits, _): fence.handleInstall(result, at: now, &effects)
        case (.findHostUnit(let unit), .done(let paths)): accept(unit, hostUnit: paths.first)
        case (.findHostUnit(let unit), .failed): accept(unit, hostUnit: nil)
        case (.writeSecret(_, let unit, _), _), (.findSecret(_, let unit), _):
            handleSecret(result, of: unit, at: now)
        case (.findImage(let unit, _), _), (.saveImage(_, let unit, _), _):
            handleImage(result, of: unit, at: now)
        case (.install(let unit, _, _), .done(let links)):
            for link in links {
                effects.log(
                    .warning,
                    "cannot create the [Install] link '\(link)' of '\(unit)': the name is in use")
            }
        case (.install(let unit, _, _), .failed(let reason)),
            (.save(let unit, _, _), .failed(let reason)):
            effects.log(.error, "cannot write the files of '\(unit)': \(reason)")
            reconciler.answered(unit, "cannot write the unit's files: \(reason)", at: now)
            planSoon()
        case (.remove(let unit), .failed(let reason)),
            (.markStarted(let unit), .failed(let reason)):
            effects.log(.error, "cannot write the files of '\(unit)': \(reason)")
        case (.remove, .done), (.save, .done), (.markStarted, .done): break
        }
    }

    // MARK: Actions

    private mutating func plan(at time: Time) {
        let actions = reconciler.plan(at: time.now)
        nextPlan = reconciler.due
        for action in actions { perform(action, at: time) }
    }

    private mutating func perform(_ action: Reconciler.Action, at time: Time) {
        switch action {
        case .install(let unit, let text):
            effects.append(.file(.install(unit, text: text, confinements.records[unit])))
        case .remove(let unit):
            jobs.forget(unit)
            effects += [.file(.remove(unit)), .bus(.resetFailed(unit))]
        case .save(let unit, let desired):
            if desired == nil { forgetConfinement(of: unit) }
            effects.append(.file(.save(unit, desired, confinements.records[unit])))
        case .taken(let unit): effects.append(.file(.markStarted(unit)))
        case .reload: effects.append(.bus(.reload(.units)))
        case .start(let unit): prepareStart(.start, unit, at: time.now)
        case .restart(let unit): prepareStart(.restart, unit, at: time.now)
        case .stop(let unit): enqueue(.stop, unit)
        case .claim(let unit): fence.claim(unit, at: time.now, &effects)
        case .unclaim(let unit): fence.release(unit, &effects)
        case .report(let unit, let report):
            publish(reports.set(report, of: unit, at: time), of: unit)
            if hasStamps(unit) { findVolumes() }
        case .confirmRemoval(let unit): confirmRemoval(unit)
        }
    }

    mutating func publish(_ report: UnitReport?, of unit: String) {
        let report = confinements.refusals[unit] ?? report
        effects.append(.publish(SystemKeys.report(of: unit, by: machine), report?.encoded))
    }
}
