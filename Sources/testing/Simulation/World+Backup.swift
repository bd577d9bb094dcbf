import Base
import MVCC
import Raft
import Store
import WAL
import Wire

// The whole cluster once more, from a backup of one member: a new one founded on it must have
// everything, and live.
extension World {
    private static let reader = ClientConnectionID(rawValue: .max - 1)
    private static let credit = 64 << 20
    private static let turnsInASecond = 200
    /// Turns, for an answer that nobody has asked to be slow.
    private static let answerTurns = 10 * turnsInASecond

    func restoreElsewhere(from node: Node) throws(Violation) {
        let (head, boxes) = try backUp(node)
        let tables = MemoryTables()
        for box in boxes {
            do throws(SnapshotCodec.Fault) {
                try SnapshotCodec.restore(chunk: box.span, into: tables)
            } catch {
                throw Violation("a backup of \(node.identity.name) has an invalid part: \(error)")
            }
        }
        var state = Store::Replay(cluster: World.cluster, tables: tables)
        guard state.mark == Mark(index: head.index, term: head.term), state.digest == head.digest,
            state.revision.rawValue == head.revision
        else {
            throw Violation("a backup of \(node.identity.name) does not match its header")
        }
        let founder = founder(of: World.cluster + 1, &state, tables, head)
        do throws(Node.Refusal) {
            try founder.start(at: now, Node.StartupFaults(), &nodeChance)
        } catch {
            throw Violation("a restored member does not start: \(error)")
        }
        try readAll(founder)
        try live(founder)
        statistics.restorations += 1
    }

    /// What the operator's tools make of a member's files while it is down: its log, carried out on its
    /// state, must end where the cluster stood.
    func carryOutAgain(_ node: Node) throws(Violation) {
        guard let slots = node.slots.value, !node.engine.isDoubted, !node.engine.isRotten else {
            return
        }
        let tables = node.engine.durable
        let recovery = WAL.recover(
            identity: node.walIdentity, segmentBytes: node.segmentBytes,
            segments: node.log.segments, knownDurable: slots.durableGroup,
            covered: MVCC(tables: tables).mark.index
        ) { node.log.contents(of: $0) }
        // Others give a damaged member what it lacks; until then its tools refuse it.
        guard case .ready(_, let records, _) = recovery else { return }
        var state = Store::Replay(cluster: World.cluster, tables: tables)
        guard let rest = Store::Replay.following(state.mark, in: records) else {
            throw Violation("there is a gap between the log and state of \(node.identity.name)")
        }
        // What nobody has committed yet may follow.
        let due = ledger.count - Int(state.mark.index)
        for record in rest.prefix(due) { state.apply(record) }
        try ledger.stands(
            at: state.mark.index, digest: state.digest, member: node.identity.member)
        statistics.replays += 1
    }

    /// A member of a new cluster, alone, with this state.
    private func founder(
        of cluster: UInt64, _ state: inout Store::Replay, _ tables: MemoryTables, _ head: BackupHead
    ) -> Node {
        let members = [member(0)]
        state.change { state in
            state.membership = encodedMembership(members, cluster: cluster)
            state.renewLeases()
        }
        state.freeze().write(into: tables)
        let identity = Store::Identity(
            cluster: cluster, member: members[0].id, name: "restored", version: "0")
        var settings = plan.settings
        settings.supportedVersion = .newest
        let founder = Node(
            index: 0, identity: identity, settings: settings, members: members,
            disk: plan.disk)
        founder.engine = StateEngine(tables, chunk: plan.disk.snapshotChunk)
        founder.slots.save(
            Slots(
                hardState: HardState(term: Term(rawValue: head.term), vote: nil), durableGroup: 0))
        return founder
    }

    /// All parts of a backup, with what the first says of them.
    private func backUp(_ node: Node) throws(Violation) -> (head: BackupHead, boxes: [[UInt8]]) {
        var head: BackupHead?
        var boxes: [[UInt8]] = []
        // Some are not to take all of a disk's time.
        let pace: UInt64 = nodeChance.coin() ? 0 : 1_000_000
        let request = BackupRequest(bytesPerSecond: pace, serializable: true)
        let paced = pace == 0 ? 0 : World.credit / Int(pace) * World.turnsInASecond
        let answer = try alone(node, .backup, request.encoded, turns: World.answerTurns + paced) {
            part in
            guard let part = try? BackupResponse(decoding: part.span) else { return }
            head = head ?? part.head
            boxes.append(part.records)
        }
        guard let head, let answer = try? BackupResponse(decoding: answer.span),
            answer.parts == UInt64(boxes.count)
        else { throw Violation("a backup of \(node.identity.name) lacks parts") }
        return (head, boxes)
    }

    /// It elects itself and takes a write, which comes after all that was restored.
    private func live(_ founder: Node) throws(Violation) {
        let request = PutRequest(key: Array("restored".utf8), value: [1])
        let answer = try alone(founder, .put, request.encoded) { _ in }
        guard let reply = Reply(.put, answer.span), reply.revision > ledger.model.revision else {
            throw Violation("a restored cluster gives a write an old revision")
        }
    }

    /// Asks a member that hears of nobody else any more, and does its work at once: the bytes of the
    /// answer, after the parts that came before it.
    private func alone(
        _ node: Node, _ method: Wire::Method, _ body: [UInt8], turns: Int = answerTurns,
        part: ([UInt8]) -> Void
    ) throws(Violation) -> [UInt8] {
        var time = node.clock.instant(at: now)
        var isAsked = false
        node.store!.step(
            .opened(World.reader, streamCredit: World.credit, connectionCredit: World.credit),
            at: time)
        node.store!.step(
            .identified(World.reader, .certificate(name: AccessModel.root)), at: time)
        for _ in 0..<turns {
            time = time + .milliseconds(UInt64(1_000 / World.turnsInASecond))
            node.store!.step(.tick, at: time)
            if !isAsked, method == .backup || node.store!.role == .leader {
                isAsked = true
                node.store!.request(
                    connection: World.reader, stream: 1, method: UInt32(method.rawValue),
                    deadline: nil, body: body.span, at: time)
            }
            node.store!.endTurn(at: time)
            var effects = Effects()
            swap(&effects, &node.store!.effects)
            for frame in effects.frames where frame.connection == World.reader {
                let bytes = Array(effects.bytes[frame.body])
                switch frame.type {
                case .stream: part(bytes)
                case .response: return bytes
                default:
                    throw Violation(
                        "\(node.identity.name), alone, refuses \(method): "
                            + "\((try? WireError(decoding: bytes.span)).map { "\($0)" } ?? "")")
                }
            }
            work(node, effects, at: time)
        }
        throw Violation("\(node.identity.name), alone, does not answer \(method)")
    }

    private func work(_ node: Node, _ effects: Effects, at time: Instant) {
        for job in effects.log { _ = node.queue(job) }
        for job in effects.state { _ = node.queue(job) }
        while !node.logJobs.isEmpty {
            tell(node, node.finishLogJob(), at: time)
        }
        while !node.stateJobs.isEmpty {
            tell(node, node.finishStateJob(), at: time)
        }
    }

    private func tell(_ node: Node, _ outcome: Node.Outcome, at time: Instant) {
        guard case .done(let events) = outcome else { return }
        for event in events { node.store!.step(event, at: time) }
    }
}
