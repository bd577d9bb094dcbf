internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Locks and elections as commands. A lock is the folder of keys below its name, and belongs to the
/// oldest; see proto/coordination.proto. What is put and deleted depends on the log alone; who waits
/// for it is known only to the member that was asked (`LockWaiters.swift`).
extension Store {
    /// The key by which a lease stands in line for `name`.
    static func lockKey(of lease: LeaseID, name: [UInt8]) -> [UInt8] {
        let digits = String(UInt64(bitPattern: lease.rawValue), radix: 16)
        return prefix(of: name) + Array(digits.utf8)
    }

    static func prefix(of name: [UInt8]) -> [UInt8] { name + [LockQueue.slash] }

    /// Visits the keys directly below a prefix, in order of key.
    func visitLockKeys(_ prefix: [UInt8], _ visit: (_ key: Bytes, Facts) -> Bool) {
        precondition(prefix.last == LockQueue.slash, "a line is what lies below a name")
        let query = RangeQuery(.prefix(prefix), keysOnly: true, counted: false)
        do throws(MVCC::Failure) {
            _ = try mvcc.range(query) { key, _, facts in
                for place in prefix.count..<key.count where key[place] == LockQueue.slash {
                    return true
                }
                return key.count == prefix.count ? true : visit(key, facts)
            }
        } catch {
            preconditionFailure("the newest revision can be read: \(error)")
        }
    }

    /// The line as the state has it, the oldest first.
    func loadLockQueue(_ prefix: [UInt8]) -> [LockQueue.Entry] {
        precondition(prefix.last == LockQueue.slash, "a line is what lies below a name")
        var places: [LockQueue.Entry] = []
        visitLockKeys(prefix) { key, facts in
            places.append(LockQueue.Entry(create: facts.create.rawValue, key: key.array))
            return true
        }
        return places.sorted { left, right in
            guard left.create == right.create else { return left.create < right.create }
            return left.key.span.compared(to: right.key.span) < 0
        }
    }

    private func isFree(_ prefix: [UInt8]) -> Bool {
        precondition(prefix.last == LockQueue.slash, "a line is what lies below a name")
        var isFree = true
        visitLockKeys(prefix) { _, _ in
            isFree = false
            return false
        }
        return isFree
    }

    func isFirst(_ key: [UInt8], _ create: Int64, in prefix: [UInt8]) -> Bool {
        precondition(key.count > prefix.count, "a place lies below its lock's name")
        precondition(create > 0, "every place has a token")
        if let line = lockQueues.find(prefix) { return lockQueues[line].first?.key == key }
        var isFirst = true
        visitLockKeys(prefix) { other, facts in
            let order = facts.create.rawValue - create
            isFirst = order > 0 || (order == 0 && other.compared(to: key.span) >= 0)
            return isFirst
        }
        return isFirst
    }
}

/// The commands.
extension Store {
    mutating func lock(_ body: Bytes) throws(RequestError) {
        checkStateInvariants()
        let request = try LockRequest(request: body)
        let place = try createLockKey(
            request.name, LeaseID(rawValue: request.lease), value: nil,
            mayWait: !request.noWait)
        precondition(
            !place.key.isEmpty && place.create > 0, "who takes a place has a key and a token")
        guard applying.isKept else { return arrive(at: place) }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        LockResponse(header: header, key: place.key, token: place.create)
            .encode(into: &effects.bytes)
    }

    mutating func campaign(_ body: Bytes) throws(RequestError) {
        checkStateInvariants()
        let request = try CampaignRequest(request: body)
        let place = try createLockKey(
            request.name, LeaseID(rawValue: request.lease), value: request.value,
            mayWait: !request.noWait)
        precondition(
            !place.key.isEmpty && place.create > 0, "who takes a place has a key and a token")
        guard applying.isKept else { return arrive(at: place) }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        CampaignResponse(header: header, key: place.key, token: place.create)
            .encode(into: &effects.bytes)
    }

    /// The place that a LOCK or CAMPAIGN took when it was carried out by a session, from the answer
    /// that was kept; nil for other methods.
    static func place(
        of method: UInt32, _ body: Bytes, kept answer: Bytes
    ) throws(RequestError) -> LockQueues.QueuedKey? {
        switch Wire.Method(rawValue: Int32(truncatingIfNeeded: method)) {
        case .lock:
            let (request, taken) = (
                try LockRequest(request: body), try LockResponse(request: answer)
            )
            return LockQueues.QueuedKey(
                prefix: prefix(of: request.name), key: taken.key, create: taken.token,
                mayWait: !request.noWait)
        case .campaign:
            let (request, taken) = (
                try CampaignRequest(request: body), try CampaignResponse(request: answer)
            )
            return LockQueues.QueuedKey(
                prefix: prefix(of: request.name), key: taken.key, create: taken.token,
                mayWait: !request.noWait)
        default: return nil
        }
    }

    private mutating func createLockKey(
        _ name: [UInt8], _ lease: LeaseID, value: [UInt8]?, mayWait: Bool
    ) throws(RequestError) -> LockQueues.QueuedKey {
        checkStateInvariants()
        let key = Store.lockKey(of: lease, name: name)
        let prefix = Store.prefix(of: name)
        let present = mvcc.get(key.span)
        if present == nil, !mayWait, !isFree(prefix) {
            CoverageMark.lockTaken.mark()
            throw RequestError(.notHeld, "another holds \(quoted(name))")
        }
        if present == nil || present?.facts.lease != lease
            || value ?? present?.value != present?.value
        {
            try put(key, value ?? present?.value ?? [], lease)
        }
        let create = present?.facts.create ?? mvcc.revision
        checkStateInvariants()
        precondition(
            create <= mvcc.revision && create > .zero, "a token is a revision that has been")
        precondition(key.count > prefix.count, "a place lies below its lock's name")
        return LockQueues.QueuedKey(
            prefix: prefix, key: key, create: create.rawValue, mayWait: mayWait)
    }

    /// Who asked is answered when the place is the first of its line.
    mutating func arrive(at place: LockQueues.QueuedKey, kept: LockQueues.SavedResponse? = nil) {
        precondition(!applying.isDeferred, "a command is answered once")
        lockQueues.checkInvariants()
        applying.isDeferred = true
        guard let waiter = applying.waiter, waiter.stream != 0 else { return }
        let call = CallKey(session: waiter.connection, stream: waiter.stream)
        let asking =
            lockQueues.proposedRequests.removeValue(forKey: call)
            ?? LockQueues.ProposedRequest(deadline: .never)
        lockQueues.arrivals.append(
            LockQueues.Arrival(
                call: call, method: waiter.method, request: asking, queuedKey: place,
                savedResponse: kept))
        lockQueues.checkInvariants()
    }

    private mutating func put(
        _ key: [UInt8], _ value: [UInt8], _ lease: LeaseID
    ) throws(RequestError) {
        checkStateInvariants()
        try checkQuota(put: key.span, value: value.count)
        do throws(MVCC::Failure) {
            _ = try mvcc.put(key: key.span, value: value.span, lease: lease)
        } catch {
            throw RequestError(error)
        }
        precondition(mvcc.revision > .zero, "a write has a revision")
        checkStateInvariants()
    }

    mutating func unlock(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        checkStateInvariants()
        let request = try UnlockRequest(request: body)
        try deleteLockKey(request.key, token: request.token)
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        if answer { UnlockResponse(header: header).encode(into: &effects.bytes) }
        checkStateInvariants()
    }

    mutating func resign(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        checkStateInvariants()
        let request = try ResignRequest(request: body)
        try deleteLockKey(request.key, token: request.token)
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        if answer { ResignResponse(header: header).encode(into: &effects.bytes) }
        checkStateInvariants()
    }

    private mutating func deleteLockKey(_ key: [UInt8], token: Int64) throws(RequestError) {
        checkStateInvariants()
        _ = try held(key, token: token)
        do throws(MVCC::Failure) {
            _ = try mvcc.delete(.single(key))
        } catch {
            throw RequestError(error)
        }
        checkStateInvariants()
    }

    mutating func proclaim(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        checkStateInvariants()
        let request = try ProclaimRequest(request: body)
        let place = try held(request.key, token: request.token)
        try put(request.key, request.value, place.facts.lease)
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        if answer { ProclaimResponse(header: header).encode(into: &effects.bytes) }
        checkStateInvariants()
    }

    /// Returns the key's record if it still has this fencing token; 0 matches any token.
    private func held(_ key: [UInt8], token: Int64) throws(RequestError) -> Record {
        guard let place = mvcc.get(key.span) else {
            throw RequestError(
                .notHeld, "the key \(quoted(key)) is not there: it was given back, or ended")
        }
        guard token == 0 || place.facts.create.rawValue == token else {
            CoverageMark.tokenOutdated.mark()
            throw RequestError(
                .notHeld,
                "the key \(quoted(key)) has the token \(place.facts.create.rawValue) now, not "
                    + "\(token)")
        }
        precondition(place.facts.create > .zero, "every key has a token")
        return place
    }

    func quoted(_ name: [UInt8]) -> String {
        "'\(String(decoding: name.prefix(128), as: UTF8.self))'"
    }
}

/// Validation that runs before these requests are proposed.
extension Request {
    static func check(lockName name: [UInt8], lease: Int64) throws(RequestError) {
        guard !name.isEmpty else { throw RequestError(MVCC::Failure.keyEmpty) }
        guard name.count <= Limits.lockName else {
            throw RequestError(
                .keyTooLong,
                "lock or election name is too long: \(name.count) bytes, the limit is "
                    + "\(Limits.lockName)")
        }
        guard lease > 0 else { throw .invalid("a lock needs a lease; grant one first") }
    }

    static func check(lock body: Bytes) throws(RequestError) {
        let request = try LockRequest(request: body)
        try check(lockName: request.name, lease: request.lease)
    }

    static func check(campaign body: Bytes) throws(RequestError) {
        let request = try CampaignRequest(request: body)
        try check(lockName: request.name, lease: request.lease)
        try check(value: request.value)
    }

    static func check(unlock body: Bytes) throws(RequestError) {
        let request = try UnlockRequest(request: body)
        try check(key: request.key.count)
    }

    static func check(resign body: Bytes) throws(RequestError) {
        let request = try ResignRequest(request: body)
        try check(key: request.key.count)
    }

    static func check(proclaim body: Bytes) throws(RequestError) {
        let request = try ProclaimRequest(request: body)
        try check(key: request.key.count)
        try check(value: request.value)
    }

    private static func check(value: [UInt8]) throws(RequestError) {
        guard value.count <= MVCC::Limits.value else {
            throw RequestError(MVCC::Failure.valueTooLarge(limit: MVCC::Limits.value))
        }
    }
}
