internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Who waits for locks and observes elections at this member.
///
/// Nobody is told "you have it" on the word of an old state: when the key before is gone, a majority is
/// asked how far the log is, and the answer is given only if the key stands first in the state up to
/// there. After that only the fencing token can tell.
extension Store {
    /// Takes a LOCK or a CAMPAIGN, whose form is right.
    mutating func proposeLock(_ call: Call, _ body: Bytes) {
        precondition(!performing, "requests come between steps")
        lockQueues.checkInvariants()
        let key = CallKey(session: call.connection, stream: call.stream)
        if !proposals.isFull {
            lockQueues.proposedRequests[key] = LockQueues.ProposedRequest(
                deadline: call.deadline ?? .never)
        }
        propose(call, body)
        lockQueues.checkInvariants()
    }

    /// Keeps the lines up with the state. Before events are forgotten, and after every turn.
    mutating func updateLockQueues() {
        precondition(
            lockQueues.processedRevision <= mvcc.meta.revision.rawValue, "lines follow the state")
        lockQueues.checkInvariants()
        let newest = mvcc.meta.revision.rawValue
        defer { lockQueues.processedRevision = newest }
        guard lockQueues.processedRevision < newest, !lockQueues.isIdle else { return }
        var lines = LockQueues()
        swap(&lines, &self.lockQueues)
        defer { swap(&lines, &self.lockQueues) }
        do throws(MVCC::Failure) {
            let from = Revision(rawValue: lines.processedRevision + 1)
            try mvcc.events(from: from, through: mvcc.meta.revision) { event in
                precondition(event.facts.mod >= from, "each event is followed once")
                lines.process(event)
                return true
            }
        } catch {
            preconditionFailure("events of this turn cannot be compacted yet")
        }
    }

    mutating func processLockQueues() {
        precondition(!performing, "lines are looked after between steps")
        updateLockQueues()
        precondition(
            lockQueues.processedRevision == mvcc.meta.revision.rawValue,
            "lines stand as the state does")
        var arrivals: [LockQueues.Arrival] = []
        swap(&arrivals, &lockQueues.arrivals)
        for arrival in arrivals { place(arrival) }
        for line in lockQueues.takeDirty() { tend(line) }
        precondition(lockQueues.arrivals.isEmpty, "all who arrived have their place")
    }

    private mutating func place(_ arrival: LockQueues.Arrival) {
        lockQueues.checkInvariants()
        let place = arrival.queuedKey
        precondition(place.create > 0, "a place has a revision")
        precondition(place.key.starts(with: place.prefix), "a place is in its line")
        let facts = mvcc.get(place.key.span)?.facts
        if arrival.request.isCancelled {
            CoverageMark.lockCancelledOnItsWay.mark()
            releaseLockKey(place.key, place.create)
            return refuse(arrival, RequestError(.cancelled, "cancelled by the client"))
        }
        guard facts?.create.rawValue == place.create else {
            CoverageMark.placeLostAtOnce.mark()
            return refuse(arrival, lost(place.key))
        }
        if isFirst(place.key, place.create, in: place.prefix) {
            return grant(
                arrival.call, arrival.method, place.key, place.create, arrival.savedResponse)
        }
        guard place.mayWait else {
            return refuse(
                arrival,
                RequestError(
                    .notHeld, "another client is ahead of '\(place.key.text)' in the queue"))
        }
        addLockWaiter(arrival)
    }

    private mutating func addLockWaiter(_ arrival: LockQueues.Arrival) {
        lockQueues.checkInvariants()
        guard lockQueues.waiters.count < Limits.lockWaiters else {
            releaseLockKey(arrival.queuedKey.key, arrival.queuedKey.create)
            return refuse(
                arrival,
                RequestError(
                    .overloaded,
                    "too many clients waiting for locks on this member: the limit is "
                        + "\(lockQueues.waiters.count)"))
        }
        let call = arrival.call
        guard connections.add(call.stream, to: call.session, .lockWaiter) else { return }
        CoverageMark.waitsForLock.mark()
        let line = openLockQueue(arrival.queuedKey.prefix)
        precondition(lockQueues.isOpen(line), "somebody waits in it")
        lockQueues.addWaiter(
            call,
            LockQueues.Waiter(
                method: arrival.method, line: line, key: arrival.queuedKey.key,
                create: arrival.queuedKey.create, deadline: arrival.request.deadline,
                savedResponse: arrival.savedResponse))
        precondition(
            lockQueues.waiters.count <= Limits.lockWaiters, "those who wait have their bound")
        lockQueues.checkInvariants()
    }

    private mutating func openLockQueue(_ prefix: [UInt8]) -> Int {
        lockQueues.checkInvariants()
        if let line = lockQueues.find(prefix) { return line }
        let line = lockQueues.add(prefix)
        precondition(lockQueues.isOpen(line), "a new line is open")
        lockQueues[line].reload(self.loadLockQueue(prefix), at: mvcc.meta.revision.rawValue)
        precondition(lockQueues.find(prefix) == line, "a line is found by its name")
        return line
    }

    private mutating func refuse(_ arrival: LockQueues.Arrival, _ refusal: RequestError) {
        refuse(arrival.call.session, arrival.call.stream, arrival.method, refusal)
    }

    /// Why a key that stood in line is gone.
    private func lost(_ key: [UInt8]) -> RequestError {
        let name =
            key.split(separator: LockQueue.slash, omittingEmptySubsequences: false).last ?? []
        let lease = LeaseID(rawValue: Int64(String(decoding: name, as: UTF8.self), radix: 16) ?? 0)
        do throws(MVCC::Failure) {
            _ = try mvcc.timeToLive(lease)
        } catch {
            return RequestError(error)
        }
        return RequestError(
            .notHeld, "key '\(key.text)' was deleted while it was waiting in the queue")
    }

    private mutating func tend(_ line: Int) {
        lockQueues.checkInvariants()
        precondition(lockQueues.isOpen(line), "only open lines are looked after")
        for call in lockQueues[line].orphaned {
            CoverageMark.placeLost.mark()
            guard let standing = lockQueues.waiters[call] else { continue }
            end(call, standing, lost(standing.key))
        }
        guard lockQueues.isOpen(line) else { return }
        if let first = lockQueues[line].first { confirm(lockQueues[line].waiting[first.key] ?? []) }
        for call in lockQueues[line].observers { tell(call) }
        lockQueues.checkInvariants()
    }

    /// It is their turn, as far as is known here: makes sure.
    private mutating func confirm(_ calls: [CallKey]) {
        lockQueues.checkInvariants()
        for call in calls {
            guard let standing = lockQueues.waiters[call], !standing.isConfirming else { continue }
            lockQueues.waiters[call]!.isConfirming = true
            precondition(lockQueues.isOpen(standing.line), "whoever waits stands in a line")
            reads.add(
                .init(
                    call: Call(
                        connection: call.session, stream: call.stream, method: standing.method,
                        deadline: nil, arrived: now), body: []))
            precondition(reads.count > 0, "who waits is counted")
        }
    }

    /// A majority said how far the log is, and the state has come there.
    mutating func serveLockWaiter(_ call: Call) {
        lockQueues.checkInvariants()
        checkServingInvariants()
        let key = CallKey(session: call.connection, stream: call.stream)
        guard let standing = lockQueues.waiters[key] else { return }
        precondition(standing.isConfirming, "somebody was asked")
        lockQueues.waiters[key]!.isConfirming = false
        guard lockQueues[standing.line].first?.key == standing.key else {
            return CoverageMark.turnPassed.mark()
        }
        CoverageMark.lockHandedOn.mark()
        _ = lockQueues.removeWaiter(key)
        precondition(lockQueues.waiters[key] == nil, "whose turn it is waits no more")
        connections.remove(key.stream, from: key.session)
        grant(key, standing.method, standing.key, standing.create, standing.savedResponse)
    }

    private mutating func grant(
        _ call: CallKey, _ method: UInt32, _ key: [UInt8], _ token: Int64,
        _ kept: LockQueues.SavedResponse?
    ) {
        precondition(!key.isEmpty && token > 0, "a token is the revision of a key")
        let start = effects.bytes.count
        if let kept {
            OnceResponse(header: header, answer: kept.answer, repeated: kept.repeated)
                .encode(into: &effects.bytes)
        } else if method == Wire::Method.lock.number {
            LockResponse(header: header, key: key, token: token).encode(into: &effects.bytes)
        } else {
            CampaignResponse(header: header, key: key, token: token).encode(into: &effects.bytes)
        }
        precondition(effects.bytes.count > start, "an answer has bytes")
        proposals.acknowledged += 1
        answer(call.session, call.stream, method, from: start)
    }
}

/// Leaving.
extension Store {
    private mutating func end(
        _ call: CallKey, _ standing: LockQueues.Waiter, _ refusal: RequestError
    ) {
        lockQueues.checkInvariants()
        _ = lockQueues.removeWaiter(call)
        connections.remove(call.stream, from: call.session)
        refuse(call.session, call.stream, standing.method, refusal)
        precondition(lockQueues.waiters[call] == nil, "who left waits no more")
        precondition(connections.stream(call.session, call.stream) == nil, "who left waits no more")
        lockQueues.checkInvariants()
    }

    /// Gives up the place of one who left, unless another call of the same lease waits with it.
    private mutating func releaseLockKey(of standing: LockQueues.Waiter) {
        precondition(standing.create > 0, "a place has a revision")
        lockQueues.checkInvariants()
        if lockQueues.isOpen(standing.line), lockQueues[standing.line].waiting[standing.key] != nil
        {
            return CoverageMark.placeShared.mark()
        }
        releaseLockKey(standing.key, standing.create)
    }

    /// Deletes a key that nobody waits with any more, unless it has become another's.
    private mutating func releaseLockKey(_ key: [UInt8], _ create: Int64) {
        precondition(!performing, "places are given up between steps")
        precondition(!key.isEmpty && create > 0, "a place has a key and a revision")
        proposeInternally(
            Wire::Method.unlock.number, UnlockRequest(key: key, token: create).encoded)
    }

    /// The caller wants it no more.
    mutating func cancelLockWaiter(_ call: CallKey, _ refusal: RequestError) {
        lockQueues.checkInvariants()
        guard let standing = lockQueues.waiters[call] else { return }
        end(call, standing, refusal)
        releaseLockKey(of: standing)
        precondition(lockQueues.waiters[call] == nil, "who left waits no more")
        lockQueues.checkInvariants()
    }

    /// The same, while the command is still on its way.
    mutating func cancelProposedLock(_ call: CallKey) {
        lockQueues.proposedRequests[call]?.isCancelled = true
    }

    /// The connection is gone. The key stays: the caller may come back, or its lease ends.
    mutating func removeLockWaiter(_ call: CallKey) { _ = lockQueues.removeWaiter(call) }

    mutating func expireLockWaiters() {
        precondition(!performing, "time passes between steps")
        lockQueues.checkInvariants()
        for call in lockQueues.takeExpired(at: now) {
            guard let standing = lockQueues.waiters[call] else { continue }
            precondition(standing.deadline <= now, "only who is late is sent away")
            end(
                call, standing,
                RequestError(
                    .deadlineExceeded,
                    "timed out waiting for the lock or election; removing '\(standing.key.text)' "
                        + "from the queue")
            )
            releaseLockKey(of: standing)
        }
        precondition(lockQueues.deadline > now, "who is late was told")
        lockQueues.checkInvariants()
    }

    /// The state was replaced: every line is looked at anew.
    mutating func rebuildLockQueues() {
        lockQueues.checkInvariants()
        lockQueues.processedRevision = mvcc.meta.revision.rawValue
        for line in lockQueues.open {
            CoverageMark.linesRestarted.mark()
            lockQueues[line].reload(
                self.loadLockQueue(lockQueues[line].prefix), at: mvcc.meta.revision.rawValue)
            lockQueues.markDirty(line)
        }
        lockQueues.checkInvariants()
        precondition(
            lockQueues.processedRevision == mvcc.meta.revision.rawValue,
            "lines stand as the state does")
    }
}

/// Observing.
extension Store {
    mutating func readElection(_ call: Call, _ body: Bytes) throws(RequestError) {
        precondition(!performing, "requests come between steps")
        let name = try ElectionLeaderRequest(request: body).name
        try Request.check(lockName: name, lease: 1)
        try read(call, body, serializable: false)
    }

    mutating func serveLeader(_ call: Call, _ body: Bytes) throws(RequestError) {
        lockQueues.checkInvariants()
        checkServingInvariants()
        let prefix = Store.prefix(of: try ElectionLeaderRequest(request: body).name)
        let known = lockQueues.find(prefix).map { lockQueues[$0].first }
        let first = known ?? loadLockQueue(prefix).first
        answer(
            call,
            ElectionLeaderResponse(
                header: header, leader: first.flatMap { mvcc.get($0.key.span) }.map(KeyValue.init)
            ))
    }

    mutating func serveObserver(_ call: Call, _ body: Bytes) throws(RequestError) {
        lockQueues.checkInvariants()
        checkServingInvariants()
        let request = try ElectionObserveRequest(request: body)
        guard lockQueues.observers.count < Limits.observers else {
            throw RequestError(
                .overloaded,
                "too many election observers on this member: the limit is "
                    + "\(lockQueues.observers.count)")
        }
        guard connections.add(call.stream, to: call.connection, .observer) else { return }
        let line = openLockQueue(Store.prefix(of: request.name))
        lockQueues.observe(
            CallKey(session: call.connection, stream: call.stream),
            LockQueues.Observer(method: call.method, line: line))
        precondition(
            lockQueues.observers.count <= Limits.observers, "those who observe have their bound")
        lockQueues.checkInvariants()
    }

    /// Tells of the present leader, if that is news and there is credit for it.
    private mutating func tell(_ call: CallKey) {
        lockQueues.checkInvariants()
        guard let observer = lockQueues.observers[call] else { return }
        let leader = lockQueues[observer.line].first.flatMap { mvcc.get($0.key.span) }
        let news = leader.map {
            LockQueues.Observer.LastSent.leader(
                create: $0.facts.create.rawValue, mod: $0.facts.mod.rawValue)
        }
        guard observer.lastSent != news ?? .noLeader else { return }
        let start = effects.bytes.count
        ElectionLeaderResponse(header: header, leader: leader.map(KeyValue.init))
            .encode(into: &effects.bytes)
        let size = effects.bytes.count - start
        precondition(size > 0, "an answer has bytes")
        guard size <= connections.allowance(call.session, call.stream) else {
            effects.bytes.removeLast(size)
            guard connections.isWindowOpen(call.session, call.stream) else { return }
            return endObserver(
                call,
                .invalid(
                    "the leader's value exceeds the stream's flow-control window; use a larger "
                        + "window"))
        }
        precondition(lockQueues.isOpen(observer.line), "somebody observes it")
        connections.spend(size, call.session, call.stream)
        lockQueues.observers[call]!.lastSent = news ?? .noLeader
        emit(.stream, call.session, call.stream, observer.method, from: start)
    }

    mutating func endObserver(_ call: CallKey, _ refusal: RequestError) {
        lockQueues.checkInvariants()
        guard let observer = lockQueues.observers[call] else { return }
        lockQueues.removeObserver(call)
        connections.remove(call.stream, from: call.session)
        refuse(call.session, call.stream, observer.method, refusal)
        precondition(lockQueues.observers[call] == nil, "who left observes no more")
        precondition(
            connections.stream(call.session, call.stream) == nil, "who left observes no more")
        lockQueues.checkInvariants()
    }

    mutating func wakeObserver(_ call: CallKey) {
        precondition(!performing, "credit comes between steps")
        lockQueues.checkInvariants()
        guard let observer = lockQueues.observers[call] else { return }
        precondition(lockQueues.isOpen(observer.line), "somebody observes it")
        lockQueues.markDirty(observer.line)
    }
}

extension [UInt8] {
    /// For people.
    fileprivate var text: String { String(decoding: prefix(128), as: UTF8.self) }
}
