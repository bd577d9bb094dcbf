internal import Base
internal import MVCC
internal import Raft
internal import Wire

/// The flight recorder: what the store was given lately, so that it can be seen, or even be done, again.
///
/// It is a ring of blocks. The newest block takes events; when there are too many events or bytes the
/// oldest block goes, and with it the start facts, without which the rest can only be looked at.
/// `Recording.swift` describes the bytes.
struct Recorder {
    private var blocks = Deque<Block>()
    private var closedEvents = 0
    private var closedBytes = 0
    /// The newest block, which events are added to.
    private var open = Block()
    /// The memory of the block that went last, for the next one.
    private var spare: [UInt8] = []
    /// The head and the start facts, while nothing of what followed is lost.
    private var start: [[UInt8]]
    /// The head for a recording without its beginning.
    private let head: [UInt8]
    private let capacity: Int
    /// Time of the event before.
    private var time: UInt64
    private var facts = ProcessFacts()
    /// What is answered in this turn is known to the shell alone.
    var isPrivate = false
    /// Where a dying program finds what is here.
    private var box: CrashDumpBuffers?
    /// Of what the last turn decided.
    private(set) var fingerprint: UInt64 = 0

    struct Block {
        /// How many events came before it.
        var first: UInt64 = 0
        var count = 0
        var bytes: [UInt8] = []
    }

    init(_ facts: StartFacts, capacity: Int, now: Instant) {
        self.capacity = capacity
        time = now.nanoseconds
        head = facts.head(isWhole: false)
        start = capacity > 0 ? facts.blocks : []
        precondition(start.isEmpty || isOn, "who records nothing keeps no beginning")
    }

    var isOn: Bool { capacity > 0 }

    // MARK: The ring

    /// Begins an event of about so many bytes; what follows is added to `open`. False when nothing is
    /// recorded.
    private mutating func begin(_ kind: RecordKind, at now: Instant, size: Int = 32) -> Bool {
        checkInvariants()
        precondition(size > 0, "an event takes room")
        guard isOn, box?.isSealed != true else { return false }
        makeRoom(for: size)
        let pause = now.nanoseconds - min(now.nanoseconds, time)
        open.bytes.append(addingCapacity: 11) { out in
            out.append(kind.rawValue)
            out.append(varint: pause)
        }
        time = max(time, now.nanoseconds)
        open.count += 1
        checkInvariants()
        return true
    }

    private mutating func put(_ word: UInt64) { open.bytes.append(varint: word) }

    private mutating func makeRoom(for size: Int) {
        let isFull =
            open.count >= Limits.recordedEvents / 16
            || open.count > 0 && open.bytes.count + size > Limits.recordedBlock
        let mustTurn = isFull || open.bytes.isEmpty
        if mustTurn { turnPage() }
        var isChanged = mustTurn
        while !blocks.isEmpty, byteCount + size > capacity || count >= Limits.recordedEvents {
            let oldest = blocks.removeFirst()
            precondition(oldest.count > 0 && oldest.count <= closedEvents, "a block holds events")
            precondition(oldest.bytes.count <= closedBytes, "a block holds bytes")
            closedEvents -= oldest.count
            closedBytes -= oldest.bytes.count
            spare = oldest.bytes
            start = []
            isChanged = true
        }
        if isChanged { showAll() }
        precondition(blocks.isEmpty || count < Limits.recordedEvents, "the oldest events go")
        checkInvariants()
    }

    private mutating func turnPage() {
        checkInvariants()
        let first = open.first + UInt64(open.count)
        if open.count > 0 {
            closedEvents += open.count
            closedBytes += open.bytes.count
            blocks.append(open)
        }
        open = Block(first: first)
        swap(&open.bytes, &spare)
        open.bytes.removeAll(keepingCapacity: true)
        open.bytes.append(BlockKind.events.rawValue)
        open.bytes.append(little: first)
        open.bytes.append(little: time)
        precondition(open.count == 0 && !open.bytes.isEmpty, "a new block has its head")
        checkInvariants()
    }

    /// Forgets all events and the start facts.
    mutating func discard() {
        checkInvariants()
        blocks.removeAll()
        (closedEvents, closedBytes) = (0, 0)
        open = Block(first: open.first + UInt64(open.count))
        (spare, start) = ([], [])
        precondition(count == 0 && byteCount == 0, "nothing is left")
        showAll()
    }

    /// From now on a dying program finds everything in there: payloads of blocks, in order.
    mutating func attach(_ box: CrashDumpBuffers) {
        self.box = box
        showAll()
    }

    private func showAll() {
        checkInvariants()
        guard let box else { return }
        box.clear()
        if start.isEmpty { box.register(head) }
        for piece in start { box.register(piece) }
        for position in 0..<blocks.count { box.register(blocks[position].bytes) }
        box.register(last: open.bytes)
    }

    /// The newest event is whole.
    private func showOpen() { box?.register(last: open.bytes) }

    /// The recording as it stands: pieces that make the file one after the other.
    var pieces: [[UInt8]] {
        var pieces = [Recording.magic]
        if start.isEmpty {
            pieces.append(Recording.framed(head))
        } else {
            pieces += start.map(Recording.framed)
        }
        for position in 0..<blocks.count { pieces.append(Recording.framed(blocks[position].bytes)) }
        if open.count > 0 { pieces.append(Recording.framed(open.bytes)) }
        pieces.append(Recording.framed([BlockKind.end.rawValue]))
        return pieces
    }

    var count: Int { closedEvents + open.count }
    var byteCount: Int { closedBytes + open.bytes.count }
    var isWhole: Bool { !start.isEmpty }
}

// MARK: - What is written

extension Recorder {
    mutating func note(_ event: Event, at now: Instant) {
        precondition(isOn || open.count == 0, "who records nothing keeps nothing")
        defer { showOpen() }
        switch event {
        case .tick: _ = begin(.tick, at: now)
        case .opened(let session, let stream, let connection):
            note(.opened, at: now, session.rawValue, UInt64(stream), UInt64(connection))
        case .closed(let session): note(.closed, at: now, session.rawValue)
        case .credit(let session, let stream, let bytes):
            note(.credit, at: now, session.rawValue, UInt64(stream), UInt64(bytes))
        case .heldUp(let session): note(.heldUp, at: now, session.rawValue)
        case .cancelled(let session, let stream):
            note(.cancelled, at: now, session.rawValue, UInt64(stream))
        case .peerLost(let member):
            if begin(.peerLost, at: now) { open.bytes.append(little: member.rawValue) }
        case .logWritten: _ = begin(.logWritten, at: now)
        case .slotsSaved: _ = begin(.slotsSaved, at: now)
        case .checkpointed: _ = begin(.checkpointed, at: now)
        case .logOutOfSpace: _ = begin(.logOutOfSpace, at: now)
        case .checkpointOutOfSpace: _ = begin(.checkpointOutOfSpace, at: now)
        case .snapshot(let event): note(event, at: now)
        case .scrubbed(let found, _):
            guard begin(.scrubbed, at: now) else { return }
            put(UInt64(clamping: found.damaged))
            open.bytes.append(counted: Array(found.message.utf8).span)
        case .stateDamaged(let words):
            guard begin(.stateDamaged, at: now) else { return }
            open.bytes.append(counted: Array(words.utf8).span)
        case .retiring: _ = begin(.retiring, at: now)
        case .identified(let session, let caller): note(session, caller, at: now)
        case .passwordDerived(let job, let verifier):
            guard begin(.passwordDerived, at: now) else { return }
            put(job)
            open.bytes.append(counted: verifier.span)
        case .passwordVerified(let job, let matches):
            note(.passwordVerified, at: now, job, matches ? 1 : 0)
        }
    }

    private mutating func note(_ session: ClientConnectionID, _ caller: Caller, at now: Instant) {
        guard begin(.identified, at: now) else { return }
        put(session.rawValue)
        switch caller {
        case .anonymous: put(0)
        case .unix(let uid): put(UInt64(uid) + 2)
        case .certificate(let name):
            put(1)
            open.bytes.append(counted: Array(name.utf8).span)
        }
        precondition(open.count > 0, "the event is in the newest block")
        checkInvariants()
    }

    private mutating func note(_ kind: RecordKind, at now: Instant, _ words: UInt64...) {
        precondition(isOn || open.count == 0, "who records nothing keeps nothing")
        guard begin(kind, at: now) else { return }
        for word in words { put(word) }
    }

    private mutating func note(_ event: SnapshotEvent, at now: Instant) {
        precondition(isOn || open.count == 0, "who records nothing keeps nothing")
        switch event {
        case .opened(let transfer, let mark, let membership, let digest):
            guard begin(.snapshotOpened, at: now, size: membership.count + 64) else { return }
            put(transfer)
            put(mark.index)
            put(mark.term)
            open.bytes.append(little: digest)
            open.bytes.append(counted: membership.span)
        case .read(let transfer, let records, let last):
            guard begin(.snapshotRead, at: now, size: records.count + 32) else { return }
            put(transfer)
            open.bytes.append(last ? 1 : 0)
            open.bytes.append(counted: records.span)
        case .begun(let transfer, let chunks, let hash):
            note(.snapshotBegun, at: now, transfer, chunks, hash)
        case .stored(let transfer): note(.snapshotStored, at: now, transfer)
        case .restored(let transfer, _): note(.snapshotRestored, at: now, transfer)
        case .failed(let transfer): note(.snapshotFailed, at: now, transfer)
        case .full(let transfer): note(.snapshotFull, at: now, transfer)
        }
    }

    mutating func note(request call: Call, _ body: Bytes, at now: Instant) {
        precondition(isOn || open.count == 0, "who records nothing keeps nothing")
        defer { showOpen() }
        guard Recorder.isSecret(call.method) else { return note(call, body, now) }
        if let concealed = Recorder.concealed(call.method, body) {
            return note(call, concealed.span, now)
        }
        guard begin(.secret, at: now) else { return }
        open.bytes.append(addingCapacity: 20) { $0.append(call) }
        put(UInt64(body.count))
    }

    private mutating func note(_ call: Call, _ body: Bytes, _ now: Instant) {
        guard begin(.request, at: now, size: body.count + 64) else { return }
        open.bytes.append(addingCapacity: 40 + body.count) { out in
            out.append(call)
            out.append(varint: call.deadline.map { $0.since(now).nanoseconds &+ 1 } ?? 0)
            out.append(varint: UInt64(body.count))
            out.append(body)
        }
        precondition(open.bytes.count > body.count, "the request is in the newest block")
        checkInvariants()
    }

    mutating func note(message: Bytes, at now: Instant) {
        defer { showOpen() }
        guard begin(.message, at: now, size: message.count + 32) else { return }
        open.bytes.append(counted: message)
        precondition(open.bytes.count > message.count, "the message is in the newest block")
        checkInvariants()
    }

    mutating func note(probe stream: UInt32, deadline: Instant, at now: Instant) {
        defer { showOpen() }
        note(.probe, at: now, UInt64(stream), deadline.since(now).nanoseconds)
    }

    /// What the shell looked up, if it is new; a status may tell of it.
    mutating func note(_ found: ProcessFacts, at now: Instant) {
        guard found != facts, begin(.facts, at: now) else { return }
        defer { showOpen() }
        facts = found
        open.bytes.append(addingCapacity: 56) { out in
            out.append(little: found.diskBytes)
            out.append(little: found.residentBytes)
            out.append(little: found.started.nanoseconds)
            out.append(little: found.wallClock)
            out.append(little: found.stateBytes)
            out.append(little: found.fileBytes)
            out.append(little: found.freeBytes)
        }
        precondition(open.count > 0, "the event is in the newest block")
        checkInvariants()
    }

    mutating func noteTurn(
        _ effects: Effects, applied: LogIndex, term: Term, digest: UInt64, at now: Instant
    ) {
        guard isOn else { return }
        defer { showOpen() }
        precondition(applied.rawValue <= Limits.farthest, "the log has its bound")
        fingerprint = effects.fingerprint(isPrivate: isPrivate)
        isPrivate = false
        guard begin(.turn, at: now) else { return }
        open.bytes.append(little: fingerprint)
        put(applied.rawValue)
        put(term.rawValue)
        open.bytes.append(little: digest)
        precondition(open.count > 0, "the event is in the newest block")
        checkInvariants()
    }

    /// Calls whose bodies hold words that nobody else should know.
    private static func isSecret(_ method: UInt32) -> Bool {
        switch Method(rawValue: Int32(truncatingIfNeeded: method)) {
        case .authenticate, .userAdd, .userPassword: true
        default: false
        }
    }

    /// The request with another password of the same length, which is all that decisions depend on: what
    /// comes of the password itself is an event. Nil when it cannot be told what in it is the password.
    private static func concealed(_ method: UInt32, _ body: Bytes) -> [UInt8]? {
        let request: [UInt8]?
        switch Method(rawValue: Int32(truncatingIfNeeded: method)) {
        case .authenticate:
            var message = try? AuthenticateRequest(decoding: body)
            message?.password.conceal()
            request = message?.encoded
        case .userAdd:
            var message = try? UserAddRequest(decoding: body)
            message?.password.conceal()
            request = message?.encoded
        case .userPassword:
            var message = try? UserPasswordRequest(decoding: body)
            message?.password.conceal()
            request = message?.encoded
        default: return nil
        }
        return request?.count == body.count ? request : nil
    }
}

extension OutputSpan<UInt8> {
    /// 20 bytes at most.
    @inline(__always)
    fileprivate mutating func append(_ call: Call) {
        append(varint: call.connection.rawValue)
        append(varint: UInt64(call.stream))
        append(varint: UInt64(call.method))
    }
}

extension String {
    fileprivate mutating func conceal() { self = String(repeating: "*", count: utf8.count) }
}

extension Effects {
    /// The same for the same decisions, whoever made them. Where the log's bytes lie on the disk is not
    /// in it; nor, when the turn is private, are the bodies of its answers.
    func fingerprint(isPrivate: Bool) -> UInt64 {
        // Of large ranges the beginning will do: there are many bytes, and the lengths are in it.
        var sum = isPrivate ? 0 : Hash64.of(bytes.span.extracting(first: Limits.fingerprinted))
        func fold(_ word: UInt64) {
            sum = (sum ^ word) &* 0x9E37_79B9_7F4A_7C15
            sum ^= sum >> 29
        }
        for frame in frames {
            fold(frame.connection.rawValue)
            fold(UInt64(frame.type.rawValue) << 32 | UInt64(frame.stream))
            if !isPrivate { fold(UInt64(frame.body.count)) }
        }
        for message in messages {
            fold(message.to.rawValue)
            fold(message.lane == .bulk ? 1 : 0)
        }
        for job in log {
            // What is tidied depends on how the log is cut into files.
            if let kind = job.kind { fold(kind) }
        }
        for job in state { fold(job.kind) }
        fold(UInt64(frames.count) << 32 | UInt64(messages.count))
        fold(
            (membershipChanged ? 1 : 0) | (leaderChanged ? 2 : 0) | (removed ? 4 : 0)
                | (healthChanged ? 8 : 0))
        return sum
    }
}

extension LogJob {
    fileprivate var kind: UInt64? {
        switch self {
        case .write: 1
        case .tidy: nil
        case .save(let slots): 2 &+ slots.hardState.term.rawValue &* 4
        }
    }
}

extension StateJob {
    fileprivate var kind: UInt64 {
        switch self {
        case .checkpoint: 1
        case .openSnapshot(let transfer, _): 2 &+ transfer &* 8
        case .readSnapshot(let transfer, _): 3 &+ transfer &* 8
        case .closeSnapshot(let transfer): 4 &+ transfer &* 8
        case .beginRestore(let transfer, _): 5 &+ transfer &* 8
        case .restore(let transfer, let records, _):
            6 &+ transfer &* 8 &+ UInt64(records.count) << 32
        case .endRestore(let transfer, _, let digest): 7 &+ transfer &* 8 ^ digest
        case .abandonRestore(let transfer): 8 &+ transfer &* 8
        case .rewindSnapshot(let transfer): 9 &+ transfer &* 8
        }
    }
}

extension Recorder {
    @inline(__always)
    private func checkInvariants() {
        precondition(closedEvents >= 0 && closedBytes >= 0, "events are counted both ways")
        precondition(!blocks.isEmpty || closedEvents == 0, "only blocks hold events")
        precondition(open.count == 0 || !open.bytes.isEmpty, "an event takes room")
    }
}
