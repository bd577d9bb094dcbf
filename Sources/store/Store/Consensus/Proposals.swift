internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Writes that were taken here and are not answered yet.
///
/// A batch is `waiting` for a leader, or `sent` in some term. It may be sent again in the same term
/// (the leader drops doubles), and in a later term only when an entry of that term was applied here:
/// then whatever the old term did not commit by then never will.
struct Proposals {
    /// Names the commands of this member's present life.
    let origin: UInt64
    private let inPlace = InPlace()
    var open = Batch()
    /// When the first command of the open batch came.
    var openSince = Instant.zero
    /// In order of their numbers.
    private(set) var batches = Deque<Outgoing>()
    /// How many of them are `waiting`.
    private(set) var waiting = 0
    /// Bytes of those that are `sent`.
    private(set) var underWay = 0
    /// Somebody may wait no more for a command in one of those.
    private var hasForsaken = false
    var waiters = Deque<Waiter>()
    /// Number of the first waiter.
    var base: UInt64 = 1
    var bytes = 0
    var shares = Shares()
    var deadline = Instant.never
    /// What a proposal that is being stepped into Raft is about, should Raft refuse it.
    var refused = false
    var seen = SeenForwards()
    /// Commands answered well since the start.
    var acknowledged: UInt64 = 0

    init(origin: UInt64) { self.origin = origin }

    struct Outgoing {
        var first: UInt64
        var count: UInt32
        var payload: [UInt8]
        var state: State
        /// When its first command came.
        var arrived: Instant
        /// When it was first given to a leader.
        var taken: Instant?

        enum State: Equatable {
            /// → `sent` when there is a leader to take it.
            case waiting
            /// → gone when applied, → `waiting` when certainly lost.
            case sent(Term, at: Instant)
        }
    }

    /// Someone who waits for command number base + position.
    struct Waiter {
        var connection: ClientConnectionID
        var stream: UInt32
        var method: UInt32
        /// `never` when nobody waits any more.
        var deadline: Instant
        /// Bytes of the command.
        var size: UInt32 = 0
        var isGone = false
    }

    var next: UInt64 { base + UInt64(waiters.count) }
    var isFull: Bool {
        waiters.count >= Limits.waitingCommands || bytes + open.bytes.count >= Limits.waitingBytes
    }

    mutating func take(_ method: UInt32, _ body: Bytes, for waiter: Waiter, at now: Instant) {
        precondition(
            waiter.size == 0 && !waiter.isGone, "who comes waits, and was not weighed before")
        if open.count == 0 { openSince = now }
        open.append(method, body)
        var waiter = waiter
        waiter.size = UInt32(body.count)
        waiters.append(waiter)
        if shares.isCounting { shares.add(waiter.connection, body.count) }
        deadline = min(deadline, waiter.deadline)
        precondition(deadline <= waiter.deadline, "nobody's deadline is slept through")
        checkInvariants()
    }

    /// Where the batch stands that begins at `first`.
    func position(of first: UInt64) -> Int? {
        guard let position = position(holding: first), batches[position].first == first else {
            return nil
        }
        return position
    }

    /// Where the batch stands that holds this command.
    private func position(holding number: UInt64) -> Int? {
        var (low, high) = (0, batches.count)
        while low < high {
            let middle = (low + high) / 2
            if batches[middle].first <= number { low = middle + 1 } else { high = middle }
        }
        precondition(low <= batches.count, "the search stays in what is there")
        precondition(low == high, "the search has closed in")
        guard low > 0, number - batches[low - 1].first < UInt64(batches[low - 1].count) else {
            return nil
        }
        return low - 1
    }

    mutating func add(_ batch: Outgoing) {
        precondition(batch.payload.count >= Batch.headerSize, "a batch has its header")
        precondition(batch.first + UInt64(batch.count) <= next, "its commands have numbers")
        precondition(batch.count > 0, "a batch holds commands")
        precondition(batches.last.map { $0.first < batch.first } ?? true, "numbers go up")
        precondition(batch.state == .waiting, "nobody was given it yet")
        bytes += batch.payload.count
        waiting += 1
        batches.append(batch)
        checkInvariants()
    }

    /// Given to the leader of this term.
    mutating func sent(_ position: Int, in term: Term, at now: Instant) {
        precondition(position < batches.count, "it is one of ours")
        precondition(term > .zero, "a leader has a term")
        if batches[position].state == .waiting {
            waiting -= 1
            underWay += batches[position].payload.count
        }
        batches[position].state = .sent(term, at: now)
        if batches[position].taken == nil { batches[position].taken = now }
        checkInvariants()
    }

    /// The leader writes into a batch of its own when that was.
    mutating func stamp(_ position: Int, _ time: Instant, wallClock: UInt64) {
        precondition(batches[position].state == .waiting, "nobody was given it yet")
        BatchHeader.stamp(&batches[position].payload, time, wallClock: wallClock)
        checkInvariants()
    }

    /// What was sent before `term` is certainly lost.
    mutating func revive(before term: Term) {
        checkInvariants()
        guard waiting < batches.count else { return }
        precondition(term > .zero, "there was a term before")
        for position in 0..<batches.count {
            guard case .sent(let sent, _) = batches[position].state, sent < term else { continue }
            CoverageMark.batchLost.mark()
            batches[position].state = .waiting
            waiting += 1
            underWay -= batches[position].payload.count
            hasForsaken = true
        }
        checkInvariants()
    }

    mutating func remove(at position: Int) -> Outgoing {
        checkInvariants()
        precondition(position < batches.count, "the batch is one of ours")
        let batch = batches[position]
        bytes -= batch.payload.count
        if batch.state == .waiting { waiting -= 1 } else { underWay -= batch.payload.count }
        batches.remove(at: position)
        checkInvariants()
        return batch
    }

    /// Removes the batch that begins at `first`; nil when it is not outstanding.
    mutating func finish(_ first: UInt64) -> Outgoing? {
        position(of: first).map { remove(at: $0) }
    }

    /// Drops from the batches that wait what nobody waits for any more: a write whose caller has
    /// given up must not be made much later, over what others have written since.
    mutating func forsake() {
        checkInvariants()
        precondition(waiting > 0, "something waits for a leader")
        guard hasForsaken else { return }
        hasForsaken = false
        var kept = Deque<Outgoing>()
        CoverageMark.commandForsaken.mark()
        (bytes, waiting) = (0, 0)
        for position in 0..<batches.count {
            let batch = batches[position]
            for part in batch.state == .waiting ? awaited(batch) : [batch] {
                bytes += part.payload.count
                if part.state == .waiting { waiting += 1 }
                kept.append(part)
            }
        }
        batches = kept
        checkInvariants()
    }

    /// The commands of a batch that are still waited for, in runs of numbers without a gap.
    private func awaited(_ batch: Outgoing) -> [Outgoing] {
        precondition(batch.state == .waiting, "only what no leader has is taken apart")
        var runs: [Outgoing] = []
        var open = Batch()
        var cursor = BatchCursor()
        var number = batch.first
        func close() {
            guard open.count > 0 else { return }
            let (count, first) = (open.count, number - UInt64(open.count))
            precondition(first >= batch.first && count <= batch.count, "a run is part of its batch")
            let payload = open.close(origin: origin, first: first)
            if count < batch.count { CoverageMark.batchTorn.mark() }
            runs.append(
                Outgoing(
                    first: first, count: count, payload: payload, state: .waiting,
                    arrived: batch.arrived))
        }
        while let command = cursor.next(in: batch.payload.span) {
            if waiter(number) == nil {
                close()
            } else {
                open.append(command.method, batch.payload.span.extracting(command.body))
            }
            number += 1
        }
        precondition(
            number == batch.first + UInt64(batch.count), "every command of the batch was looked at")
        close()
        return runs
    }

    func waiter(_ number: UInt64) -> Waiter? {
        guard number >= base, number < next else { return nil }
        let waiter = waiters[Int(number - base)]
        return waiter.isGone ? nil : waiter
    }

    private func isUnsent(_ number: UInt64) -> Bool {
        precondition(number >= base, "somebody waited for it")
        precondition(number < next, "the number was given out")
        if number >= next - UInt64(open.count) { return true }
        guard waiting > 0, let position = position(holding: number) else { return false }
        return batches[position].state == .waiting
    }

    mutating func leave(_ number: UInt64) {
        checkInvariants()
        precondition(number < next, "the number was given out")
        guard let waiter = waiter(number) else { return }
        if shares.isCounting { shares.remove(waiter.connection, Int(waiter.size)) }
        waiters[Int(number - base)].isGone = true
        hasForsaken = hasForsaken || isUnsent(number)
        while let first = waiters.first, first.isGone {
            waiters.removeFirst()
            base += 1
        }
        checkInvariants()
    }
}

/// Which forwarded batches a leader has proposed in its term.
struct SeenForwards {
    private var term = Term.zero
    private var order = Deque<Key>()
    private var keys: Set<Key> = []

    struct Key: Hashable {
        var origin: UInt64
        var first: UInt64
    }

    func contains(_ key: Key, in term: Term) -> Bool { self.term == term && keys.contains(key) }

    mutating func insert(_ key: Key, in term: Term) {
        precondition(keys.count == order.count, "each batch is remembered once")
        precondition(term >= self.term, "terms never fall")
        if self.term != term {
            self = SeenForwards()
            self.term = term
        }
        keys.insert(key)
        order.append(key)
        if order.count > Limits.rememberedForwards { keys.remove(order.removeFirst()) }
        precondition(keys.count == order.count, "each batch is remembered once")
        precondition(order.count <= Limits.rememberedForwards, "what is remembered has its bound")
    }
}

extension Store {
    /// Takes a write of a client.
    mutating func propose(
        _ method: UInt32, _ body: Bytes, connection session: ClientConnectionID, stream: UInt32,
        deadline: Instant?
    ) {
        precondition(!performing, "requests come between steps")
        precondition(method < InternalMethod.first, "a client has none of the leader's commands")
        do throws(RequestError) {
            try checkVersion(method, body)
            try admit(method, body.count, session)
        } catch {
            lockQueues.proposedRequests[CallKey(session: session, stream: stream)] = nil
            return refuse(session, stream, method, error)
        }
        let latest = now + settings.proposalTimeout
        let waiter = Proposals.Waiter(
            connection: session, stream: stream, method: method,
            deadline: min(deadline ?? latest, latest))
        precondition(waiter.deadline <= latest, "nobody waits longer than is promised")
        if auth.isEnabled, let named = named(method, body, session) {
            proposals.take(InternalMethod.onBehalf, named.span, for: waiter, at: now)
        } else {
            proposals.take(method, body, for: waiter, at: now)
        }
        if proposals.open.bytes.count >= Limits.batch { submitBatch() }
        precondition(proposals.open.bytes.count < Limits.batch, "a full batch is closed at once")
    }

    /// Proposes a command of the leader's own; nobody waits for it. Not before all members know it:
    /// what proposes it will look again.
    mutating func proposeInternally(_ method: UInt32, _ body: [UInt8]) {
        guard let since = ClusterVersion.since(method), versions.cluster >= since else { return }
        var (method, body) = (method, body)
        if auth.isEnabled, method < InternalMethod.first {
            body = OnBehalf.wrapped(method, body.span, user: OnBehalf.member, revision: 0)
            method = InternalMethod.onBehalf
        }
        proposals.take(
            method, body.span,
            for: .init(
                connection: ClientConnectionID(rawValue: 0), stream: 0, method: method,
                deadline: .never),
            at: now)
        precondition(proposals.open.bytes.count > body.count, "the command is in the batch")
        precondition(proposals.open.count > 0, "the command waits for the end of the turn")
    }

    /// Closes the open batch and hands it on.
    mutating func submitBatch() {
        precondition(
            proposals.open.count == 0 || proposals.openSince <= now, "time does not go back")
        precondition(proposals.waiting <= proposals.batches.count, "what waits is kept")
        guard proposals.open.count > 0 else { return }
        let count = proposals.open.count
        let first = proposals.next - UInt64(count)
        precondition(first > 0, "commands are numbered from 1")
        let payload = proposals.open.close(origin: proposals.origin, first: first)
        precondition(proposals.open.count == 0, "what comes now goes into the next batch")
        precondition(payload.count >= Batch.headerSize, "a batch has its header")
        proposals.add(
            .init(
                first: first, count: count, payload: payload, state: .waiting,
                arrived: proposals.openSince))
        // What came before goes first.
        guard proposals.waiting == 1, mayForward(payload.count) else { return }
        submit(at: proposals.batches.count - 1)
    }

    /// Hands every waiting batch to the leader, oldest first.
    mutating func resubmit() {
        precondition(!performing, "Raft is not asked while it is being answered")
        guard raft.leader != nil, proposals.waiting > 0, mayForward(0) else { return }
        proposals.forsake()
        precondition(proposals.waiting <= proposals.batches.count, "what waits is kept")
        for position in 0..<proposals.batches.count
        where proposals.batches[position].state == .waiting {
            guard mayForward(proposals.batches[position].payload.count) else { break }
            submit(at: position)
        }
    }

    /// Another leader is sent only as much as can soon be on its way: all of it is sent again when no
    /// answer comes, and what a slow line cannot take would never arrive. What a slow disk cannot take waits
    /// here, too.
    @inline(__always)
    private func mayForward(_ count: Int) -> Bool {
        precondition(count >= 0, "nothing is the least")
        precondition(proposals.underWay >= 0, "bytes are counted both ways")
        guard writesDue <= now else {
            CoverageMark.writesAwaitDisk.mark()
            return false
        }
        return raft.leader == identity.member || proposals.underWay == 0
            || proposals.underWay + count <= Limits.forwardWindow
    }

    private mutating func submit(at position: Int) {
        precondition(position < proposals.batches.count, "the batch is one of ours")
        guard let leader = raft.leader else { return }
        if leader == identity.member {
            precondition(raft.role == .leader, "who leads knows it")
            // The entry and what is kept here are the same bytes.
            proposals.stamp(position, clusterTime, wallClock: process.wallClock)
            let accepted = propose(stamped: proposals.batches[position].payload)
            guard accepted else { return CoverageMark.leaderRefusesOwnBatch.mark() }
        } else {
            forward(proposals.batches[position].payload, to: leader)
        }
        precondition(
            proposals.batches[position].state == .waiting, "it was given to nobody else meanwhile")
        proposals.sent(position, in: raft.term, at: now)
    }

    /// Gives a payload to Raft; false when Raft refuses it now.
    private mutating func propose(stamped payload: [UInt8]) -> Bool {
        precondition(payload.count >= Batch.headerSize, "a batch has its header")
        precondition(raft.role == .leader, "only leaders stamp")
        proposals.refused = false
        raftStep(.propose(payload))
        return !proposals.refused
    }

    private mutating func forward(_ payload: [UInt8], to leader: MemberID) {
        precondition(payload.count >= Batch.headerSize, "a batch has its header")
        precondition(leader != identity.member, "nobody forwards to themselves")
        precondition(raft.role != .leader, "a leader proposes what it has")
        send(.forwardRequest(ForwardRequest(payload: payload)), to: leader, term: raft.term)
    }

    /// A member hands over its clients' commands.
    mutating func forwarded(_ payload: consuming [UInt8], from member: MemberID, term: Term) {
        precondition(member != identity.member, "a batch is forwarded by another")
        guard let header = BatchHeader(payload.span) else { return }
        let key = SeenForwards.Key(origin: header.origin, first: header.first)
        let leads = raft.role == .leader && raft.term == term
        if leads {
            guard !proposals.seen.contains(key, in: term) else {
                return CoverageMark.forwardedTwice.mark()
            }
            BatchHeader.stamp(&payload, clusterTime, wallClock: process.wallClock)
            if !isOverfull, propose(stamped: payload) {
                precondition(raft.role == .leader && raft.term == term, "only leaders remember")
                return proposals.seen.insert(key, in: term)
            }
        }
        send(
            .forwardRefusal(
                ForwardRefusal(origin: header.origin, first: header.first, count: header.count)),
            to: member, term: term)
    }

    /// The leader of `term` did not take a batch. Another copy of the message may have been taken, so
    /// that only the same leader, which knows, can be asked again in this term; soon, not at once.
    mutating func refused(_ refusal: ForwardRefusal, term: Term) {
        guard refusal.origin == proposals.origin,
            let position = proposals.position(of: refusal.first),
            case .sent(term, _) = proposals.batches[position].state
        else { return }
        precondition(term <= raft.term, "nothing was sent in a term to come")
        CoverageMark.forwardRefused.mark()
        proposals.sent(position, in: term, at: now)
        precondition(
            proposals.batches[position].first == refusal.first, "it is the batch that was refused")
    }

    /// An entry of `term` was applied: what an earlier term has not committed, it never will.
    mutating func reviveLost(before term: Term) {
        proposals.revive(before: term)
    }

    /// The state was replaced: whether batches that were under way are in it, nobody can tell.
    mutating func abandonSent() {
        precondition(mvcc.mark.index == checkpointing.durable, "the state is a new one")
        var position = 0
        while position < proposals.batches.count {
            let batch = proposals.batches[position]
            guard batch.state != .waiting else {
                position += 1
                continue
            }
            CoverageMark.writesInReplacedState.mark()
            for number in batch.first..<(batch.first + UInt64(batch.count)) {
                giveUp(
                    number, .outcomeUnknown,
                    "outcome unknown: this member installed a snapshot while the write was in "
                        + "flight; read the key to check whether it was applied")
            }
            _ = proposals.remove(at: position)
            precondition(
                proposals.position(of: batch.first) == nil, "what was given up is not sent again")
        }
        precondition(
            proposals.waiting == proposals.batches.count, "only what no leader was given is left")
    }

    /// Answers whoever waits for the command with an error, once.
    private mutating func giveUp(_ number: UInt64, _ code: ErrorCode, _ message: String) {
        precondition(number > 0, "commands are numbered from 1")
        precondition(number < proposals.next, "the number was given out")
        if let waiter = proposals.waiter(number), waiter.stream != 0 {
            metrics.failedProposals += 1
            CoverageMark.writeGivenUp.mark()
            refuse(waiter.connection, waiter.stream, waiter.method, code, message)
            lockQueues.proposedRequests[
                CallKey(session: waiter.connection, stream: waiter.stream)] = nil
        }
        refuseKeepAlives(number, code, message)
        proposals.leave(number)
        precondition(proposals.waiter(number) == nil, "who was answered waits no more")
    }

    mutating func expireProposals() {
        precondition(!performing, "callers are told between steps")
        resubmit()
        resendForwards()
        precondition(proposals.waiting <= proposals.batches.count, "what waits is kept")
        guard now >= proposals.deadline else { return }
        var next = Instant.never
        for number in proposals.base..<proposals.next {
            guard let waiter = proposals.waiter(number) else { continue }
            if waiter.deadline > now {
                next = min(next, waiter.deadline)
            } else if waiter.stream != 0 {
                giveUp(
                    number, .deadlineExceeded,
                    "write timed out waiting for quorum; it may still be applied. "
                        + (raft.leader == nil ? "The cluster has no leader." : "Try again."))
            }
        }
        proposals.deadline = next
        precondition(proposals.deadline > now, "who is late was told")
    }

    /// When the oldest of what the leader was sent may be lost.
    var resendDue: Instant {
        guard let leader = raft.leader, leader != identity.member,
            case .sent(raft.term, let sent)? = proposals.batches.first?.state
        else { return .never }
        precondition(sent <= now, "it was sent before")
        return sent + Limits.forwardTimeout
    }

    private mutating func resendForwards() {
        guard let leader = raft.leader, leader != identity.member else { return }
        precondition(raft.role != .leader, "a leader proposes what it has")
        for position in 0..<proposals.batches.count {
            guard case .sent(raft.term, let sent) = proposals.batches[position].state,
                now.since(sent) >= Limits.forwardTimeout
            else { continue }
            precondition(sent <= now, "it was sent before")
            CoverageMark.forwardedAgain.mark()
            proposals.sent(position, in: raft.term, at: now)
            forward(proposals.batches[position].payload, to: leader)
        }
    }
}

extension Proposals {
    @inline(__always)
    private func checkInvariants() {
        precondition(base > 0, "commands are numbered from 1")
        precondition(waiting >= 0 && waiting <= batches.count, "who waits for a leader is kept")
        precondition(bytes >= 0, "bytes are counted both ways")
        precondition(UInt64(open.count) < next, "every command has a number")
    }
}
