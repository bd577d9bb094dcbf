import Base
import Client
import Daemon
import EventLoop
import Fleet
import Placement
import Records
import UnitFiles
import Wire

/// The cluster's side: one of all the schedulers leads, and says which machine runs what.
///
/// What it decides it writes with a compare on its place in the election. So one who was deposed changes
/// nothing, and whoever follows begins with what the store has.
final class Dispatcher {
    private let client: Client
    private let machine: String
    private let log: Log
    private var keeper: LeaseKeeper?
    private var electionCall: RetriedCall?
    private var lease: Int64?
    private var leadership: (key: [UInt8], token: Int64)?
    private var pause: Timer?
    private var timer: Timer?
    private var replicas: [Replica] = []
    private var missing: Set<[UInt8]> = []
    private var controller: Controller
    private var records: [String: MachineRecord] = [:]
    private let monitor: LostMachineMonitor
    private var marks: [String: MachineMark] = [:]
    /// At which revision each machine was marked last.
    private var marked: [String: Int64] = [:]
    /// What is still to be written, the next part last.
    private var batches: [TxnRequest] = []
    private var auditor: Auditor?
    private var isWriting = false
    private var isPlanning = false
    private var wasStorm = false
    private let isBalancing: Bool

    /// Seconds after which another one leads when this one is gone without a word.
    private static let life: Int64 = 5
    private static let rest = Instant.Span.seconds(1)
    /// How long a stop waits for the store to hear of it.
    private static let farewell = Instant.Span.seconds(1)
    /// Of a longer plan, not each decision is logged.
    private static let wordy = 100
    /// What people want comes last: see `Controller`.
    private static let sources = [
        SystemKeys.machines, SystemKeys.machineMarks, SystemKeys.assignments, SystemKeys.reports,
        SystemKeys.pendingReasons, SystemKeys.rollouts, SystemKeys.jobs, SystemKeys.reboots,
    ]

    init(_ client: Client, machine: String, isBalancing: Bool, _ log: Log) {
        self.client = client
        self.machine = machine
        self.isBalancing = isBalancing
        self.log = log
        controller = Controller(seed: Loop.seed(), isBalancing: isBalancing)
        monitor = LostMachineMonitor(client, from: machine, log)
        monitor.onDown = { [weak self] in self?.lost($0) }
        pause = Timer(on: client.loop) { [weak self] _ in self?.stand() }
        timer = Timer(on: client.loop) { [weak self] _ in self?.plan() }
        auditor = Auditor(
            client, of: { [weak self] in self?.records.keys.sorted() ?? [] },
            onRead: { [weak self] in self?.audit($0, $1) })
        stand()
    }

    // MARK: The election

    private func stand() {
        let asked = client.loop.now
        let patience = CallPolicy(timeout: nil, rounds: nil, mayRepeat: true)
        electionCall = client.grant(LeaseGrantRequest(ttl: Dispatcher.life), patience) {
            [weak self] outcome in
            guard let self else { return }
            guard case .success(let granted) = outcome else {
                return leave("cannot obtain a lease")
            }
            lease = granted.id
            keeper = LeaseKeeper(
                client, lease: granted.id, ttl: granted.ttl, granted: asked,
                onLost: { [weak self] in self?.leave($0) })
            campaign(granted.id)
        }
    }

    private func campaign(_ lease: Int64) {
        let request = CampaignRequest(
            name: SystemKeys.scheduler, lease: lease, value: Array(machine.utf8))
        electionCall = client.campaign(request, CallPolicy(timeout: nil, rounds: nil)) {
            [weak self] outcome in
            switch outcome {
            case .success(let answer): self?.lead(answer)
            case .failure(.cancelled): break
            case .failure(let failure): self?.leave(failure.message)
            }
        }
    }

    private func lead(_ answer: CampaignResponse) {
        log.info("elected as the scheduler leader")
        leadership = (answer.key, answer.token)
        begin()
    }

    /// Others go on; what is decided stays.
    private func leave(_ why: String) {
        if leadership != nil { log.warning("lost the scheduler leadership: \(why)") }
        rise()
        pause?.start(after: Dispatcher.rest)
    }

    private func rise() {
        leadership = nil
        lease = nil
        electionCall?.cancel()
        keeper?.close()
        keeper = nil
        forget()
    }

    private func forget() {
        for replica in replicas { replica.cancel() }
        replicas = []
        timer?.stop()
        records = [:]
        monitor.reset()
        auditor?.stop()
        marks = [:]
        marked = [:]
        batches = []
        isWriting = false
    }

    // MARK: What there is

    /// Reads all anew.
    private func begin() {
        forget()
        controller = Controller(seed: Loop.seed(), isBalancing: isBalancing)
        missing = Set(Dispatcher.sources + [SystemKeys.units])
        for source in Dispatcher.sources { follow(source) }
    }

    private func follow(_ prefix: [UInt8]) {
        replicas.append(
            client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] notice in
                self?.heard(notice, prefix)
            })
    }

    private func heard(_ notice: Replica.Notice, _ prefix: [UInt8]) {
        switch notice {
        case .whole(let pairs, _):
            // What went while it was not followed: only a fresh start tells.
            guard missing.remove(prefix) != nil else { return begin() }
            for pair in pairs {
                if prefix == SystemKeys.machineMarks { mark(pair, isThere: true) }
                note(pair.key, pair.value, prefix, isFirst: true)
            }
            if missing == [SystemKeys.units] { follow(SystemKeys.units) }
        case .changed(let events, _):
            for event in events {
                guard let pair = event.kv else { continue }
                if prefix == SystemKeys.machineMarks { mark(pair, isThere: event.type == .put) }
                note(pair.key, event.type == .put ? pair.value : nil, prefix, isFirst: false)
            }
        case .stale, .fresh: return
        }
        planSoon()
    }

    private func mark(_ pair: KeyValue, isThere: Bool) {
        let name = String(
            decoding: pair.key.dropFirst(SystemKeys.machineMarks.count), as: UTF8.self)
        marked[name] = isThere ? pair.modRevision : nil
    }

    private func note(_ key: [UInt8], _ value: [UInt8]?, _ prefix: [UInt8], isFirst: Bool) {
        let name = String(decoding: key.dropFirst(prefix.count), as: UTF8.self)
        switch prefix {
        case SystemKeys.units: note(unit: name, value)
        case SystemKeys.pendingReasons:
            guard let unit = try? UnitName(name) else { return }
            let verdict = value.flatMap { try? Verdict(decoding: $0.span) }
            controller.set(verdict: verdict?.reason, of: unit)
        case SystemKeys.machines:
            let record = value.flatMap { try? MachineRecord(decoding: $0.span) }
            // Others may still reach it: then it has only lost the store, and its units stay.
            guard monitor.update(name, record) else { return }
            records[name] = record
            note(machine: name)
        case SystemKeys.machineMarks:
            marks[name] = value.flatMap { try? MachineMark(decoding: $0.span) }
            note(machine: name)
        case SystemKeys.reboots:
            let record = value.flatMap { try? RebootRecord(decoding: $0.span) }
            controller.set(reboot: record?.note, of: name, at: client.loop.now)
        case SystemKeys.rollouts:
            // Later on this scheduler alone writes them.
            guard isFirst, let record = value.flatMap({ try? RolloutRecord(decoding: $0.span) })
            else { return }
            controller.remember(rollout: record.note, of: name)
        case SystemKeys.jobs:
            guard isFirst, let record = value.flatMap({ try? JobRecord(decoding: $0.span) })
            else { return }
            controller.remember(record.progress, of: name)
        default: note(key, value, of: prefix)
        }
    }

    /// Of one unit on one machine.
    private func note(_ key: [UInt8], _ value: [UInt8]?, of prefix: [UInt8]) {
        guard let (machine, unit) = SystemKeys.pair(key, under: prefix) else { return }
        if prefix == SystemKeys.assignments {
            auditor?.disturb(machine)
            let assignment = value.flatMap { try? Assignment(decoding: $0.span) }
            controller.set(
                unit, on: machine, assignment?.edition,
                (assignment?.target).flatMap { Placement.Target($0) })
        } else {
            let report = value.flatMap { try? UnitReport(decoding: $0.span) }
            controller.heard(
                unit, on: machine, report?.condition, version: report?.version ?? 0)
        }
    }

    private func note(unit text: String, _ value: [UInt8]?) {
        guard let name = try? UnitName(text), name.description == text else {
            return log.warning("ignoring unit '\(text)': invalid unit name")
        }
        let desired = value.flatMap { try? UnitWish(decoding: $0.span) }
        guard desired != nil || value == nil else {
            log.warning("cannot decode the record of unit '\(text)'; leaving the unit unchanged")
            return controller.set(unclear: name)
        }
        if let fault = controller.set(unit: name, desired?.controllerState, at: client.loop.now) {
            log.warning("invalid unit file for '\(text)': \(fault); leaving the unit unchanged")
        }
    }

    private func lost(_ machine: String) {
        records[machine] = nil
        note(machine: machine)
        planSoon()
    }

    private func note(machine name: String) {
        let machine = records[name].map { Machine($0, marks[name], name: name) }
        let deadline = (marks[name]?.deadline ?? 0) / 1_000_000_000
        controller.set(machine: name, machine, deadline: deadline, at: client.loop.now)
    }

    private func audit(_ machine: String, _ pairs: [KeyValue]) {
        let found = pairs.compactMap { pair -> Controller.Finding? in
            guard let (_, unit) = SystemKeys.pair(pair.key, under: SystemKeys.assignments),
                let assignment = try? Assignment(decoding: pair.value.span)
            else { return nil }
            return .init(unit, assignment.edition, Placement.Target(assignment.target))
        }
        let wrong = controller.audit(machine, found)
        guard let first = wrong.first else { return }
        log.warning(
            "audit of machine '\(machine)': corrected \(wrong.count) cached "
                + (wrong.count == 1 ? "assignment" : "assignments")
                + " that differed from the store, including '\(first)'")
        planSoon()
    }

    // MARK: What is to change

    /// What is heard in one turn is looked at together.
    private func planSoon() {
        guard !isPlanning else { return }
        isPlanning = true
        client.loop.nextTurn { [weak self] in self?.plan() }
    }

    private func plan() {
        isPlanning = false
        guard let leadership, missing.isEmpty, !isWriting else { return }
        let decisions = controller.plan(
            at: client.loop.now, clock: Loop.wallClock.nanoseconds / 1_000_000_000)
        if controller.isStorm != wasStorm {
            wasStorm = controller.isStorm
            if wasStorm {
                log.warning(
                    "many machines were lost at once; rate-limiting the rescheduling of their units"
                )
            }
        }
        let isLong = decisions.count > Dispatcher.wordy
        if isLong {
            log.info("made \(decisions.count) scheduling decisions; not logging each assignment")
        }
        for decision in decisions {
            if let machine = decision.machine { auditor?.disturb(machine) }
            if !isLong || !decision.isUsual { tell(decision) }
        }
        // All of it was decided by what is known now.
        batches = Batch.batches(decisions, at: Loop.wallClock.nanoseconds).reversed()
            .map { $0.request([isLeading(leadership)], marks: marked) }
        write()
        auditor?.begin()
        let due = controller.due
        due == .never ? timer?.stop() : timer?.start(at: due)
    }

    private func tell(_ decision: Controller.Decision) {
        switch decision {
        case .assign(let unit, let machine, _, _): log.info("assigning '\(unit)' to '\(machine)'")
        case .release(let unit, let machine): log.info("removing '\(unit)' from '\(machine)'")
        case .explain(let unit, let reason?): log.info("'\(unit)' is pending: \(reason)")
        case .noteRollout(let unit, let note?):
            log.info("rolling update of '\(unit)': \(note.summary)")
        case .revert(let unit, let text, let hash, let note):
            log.warning("rolling back '\(unit)' to its previous unit file: \(note.reason)")
            revert(unit, to: text, from: hash, note)
        case .noteReboot(let machine, let note) where note.granted != 0:
            log.info("machine '\(machine)' is drained and may reboot")
        case .explain, .noteRollout, .noteRun, .noteReboot: break
        }
    }

    /// One part after the other, so that nothing is written whose reasons are not.
    private func write() {
        isWriting = false
        guard let leadership, let request = batches.popLast() else { return }
        isWriting = true
        // Each says how something is to be, so twice is as good as once.
        client.transact(request, CallPolicy(mayRepeat: true)) { [weak self] outcome in
            guard let self, self.leadership?.token == leadership.token else { return }
            switch outcome {
            case .success(let answer) where answer.succeeded:
                write()
                if !isWriting { planSoon() }
            case .success: doubt(leadership)
            case .failure(.cancelled): break
            case .failure(let failure):
                log.warning(
                    "cannot commit assignments: \(failure.message); reloading cluster state")
                begin()
            }
        }
    }

    /// Another one leads, or a machine was marked meanwhile.
    private func doubt(_ leadership: (key: [UInt8], token: Int64)) {
        client.range(RangeRequest(key: leadership.key)) { [weak self] outcome in
            guard let self, self.leadership?.token == leadership.token else { return }
            if case .success(let answer) = outcome,
                answer.kvs.first?.createRevision != leadership.token
            {
                return leave("this scheduler no longer holds the election key")
            }
            log.info(
                "assignments conflict with a concurrent change to a machine; reloading cluster state"
            )
            begin()
        }
    }

    private func isLeading(_ leadership: (key: [UInt8], token: Int64)) -> Compare {
        Compare(target: .create, key: leadership.key, number: leadership.token)
    }

    /// Only when nobody has wished for something else meanwhile.
    private func revert(_ unit: String, to text: String, from hash: UInt64, _ note: RolloutStatus) {
        let key = SystemKeys.units + Array(unit.utf8)
        client.range(RangeRequest(key: key)) { [weak self] outcome in
            guard let self, let leadership, case .success(let answer) = outcome,
                let pair = answer.kvs.first,
                let request = UnitWish.revert(
                    pair, to: text, from: hash, note, while: isLeading(leadership),
                    at: Loop.wallClock.nanoseconds)
            else { return }
            client.transact(request, CallPolicy(mayRepeat: true)) { [weak self] outcome in
                guard case .failure(let failure) = outcome, failure != .cancelled else { return }
                self?.log.warning("cannot roll back '\(unit)': \(failure.message)")
                self?.begin()
            }
        }
    }

    /// Another one leads at once, when the store hears of it in time.
    func close(then: @escaping () -> Void) {
        let lease = lease
        rise()
        monitor.close()
        auditor?.close()
        pause?.close()
        timer?.close()
        guard let lease else { return then() }
        client.revoke(LeaseRevokeRequest(id: lease), CallPolicy(timeout: Dispatcher.farewell)) {
            _ in then()
        }
    }
}

extension Controller.Decision {
    /// Whose assignments it changes.
    fileprivate var machine: String? {
        switch self {
        case .assign(_, let machine, _, _), .release(_, let machine): machine
        case .explain, .noteRollout, .noteRun, .revert, .noteReboot: nil
        }
    }

    /// What there may be thousands of.
    fileprivate var isUsual: Bool {
        switch self {
        case .assign, .release, .explain: true
        case .noteRollout, .noteRun, .revert, .noteReboot: false
        }
    }
}
