internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Sessions of clients, by which a write is carried out once however often it is asked for (section 6.3
/// of the dissertation). All of it lives in the records of `.sessions`, as part of the state:
///
///     1, session              → what a `ClientSession` holds
///     2, session, sequence    → the answer that was given: 0 and a response, or 1 and an Error
///     3, expiry, session      → nothing; the order in which sessions end
///     4                       → how many there are
///
/// A saved error includes its message, so the text is part of the digest. Every message that
/// applying a session's write can produce must be byte-identical in all releases that can share a
/// cluster: those of locks, quotas, the tree and `MVCC.Failure`, and the one for an oversized
/// response. Changing one requires a new cluster version.
struct ClientSession: Equatable {
    var id: Int64
    var ttl: Int64
    /// It ends then by cluster time. It is renewed for a quarter longer than `ttl`, and only when less
    /// than `ttl` is left, so that not every use moves it in the order.
    var expiry = Instant.zero
    /// Answers below this were given up by the client.
    var acknowledged: Int64 = 1
    /// Kept.
    var answers: Int64 = 0
    var bytes: Int64 = 0

    init(id: Int64, ttl: Int64) {
        self.id = id
        self.ttl = ttl
    }

    init(id: Int64, _ record: Bytes) {
        self.init(id: id, ttl: record.little(at: 0))
        expiry = Instant(nanoseconds: record.little(at: 8))
        acknowledged = record.little(at: 16)
        answers = record.little(at: 24)
        bytes = record.little(at: 32)
    }

    var record: [UInt8] {
        var record: [UInt8] = []
        record.append(little: ttl)
        record.append(little: expiry.nanoseconds)
        for number in [acknowledged, answers, bytes] { record.append(little: number) }
        return record
    }

    mutating func renew(at time: Instant) {
        let ttl = Instant.Span.seconds(UInt64(ttl))
        guard expiry < time + ttl else { return }
        expiry = time + ttl + Instant.Span(nanoseconds: ttl.nanoseconds / 4)
        precondition(expiry >= time + ttl, "a session that is used lives on")
    }
}

/// Builds the keys of the `.sessions` table.
private enum SessionRecordKey {
    static let count: [UInt8] = [4]

    static func session(_ id: Int64) -> [UInt8] { key(1, UInt64(bitPattern: id)) }

    static func answer(_ id: Int64, _ sequence: Int64) -> [UInt8] {
        key(2, UInt64(bitPattern: id), UInt64(bitPattern: sequence))
    }

    static func expiry(_ instant: Instant, _ id: Int64) -> [UInt8] {
        key(3, instant.nanoseconds, UInt64(bitPattern: id))
    }

    static func expiry(after instant: Instant) -> [UInt8] { key(3, instant.nanoseconds + 1) }

    private static func key(_ shelf: UInt8, _ parts: UInt64...) -> [UInt8] {
        var key = [shelf]
        for part in parts { key.append(little: part.byteSwapped) }
        precondition(key.count == 1 + 8 * parts.count, "keys sort by their numbers")
        return key
    }

    /// Decodes a key built by `expiry`.
    static func order(_ key: Bytes) -> (expiry: Instant, id: Int64) {
        let expiry: UInt64 = key.little(at: 1)
        let id: Int64 = key.little(at: 9)
        return (Instant(nanoseconds: expiry.byteSwapped), id.byteSwapped)
    }
}

/// What came of a write: its answer, or why it was refused.
private enum Outcome {
    case answer([UInt8])
    case refusal(WireError)

    init(_ record: Bytes) {
        let body = record.extracting(1...)
        guard record[0] == 1 else {
            self = .answer(body.array)
            return
        }
        do throws(MessageFault) {
            self = .refusal(try WireError(decoding: body))
        } catch {
            preconditionFailure("a refusal that was kept no longer parses")
        }
    }

    var record: [UInt8] {
        switch self {
        case .answer(let bytes): [0] + bytes
        case .refusal(let error): [1] + error.encoded
        }
    }

    /// Word that says "not now" frees the number: nothing was done, and it may be asked for again.
    var isFinal: Bool {
        guard case .refusal(let error) = self else { return true }
        return error.code != .overloaded && error.code != .noSpace
    }
}

/// When the next session ends, as far as it is known.
struct SessionClock {
    var next = Instant.never
    /// Sessions were written since `next` was looked up.
    var isStale = true
}

/// Asking.
extension Store {
    /// The write that a ONCE carries; nil when it only renews. Whoever may not do that may not do
    /// this.
    static func wrapped(
        _ body: Bytes
    ) throws(RequestError) -> (method: UInt32, body: [UInt8])? {
        let request = try OnceRequest(request: body)
        return request.method == 0 ? nil : (request.method, request.body)
    }

    mutating func openSession(_ call: Call, _ body: Bytes) throws(RequestError) {
        var request = try SessionOpenRequest(request: body)
        guard Limits.sessionTimeToLive.contains(request.ttl) else {
            throw .invalid(
                "session TTL must be 1 to \(Limits.sessionTimeToLive.upperBound) seconds, not "
                    + "\(request.ttl)")
        }
        guard request.id >= 0 else { throw .invalid("session ID \(request.id) is negative") }
        guard request.id == 0 else { return propose(call, body) }
        request.id = Int64(generator.next() >> 1) | 1
        precondition(request.id > 0, "every session has an id")
        propose(call, request.encoded.span)
    }

    mutating func closeSession(_ call: Call, _ body: Bytes) throws(RequestError) {
        _ = try SessionCloseRequest(request: body)
        propose(call, body)
    }

    mutating func once(_ call: Call, _ body: Bytes) throws(RequestError) {
        var request = try OnceRequest(request: body)
        let isIdle = request.method == 0
        guard isIdle == (request.sequence == 0), !isIdle || request.body.isEmpty else {
            throw .invalid(
                "sequence must be 0 and the body empty if no method is set; otherwise sequence "
                    + "must not be 0")
        }
        guard request.sequence >= 0, request.acknowledgedBelow >= 0,
            isIdle || request.acknowledgedBelow <= request.sequence
        else {
            throw .invalid(
                "invalid acknowledged_below \(request.acknowledgedBelow) for sequence "
                    + "\(request.sequence)")
        }
        guard !isIdle else { return propose(call, body) }
        let inner = request.body
        precondition(request.sequence > 0 && request.method != 0, "every write has a number")
        if let changed = try prepared(request.method, inner.span) { request.body = changed }
        switch Method(rawValue: Int32(truncatingIfNeeded: request.method)) {
        case .lock, .campaign: proposeLock(call, body)
        default: propose(call, request.encoded.span)
        }
    }

    /// Checks the form of a write that is to be carried out once. What it becomes when something is
    /// chosen here; nil for as it is.
    private mutating func prepared(
        _ method: UInt32, _ body: Bytes
    ) throws(RequestError) -> [UInt8]? {
        switch Method(rawValue: Int32(truncatingIfNeeded: method)) {
        case .put: try Request.check(put: body)
        case .deleteRange: try Request.check(delete: body)
        case .txn: _ = try Transaction(TxnRequest(request: body))
        case .compact: try Request.check(compact: body, mvcc)
        case .leaseGrant:
            var request = try LeaseGrantRequest(request: body)
            try Request.check(request)
            guard request.id == 0 else { return nil }
            request.id = Int64(generator.next() >> 1) | 1
            precondition(request.id > 0, "every lease has an id")
            return request.encoded
        case .leaseRevoke: _ = try LeaseRevokeRequest(request: body)
        case .lock: try Request.check(lock: body)
        case .campaign: try Request.check(campaign: body)
        case .unlock: try Request.check(unlock: body)
        case .proclaim: try Request.check(proclaim: body)
        case .resign: try Request.check(resign: body)
        case .tree: break
        default: throw .unsupportedInSession(method)
        }
        return nil
    }
}

extension RequestError {
    /// The error for a method that sessions do not support, with the reason that it needs none.
    static func unsupportedInSession(_ method: UInt32) -> RequestError {
        let why: String? =
            switch Method(rawValue: Int32(truncatingIfNeeded: method)) {
            case .range, .watch, .leaseTimeToLive, .leaseList, .treeWatch, .status, .memberList,
                .memberWatch:
                "it is read-only and safe to retry"
            case .leaseKeepAlive, .leaseKeepAliveMany, .alarms, .quotaSet, .sessionOpen,
                .sessionClose:
                "it is idempotent and safe to retry"
            case .authEnable, .authDisable, .userAdd, .userDelete, .userPassword, .userGrantRole,
                .userRevokeRole, .roleAdd, .roleDelete, .roleGrant, .roleRevoke:
                "user and role changes are idempotent, and a session would store their secrets"
            case .memberAdd, .memberRemove, .memberPromote, .memberUpdate, .memberReplace,
                .moveLeader:
                "membership changes are idempotent; check the member list and retry"
            default: nil
            }
        return .invalid(
            "method \(method) cannot be used in a session" + (why.map { ": \($0)" } ?? ""))
    }
}

/// Carrying out.
extension Store {
    mutating func openSession(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        checkStateInvariants()
        let request = try SessionOpenRequest(request: body)
        try checkOwner(ofSession: request.id)
        if clientSession(request.id) == nil {
            let count = sessionCount
            guard count < Limits.clientSessions else {
                throw RequestError(
                    .overloaded, "too many sessions: the limit is \(count); close unused sessions")
            }
            setSessionCount(count + 1)
            own(session: request.id)
        }
        let old = clientSession(request.id)
        var session = old ?? ClientSession(id: request.id, ttl: request.ttl)
        session.ttl = request.ttl
        session.renew(at: mvcc.clusterTime)
        precondition(
            old.map { $0.expiry <= session.expiry } ?? true, "a session that is used lives on")
        precondition(session.id == request.id, "a session keeps its id")
        keep(session, was: old)
        guard answer else { return }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        SessionOpenResponse(header: header, id: session.id, ttl: session.ttl)
            .encode(into: &effects.bytes)
        effects.checkInvariants()
        checkStateInvariants()
    }

    mutating func closeSession(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        checkStateInvariants()
        let request = try SessionCloseRequest(request: body)
        end(try openedSession(request.id))
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        checkStateInvariants()
        if answer { SessionCloseResponse(header: header).encode(into: &effects.bytes) }
    }

    mutating func once(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        checkStateInvariants()
        let request = try OnceRequest(request: body)
        let old = try openedSession(request.session)
        var session = old
        session.renew(at: mvcc.clusterTime)
        acknowledge(request.acknowledgedBelow, in: &session)
        precondition(session.acknowledged >= old.acknowledged, "what was given up stays so")
        precondition(session.expiry >= old.expiry, "a session that is used lives on")
        defer { keep(session, was: old) }
        guard request.method != 0 else { return reply([], repeated: false, answer) }
        guard request.sequence >= session.acknowledged else {
            CoverageMark.writePassed.mark()
            throw RequestError(
                .sequencePassed,
                "write \(request.sequence) of session \(LeaseID(rawValue: session.id)) was "
                    + "already acknowledged; its response has been discarded")
        }
        let key = SessionRecordKey.answer(session.id, request.sequence)
        if let record = mvcc.record(.sessions, key.span) {
            CoverageMark.writeRepeated.mark()
            return try tell(Outcome(record.span), of: request, repeated: true, answer)
        }
        try checkRoom(session)
        let outcome = outcome(of: request)
        if !outcome.isFinal { CoverageMark.writeNotNow.mark() }
        if outcome.isFinal { keep(outcome, at: key, in: &session) }
        try tell(outcome, of: request, repeated: false, answer)
        checkStateInvariants()
        effects.checkInvariants()
    }

    private func checkRoom(_ session: ClientSession) throws(RequestError) {
        precondition(session.answers >= 0 && session.bytes >= 0, "what is kept is counted")
        guard session.answers < Limits.sessionAnswers, session.bytes < Limits.sessionBytes else {
            throw RequestError(
                .overloaded,
                "session \(LeaseID(rawValue: session.id)) has too many unacknowledged responses "
                    + "(responses: \(session.answers), bytes: \(session.bytes))")
        }
    }

    private mutating func outcome(of request: OnceRequest) -> Outcome {
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        applying.isKept = true
        defer { applying.isKept = false }
        let body = request.body
        do throws(RequestError) {
            try execute(request.method, body.span, answer: true)
        } catch {
            effects.bytes.removeLast(effects.bytes.count - applying.start)
            return .refusal(error.error)
        }
        let answer = Array(effects.bytes[applying.start...])
        effects.bytes.removeLast(answer.count)
        precondition(
            effects.bytes.count == applying.start, "an answer that is kept is sent by its session")
        return .answer(answer)
    }

    private mutating func keep(
        _ outcome: Outcome, at key: [UInt8], in session: inout ClientSession
    ) {
        var record = outcome.record
        if record.count > Limits.sessionAnswer {
            let message =
                "the write was carried out at revision \(mvcc.revision.rawValue), but its answer of "
                + "\(record.count) bytes is over what is kept, \(Limits.sessionAnswer)"
            record = Outcome.refusal(WireError(code: .frameTooLarge, message: message)).record
        }
        precondition(
            !record.isEmpty && record.count <= Limits.sessionAnswer,
            "what is kept keeps to its limit")
        mvcc.setRecord(.sessions, key.span, record)
        session.answers += 1
        session.bytes += Int64(record.count)
        precondition(session.answers <= Limits.sessionAnswers, "answers keep to their limit")
        checkStateInvariants()
    }

    private mutating func tell(
        _ outcome: Outcome, of request: OnceRequest, repeated: Bool, _ answer: Bool
    ) throws(RequestError) {
        precondition(!applying.isKept, "a session is answered by itself")
        switch outcome {
        case .answer(let bytes):
            let body = request.body
            let place = try Store.place(of: request.method, body.span, kept: bytes.span)
            guard let place else { return reply(bytes, repeated: repeated, answer) }
            arrive(at: place, kept: .init(answer: bytes, repeated: repeated))
        case .refusal(let error): throw RequestError(error)
        }
    }

    private mutating func reply(_ bytes: [UInt8], repeated: Bool, _ answer: Bool) {
        guard answer else { return }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        OnceResponse(header: header, answer: bytes, repeated: repeated)
            .encode(into: &effects.bytes)
        effects.checkInvariants()
    }

    /// Forgets the answers below `sequence`.
    private mutating func acknowledge(_ sequence: Int64, in session: inout ClientSession) {
        guard sequence > session.acknowledged else { return }
        forget(session, through: sequence - 1) { bytes in
            session.answers -= 1
            session.bytes -= Int64(bytes)
        }
        session.acknowledged = sequence
        precondition(session.answers >= 0 && session.bytes >= 0, "what is forgotten was kept")
        checkStateInvariants()
    }

    private mutating func forget(
        _ session: ClientSession, through sequence: Int64, _ visit: (Int) -> Void
    ) {
        precondition(sequence >= 0, "writes are counted from one")
        var keys: [[UInt8]] = []
        let from = SessionRecordKey.answer(session.id, 0)
        let to = SessionRecordKey.answer(session.id, sequence) + [0]
        mvcc.scanRecords(.sessions, from: from.span, to: to.span) { key, record in
            keys.append(key.array)
            visit(record.count)
            return true
        }
        for key in keys { mvcc.setRecord(.sessions, key.span, nil) }
    }
}

/// The records.
extension Store {
    private func clientSession(_ id: Int64) -> ClientSession? {
        let key = SessionRecordKey.session(id)
        return mvcc.record(.sessions, key.span).map { ClientSession(id: id, $0.span) }
    }

    private func openedSession(_ id: Int64) throws(RequestError) -> ClientSession {
        try checkOwner(ofSession: id)
        guard let session = clientSession(id) else {
            CoverageMark.sessionEnded.mark()
            throw RequestError(
                .sessionNotFound,
                "session \(LeaseID(rawValue: id)) not found or expired; open a new one")
        }
        precondition(session.id == id, "a session is found under its id")
        precondition(session.acknowledged > 0, "writes are counted from one")
        return session
    }

    private mutating func keep(_ session: ClientSession, was old: ClientSession?) {
        precondition(old.map { $0.id == session.id } ?? true, "a session keeps its id")
        guard session != old else { return }
        let key = SessionRecordKey.session(session.id)
        mvcc.setRecord(.sessions, key.span, session.record)
        guard session.expiry != old?.expiry else { return }
        if let old { forgetExpiry(of: old) }
        let place = SessionRecordKey.expiry(session.expiry, session.id)
        mvcc.setRecord(.sessions, place.span, [])
        sessionClock.isStale = true
        precondition(session.expiry > .zero, "every session ends")
    }

    private mutating func forgetExpiry(of session: ClientSession) {
        let place = SessionRecordKey.expiry(session.expiry, session.id)
        mvcc.setRecord(.sessions, place.span, nil)
        sessionClock.isStale = true
        precondition(sessionClock.isStale, "when the next session ends is looked up anew")
    }

    private mutating func end(_ session: ClientSession) {
        forget(session, through: .max) { _ in }
        forgetExpiry(of: session)
        let key = SessionRecordKey.session(session.id)
        mvcc.setRecord(.sessions, key.span, nil)
        setSessionCount(sessionCount - 1)
        precondition(sessionClock.isStale, "when the next session ends is looked up anew")
        disown(session: session.id)
        checkStateInvariants()
    }

    /// Of a state that lacks what some of their commands did: who comes back is told that it must look.
    mutating func endAllSessions() {
        for (_, id) in endingSessions(by: .never, limit: .max) {
            if let session = clientSession(id) { end(session) }
        }
        precondition(sessionCount == 0, "nobody is left")
    }

    var sessionCount: Int64 {
        let key = SessionRecordKey.count
        return mvcc.record(.sessions, key.span).map { $0.span.little(at: 0) } ?? 0
    }

    private mutating func setSessionCount(_ count: Int64) {
        precondition(count >= 0, "who ends was counted")
        var record: [UInt8] = []
        record.append(little: count)
        precondition(record.count == 8, "a number takes 8 bytes")
        let key = SessionRecordKey.count
        mvcc.setRecord(.sessions, key.span, record)
    }
}

/// Ending those that nobody used: the leader says when to look, the log decides.
extension Store {
    /// Looks up when the next session ends, if that may have changed.
    mutating func windSessionClock() {
        guard sessionClock.isStale else { return }
        sessionClock = SessionClock(
            next: endingSessions(by: .never, limit: 1).first?.expiry ?? .never, isStale: false)
        precondition(!sessionClock.isStale, "the clock is wound")
    }

    private func endingSessions(
        by instant: Instant, limit: Int
    ) -> [(expiry: Instant, id: Int64)] {
        precondition(limit > 0, "somebody is looked up")
        var found: [(expiry: Instant, id: Int64)] = []
        let from = SessionRecordKey.expiry(.zero, 0)
        let to =
            instant == .never ? SessionRecordKey.count : SessionRecordKey.expiry(after: instant)
        mvcc.scanRecords(.sessions, from: from.span, to: to.span) { key, _ in
            found.append(SessionRecordKey.order(key))
            return found.count < limit
        }
        precondition(found.count <= limit, "no more are looked up than were asked for")
        return found
    }

    mutating func expireSessions() {
        checkLeaderInvariants()
        clusterClock.checkInvariants()
        guard raft.role == .leader, !clusterClock.isEndingSessions,
            sessionClock.next <= clusterTime
        else { return }
        var body: [UInt8] = []
        for session in endingSessions(by: clusterTime, limit: Limits.expiringSessions) {
            body.append(little: session.id)
        }
        guard !body.isEmpty else { return }
        precondition(
            body.count <= 8 * Limits.expiringSessions, "a command ends only so many sessions")
        clusterClock.isEndingSessions = true
        proposeInternally(InternalMethod.expireSessions, body)
        checkQueueInvariants()
    }

    /// One that was used by an earlier entry lives on.
    mutating func endSessions(_ body: Bytes) {
        checkStateInvariants()
        clusterClock.checkInvariants()
        if applying.command != nil { clusterClock.isEndingSessions = false }
        for offset in stride(from: 0, to: body.count - 7, by: 8) {
            guard let session = clientSession(body.little(at: offset)),
                session.expiry <= mvcc.clusterTime
            else {
                CoverageMark.sessionSaved.mark()
                continue
            }
            CoverageMark.sessionExpired.mark()
            end(session)
        }
        checkStateInvariants()
    }
}
