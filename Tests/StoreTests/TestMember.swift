import Base
import MVCC
import Raft
import Testing
import WAL
import Wire

@testable import Store

/// A member under test. Its disk jobs complete only when the test says so.
final class TestMember {
    struct Frame {
        var session: UInt64
        var type: FrameType
        var stream: UInt32
        var body: [UInt8]
    }

    let id: UInt64
    var store: Store
    var now = Instant(nanoseconds: 1_000_000_000)
    private(set) var frames: [Frame] = []
    var outbox: [(to: UInt64, bytes: [UInt8])] = []
    private(set) var logJobs: [LogJob] = []
    private(set) var stateJobs: [StateJob] = []
    private(set) var passwordJobs: [PasswordJob] = []
    private(set) var audited: [AuditLine] = []
    private(set) var auditSkipped = 0
    /// Pending scrub jobs.
    var scrubs: [ScrubJob] = []
    private var tables = MemoryTables()
    /// The unsent chunks of each snapshot, next chunk last.
    private var snapshots: [UInt64: [[UInt8]]] = [:]
    private var rewound: [UInt64: [[UInt8]]] = [:]
    /// The number of records per snapshot chunk.
    var recordsPerPart = Int.max
    /// Storing a snapshot chunk fails for lack of space.
    var isFull = false
    private(set) var abandoned = 0
    private var building = MemoryTables()
    /// The durable part of the incoming snapshot, and its progress.
    private var kept: (tables: MemoryTables, progress: SnapshotProgress)?
    private(set) var notices: [String] = []
    /// The number of snapshot chunks received.
    private(set) var restoredParts = 0
    /// The number of chunks in the snapshot opened last.
    private(set) var partsOfLast = 0
    private var lastStream: UInt32 = 0
    private(set) var applied: [Entry] = []
    private(set) var dismissals: [PeerRejection] = []
    private(set) var halted: String?
    private(set) var isRemoved = false
    /// Storing a snapshot chunk fails with a generic error.
    var isDiskFull = false
    private(set) var refusedRestores = 0
    private(set) var checkpoints = 0

    /// - Parameter life: distinguishes restarts of the same member.
    init(
        _ id: UInt64 = 1, of members: [UInt64] = [1], settings: Store::Settings = .init(),
        birth: UInt64 = 0, life: UInt64 = 0
    ) {
        self.id = id
        var state = MVCC(tables: tables)
        state.membership = encodedMembership(
            members.map {
                Member(
                    id: MemberID($0), name: "m\($0)", peerAddress: "p\($0)",
                    clientAddresses: ["c\($0)"])
            }, cluster: 7)
        state.freeze().write(into: tables)
        let identity = Store::Identity(
            cluster: 7, member: MemberID(id), name: "m\(id)", version: "1.2.3",
            birth: birth)
        let journal = WAL(identity: WAL.Identity(cluster: 7, member: id))
        store = Store(
            identity: identity, settings: settings,
            recovered: Recovered(
                wal: journal, records: [], hardState: HardState(term: .zero, vote: nil),
                tables: tables),
            incarnation: id << 32 + life << 16, seed: id, now: now)
        store.reportsAppliedEntries = true
        open(1)
    }

    /// The same member after a restart, with all applied entries and its vote on disk.
    func restarted(_ settings: Store::Settings) -> TestMember {
        let saved = tables.copy()
        store.mvcc.freeze().write(into: saved)
        let again = TestMember(id, of: [id], settings: settings)
        again.tables = saved
        again.kept = kept
        again.recordsPerPart = recordsPerPart
        again.now = now
        again.store = Store(
            identity: store.identity, settings: settings,
            recovered: Recovered(
                wal: WAL(identity: WAL.Identity(cluster: 7, member: id)), records: [],
                hardState: store.raft.hardState, tables: saved),
            incarnation: store.proposals.origin &+ (1 << 16), seed: id, now: now)
        again.store.reportsAppliedEntries = true
        again.open(1)
        return again
    }

    func loseKept() { kept = nil }

    // MARK: Time and disk

    func turn() {
        repeat { endTurn() } while store.wantsTurn && !isHurried
    }

    /// Ends only one turn per input, as if new input arrived before the store was done.
    var isHurried = false

    /// One turn, even if the store wants another.
    func endTurn() {
        store.endTurn(at: now)
        let effects = store.effects
        store.effects.clear()
        applied += effects.applied
        dismissals += effects.peerRejections
        notices += effects.notices
        halted = halted ?? effects.halted
        isRemoved = isRemoved || effects.removed
        logJobs += effects.log
        stateJobs += effects.state
        passwordJobs += effects.passwords
        audited += effects.audit
        auditSkipped += effects.auditSkipped
        scrubs += effects.scrub
        for frame in effects.frames {
            frames.append(
                Frame(
                    session: frame.connection.rawValue, type: frame.type, stream: frame.stream,
                    body: Array(effects.bytes[frame.body])))
        }
        for message in effects.messages {
            outbox.append((message.to.rawValue, Array(effects.bytes[message.body])))
        }
    }

    func step(_ event: Store::Event) {
        store.step(event, at: now)
        turn()
    }

    func advance(_ milliseconds: UInt64) {
        now = now + .milliseconds(milliseconds)
        // Like the shell, tick only when the deadline has passed.
        if now >= store.deadline { step(.tick) }
    }

    /// Completes the oldest WAL job; returns false if there is none.
    @discardableResult
    func finishLogJob() -> Bool {
        guard !logJobs.isEmpty else { return false }
        switch logJobs.removeFirst() {
        case .write: step(.logWritten)
        case .save: step(.slotsSaved)
        case .tidy: break
        }
        return true
    }

    /// The checkpoint that was asked for finds no disk space.
    func failCheckpoint() {
        stateJobs.removeFirst()
        step(.checkpointOutOfSpace)
    }

    /// WAL jobs complete, but database jobs do not.
    var isStateSlow = false

    @discardableResult
    func finishStateJob() -> Bool {
        guard !stateJobs.isEmpty, !isStateSlow else { return false }
        if let event = perform(stateJobs.removeFirst()) { step(event) }
        return true
    }

    func finishAll() {
        while finishLogJob() || finishStateJob() || finishPasswordJob() {}
    }

    /// The fake hash is the password with a one-byte prefix.
    @discardableResult
    func finishPasswordJob() -> Bool {
        guard !passwordJobs.isEmpty else { return false }
        switch passwordJobs.removeFirst() {
        case .derive(let job, let password):
            step(.passwordDerived(job: job, verifier: [0x24] + password))
        case .verify(let job, let password, let verifier):
            step(.passwordVerified(job: job, matches: [0x24] + password == verifier))
        }
        return true
    }

    private func perform(_ job: StateJob) -> Store::Event? {
        switch job {
        case .checkpoint(let checkpoint):
            checkpoints += 1
            tables = tables.copy()
            checkpoint.write(into: tables)
            return .checkpointed(tables)
        case .openSnapshot(let transfer, _):
            var cursor: SnapshotCodec.Cursor?
            let records = SnapshotCodec.next(
                from: tables, after: &cursor, limit: MVCC::Limits.snapshotChunk)
            snapshots[transfer] = parts(of: records ?? []).reversed()
            rewound[transfer] = snapshots[transfer]
            partsOfLast = snapshots[transfer]!.count
            let state = MVCC(tables: tables)
            return .snapshot(
                .opened(
                    transfer: transfer, mark: state.mark, membership: state.membership,
                    digest: state.digest))
        case .readSnapshot(let transfer, _):
            let records = snapshots[transfer]?.popLast() ?? []
            let isLast = snapshots[transfer]?.isEmpty ?? true
            return .snapshot(.read(transfer: transfer, records: records, last: isLast))
        case .rewindSnapshot(let transfer):
            snapshots[transfer] = rewound[transfer]
            return nil
        case .closeSnapshot: return nil
        case .beginRestore(let transfer, let identity):
            if identity == nil || kept?.progress.identity != identity { kept = nil }
            building = kept?.tables.copy() ?? MemoryTables()
            return .snapshot(
                .begun(
                    transfer: transfer, chunks: kept?.progress.chunks ?? 0,
                    hash: kept?.progress.hash ?? 0))
        case .restore(let transfer, _, _) where isDiskFull:
            refusedRestores += 1
            return .snapshot(.failed(transfer: transfer))
        case .restore(let transfer, let records, let reached):
            if isFull { return .snapshot(.full(transfer: transfer)) }
            restoredParts += 1
            do {
                try SnapshotCodec.restore(chunk: records.span, into: building)
                if let reached, reached.chunks % 3 == 0 {
                    kept = (building.copy(), reached)
                }
                return .snapshot(.stored(transfer: transfer))
            } catch {
                return .snapshot(.failed(transfer: transfer))
            }
        case .abandonRestore:
            abandoned += 1
            building = MemoryTables()
            kept = nil
            return nil
        case .endRestore(let transfer, let mark, let digest):
            let state = MVCC(tables: building)
            guard state.mark == mark, state.digest == digest else {
                return .snapshot(.failed(transfer: transfer))
            }
            tables = building
            return .snapshot(.restored(transfer: transfer, tables: tables))
        }
    }

    /// Splits at record boundaries: 1 byte table, 4 key length, 4 value length, key, value.
    private func parts(of records: [UInt8]) -> [[UInt8]] {
        var parts: [[UInt8]] = [[]]
        var (start, count) = (0, 0)
        while start < records.count {
            let lengths = [1, 5].map { Int(records.span.little(UInt32.self, at: start + $0)) }
            let end = start + 9 + lengths[0] + lengths[1]
            if count == recordsPerPart {
                parts.append([])
                count = 0
            }
            parts[parts.count - 1] += records[start..<end]
            (start, count) = (end, count + 1)
        }
        return parts
    }
    /// Records in a table of the last checkpoint.
    func count(_ table: Table) -> Int { tables.count(table) }

    // MARK: Clients

    func open(_ session: UInt64, streamCredit: Int = 1 << 20, connectionCredit: Int = 1 << 24) {
        store.step(
            .opened(
                ClientConnectionID(rawValue: session), streamCredit: streamCredit,
                connectionCredit: connectionCredit), at: now)
    }

    /// Sends a request, ends the turn and returns the stream ID.
    @discardableResult
    func sendRequest(
        _ method: Wire::Method, _ body: [UInt8], session: UInt64 = 1,
        within milliseconds: UInt64? = nil
    ) -> UInt32 {
        lastStream += 1
        store.request(
            connection: ClientConnectionID(rawValue: session), stream: lastStream,
            method: UInt32(bitPattern: method.rawValue),
            deadline: milliseconds.map { now + .milliseconds($0) }, body: body.span, at: now)
        turn()
        return lastStream
    }

    @discardableResult
    func put(_ key: String, _ value: String, lease: Int64 = 0) -> UInt32 {
        sendRequest(
            .put, PutRequest(key: Array(key.utf8), value: Array(value.utf8), lease: lease).encoded)
    }

    func credit(_ stream: UInt32, _ bytes: Int, session: UInt64 = 1) {
        step(.credit(ClientConnectionID(rawValue: session), stream: stream, bytes: bytes))
    }

    /// The frames sent on a stream, oldest first.
    func frames(_ stream: UInt32) -> [Frame] { frames.filter { $0.stream == stream } }

    func types(_ stream: UInt32) -> [FrameType] { frames(stream).map(\.type) }

    func code(_ stream: UInt32) throws -> ErrorCode {
        let frame = try #require(frames(stream).last)
        #expect(frame.type == .error)
        return try WireError(decoding: frame.body.span).code
    }

    /// Decodes the last frame of a stream.
    func last<Answer: WireMessage>(
        _ stream: UInt32, as type: Answer.Type = Answer.self
    ) throws -> Answer {
        let frame = try #require(frames(stream).last)
        return try Answer(decoding: frame.body.span)
    }

    /// Makes this member the leader and completes all disk jobs.
    func becomeLeader() {
        for _ in 0..<20 where store.role != .leader {
            advance(100)
            finishAll()
        }
        finishAll()
        #expect(store.role == .leader)
    }

    /// Sends a request, completes all disk jobs and returns the response.
    func answer<Answer: WireMessage>(
        _ method: Wire::Method, _ body: [UInt8], as type: Answer.Type = Answer.self
    ) throws -> Answer {
        let stream = sendRequest(method, body)
        finishAll()
        let frame = try #require(frames(stream).last)
        #expect(frame.type == .response)
        return try Answer(decoding: frame.body.span)
    }

    func get(_ key: String, serializable: Bool = true) throws -> String? {
        let request = RangeRequest(key: Array(key.utf8), serializable: serializable)
        let response: RangeResponse = try answer(.range, request.encoded)
        return response.kvs.first.map { String(decoding: $0.value, as: UTF8.self) }
    }
}

/// Members under test and the network between them.
final class TestCluster {
    var nodes: [TestMember]
    /// Partitioned members, which neither send nor receive messages.
    var partitioned: Set<UInt64> = []
    /// Members whose disk jobs never complete.
    var stalled: Set<UInt64> = []
    /// The milliseconds after which a follower outside the quorum writes deferred entries.
    static let unhurried = Raft::Limits.unhurried.nanoseconds / 1_000_000

    /// With `births`, each member's birth is its ID.
    init(_ count: UInt64, settings: Store::Settings = .init(), births: Bool = false) {
        nodes = (1...count).map {
            TestMember($0, of: Array(1...count), settings: settings, birth: births ? $0 : 0)
        }
    }

    /// Adds a new member that knows these members and learns everything else from the log.
    func addMember(_ id: UInt64, of members: [UInt64], birth: UInt64 = 0) {
        precondition(id == UInt64(nodes.count) + 1)
        let node = TestMember(id, of: members, birth: birth)
        node.now = nodes[0].now
        nodes.append(node)
    }

    /// Restarts a member from its disk.
    func restart(_ id: UInt64) -> TestMember {
        let again = self[id].restarted(self[id].store.settings)
        nodes[Int(id) - 1] = again
        return again
    }

    /// Messages to members that do not exist yet are dropped.
    private func exists(_ id: UInt64) -> Bool { id >= 1 && id <= UInt64(nodes.count) }

    subscript(id: UInt64) -> TestMember { nodes[Int(id) - 1] }

    /// Delivers all queued messages.
    func deliver(copies: Int = 1) {
        for from in nodes {
            let letters = from.outbox
            from.outbox.removeAll()
            for letter in letters
            where !partitioned.contains(from.id) && !partitioned.contains(letter.to)
                && exists(letter.to)
            {
                for _ in 0..<copies {
                    self[letter.to].store.receive(letter.bytes.span, at: self[letter.to].now)
                }
                self[letter.to].turn()
            }
        }
    }

    /// Delivers messages and completes disk jobs until the cluster is idle.
    func settle() {
        for _ in 0..<200 {
            for node in nodes where !stalled.contains(node.id) { node.finishAll() }
            guard nodes.contains(where: { !$0.outbox.isEmpty }) else { return }
            deliver()
        }
    }

    func advance(_ milliseconds: UInt64) {
        for node in nodes { node.advance(milliseconds) }
        settle()
    }

    func elect() -> TestMember {
        for _ in 0..<100 {
            if let leader = leader { return leader }
            advance(50)
        }
        preconditionFailure("nobody leads")
    }

    private var leader: TestMember? {
        nodes.first { $0.store.role == .leader && !partitioned.contains($0.id) }
    }
}
