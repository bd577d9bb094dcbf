import Base
import MVCC
import Raft
import Store
import WAL
import Wire

// The threads that serve a member's disk, and what goes wrong with it.
extension World {
    func workOnLog(_ node: Node) {
        var time = diskChance.span(plan.disk.log)
        if !isHealed, stall.strike() {
            time = stall.around(.milliseconds([500, 500, 5_000, 15_000][stall.draw(0...3)]))
        }
        node.logWork += 1
        schedule.add(
            .logDone(node: node.index, life: node.life, work: node.logWork), at: now + time)
    }

    func workOnState(_ node: Node) {
        let time = diskChance.span(plan.disk.state)
        schedule.add(.stateDone(node: node.index, life: node.life), at: now + time)
    }

    func logDone(_ index: Int, _ life: UInt64, _ work: UInt64) {
        guard let node = awake(index, life, .logDone(node: index, life: life, work: work)),
            node.logWork == work
        else { return }
        if !isHealed, node.isLogDelicate, badMoment.strike() { return crash(index) }
        let outcome = node.finishLogJob(fails: !isHealed && failingSync.strike())
        trace.note(.log, now, (UInt64(index), UInt64(node.logJobs.count))) {
            "> sync \(index + 1) \(outcome.words)"
        }
        if !node.logJobs.isEmpty { workOnLog(node) }
        take(outcome, node)
    }

    func stateDone(_ index: Int, _ life: UInt64) {
        guard let node = awake(index, life, .stateDone(node: index, life: life)) else { return }
        if !isHealed, node.isStateDelicate, badMoment.strike() { return crash(index) }
        let outcome = node.finishStateJob()
        trace.note(.state, now, (UInt64(index), UInt64(node.stateJobs.count))) {
            "> state \(index + 1) \(outcome.words)"
        }
        if !node.stateJobs.isEmpty { workOnState(node) }
        take(outcome, node)
    }

    private func take(_ outcome: Node.Outcome, _ node: Node) {
        switch outcome {
        case .done(let events):
            node.measureSpace()
            for event in events {
                switch event {
                case .checkpointed: statistics.checkpoints += 1
                case .snapshot(let event):
                    probe.transferred = now
                    guard case .restored = event else { break }
                    statistics.snapshots += 1
                    node.horizon = nodes.compactMap { $0.store?.lastIndex }.max() ?? .zero
                default: break
                }
                step(node, event)
            }
        case .noSpace(let job):
            if case .write = job { step(node, .logOutOfSpace) }
            node.waiting.append(job)
            guard node.waiting.count == 1 else { return }
            schedule.add(.retry(node: node.index, life: node.life), at: now + .seconds(1))
        case .broken(let segment): stop(node, broken: segment)
        }
    }

    /// What found no room comes after what was asked for meanwhile, as in martlet-store.
    func retry(_ index: Int, _ life: UInt64) {
        guard let node = awake(index, life, .retry(node: index, life: life)) else { return }
        let jobs = node.waiting
        node.waiting.removeAll()
        for job in jobs where node.queue(job) { workOnLog(node) }
    }

    /// A sync failed: the program ends, and is started again.
    private func stop(_ node: Node, broken segment: UInt64?) {
        statistics.crashes += 1
        trace.note(.crash, now, (UInt64(node.index), node.life)) {
            "> stop \(node.index + 1): a sync failed"
        }
        dropSessions(of: node)
        statistics.logSyncs += node.log.syncs
        node.log.tearsWrites = !hasLostMember
        node.stop(broken: segment, &diskChance)
        schedule.add(
            .restart(node: node.index), at: now + failingSync.around(.milliseconds(500)))
    }

    // MARK: Starting

    func startupFaults(of node: Node) -> Node.StartupFaults {
        var startupFaults = Node.StartupFaults()
        startupFaults.findsRot = diskChance.coin()
        guard !isHealed else { return startupFaults }
        startupFaults.isCutShort = plan.faults[.crash] != nil && diskChance.once(in: 8)
        if misdirectedRead.strike(), mayHurt(node), let slots = node.slots.value {
            startupFaults.misread = misdirectedRead.with {
                node.log.misread(slots.durableGroup, &$0)
            }
            if startupFaults.misread != nil { hurt(node) }
        }
        return startupFaults
    }

    /// It did not start.
    func staysDown(_ node: Node, _ refusal: Node.Refusal) throws(Violation) {
        trace.note(.start, now, (UInt64(node.index), 0)) {
            "> restart \(node.index + 1) fails: \(refusal)"
        }
        switch refusal {
        case .powerCut, .unreadable:
            schedule.add(.restart(node: node.index), at: now + readError.around(.milliseconds(500)))
        case .mistaken(let words):
            throw Violation("\(node.identity.name) finds damage where there is none: \(words)")
        case .damaged(let words):
            guard !plan.isBeyondRepair else { return }
            throw Violation("member \(node.identity.name) does not start: \(words)")
        }
    }

    // MARK: Damage

    /// Damage is limited so that it can be mended: those that are whole must be able to elect one of
    /// them, and must meet every majority that may have committed something. So no more than half of the
    /// voters are hurt at a time, and no member's suffrage changes meanwhile; and who is hurt must know of the
    /// others from its checkpoint, for it would ask them. Worlds beyond repair do not care.
    func mayHurt(_ node: Node) -> Bool {
        guard !isHealed, !node.isRetired else { return false }
        guard !plan.isBeyondRepair else { return true }
        guard operation.task == nil, !operation.isUncertain else { return false }
        let memberships = nodes.compactMap { $0.store?.members }
        guard !memberships.contains(where: { $0.contains { isLost($0.id) } }) else { return false }
        // A leader promotes by itself: the voters from before count until that is done.
        let committed = ledger.membership.members
        let before = committed.count {
            ledger.membership.isJoint ? $0.outgoing : $0.suffrage == .voter
        }
        var voters = memberships.map { $0.count { !$0.isLearner } }.min() ?? 0
        if before > 0 { voters = min(voters, before) }
        let checkpoint = Recovered(
            wal: WAL(identity: node.walIdentity), records: [],
            hardState: HardState(term: .zero, vote: nil), tables: node.engine.durable)
        guard checkpoint.hasOtherVoters(than: node.identity.member) else { return false }
        return nodes.count { $0 !== node && isHurt($0) } < voters / 2
    }

    func isHurt(_ node: Node) -> Bool {
        guard node.isHurt, !node.isRetired else { return false }
        let isMended =
            node.isUp && node.store!.health == .sound && !node.log.isWounded
            && !node.engine.isRotten && node.store!.appliedIndex >= node.horizon
        if isMended { node.isHurt = false }
        return node.isHurt
    }

    func hurt(_ node: Node) {
        node.isHurt = true
        statistics.damages += 1
        trace.note(.fault, now, (UInt64(node.index), 3)) { "  \(node.index + 1): is damaged" }
    }

    func spoilLog(_ how: LogDisk.Corruption) {
        let node = faultChance.pick(nodes)
        guard mayHurt(node), let slots = node.slots.value,
            node.log.spoil(how, slots.durableGroup, &faultChance)
        else { return }
        hurt(node)
    }

    func spoilSlots() {
        let node = faultChance.pick(nodes)
        if plan.isBeyondRepair, !node.isUp, faultChance.coin() {
            node.slots.lose()
        } else {
            _ = node.slots.rot(&faultChance)
        }
    }

    func spoilState() {
        let node = faultChance.pick(nodes)
        guard mayHurt(node), !node.engine.isRotten else { return }
        node.engine.isRotten = true
        hurt(node)
    }

    // MARK: Disks that lie, or are full

    func lie() {
        let node = faultChance.pick(nodes)
        node.log.isLying = true
        schedule.add(
            .endDiskFault(node: node.index, .lyingSync), at: now + faultChance.around(.seconds(2)))
    }

    func fillDisk() {
        let node = faultChance.pick(nodes)
        setFull(node, true)
        schedule.add(
            .endDiskFault(node: node.index, .diskFull), at: now + faultChance.around(.seconds(2)))
    }

    func setFull(_ node: Node, _ isFull: Bool) {
        node.log.isFull = isFull
        node.engine.isFull = isFull
    }

    /// A member that cannot write a checkpoint or its WAL must say so, in its health checks too.
    func checkAlarm(of node: Node) throws(Violation) {
        let isLogFull = node.waiting.contains { if case .write = $0 { true } else { false } }
        guard isLogFull || node.engine.unwritten != nil else { return }
        let id = node.identity.member.rawValue
        guard node.store!.activeAlarms.contains(where: { $0.kind == .disk && $0.member == id }),
            !node.store!.alarmChecks(except: []).isEmpty
        else { throw Violation("\(node.identity.name) cannot write, and has no disk alarm") }
    }

    func end(_ fault: Fault, at node: Node) {
        if fault == .lyingSync { node.log.isLying = false } else { setFull(node, false) }
    }

    /// From now on its disk does what it says, and soon.
    func healDisk(of node: Node) {
        node.log.isLying = false
        node.engine.volume = nil
        setFull(node, false)
        guard node.isUp else { return }
        if !node.logJobs.isEmpty { workOnLog(node) }
        retry(node.index, node.life)
    }

    // MARK: Reading again

    /// Asks for a scrub; answers to it go nowhere.
    static let watchman = ClientConnectionID(rawValue: .max - 2)

    func askForScrub() {
        let node = faultChance.pick(nodes)
        guard node.isUp, !node.isFrozen else { return }
        step(node, .opened(World.watchman, streamCredit: 1 << 20, connectionCredit: 1 << 20))
        step(node, .identified(World.watchman, .certificate(name: AccessModel.root)))
        let body = ScrubRequest(now: true).encoded
        node.store!.request(
            connection: World.watchman, stream: 1, method: UInt32(Wire::Method.scrub.rawValue),
            deadline: nil, body: body.span, at: node.clock.instant(at: now))
        step(node, .closed(World.watchman))
    }

    func scrub(_ job: ScrubJob, _ node: Node) {
        guard node.isUp else { return }
        node.scrubbing = job
        schedule.add(
            .scrubDone(node: node.index, life: node.life),
            at: now + diskChance.span(plan.disk.state))
    }

    func scrubDone(_ index: Int, _ life: UInt64) {
        guard let node = awake(index, life, .scrubDone(node: index, life: life)),
            let job = node.scrubbing.take()
        else { return }
        let (found, end) = readError.strike() ? (ScrubResult(), .failed) : node.scrub(job)
        trace.note(.state, now, (UInt64(index), UInt64(found.damaged))) {
            "> scrub \(index + 1) \(found.damaged == 0 ? "finds nothing" : found.message)"
        }
        statistics.scrubFinds += found.damaged
        step(node, .scrubbed(found, end))
    }
}

extension Node {
    /// Looks whether a part of the disk is what was written, as `SegmentScrub` and `Engine` do.
    func scrub(_ job: ScrubJob) -> (ScrubResult, ScrubEnd) {
        switch job {
        case .log(let segment, let place, let last, let limit):
            return scrub(segment, from: place, through: last, limit: limit)
        case .state:
            let damage = engine.isRotten ? 1 : 0
            return (
                ScrubResult(
                    bytes: 1_000, checked: 10, damaged: damage, words: "a record is damaged"),
                .state(next: [])
            )
        }
    }

    private func scrub(
        _ segment: UInt64, from place: SegmentPlace?, through last: UInt64, limit: Int
    ) -> (ScrubResult, ScrubEnd) {
        var found = ScrubResult()
        let bytes = log.contents(of: segment)
        guard !bytes.isEmpty else { return (found, .log(next: nil)) }
        var check = SegmentCheck(
            identity: walIdentity, segment: segment, through: last, from: place)
        while found.bytes < limit || check.isInside, case .read(let range) = check.wants {
            found.bytes += range.count
            check.take(bytes[range.clamped(to: bytes.indices)].span)
        }
        found.checked = check.groups
        if case .damaged(let offset) = check.wants {
            found.damaged = 1
            found.message = "log segment \(segment) is damaged at byte \(offset)"
        }
        return (found, .log(next: check.place))
    }
}

extension Node.Outcome {
    /// For the trace: without addresses.
    var words: String {
        switch self {
        case .done(let events):
            events.isEmpty ? "done" : events.map(\.summary).joined(separator: ", ")
        case .noSpace: "runs out of space"
        case .broken: "fails"
        }
    }
}

extension Store::Event {
    /// For the trace: without addresses.
    fileprivate var summary: String {
        switch self {
        case .checkpointed: "checkpointed"
        case .snapshot(.opened(_, let mark, _, _)): "snapshot opened at \(mark.index)"
        case .snapshot(.read(_, let records, let last)):
            "snapshot read, \(records.count) bytes\(last ? ", the last" : "")"
        case .snapshot(.stored): "snapshot stored"
        case .snapshot(.restored): "snapshot restored"
        case .snapshot(.failed): "snapshot failed"
        default: "\(self)"
        }
    }
}
