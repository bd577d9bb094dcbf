import Base
import Raft
import Store
import Wire

/// After the faults: a write that must be committed soon.
struct Probe {
    var healed = Moment.zero
    /// When something was last done for a snapshot: who lacks it cannot help to commit.
    var transferred = Moment.zero
    /// When a member last had a disk alarm, which may refuse the write.
    var alarmed = Moment.zero
    /// Elections that members with a lost tail may cause by starting in a new term.
    var extraElections: UInt64 = 0
    /// The newest attempt.
    var operation: Int?
    /// The first; 0 before it.
    var first = 0
    var asked = Moment.zero
    var isCommitted = false
    /// When that was seen.
    var committed = Moment.zero
    /// Whole election timeouts until the write was committed.
    var elections: UInt64 = 0
    /// Time until everything had come to rest.
    var rest = Instant.Span(nanoseconds: 0)
}

// The end: everything is put right, and then it must be right.
extension World {
    func heal() throws(Violation) {
        isHealed = true
        trace.note(.fault, now, (0, 0)) { "> heal" }
        network.heal()
        for node in nodes {
            node.clock.resume(at: now)
            try thaw(node)
            healDisk(of: node)
        }
        for from in nodes.indices {
            for to in nodes.indices where from != to { disconnect(from: from, to: to) }
        }
        upgradeAll()
        for index in nodes.indices { try restart(index) }
        probe.extraElections = UInt64(nodes.count { $0.store?.health == .recovering })
        for index in 0..<plan.clients { think(index) }
        probe.healed = now
        schedule.add(.inspect, at: now + .milliseconds(50))
    }

    func inspect() throws(Violation) {
        if !probe.isCommitted, hasCommitted {
            probe.isCommitted = true
            probe.committed = now
            probe.elections = now.since(probe.healed).nanoseconds / election
        }
        if !probe.isCommitted { try insist() }
        leaveStrangers()
        if plan.isBeyondRepair, now.since(probe.healed) >= Limits.lastWords { return sumUp() }
        if probe.isCommitted, !plan.isBeyondRepair {
            try ledger.leases.checkTimelyExpiry(
                since: probe.committed, at: now, allowing: punctuality)
        }
        guard let reason = unrest else { return try finish() }
        guard !plan.isBeyondRepair else {
            return schedule.add(.inspect, at: now + .milliseconds(50))
        }
        let waited = now.since(probe.healed)
        guard now.since(max(probe.healed, probe.transferred)) < Limits.convergence,
            waited < Limits.convergenceWithSnapshots
        else {
            throw Violation(
                "\(waited.nanoseconds / 1_000_000_000) s after everything was healed, " + reason)
        }
        schedule.add(.inspect, at: now + .milliseconds(50))
    }

    /// How late leases may end while all is well: another may be elected once more.
    private var punctuality: Instant.Span {
        Instant.Span(nanoseconds: 2 * election + slack + 1_000_000_000)
    }

    /// Some worlds go on until the short leases have ended, to see that they do.
    private var lingers: Bool {
        var generator = SeededGenerator(seed: seed, name: "linger")
        return generator.once(in: 4)
    }

    /// Nobody can be helped by a machine that was removed and has not heard of it.
    private func leaveStrangers() {
        guard let ids = leaderMembers else { return }
        for caller in callers {
            guard let session = caller.session else { continue }
            let id = nodes[links[session - 1].node].identity.member
            if !ids.contains(id) { hangUp(caller) }
        }
    }

    /// One of the probe's writes is in the log, whether it knows or not.
    private var hasCommitted: Bool {
        probe.first > 0
            && history.operations[(probe.first - 1)...].contains { operation in
                operation.client == plan.clients + 1 && operation.position != nil
            }
    }

    /// The longest time after which a member that hears of no leader stands for election.
    private var election: UInt64 { plan.settings.election.nanoseconds * 2 }

    /// Writes through any member until one write is committed; who does not answer in time is left
    /// for another.
    private func insist() throws(Violation) {
        if leader != nil, memberWithDiskAlarm != nil { probe.alarmed = now }
        let allowed = election * (Limits.electionsToCommit + probe.extraElections) + slack
        let start = max(probe.healed, probe.transferred, probe.alarmed)
        guard now.since(start).nanoseconds < allowed || plan.isBeyondRepair else {
            throw Violation(
                "no write was committed within \(Limits.electionsToCommit) elections after "
                    + "everything was healed")
        }
        let caller = callers[plan.clients + 1]
        if probe.operation != nil {
            guard now.since(probe.asked).nanoseconds > election / 2 else { return }
        }
        // Who did not answer, or refused, is left for another.
        hangUp(caller)
        let ids = leaderMembers ?? nodes.filter(\.isUp).map(\.identity.member)
        // Beyond repair, all may be down.
        guard !ids.isEmpty else { return }
        let id = faultChance.pick(ids)
        if caller.session == nil { connect(caller, to: Int(id.rawValue) - 1) }
        probe.asked = now
        probe.operation = ask(
            .put(PutRequest(key: Array("probe".utf8), value: Array("\(now)".utf8))), caller)
        if probe.first == 0 { probe.first = probe.operation! }
    }

    /// What even a cluster without an election needs for a write where everything takes long: a dozen
    /// times to a disk and back, and over the network.
    private var slack: UInt64 {
        12 * (plan.disk.log.upperBound.nanoseconds + plan.network.delay.upperBound.nanoseconds)
            + 200_000_000
    }

    /// A member that still knows of a disk alarm.
    private var memberWithDiskAlarm: Node? {
        let ids = leaderMembers ?? []
        return nodes.first { node in
            ids.contains(node.identity.member)
                && node.store?.alarms.contains { $0.kind == .disk } == true
        }
    }

    private var leaderMembers: [MemberID]? {
        let leaders = nodes.filter { $0.isUp && $0.store!.role == .leader }
        return leaders.max { $0.store!.term < $1.store!.term }?.store!.members.map(\.id)
    }

    /// Why the world has not come to rest yet; nil when it has.
    private var unrest: String? {
        guard probe.isCommitted else { return "no write was committed" }
        guard let ids = leaderMembers else { return "there is no leader" }
        for id in ids where !isLost(id) {
            guard Int(id.rawValue) <= nodes.count else { return "m\(id.rawValue) never joined" }
            let node = nodes[Int(id.rawValue) - 1]
            guard let store = node.store else { return "\(node.identity.name) is not up" }
            guard store.health == .sound else {
                return "\(node.identity.name) is \(store.health)"
            }
            guard Int(store.appliedIndex.rawValue) == ledger.count else {
                return "\(node.identity.name) applied \(store.appliedIndex.rawValue) of "
                    + "\(ledger.count) entries"
            }
            // It would do so when it is asked what it has, and be ahead of the ledger.
            guard store.commitIndex <= store.appliedIndex else {
                return "\(node.identity.name) has more to apply"
            }
        }
        if let node = memberWithDiskAlarm { return "\(node.identity.name) has a disk alarm" }
        if lingers, ledger.leases.liveCount(ttl: 6) > 0 { return "short leases have not expired" }
        for caller in callers {
            for stream in caller.open {
                if case .operation(let id, _)? = caller[stream] {
                    return "\(history.name(id)) waits for an answer"
                }
            }
            if let place = laggard(caller) {
                return "client \(caller.index) has undelivered events on stream \(place)"
            }
            if let place = lag(caller) {
                return "watch \(place) of client \(caller.index) has undelivered events"
            }
        }
        return nil
    }

    private func lag(_ caller: Caller) -> Int? {
        caller.watches.indices.first { place in
            let watch = caller.watches[place]
            guard watch.isWanted else { return false }
            guard watch.stream != nil else { return true }
            do throws(Violation) {
                try watch.record.checkComplete(
                    through: ledger.model.revision, ledger.model)
                return false
            } catch {
                return true
            }
        }
    }

    /// At rest: the members must be equal, to each other and to the model.
    private func finish() throws(Violation) {
        isOver = true
        probe.rest = now.since(probe.healed)
        for id in leaderMembers ?? [] where !isLost(id) {
            let node = nodes[Int(id.rawValue) - 1]
            try ledger.stands(
                at: node.store!.appliedIndex.rawValue, digest: node.store!.digest, member: id)
            try readAll(node)
            try carryOutAgain(node)
        }
        try restore()
        trace.note(.end, now, (ledger.model.revision.magnitude, UInt64(ledger.count))) {
            "converged at revision \(ledger.model.revision), entry \(ledger.count)"
        }
        sumUp()
    }

    /// Some worlds end with a backup that is restored.
    private func restore() throws(Violation) {
        var generator = SeededGenerator(seed: seed, name: "backup")
        let ids = (leaderMembers ?? []).filter { !isLost($0) }
        guard generator.once(in: 4), !ids.isEmpty else { return }
        let node = nodes[Int(generator.pick(ids).rawValue) - 1]
        // A damaged state is not backed up; that is told instead.
        guard !node.engine.isRotten else { return }
        try restoreElsewhere(from: node)
    }

    /// Everything that a member has, without asking the others.
    func readAll(_ node: Node) throws(Violation) {
        let request = RangeRequest(key: [0], rangeEnd: [0], serializable: true)
        let pairs = ledger.model.range(request, at: ledger.model.revision)
        let reply = try ask(node, alone: .range(request))
        guard case .success(reply) = pairs else {
            throw Violation(
                "\(node.identity.name) has the wrong pairs: \(reply) instead of "
                    + "\(pairs)")
        }
        let look = TreeRequest(path: [0x2F], recursive: true, serializable: true)
        guard case .tree(let tree) = try ask(node, alone: .tree(look)),
            let due = ledger.tree.look(look, at: ledger.tree.index),
            tree.isSame(as: due, after: ledger.tree.since(ledger.tree.index, now))
        else { throw Violation("\(node.identity.name) has the wrong tree") }
    }

    /// What a member answers from what it has.
    private func ask(_ node: Node, alone request: Request) throws(Violation) -> Reply {
        let session = ClientConnectionID(rawValue: .max)
        if plan.hasAccess {
            step(node, .opened(session, streamCredit: 1 << 20, connectionCredit: 1 << 20))
            step(node, .identified(session, .certificate(name: AccessModel.root)))
        }
        node.store!.request(
            connection: session, stream: 1, method: UInt32(request.method.rawValue),
            deadline: nil, body: request.tagged(0).span, at: node.clock.instant(at: now))
        node.store!.endTurn(at: node.clock.instant(at: now))
        var effects = Effects()
        swap(&effects, &node.store!.effects)
        for job in effects.log { _ = node.queue(job) }
        for job in effects.state { _ = node.queue(job) }
        guard let frame = effects.frames.first(where: { $0.connection == session }),
            frame.type == .response,
            let reply = Reply(request.method, Array(effects.bytes[frame.body]).span)
        else { throw Violation("\(node.identity.name) does not answer at the end") }
        return reply
    }

    private func sumUp() {
        isOver = true
        statistics.entries = ledger.count
        statistics.leadersElected = electionChecker.count
        statistics.leasesExpired = ledger.leases.expired
        statistics.locksHeld = ledger.locks.count
        statistics.treeChanges = ledger.tree.index - TreeModel.first
        for node in nodes where node.isUp { statistics.logSyncs += node.log.syncs }
    }
}
