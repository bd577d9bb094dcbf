import Base
import MVCC
import Raft
import Store
import Wire

// Members at work: each event is a step, steps end in a turn, and a turn's effects are performed. This
// is the shell of martlet-store, with the schedule in place of a loop.
extension World {
    func addNode(_ index: Int, _ members: [Member]) {
        let identity = Store::Identity(
            cluster: World.cluster, member: MemberID(rawValue: UInt64(index + 1)),
            name: "m\(index + 1)", version: "0", birth: UInt64(index + 1) << 32)
        var settings = plan.settings
        if plan.faults.startsOld, index < plan.members { settings.supportedVersion = .first }
        nodes.append(
            Node(
                index: index, identity: identity, settings: settings, members: members,
                disk: plan.disk, drifts: plan.faults.odds(of: .clockDrift) > 0))
        progress.append(Progress())
    }

    func start(_ index: Int) throws(Violation) {
        let node = nodes[index]
        do throws(Node.Refusal) {
            if !isHealed, readError.strike() { throw .unreadable }
            try node.start(at: now, startupFaults(of: node), &nodeChance)
        } catch {
            return try staysDown(node, error)
        }
        progress[index] = Progress()
        trace.note(.start, now, (UInt64(index), node.store!.appliedIndex.rawValue)) {
            "> restart \(index + 1) life \(node.life) applied "
                + "\(node.store!.appliedIndex.rawValue) term \(node.store!.term.rawValue)"
                + (node.store!.health == .sound ? "" : ", \(node.store!.health)")
        }
        planTurn(node)
    }

    /// The node if it is in this life and awake; frozen ones get the event later.
    func awake(_ index: Int, _ life: UInt64, _ scheduled: SimulationEvent) -> Node? {
        let node = nodes[index]
        guard node.isUp, node.life == life else { return nil }
        guard node.isFrozen else { return node }
        node.postponed.append(scheduled)
        return nil
    }

    func step(_ node: Node, _ event: Store::Event) {
        node.store!.step(event, at: node.clock.instant(at: now))
        planTurn(node)
    }

    /// The turn ends a little later, so that more may come in before.
    func planTurn(_ node: Node) {
        guard !node.turnPlanned else { return }
        node.turnPlanned = true
        let wait = Instant.Span.microseconds(nodeChance.below(40))
        schedule.add(.turn(node: node.index, life: node.life), at: now + wait)
    }

    func tick(_ index: Int, _ life: UInt64, _ number: UInt64) throws(Violation) {
        guard let node = awake(index, life, .tick(node: index, life: life, number: number)),
            node.tick.number == number
        else { return }
        trace.note(.tick, now, (UInt64(index), number)) { "> tick \(index + 1)" }
        node.tick.at = .zero
        step(node, .tick)
        node.idleTicks += 1
        guard node.idleTicks < Limits.idleTicks else {
            throw Violation("m\(index + 1) repeatedly requests ticks in the past")
        }
    }

    // MARK: The end of a turn

    func turn(_ index: Int, _ life: UInt64) throws(Violation) {
        guard let node = awake(index, life, .turn(node: index, life: life)) else { return }
        node.turnPlanned = false
        node.heard = 0
        node.store!.process.wallClock = node.clock.wall(at: now)
        node.measureSpace()
        node.store!.endTurn(at: node.clock.instant(at: now))
        var effects = Effects()
        swap(&effects, &node.store!.effects)
        let seen = node.store!.turnSummary()
        try check(node, seen, effects)
        try checkAlarm(of: node)
        try perform(effects, node)
        let heldUp = heldUp(by: effects)
        effects.clear()
        if node.isUp {
            swap(&effects, &node.store!.effects)
            armTick(node, seen.deadline)
            if seen.wantsTurn { planTurn(node) }
            for session in heldUp { step(node, .heldUp(session)) }
        }
    }

    /// Connections that take nothing more until the client has paid for what it was sent.
    private func heldUp(by effects: Effects) -> [ClientConnectionID] {
        effects.frames.filter { frame in
            frame.type == .stream && frame.connection.rawValue <= UInt64(links.count)
                && frame.body.count % 5 == 0
        }.map(\.connection)
    }

    private func check(
        _ node: Node, _ seen: Store.TurnSummary, _ effects: Effects
    ) throws(Violation) {
        for entry in effects.applied {
            try ledger.applied(entry, by: node.identity.name, &history, at: now)
            trace.note(.apply, now, (UInt64(node.index), entry.index.rawValue)) {
                "  \(node.index + 1): commits \(TraceFormatter.entry(entry))"
            }
        }
        try progress[node.index].check(
            commit: seen.commit, applied: seen.applied, node.identity.name)
        try ledger.stands(
            at: seen.applied.rawValue, digest: seen.digest, member: node.identity.member)
        if seen.role == .leader,
            try electionChecker.recordLeader(node.identity.member, life: node.life, term: seen.term)
        {
            trace.note(.lead, now, (UInt64(node.index), seen.term.rawValue)) {
                "  \(node.index + 1): leads term \(seen.term.rawValue)"
            }
            succeeded(node)
        }
    }

    private func perform(_ effects: Effects, _ node: Node) throws(Violation) {
        for job in effects.log where reaches(node) && node.queue(job) { workOnLog(node) }
        for job in effects.state where reaches(node) && node.queue(job) { workOnState(node) }
        for message in effects.messages where reaches(node) {
            try send(message, effects.bytes, from: node)
        }
        for frame in effects.frames where frame.connection != World.watchman && reaches(node) {
            send(frame, effects.bytes)
        }
        for job in effects.scrub { scrub(job, node) }
        for dismissal in effects.peerRejections { dismiss(dismissal) }
        guard node.isUp else { return }
        if let words = effects.halted { return takeBack(node, words) }
        if effects.removed { retire(node) }
    }

    /// False once power is gone, which may fail before any effect.
    private func reaches(_ node: Node) -> Bool {
        guard node.isUp else { return false }
        guard !isHealed else { return true }
        effects += 1
        guard effects == crashAt else { return true }
        crash(node)
        schedule.add(
            .restart(node: node.index), at: now + faultChance.around(plan.faults.downtime))
        return false
    }

    private func armTick(_ node: Node, _ deadline: Instant) {
        guard let wanted = node.clock.moment(of: deadline) else { return }
        if wanted > now { node.idleTicks = 0 }
        guard node.tick.at == .zero || wanted < node.tick.at else { return }
        let lateness = Instant.Span.microseconds(nodeChance.below(1_500))
        node.tick.number += 1
        node.tick.at = max(wanted, now) + lateness
        schedule.add(
            .tick(node: node.index, life: node.life, number: node.tick.number), at: node.tick.at)
    }

    // MARK: Crashes

    func crash(_ node: Node) {
        guard node.isUp else { return }
        statistics.crashes += 1
        trace.note(.crash, now, (UInt64(node.index), node.life)) { "> crash \(node.index + 1)" }
        dropSessions(of: node)
        statistics.logSyncs += node.log.syncs
        let losses = node.log.losses
        node.log.tearsWrites = !hasLostMember
        node.crash(forgets: node.log.mayForget && mayHurt(node), &diskChance)
        if node.log.losses > losses { hurt(node) }
        for other in nodes where other.isUp { planLoss(of: node, at: other) }
    }

    /// The other members see their connections break, sooner or later.
    private func planLoss(of node: Node, at other: Node) {
        guard faultChance.coin() else { return }
        step(other, .peerLost(node.identity.member))
    }

    func restart(_ index: Int) throws(Violation) {
        guard !nodes[index].isUp, !nodes[index].isRetired else { return }
        guard !isTooOld(nodes[index]) else {
            return takeBack(nodes[index], "refuses data of a newer version")
        }
        try start(index)
    }

    /// Who lost its data is told that it must not come back, and stays away.
    private func dismiss(_ dismissal: PeerRejection) {
        let node = nodes[Int(dismissal.member.rawValue) - 1]
        if dismissal.code == .identityLost, node.isUp, node.isLost { retire(node) }
    }

    private func retire(_ node: Node) {
        trace.note(.crash, now, (UInt64(node.index), 0)) { "  \(node.index + 1): was removed" }
        dropSessions(of: node)
        node.crash(&diskChance)
        node.isRetired = true
    }
}
