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
    mutating func askForPlace(_ call: Call, _ body: Bytes) {
        precondition(!performing, "requests come between steps")
        lines.checkInvariants()
        let key = CallKey(session: call.session, stream: call.stream)
        if !proposals.isFull { lines.asking[key] = Lines.Asking(deadline: call.deadline ?? .never) }
        propose(call, body)
        lines.checkInvariants()
    }

    /// Keeps the lines up with the state. Before events are forgotten, and after every turn.
    mutating func followLines() {
        precondition(lines.followed <= mvcc.meta.revision.rawValue, "lines follow the state")
        lines.checkInvariants()
        let newest = mvcc.meta.revision.rawValue
        defer { lines.followed = newest }
        guard lines.followed < newest, !lines.isIdle else { return }
        var lines = Lines()
        swap(&lines, &self.lines)
        defer { swap(&lines, &self.lines) }
        do throws(MVCC::Failure) {
            let from = Revision(rawValue: lines.followed + 1)
            try mvcc.events(from: from, through: mvcc.meta.revision) { event in
                precondition(event.facts.mod >= from, "each event is followed once")
                lines.follow(event)
                return true
            }
        } catch {
            preconditionFailure("events of this turn cannot be compacted yet")
        }
    }

    mutating func tendLines() {
        precondition(!performing, "lines are looked after between steps")
        followLines()
        precondition(lines.followed == mvcc.meta.revision.rawValue, "lines stand as the state does")
        var arrivals: [Lines.Arrival] = []
        swap(&arrivals, &lines.arrivals)
        for arrival in arrivals { place(arrival) }
        for line in lines.takeTouched() { tend(line) }
        precondition(lines.arrivals.isEmpty, "all who arrived have their place")
    }

    private mutating func place(_ arrival: Lines.Arrival) {
        lines.checkInvariants()
        let place = arrival.place
        precondition(place.create > 0, "a place has a revision")
        precondition(place.key.starts(with: place.prefix), "a place is in its line")
        let facts = mvcc.get(place.key.span)?.facts
        if arrival.asking.isCancelled {
            Rare.lockCancelledOnItsWay.mark()
            giveUpPlace(place.key, place.create)
            return refuse(arrival, Refusal(.cancelled, "cancelled by the client"))
        }
        guard facts?.create.rawValue == place.create else {
            Rare.placeLostAtOnce.mark()
            return refuse(arrival, lost(place.key))
        }
        if isFirst(place.key, place.create, in: place.prefix) {
            return grant(arrival.call, arrival.method, place.key, place.create, arrival.kept)
        }
        guard place.mayWait else {
            return refuse(
                arrival,
                Refusal(.notHeld, "another client is ahead of '\(place.key.text)' in the queue"))
        }
        stand(arrival)
    }

    private mutating func stand(_ arrival: Lines.Arrival) {
        lines.checkInvariants()
        guard lines.standing.count < Limits.standing else {
            giveUpPlace(arrival.place.key, arrival.place.create)
            return refuse(
                arrival,
                Refusal(
                    .overloaded,
                    "too many clients waiting for locks on this member: the limit is "
                        + "\(lines.standing.count)"))
        }
        let call = arrival.call
        guard sessions.add(call.stream, to: call.session, .standing) else { return }
        Rare.waitsForLock.mark()
        let line = openLine(arrival.place.prefix)
        precondition(lines.isOpen(line), "somebody waits in it")
        lines.stand(
            call,
            Lines.Standing(
                method: arrival.method, line: line, key: arrival.place.key,
                create: arrival.place.create, deadline: arrival.asking.deadline,
                kept: arrival.kept))
        precondition(lines.standing.count <= Limits.standing, "those who wait have their bound")
        lines.checkInvariants()
    }

    private mutating func openLine(_ prefix: [UInt8]) -> Int {
        lines.checkInvariants()
        if let line = lines.find(prefix) { return line }
        let line = lines.add(prefix)
        precondition(lines.isOpen(line), "a new line is open")
        lines[line].fill(self.line(prefix), at: mvcc.meta.revision.rawValue)
        precondition(lines.find(prefix) == line, "a line is found by its name")
        return line
    }

    private mutating func refuse(_ arrival: Lines.Arrival, _ refusal: Refusal) {
        refuse(arrival.call.session, arrival.call.stream, arrival.method, refusal)
    }

    /// Why a key that stood in line is gone.
    private func lost(_ key: [UInt8]) -> Refusal {
        let name = key.split(separator: Line.slash, omittingEmptySubsequences: false).last ?? []
        let lease = LeaseID(rawValue: Int64(String(decoding: name, as: UTF8.self), radix: 16) ?? 0)
        do throws(MVCC::Failure) {
            _ = try mvcc.timeToLive(lease)
        } catch {
            return Refusal(error)
        }
        return Refusal(.notHeld, "key '\(key.text)' was deleted while it was waiting in the queue")
    }

    private mutating func tend(_ line: Int) {
        lines.checkInvariants()
        precondition(lines.isOpen(line), "only open lines are looked after")
        for call in lines[line].bereft {
            Rare.placeLost.mark()
            guard let standing = lines.standing[call] else { continue }
            end(call, standing, lost(standing.key))
        }
        guard lines.isOpen(line) else { return }
        if let first = lines[line].first { confirm(lines[line].waiting[first.key] ?? []) }
        for call in lines[line].observers { tell(call) }
        lines.checkInvariants()
    }

    /// It is their turn, as far as is known here: makes sure.
    private mutating func confirm(_ calls: [CallKey]) {
        lines.checkInvariants()
        for call in calls {
            guard let standing = lines.standing[call], !standing.isConfirming else { continue }
            lines.standing[call]!.isConfirming = true
            precondition(lines.isOpen(standing.line), "whoever waits stands in a line")
            reads.add(
                .init(
                    call: Call(
                        session: call.session, stream: call.stream, method: standing.method,
                        deadline: nil, arrived: now), body: []))
            precondition(reads.count > 0, "who waits is counted")
        }
    }

    /// A majority said how far the log is, and the state has come there.
    mutating func serveStanding(_ call: Call) {
        lines.checkInvariants()
        checkServingInvariants()
        let key = CallKey(session: call.session, stream: call.stream)
        guard let standing = lines.standing[key] else { return }
        precondition(standing.isConfirming, "somebody was asked")
        lines.standing[key]!.isConfirming = false
        guard lines[standing.line].first?.key == standing.key else {
            return Rare.turnPassed.mark()
        }
        Rare.lockHandedOn.mark()
        _ = lines.leave(key)
        precondition(lines.standing[key] == nil, "whose turn it is waits no more")
        sessions.remove(key.stream, from: key.session)
        grant(key, standing.method, standing.key, standing.create, standing.kept)
    }

    private mutating func grant(
        _ call: CallKey, _ method: UInt32, _ key: [UInt8], _ token: Int64, _ kept: Lines.Kept?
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
    private mutating func end(_ call: CallKey, _ standing: Lines.Standing, _ refusal: Refusal) {
        lines.checkInvariants()
        _ = lines.leave(call)
        sessions.remove(call.stream, from: call.session)
        refuse(call.session, call.stream, standing.method, refusal)
        precondition(lines.standing[call] == nil, "who left waits no more")
        precondition(sessions.stream(call.session, call.stream) == nil, "who left waits no more")
        lines.checkInvariants()
    }

    /// Gives up the place of one who left, unless another call of the same lease waits with it.
    private mutating func giveUpPlace(of standing: Lines.Standing) {
        precondition(standing.create > 0, "a place has a revision")
        lines.checkInvariants()
        if lines.isOpen(standing.line), lines[standing.line].waiting[standing.key] != nil {
            return Rare.placeShared.mark()
        }
        giveUpPlace(standing.key, standing.create)
    }

    /// Deletes a key that nobody waits with any more, unless it has become another's.
    private mutating func giveUpPlace(_ key: [UInt8], _ create: Int64) {
        precondition(!performing, "places are given up between steps")
        precondition(!key.isEmpty && create > 0, "a place has a key and a revision")
        proposeInternally(
            Wire::Method.unlock.number, UnlockRequest(key: key, token: create).encoded)
    }

    /// The caller wants it no more.
    mutating func cancelStanding(_ call: CallKey, _ refusal: Refusal) {
        lines.checkInvariants()
        guard let standing = lines.standing[call] else { return }
        end(call, standing, refusal)
        giveUpPlace(of: standing)
        precondition(lines.standing[call] == nil, "who left waits no more")
        lines.checkInvariants()
    }

    /// The same, while the command is still on its way.
    mutating func cancelAsking(_ call: CallKey) { lines.asking[call]?.isCancelled = true }

    /// The connection is gone. The key stays: the caller may come back, or its lease ends.
    mutating func forgetStanding(_ call: CallKey) { _ = lines.leave(call) }

    mutating func expireStanding() {
        precondition(!performing, "time passes between steps")
        lines.checkInvariants()
        for call in lines.late(at: now) {
            guard let standing = lines.standing[call] else { continue }
            precondition(standing.deadline <= now, "only who is late is sent away")
            end(
                call, standing,
                Refusal(
                    .deadlineExceeded,
                    "timed out waiting for the lock or election; removing '\(standing.key.text)' "
                        + "from the queue")
            )
            giveUpPlace(of: standing)
        }
        precondition(lines.deadline > now, "who is late was told")
        lines.checkInvariants()
    }

    /// The state was replaced: every line is looked at anew.
    mutating func restartLines() {
        lines.checkInvariants()
        lines.followed = mvcc.meta.revision.rawValue
        for line in lines.open {
            Rare.linesRestarted.mark()
            lines[line].fill(self.line(lines[line].prefix), at: mvcc.meta.revision.rawValue)
            lines.touch(line)
        }
        lines.checkInvariants()
        precondition(lines.followed == mvcc.meta.revision.rawValue, "lines stand as the state does")
    }
}

/// Observing.
extension Store {
    mutating func readElection(_ call: Call, _ body: Bytes) throws(Refusal) {
        precondition(!performing, "requests come between steps")
        let name = try ElectionLeaderRequest(request: body).name
        try Request.check(lockName: name, lease: 1)
        try read(call, body, serializable: false)
    }

    mutating func serveLeader(_ call: Call, _ body: Bytes) throws(Refusal) {
        lines.checkInvariants()
        checkServingInvariants()
        let prefix = Store.prefix(of: try ElectionLeaderRequest(request: body).name)
        let known = lines.find(prefix).map { lines[$0].first }
        let first = known ?? line(prefix).first
        answer(
            call,
            ElectionLeaderResponse(
                header: header, leader: first.flatMap { mvcc.get($0.key.span) }.map(KeyValue.init)
            ))
    }

    mutating func serveObserver(_ call: Call, _ body: Bytes) throws(Refusal) {
        lines.checkInvariants()
        checkServingInvariants()
        let request = try ElectionObserveRequest(request: body)
        guard lines.observers.count < Limits.observers else {
            throw Refusal(
                .overloaded,
                "too many election observers on this member: the limit is "
                    + "\(lines.observers.count)")
        }
        guard sessions.add(call.stream, to: call.session, .observer) else { return }
        let line = openLine(Store.prefix(of: request.name))
        lines.observe(
            CallKey(session: call.session, stream: call.stream),
            Lines.Observer(method: call.method, line: line))
        precondition(
            lines.observers.count <= Limits.observers, "those who observe have their bound")
        lines.checkInvariants()
    }

    /// Tells of the present leader, if that is news and there is credit for it.
    private mutating func tell(_ call: CallKey) {
        lines.checkInvariants()
        guard let observer = lines.observers[call] else { return }
        let leader = lines[observer.line].first.flatMap { mvcc.get($0.key.span) }
        let news = leader.map {
            Lines.Observer.Told.leader(
                create: $0.facts.create.rawValue, mod: $0.facts.mod.rawValue)
        }
        guard observer.told != news ?? .nobody else { return }
        let start = effects.bytes.count
        ElectionLeaderResponse(header: header, leader: leader.map(KeyValue.init))
            .encode(into: &effects.bytes)
        let size = effects.bytes.count - start
        precondition(size > 0, "an answer has bytes")
        guard size <= sessions.allowance(call.session, call.stream) else {
            effects.bytes.removeLast(size)
            guard sessions.isWindowOpen(call.session, call.stream) else { return }
            return endObserver(
                call,
                .invalid(
                    "the leader's value exceeds the stream's flow-control window; use a larger "
                        + "window"))
        }
        precondition(lines.isOpen(observer.line), "somebody observes it")
        sessions.spend(size, call.session, call.stream)
        lines.observers[call]!.told = news ?? .nobody
        emit(.stream, call.session, call.stream, observer.method, from: start)
    }

    mutating func endObserver(_ call: CallKey, _ refusal: Refusal) {
        lines.checkInvariants()
        guard let observer = lines.observers[call] else { return }
        lines.look(away: call)
        sessions.remove(call.stream, from: call.session)
        refuse(call.session, call.stream, observer.method, refusal)
        precondition(lines.observers[call] == nil, "who left observes no more")
        precondition(sessions.stream(call.session, call.stream) == nil, "who left observes no more")
        lines.checkInvariants()
    }

    mutating func wakeObserver(_ call: CallKey) {
        precondition(!performing, "credit comes between steps")
        lines.checkInvariants()
        guard let observer = lines.observers[call] else { return }
        precondition(lines.isOpen(observer.line), "somebody observes it")
        lines.touch(observer.line)
    }
}

extension [UInt8] {
    /// For people.
    fileprivate var text: String { String(decoding: prefix(128), as: UTF8.self) }
}
