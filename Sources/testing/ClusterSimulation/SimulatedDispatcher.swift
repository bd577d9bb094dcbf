import Base
import Placement
import Records
import Simulation
import UnitFiles
import Wire

/// A hand-written copy of martlet-scheduler's dispatcher. It runs the election and connects the
/// real `Controller` to the simulated store.
final class SimulatedDispatcher {
    private let process: Process
    private let world: World
    private let alarm: Alarm
    private var keeper: SimulatedLeaseKeeper?
    private var token: Int64?
    private var replicas: [SimulatedReplica] = []
    private var missing: Set<[UInt8]> = []
    private var controller = Controller(seed: 0)
    private var records: [String: MachineRecord] = [:]
    private var marks: [String: MachineMark] = [:]
    /// The modification revision of each machine's mark.
    private var marked: [String: Int64] = [:]
    /// Transactions that are still to be committed, in reverse order.
    private var batches: [TxnRequest] = []
    private var isWriting = false
    private var isPlanning = false
    /// Incremented on every reset, so that replies to earlier requests are ignored.
    private var generation = 0
    /// An independent copy of its inputs, for checking its decisions.
    private var view = LeaderView()

    /// The desired states are read last; see `Controller`.
    static let sources = [
        SystemKeys.machines, SystemKeys.machineMarks, SystemKeys.assignments, SystemKeys.reports,
        SystemKeys.pendingReasons, SystemKeys.rollouts, SystemKeys.jobs, SystemKeys.reboots,
        SystemKeys.units,
    ]

    init(_ process: Process) {
        self.process = process
        world = process.world
        alarm = Alarm(process)
        joinElection()
    }

    // MARK: Election

    private func joinElection() {
        let asked = process.now
        process.ask { [world] in
            $0.grant(seconds: Limits.reignLife, at: world.now)
        } then: {
            [self] lease in
            guard let lease, let lease else { return stepDown() }
            keeper = SimulatedLeaseKeeper(
                process, lease: lease, seconds: Limits.reignLife, granted: asked,
                onLost: { [self] in stepDown() })
            campaign(lease, generation)
        }
    }

    private func campaign(_ lease: Int64, _ life: Int) {
        process.ask(for: .seconds(1_000_000)) {
            $0.enqueue(for: SystemKeys.scheduler, lease)
        } then: { [self] place in
            guard self.generation == life else { return }
            guard let place, let place else { return stepDown() }
            if place.isFirst { return lead(place.token) }
            process.after(.milliseconds(250)) { [self] in
                if self.generation == life { campaign(lease, life) }
            }
        }
    }

    private func lead(_ token: Int64) {
        world.note("\(process.node.name): elected leader with token \(token)")
        world.count(\.leaderTerms)
        self.token = token
        loadState()
    }

    private func stepDown() {
        if token != nil { world.note("\(process.node.name): lost leadership") }
        token = nil
        keeper?.close()
        keeper = nil
        reset()
        process.after(.seconds(1)) { [self] in joinElection() }
    }

    private func reset() {
        generation += 1
        for replica in replicas { replica.cancel() }
        replicas = []
        alarm.stop()
        (records, marks, marked, batches) = ([:], [:], [:], [])
        isWriting = false
        view = LeaderView()
    }

    // MARK: Cluster state

    private func loadState() {
        reset()
        controller = Controller(seed: world.systemd.next())
        missing = Set(SimulatedDispatcher.sources)
        for prefix in SimulatedDispatcher.sources.dropLast() { watch(prefix) }
    }

    private func watch(_ prefix: [UInt8]) {
        replicas.append(SimulatedReplica(process, prefix) { [self] in handle($0, prefix) })
    }

    private func handle(_ notice: SimulatedReplica.Notice, _ prefix: [UInt8]) {
        switch notice {
        case .whole(let pairs):
            guard missing.remove(prefix) != nil else { return loadState() }
            for pair in pairs {
                if prefix == SystemKeys.machineMarks { mark(pair.key, pair.modRevision) }
                apply(pair.key, pair.value, prefix, isFirst: true)
            }
            if missing == [SystemKeys.units] { watch(SystemKeys.units) }
        case .changed(let changes):
            for change in changes {
                if prefix == SystemKeys.machineMarks {
                    mark(change.key, change.value == nil ? nil : change.revision)
                }
                apply(change.key, change.value, prefix, isFirst: false)
            }
        }
        planSoon()
    }

    private func mark(_ key: [UInt8], _ revision: Int64?) {
        let name = String(decoding: key.dropFirst(SystemKeys.machineMarks.count), as: UTF8.self)
        marked[name] = revision
    }

    private func apply(_ key: [UInt8], _ value: [UInt8]?, _ prefix: [UInt8], isFirst: Bool) {
        let name = String(decoding: key.dropFirst(prefix.count), as: UTF8.self)
        // The leader's own writes come back later, and are already applied.
        let isOwn = prefix == SystemKeys.rollouts || prefix == SystemKeys.jobs
        if isFirst || !isOwn { view.apply(key, value, prefix) }
        switch prefix {
        case SystemKeys.units: apply(unit: name, value)
        case SystemKeys.pendingReasons:
            let verdict: Verdict? = LeaderView.read(value)
            controller.set(verdict: verdict?.reason, of: try! UnitName(name))
        case SystemKeys.machines:
            records[name] = LeaderView.read(value)
            apply(machine: name)
        case SystemKeys.machineMarks:
            marks[name] = LeaderView.read(value)
            apply(machine: name)
        case SystemKeys.reboots:
            let record: RebootRecord? = LeaderView.read(value)
            controller.set(reboot: record?.note, of: name, at: process.now)
        case SystemKeys.rollouts:
            guard isFirst, let record: RolloutRecord = LeaderView.read(value) else { return }
            controller.remember(rollout: record.note, of: name)
        case SystemKeys.jobs:
            guard isFirst, world.scenario.injectedBug != .forgetfulness,
                let record: JobRecord = LeaderView.read(value)
            else { return }
            controller.remember(record.progress, of: name)
        default: apply(key, value, of: prefix)
        }
    }

    /// Applies the assignment or the report of one unit on one machine.
    private func apply(_ key: [UInt8], _ value: [UInt8]?, of prefix: [UInt8]) {
        let (machine, unit) = SystemKeys.pair(key, under: prefix)!
        if prefix == SystemKeys.assignments {
            let assignment: Assignment? = LeaderView.read(value)
            controller.set(
                unit, on: machine, assignment?.edition,
                (assignment?.target).flatMap { Placement.Target($0) })
            guard world.scenario.injectedBug == .trust, let assignment else { return }
            controller.heard(
                unit, on: machine, assignment.target == .running ? .up : nil,
                version: assignment.edition.version)
        } else if world.scenario.injectedBug != .deafness,
            world.scenario.injectedBug != .trust
        {
            let report: UnitReport? = LeaderView.read(value)
            controller.heard(
                unit, on: machine, report?.condition, version: report?.version ?? 0)
        }
    }

    private func apply(unit text: String, _ value: [UInt8]?) {
        let desired: UnitWish? = LeaderView.read(value)
        let fault = controller.set(
            unit: try! UnitName(text), desired?.controllerState, at: process.now)
        precondition(fault == nil, "simulated users submit only valid unit files")
    }

    private func apply(machine name: String) {
        let machine = records[name].map { Machine($0, marks[name], name: name) }
        let deadline = (marks[name]?.deadline ?? 0) / 1_000_000_000
        controller.set(machine: name, machine, deadline: deadline, at: process.now)
    }

    // MARK: Planning

    private func planSoon() {
        guard !isPlanning else { return }
        isPlanning = true
        process.after(.zero) { [self] in plan() }
    }

    private func plan() {
        isPlanning = false
        guard let token, missing.isEmpty, !isWriting else { return }
        world.count(\.plans)
        let time = process.time
        var decisions = controller.plan(at: time.now, clock: time.clock)
        if let planted = world.scenario.injectedBug {
            decisions = planted.corrupt(decisions, &world.systemd)
        }
        for decision in decisions { trace(decision) }
        // Units that are rate-limited after a mass failure have no recorded reason.
        let isFinished = controller.due.since(time.now) >= .seconds(1)
        view.check(decisions, world, at: time, isFinished: isFinished)
        batches = Batch.batches(decisions, at: time.clock * 1_000_000_000).reversed()
            .map { $0.request([isLeading(token)], marks: marked) }
        write()
        alarm.set(at: controller.due) { [self] in plan() }
    }

    private func trace(_ decision: Controller.Decision) {
        world.note("\(process.node.name): \(decision.words)")
        switch decision {
        case .assign: world.count(\.assignments)
        case .release: world.count(\.releases)
        case .revert(let unit, let text, let hash, let note):
            revert(unit, to: text, from: hash, note)
        case .explain, .noteRollout, .noteRun, .noteReboot: break
        }
    }

    /// Commits the batches in order, so that no decision is written before those that it depends
    /// on.
    private func write() {
        isWriting = false
        guard let token, let request = batches.popLast() else { return }
        isWriting = true
        world.faultInjector.fireIfArmed(.leader, for: process)
        let life = generation
        process.ask {
            $0.transact(request)
        } then: { [self] isDone in
            guard self.token == token, self.generation == life else { return }
            switch isDone {
            case true?:
                write()
                if !isWriting { planSoon() }
            case false?: handleConflict(token)
            case nil: loadState()
            }
        }
    }

    /// A transaction failed its comparison: either leadership was lost, or a machine's mark
    /// changed.
    private func handleConflict(_ token: Int64) {
        process.ask {
            $0.leads(SystemKeys.scheduler, token)
        } then: { [self] isLeading in
            guard self.token == token else { return }
            isLeading == false ? stepDown() : loadState()
        }
    }

    private func isLeading(_ token: Int64) -> Compare {
        Compare(target: .create, key: SystemKeys.scheduler, number: token)
    }

    /// Rolls back only if the desired unit file has not changed in the meantime.
    private func revert(_ unit: String, to text: String, from hash: UInt64, _ note: RolloutStatus) {
        let key = SystemKeys.units + Array(unit.utf8)
        process.ask {
            $0.range(key).first { $0.key == key }
        } then: { [self] found in
            guard let token, let found, let pair = found,
                let request = UnitWish.revert(
                    pair, to: text, from: hash, note, while: isLeading(token),
                    at: process.time.clock * 1_000_000_000)
            else { return }
            process.ask {
                $0.transact(request)
            } then: { [self] isDone in
                if isDone == nil { loadState() }
            }
        }
    }
}

extension Controller.Decision {
    /// A description for the trace, without the unit files.
    fileprivate var words: String {
        switch self {
        case .assign(let unit, let machine, let edition, let target):
            "assign '\(unit)' to \(machine), \(target) \(Hex.id(edition.version))"
        case .release(let unit, let machine): "remove '\(unit)' from \(machine)"
        case .explain(let unit, let reason): "'\(unit)' pending: \(reason ?? "no longer")"
        case .noteRollout(let unit, let note):
            "rolling update of '\(unit)': \(note?.summary ?? "deleted")"
        case .noteRun(let unit, let run):
            "job '\(unit)' finished through \(run?.through ?? 0), \(run?.beyond ?? [])"
        case .revert(let unit, _, _, let note): "roll back '\(unit)': \(note.reason)"
        case .noteReboot(let machine, let note):
            "\(machine) \(note.granted == 0 ? note.reason : "may reboot")"
        }
    }
}
