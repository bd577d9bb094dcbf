import Base
import Client
import Daemon
import EventLoop
import Placement
import Records
import SystemdBus
import UnitFiles
import Wire

/// The agent: runs the units that are assigned to this machine.
///
/// It registers the machine in the store, watches its assignments and systemd, feeds both to
/// `Reconciler`, and performs the resulting actions.
final class Agent {
    struct Failure: Error, CustomStringConvertible {
        var description: String
    }

    private let client: Client
    private let options: Options
    private let log: Log
    private let records: LeasedRecords
    private var hasStartedRegistration = false
    private var wasRegistered = false
    private let prefix: [UInt8]
    private let installer: UnitInstaller
    private var reconciler = Reconciler()
    private var bus: SystemdBus?
    private var assignments: Replica?
    private var timer: Timer?
    private var reconnect: Timer?
    private var storeTimeout: Timer?
    private var healthChecker: HealthChecker?
    private var fence: Fence?
    private var loadSampler: LoadSampler?
    /// The assignments have been read from the store, or the wait for them has timed out.
    private var isReady = false
    private var isPlanning = false
    private var up: Set<String> = []
    private var load: Machine.Load?
    /// How often a record with this machine's name and ID, but another boot ID, was found.
    private var conflictCount = 0
    private let memoryTrimmer: MemoryTrimmer

    private static let reconnectDelay = Instant.Span.seconds(1)
    /// The record from before a reboot expires within this many attempts to register.
    private static let maximumConflicts = 8

    init(_ client: Client, _ options: Options, _ log: Log) throws(Failure) {
        self.client = client
        self.options = options
        self.log = log
        memoryTrimmer = MemoryTrimmer(on: client.loop)
        prefix = SystemKeys.assignments + Array("\(options.machine)/".utf8)
        do throws(SmallFile.Fault) {
            installer = try UnitInstaller(options)
        } catch {
            throw Agent.unusable(options, error)
        }
        records = LeasedRecords(client) { why in
            if let why {
                log.warning(
                    "cannot update this machine's status in the store: \(why); units keep running")
            } else {
                log.info("this machine is registered in the store again")
            }
        }
        try restoreSavedState()
        makeComponents()
        let loop = client.loop
        timer = Timer(on: loop) { [weak self] _ in self?.plan() }
        reconnect = Timer(on: loop) { [weak self] _ in self?.connect() }
        storeTimeout = Timer(on: loop) { [weak self] _ in self?.runWithoutStore() }
        storeTimeout?.start(after: Reconciler.storeTimeout)
        connect()
        register()
    }

    private func makeComponents() {
        let loop = client.loop
        healthChecker = HealthChecker(on: loop) { [weak self] unit, health in
            guard let self else { return }
            if case .unwell(let why) = health { log.warning("'\(unit)' is unhealthy: \(why)") }
            reconciler.looked(unit, health, at: client.loop.now)
            planSoon()
        }
        fence = Fence(
            client, options, log, bus: { [weak self] in self?.bus },
            onChange: { [weak self] unit, isHeld in
                guard let self else { return }
                isHeld ? reconciler.claimed(unit) : reconciler.unclaimed(unit)
                planSoon()
            })
        let record = options.record
        loadSampler = LoadSampler(
            on: loop, cpu: Int(record.cpu), memory: Int(clamping: record.memory)
        ) {
            [weak self] load in
            self?.load = load
            self?.publishRecord()
        }
    }

    // MARK: Saved state

    private func restoreSavedState() throws(Failure) {
        do throws(SmallFile.Fault) {
            for (name, assignment) in try installer.savedAssignments() {
                guard let assignment else {
                    log.warning("ignoring the saved assignment of '\(name)': cannot read it")
                    continue
                }
                if try installer.upgrade(name, assignment.desiredUnit) {
                    reconciler.requireReload()
                }
                reconciler.remember(
                    name, assignment.desiredUnit, installed: installer.installed(name),
                    wasTransient: installer.wasTransient(name), wasTaken: installer.wasStarted(name)
                )
            }
        } catch {
            throw Agent.unusable(options, error)
        }
    }

    private static func unusable(_ options: Options, _ fault: SmallFile.Fault) -> Failure {
        Failure(
            description:
                "cannot use the directories '\(options.data)' and '\(options.units)': "
                + "\(fault); run as root, use --user, or choose others with --data and --units")
    }

    // MARK: Registration and assignments

    /// Registers this machine unless its name is in use: two machines with one name would run each
    /// other's units.
    private func register() {
        let key = SystemKeys.machines + Array(options.machine.utf8)
        client.range(RangeRequest(key: key), CallPolicy(timeout: nil, rounds: nil)) {
            [weak self] outcome in
            switch outcome {
            case .success(let answer): self?.register(beside: answer.kvs.first)
            case .failure(.cancelled): break
            case .failure(let failure):
                self?.log.warning(
                    "cannot register this machine in the store: \(failure.message); retrying")
                self?.registerLater()
            }
        }
    }

    private func register(beside other: KeyValue?) {
        let known = other.flatMap { try? MachineRecord(decoding: $0.value.span) }
        if let known, known.id != options.record.id {
            log.error(
                "machine name '\(options.machine)' is already used by the machine at "
                    + "\(known.address); rename one of them with --machine; no units are started "
                    + "here until then")
            storeTimeout?.stop()
            return registerLater()
        }
        if let known, known.boot != options.record.boot { return waitForExpiry(for: known) }
        publishRecord()
        records.resume()
        hasStartedRegistration = true
        watchAssignments()
    }

    /// Whether this machine's record has reached the store since the daemon started.
    var isRegistered: Bool {
        if hasStartedRegistration, records.isSettled { wasRegistered = true }
        return wasRegistered
    }

    /// The record is either from this machine's previous boot, and about to expire, or from a clone
    /// of this machine.
    private func waitForExpiry(for existing: MachineRecord) {
        storeTimeout?.stop()
        conflictCount += 1
        guard conflictCount > Agent.maximumConflicts else { return registerLater(.seconds(2)) }
        log.error(
            "a machine with the same name and /etc/machine-id is already registered at "
                + "\(existing.address); run 'systemd-machine-id-setup' to create a new ID here, "
                + "and choose another name; no units are started here until then")
        registerLater()
    }

    /// Publishes this machine's record, including its load.
    private func publishRecord() {
        var record = options.record
        record.load = load.map { MachineLoad($0) }
        records.set(SystemKeys.machines + Array(options.machine.utf8), record.encoded)
    }

    private func registerLater(_ span: Instant.Span = .seconds(10)) {
        later(span) { $0.register() }
    }

    private func later(_ span: Instant.Span, _ action: @escaping (Agent) -> Void) {
        let again = Timer(on: client.loop) { [weak self] timer in
            timer.close()
            self.map(action)
        }
        again.start(after: span)
    }

    private func watchAssignments() {
        assignments = client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] notice in
            guard let self else { return }
            switch notice {
            case .whole(let pairs, _):
                reconciler.keep(only: Set(pairs.compactMap { self.name(of: $0.key) }))
                for pair in pairs { applyAssignment(pair.key, pair.value) }
                isReady = true
                storeTimeout?.stop()
            case .changed(let events, _):
                for event in events {
                    guard let pair = event.kv else { continue }
                    applyAssignment(pair.key, event.type == .put ? pair.value : nil)
                }
            case .stale(let why):
                log.warning("lost the connection to the store: \(why); units keep running")
            case .fresh: break
            }
            planSoon()
        }
    }

    private func name(of key: [UInt8]) -> String? {
        let text = String(decoding: key.dropFirst(prefix.count), as: UTF8.self)
        return (try? UnitName(text))?.description == text ? text : nil
    }

    private func applyAssignment(_ key: [UInt8], _ value: [UInt8]?) {
        guard let name = name(of: key) else {
            return log.warning("ignoring an assignment with an invalid unit name")
        }
        guard let value else { return reconciler.missing(name) }
        guard let assignment = try? Assignment(decoding: value.span) else {
            return log.warning("ignoring the assignment of '\(name)': cannot decode it")
        }
        guard assignment.text.utf8.count <= UnitFiles.Limits.file else {
            return log.warning("ignoring the assignment of '\(name)': the unit file is too large")
        }
        if reconciler.runtimeOptions(of: name) == nil, let owner = installer.hostUnit(of: name) {
            return reject(name, assignment, owner)
        }
        reconciler.setDesired(name, assignment.desiredUnit)
    }

    /// Rejects an assignment that would override one of the host's own units.
    private func reject(_ name: String, _ assignment: Assignment, _ owner: String) {
        let key = SystemKeys.report(of: name, by: options.machine)
        guard assignment.target != .gone else {
            records.set(key, nil)
            return confirmRemoval(name)
        }
        let why = "the name conflicts with the machine's own unit '\(owner)'; rename your unit"
        log.warning("rejected '\(name)': \(why)")
        let report = UnitReport(
            active: "failed", sub: "refused", hash: assignment.desiredUnit.hash, trouble: why,
            hopeless: true, restarts: assignment.restarts)
        records.set(key, report.encoded)
    }

    private func runWithoutStore() {
        guard !isReady else { return }
        log.warning("cannot reach the store; running the units from the saved assignments")
        isReady = true
        planSoon()
    }

    // MARK: systemd

    private func connect() {
        do throws(SystemdBus.Failure) {
            let bus = try SystemdBus(on: client.loop, of: options.owner)
            self.bus = bus
            bus.onUnit = { [weak self] unit in
                guard let self else { return }
                handleUnitState(unit)
                planSoon()
            }
            // State changes during a daemon-reload may have been missed.
            bus.onReload = { [weak self] in self?.resyncUnits() }
            bus.onLost = { [weak self] in self?.handleBusLoss($0) }
            bus.subscribe()
            list()
        } catch {
            handleBusLoss(error.description)
        }
    }

    private func list() {
        bus?.list { [weak self] units in
            guard let self else { return }
            var facts: [String: Reconciler.SystemdState] = [:]
            for unit in units {
                facts[unit.name] = Reconciler.SystemdState(active: unit.active, sub: unit.sub)
            }
            reconciler.listed(facts, at: client.loop.now)
            for unit in units where unit.active == "active" {
                if let fenced = Fence.unit(guardedBy: unit.name) { reconciler.foundFenced(fenced) }
            }
            handleUnitState(all: units)
        }
    }

    private func resyncUnits() { bus?.list { [weak self] in self?.handleUnitState(all: $0) } }

    private func handleUnitState(all units: [SystemdBus.Unit]) {
        // systemd unloads a unit that has exited, even one that was never active, such as a oneshot
        // service.
        let gone = up.union(reconciler.running).subtracting(units.map(\.name)).sorted()
        for name in gone { handleUnitState(.init(name: name, active: "inactive", sub: "dead")) }
        for unit in units { handleUnitState(unit) }
        planSoon()
    }

    private func handleUnitState(_ unit: SystemdBus.Unit) {
        let fact = Reconciler.SystemdState(active: unit.active, sub: unit.sub)
        if let fenced = Fence.unit(endedBy: unit.name) {
            if fence?.hears(unit.active, of: fenced) == true { reconciler.fenced(fenced) }
            return
        }
        guard let terms = reconciler.runtimeOptions(of: unit.name) else { return }
        reconciler.heard(unit.name, fact, at: client.loop.now)
        guard fact.isUp != up.contains(unit.name) else { return }
        healthChecker?.update(unit.name, isUp: fact.isUp, terms.health)
        guard fact.isUp else {
            up.remove(unit.name)
            loadSampler?.track(unit.name, group: nil)
            return
        }
        up.insert(unit.name)
        guard unit.name.hasSuffix(".service") else { return }
        bus?.group(of: unit.name) { [weak self] in self?.loadSampler?.track(unit.name, group: $0) }
    }

    private func handleBusLoss(_ why: String) {
        log.warning("lost the connection to systemd: \(why); units keep running, reconnecting")
        bus = nil
        reconnect?.start(after: Agent.reconnectDelay)
    }

    // MARK: Actions

    /// Plans once for all the events of one turn of the event loop.
    private func planSoon() {
        guard isReady, !isPlanning else { return }
        isPlanning = true
        client.loop.nextTurn { [weak self] in self?.plan() }
    }

    private func plan() {
        isPlanning = false
        guard isReady, bus != nil else { return }
        let actions = reconciler.plan(at: client.loop.now)
        for action in actions { perform(action) }
        if !actions.isEmpty { memoryTrimmer.postpone() }
        let due = reconciler.due
        due == .never ? timer?.stop() : timer?.start(at: due)
    }

    private func perform(_ action: Reconciler.Action) {
        switch action {
        case .install(let name, _), .remove(let name), .save(let name, _), .taken(let name):
            do throws(SmallFile.Fault) {
                try write(action)
            } catch {
                log.error("cannot write the files of '\(name)': \(error)")
                reconciler.answered(
                    name, "cannot write the unit's files: \(error)", at: client.loop.now)
            }
        case .reload:
            bus?.reload { [weak self] why in
                if let why { self?.log.warning("systemd daemon-reload failed: \(why)") }
                self?.reconciler.reloaded()
                self?.planSoon()
            }
        case .start(let name):
            startWithSecrets(name, "start") { $0.enqueue(.start, name, then: $1) }
        case .restart(let name):
            startWithSecrets(name, "restart") { $0.enqueue(.restart, name, then: $1) }
        case .stop(let name): requestJob(name, "stop") { $0.enqueue(.stop, name, then: $1) }
        case .claim(let name): claim(name)
        case .unclaim(let name): fence?.release(name)
        case .report(let name, let report):
            let key = SystemKeys.report(of: name, by: options.machine)
            records.set(
                key, report.map { UnitReport($0, since: Loop.wallClock.nanoseconds).encoded })
        case .confirmRemoval(let name): confirmRemoval(name)
        }
    }

    private func write(_ action: Reconciler.Action) throws(SmallFile.Fault) {
        switch action {
        case .install(let name, let text):
            for link in try installer.install(name, text) {
                log.warning(
                    "cannot create the [Install] link '\(link)' of '\(name)': the name is in use")
            }
        case .remove(let name):
            try installer.remove(name)
            bus?.resetFailed(name)
        case .save(let name, let order): try installer.saveAssignment(name, order)
        case .taken(let name): try installer.markStarted(name)
        default: preconditionFailure("the action writes no file")
        }
    }

    private func requestJob(
        _ name: String, _ word: String,
        _ ask: (SystemdBus, @escaping (String?) -> Void) -> Void
    ) {
        log.info("\(word) '\(name)'")
        guard let bus else { return }
        ask(bus) { [weak self] why in
            self?.handleReply(name, why.map { "systemd cannot \(word) the unit: \($0)" })
        }
    }

    private func handleReply(_ name: String, _ why: String?) {
        if let why { log.warning("'\(name)': \(why)") }
        reconciler.answered(name, why, at: client.loop.now)
        planSoon()
    }

    /// Fetches the unit's secrets, then starts or restarts it.
    private func startWithSecrets(
        _ name: String, _ word: String,
        _ ask: @escaping (SystemdBus, @escaping (String?) -> Void) -> Void
    ) {
        fetchSecrets(reconciler.runtimeOptions(of: name)?.secrets ?? [], of: name) {
            [weak self] why in
            if let why { self?.handleReply(name, why) } else { self?.requestJob(name, word, ask) }
        }
    }

    /// Writes the secrets to disk; `then` receives an error if one is unavailable. While the store
    /// is unreachable, the copies from the last start are used.
    private func fetchSecrets(
        _ secrets: [String], of unit: String, then: @escaping (String?) -> Void
    ) {
        guard let secret = secrets.first else { return then(nil) }
        // A unit in a namespace gets the secrets of that namespace.
        let owner = (try? UnitName(unit))?.namespace.map { $0 + ":" } ?? ""
        client.rangeOncePermitted(
            RangeRequest(key: SystemKeys.secrets + Array((owner + secret).utf8))
        ) {
            [weak self] outcome in
            guard let self else { return }
            do throws(SmallFile.Fault) {
                switch outcome {
                case .success(let answer):
                    guard let value = answer.kvs.first?.value else {
                        return then(
                            "secret '\(secret)' not found; create it with 'martlet secret put'")
                    }
                    try installer.writeSecret(secret, of: unit, value)
                case .failure(let failure):
                    guard installer.hasSecret(secret, of: unit) else {
                        return then("cannot fetch secret '\(secret)': \(failure.message)")
                    }
                }
            } catch {
                return then("cannot write secret '\(secret)': \(error)")
            }
            fetchSecrets(Array(secrets.dropFirst()), of: unit, then: then)
        }
    }

    /// Installs the fence units before it requests the claim, so that systemd can stop the unit.
    private func claim(_ name: String) {
        do throws(SmallFile.Fault) {
            guard try Fence.install(options) else { return fence?.claim(name) ?? () }
            bus?.reload { [weak self] _ in self?.fence?.claim(name) }
        } catch {
            log.error(
                "cannot start exclusive unit '\(name)': cannot install its fence units: \(error)")
        }
    }

    /// Confirms a removal. The report is deleted first: a report without an assignment would look
    /// like a stray unit.
    private func confirmRemoval(_ name: String) {
        let report = SystemKeys.report(of: name, by: options.machine)
        client.delete(DeleteRangeRequest(key: report), CallPolicy(mayRepeat: true)) {
            [weak self] outcome in
            switch outcome {
            case .success: self?.deleteAssignment(name)
            case .failure(let failure): self?.retryRemoval(name, failure)
            }
        }
    }

    /// Deletes the assignment, unless the unit has been assigned here again.
    private func deleteAssignment(_ name: String) {
        let key = prefix + Array(name.utf8)
        let gone = Assignment(target: .gone).encoded
        var request = TxnRequest(
            compare: [Compare(target: .value, key: key, value: gone)],
            success: [Operation(operation: .deleteRange(DeleteRangeRequest(key: key)))])
        if let worker = client.workerName {
            // A worker cannot write its assignments; a member deletes the key for it.
            let put = PutRequest(key: SystemKeys.request(by: worker, for: key))
            request.success = [Operation(operation: .put(put))]
        }
        client.transact(request, CallPolicy(mayRepeat: true)) { [weak self] outcome in
            if case .failure(let failure) = outcome { self?.retryRemoval(name, failure) }
        }
    }

    /// Retries the removal: until the assignment is deleted, the unit's capacity stays reserved.
    private func retryRemoval(_ name: String, _ failure: ClientFailure) {
        guard failure != .cancelled else { return }
        log.warning(
            "removed '\(name)', but cannot confirm that to the store: \(failure.message); retrying")
        later(.seconds(5)) { agent in
            guard agent.reconciler.runtimeOptions(of: name) == nil else { return }
            agent.reconciler.setDesired(name, Assignment(target: .gone).desiredUnit)
            agent.planSoon()
        }
    }

    func close() {
        assignments?.cancel()
        bus?.close()
        records.close()
        healthChecker?.close()
        fence?.close()
        loadSampler?.close()
        for timer in [timer, reconnect, storeTimeout] { timer?.close() }
    }
}
