internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Linearizable reads: each waits for a round that tells an index at or above every write that was
/// acknowledged before the read came (dissertation, section 6.4), and for the state to reach it.
struct Reads {
    struct Waiting {
        var call: Call
        var body: [UInt8]
    }

    struct Round {
        var id: UInt64
        var started: Instant
        var reads: [Waiting]
        /// Known when the round has ended well.
        var index: LogIndex?
        /// When that was.
        var confirmed: Instant?
        /// Some of its reads were answered in an earlier turn.
        var isBegun = false
    }

    /// Came in since the last round began.
    var collecting: [Waiting] = []
    /// In order of their ids, which are never used twice.
    var rounds: [Round] = []
    var count = 0
    /// Of all that wait.
    var bytes = 0
    var shares = Shares()
    private var lastID: UInt64 = 0

    static let concurrentRounds = 8

    mutating func nextID() -> UInt64 {
        precondition(rounds.count < Reads.concurrentRounds, "rounds under way have their bound")
        lastID += 1
        precondition(rounds.last?.id ?? 0 < lastID, "rounds are numbered in order")
        return lastID
    }

    /// A round has ended well, and the state has come far enough for it.
    func isReady(at applied: LogIndex) -> Bool {
        rounds.contains { ($0.index ?? LogIndex(rawValue: .max)) <= applied }
    }

    /// When a round that got no answer is to be asked again.
    var deadline: Instant {
        let round = rounds.first { $0.index == nil }?.started ?? .never
        let waiting = collecting.lazy.compactMap(\.call.deadline).min() ?? .never
        return min(round + Limits.readRoundTimeout, waiting)
    }
}

extension Store {
    /// Takes a read: at once when it may be old, else with the next round.
    mutating func read(_ call: Call, _ body: Bytes, serializable: Bool) throws(RequestError) {
        precondition(!performing, "requests come between steps")
        guard !serializable else { return try serve(call, body) }
        try checkDiskStall()
        try admit(read: body.count, call.connection)
        reads.add(.init(call: call, body: body.array))
        precondition(reads.bytes >= body.count, "who waits is weighed")
        precondition(reads.count > 0, "who waits is counted")
    }

    mutating func startReads() {
        reads.checkInvariants()
        precondition(!performing, "Raft is not asked while it is being answered")
        guard !reads.collecting.isEmpty, reads.rounds.count < Reads.concurrentRounds,
            raft.leader != nil
        else { return }
        let id = reads.nextID()
        reads.rounds.append(.init(id: id, started: now, reads: reads.collecting))
        reads.collecting.removeAll(keepingCapacity: true)
        raftStep(.read(id: id))
        reads.checkInvariants()
    }

    mutating func readReady(_ id: UInt64, _ index: LogIndex) {
        guard let position = reads.rounds.firstIndex(where: { $0.id == id }) else {
            return CoverageMark.lateRound.mark()
        }
        precondition(reads.rounds[position].started <= now, "time does not go back")
        precondition(reads.rounds[position].index == nil, "a round ends once")
        reads.rounds[position].index = index
        reads.rounds[position].confirmed = now
        if index > appliedIndex { CoverageMark.readAwaitsState.mark() }
        precondition(index > .zero, "a majority has a log")
    }

    /// The round found no leader, or lost it: its reads go into the next.
    mutating func readRefused(_ id: UInt64) {
        guard let position = reads.rounds.firstIndex(where: { $0.id == id }) else { return }
        precondition(reads.rounds[position].index == nil, "what has ended well is not refused")
        reads.collecting = reads.rounds.remove(at: position).reads + reads.collecting
        precondition(reads.collecting.count <= reads.count, "all who wait are counted")
        reads.checkInvariants()
    }

    mutating func serveReads() {
        reads.checkInvariants()
        checkServingInvariants()
        let start = effects.bytes.count
        var position = 0
        while position < reads.rounds.count {
            guard let index = reads.rounds[position].index, index <= appliedIndex else {
                position += 1
                continue
            }
            guard effects.bytes.count - start < Limits.answeredPerTurn else { break }
            var round = reads.rounds.remove(at: position)
            precondition(round.index ?? .zero <= appliedIndex, "the state has come far enough")
            precondition(round.confirmed != nil, "a majority was asked first")
            precondition(!round.reads.isEmpty, "somebody waits for a round")
            if !round.isBegun { noteIfSlow(round) }
            round.isBegun = true
            for (place, read) in round.reads.enumerated() {
                guard effects.bytes.count - start < Limits.answeredPerTurn else {
                    round.reads.removeFirst(place)
                    reads.rounds.insert(round, at: position)
                    break
                }
                if place % PrefetchBatch.limit == 0 { foresee(round.reads[place...]) }
                reads.leave(read)
                metrics.reads.observe(now.since(read.call.arrived))
                worked(read.call.method, read.body.span, isRead: true)
                serveOrRefuse(read)
            }
        }
        reads.checkInvariants()
    }

    /// Asks the memory for what the next reads will look at.
    private func foresee(_ next: ArraySlice<Reads.Waiting>) {
        precondition(!next.isEmpty, "somebody reads next")
        var foresight = mvcc.makePrefetchBatch()
        for read in next.prefix(PrefetchBatch.limit) {
            let body = read.body.span
            mvcc.addKey(body.extracting(FastPath.key(of: body)), to: &foresight)
        }
        mvcc.prefetch(foresight, values: true)
    }

    private mutating func serveOrRefuse(_ read: Reads.Waiting) {
        checkServingInvariants()
        let digest = mvcc.meta.digest.state
        do throws(RequestError) {
            let body = read.body
            // Who stands in a line has been looked at there: see `reviewStreams`.
            if auth.isEnabled, !read.isLockWaiterOrProbe { try authorise(read.call, body.span) }
            try serve(read.call, body.span)
        } catch {
            refuse(read.call.connection, read.call.stream, read.call.method, error)
        }
        precondition(mvcc.meta.digest.state == digest, "a read changes nothing")
    }

    private mutating func serve(_ call: Call, _ body: Bytes) throws(RequestError) {
        checkServingInvariants()
        switch Method(rawValue: Int32(truncatingIfNeeded: call.method)) {
        case .range: try serveRange(call, body)
        case .txn: try serveTransaction(call, body)
        case .leaseTimeToLive: try serveTimeToLive(call, body)
        case .backup: try openBackup(call, body)
        case .leaseList: try serveLeases(call, body)
        case .lock, .campaign, .once: serveLockWaiter(call)
        case .electionLeader: try serveLeader(call, body)
        case .electionObserve: try serveObserver(call, body)
        case .tree: try lookAtTree(call, body)
        case .none where call.connection == .probe: serveProbe(call)
        case .authenticate: try serveAuthenticate(call, body)
        case .userGet: try serveUser(call, body)
        case .userList: try serveUsers(call, body)
        case .roleGet: try serveRole(call, body)
        case .roleList: try serveRoles(call, body)
        case .quotaList: try serveQuotas(call, body)
        case .secretsKeysGet, .secretsKeysAdd, .secretsKeysStatus: try authorizeSecretsKeys(call)
        default: throw .unknownMethod(call.method)
        }
    }

    mutating func expireReads() {
        reads.checkInvariants()
        precondition(!performing, "reads end between steps")
        for round in reads.rounds
        where round.index == nil && now.since(round.started) >= Limits.readRoundTimeout {
            metrics.slowReads += 1
            CoverageMark.roundLost.mark()
            readRefused(round.id)
        }
        guard reads.collecting.contains(where: { ($0.call.deadline ?? .never) <= now }) else {
            return startReads()
        }
        let waiting = reads.collecting
        reads.collecting.removeAll(keepingCapacity: true)
        for read in waiting {
            if read.call.deadline ?? .never > now {
                reads.collecting.append(read)
                continue
            }
            CoverageMark.readTimedOut.mark()
            reads.leave(read)
            reads.checkInvariants()
            refuse(
                read.call.connection, read.call.stream, read.call.method,
                raft.leader == nil ? .noLeader : .deadlineExceeded,
                "read timed out waiting for quorum"
                    + (raft.leader == nil ? ": the cluster has no leader" : ""))
        }
        startReads()
        reads.checkInvariants()
    }
}

/// What reads answer.
extension Store {
    mutating func range(_ call: Call, _ body: Bytes) throws(RequestError) {
        precondition(!performing, "requests come between steps")
        let view = try RangeView(request: body)
        if !view.isPlainGet { _ = try RangeQuery(RangeRequest(request: body)) }
        try read(call, body, serializable: view.serializable)
    }

    private mutating func serveRange(_ call: Call, _ body: Bytes) throws(RequestError) {
        checkServingInvariants()
        let view = try RangeView(request: body)
        if view.isPlainGet { return serveGet(call, body.extracting(view.key)) }
        let request = try RangeRequest(request: body)
        let query = try RangeQuery(request)
        let isQuick = query.isPlain && (isNewest(query) || query.range.isSingle)
        if request.chunked && !request.countOnly || !isQuick {
            return try openRange(call, query, chunked: request.chunked)
        }
        let start = effects.bytes.count
        FastPath.appendHeader(field: 1, header, to: &effects.bytes)
        let summary = try isListing(query) ? appendListing(query) : appendPage(query)
        precondition(effects.bytes.count > start, "an answer has a header")
        if summary.more { FastPath.appendVarintField(field: 3, UInt64(1), to: &effects.bytes) }
        FastPath.appendVarintField(field: 4, UInt64(summary.count), to: &effects.bytes)
        answer(call.connection, call.stream, call.method, from: start)
    }

    /// The answer that a range of one key has, without what other ranges take.
    private mutating func serveGet(_ call: Call, _ key: Bytes) {
        checkServingInvariants()
        let start = effects.bytes.count
        FastPath.appendHeader(field: 1, header, to: &effects.bytes)
        var out: [UInt8] = []
        swap(&out, &effects.bytes)
        let isThere = mvcc.visit(key) { facts, value in
            FastPath.append(key, value, facts, to: &out)
        }
        swap(&out, &effects.bytes)
        precondition(effects.bytes.count > start, "an answer has a header")
        FastPath.appendVarintField(field: 4, UInt64(isThere ? 1 : 0), to: &effects.bytes)
        answer(call.connection, call.stream, call.method, from: start)
    }

    /// Adds pairs as field 2 until the query ends or `Limits.answer` is full.
    private mutating func appendPage(_ query: RangeQuery) throws(RequestError) -> RangeSummary {
        checkServingInvariants()
        var out: [UInt8] = []
        swap(&out, &effects.bytes)
        defer { swap(&out, &effects.bytes) }
        let start = out.count
        var sent = 0
        do throws(MVCC::Failure) {
            return try mvcc.range(query) { key, value, facts in
                guard sent == 0 || out.count - start + key.count + value.count <= Limits.answer
                else {
                    return false
                }
                FastPath.append(key, value, facts, to: &out)
                sent += 1
                return true
            }
        } catch {
            throw RequestError(error)
        }
    }

    /// The same from what is kept of ranges.
    private mutating func appendListing(_ query: RangeQuery) throws(RequestError) -> RangeSummary {
        checkServingInvariants()
        var out: [UInt8] = []
        swap(&out, &effects.bytes)
        defer { swap(&out, &effects.bytes) }
        let end = out.count + Limits.answer
        let most = query.limit > 0 ? query.limit : .max
        var sent = 0
        do throws(MVCC::Failure) {
            let listing = try list(query) { pairs, part in
                let first = part.lowerBound
                let room = pairs.fitting(max(0, end - out.count), from: first)
                let count = min(part.count, most - sent, room)
                precondition(count >= 0, "what is full takes nothing")
                out.append(pairs.fields(first..<first + count))
                sent += count
                return count
            } visit: { key, value, facts in
                guard sent < most,
                    sent == 0 || out.count + key.count + value.count <= end
                else { return false }
                FastPath.append(key, value, facts, to: &out)
                sent += 1
                return true
            }
            precondition(sent <= most, "a limit of pairs is kept")
            var count = sent + listing.left
            if let unknown = listing.unknown {
                let counting = RangeQuery(unknown, countOnly: true)
                count += try mvcc.range(counting) { _, _, _ in true }.count
            }
            precondition((count > sent) == (listing.next != nil), "what is left is there")
            precondition(sent > 0 || count == 0, "the first pair fits in any answer")
            return RangeSummary(
                count: count, more: listing.next != nil, revision: mvcc.revision)
        } catch {
            throw RequestError(error)
        }
    }

    private mutating func serveTransaction(_ call: Call, _ body: Bytes) throws(RequestError) {
        checkServingInvariants()
        let revision = mvcc.meta.revision
        let transaction = try Transaction(TxnRequest(request: body))
        let start = effects.bytes.count
        do throws(MVCC::Failure) {
            let result = try mvcc.transact(transaction)
            TxnResponse(result, header: header).encode(into: &effects.bytes)
        } catch {
            throw RequestError(error)
        }
        precondition(effects.bytes.count > start, "an answer has bytes")
        answer(call.connection, call.stream, call.method, from: start)
        precondition(mvcc.meta.revision == revision, "what writes goes through the log")
    }

    mutating func timeToLive(_ call: Call, _ body: Bytes) throws(RequestError) {
        precondition(!performing, "requests come between steps")
        _ = try LeaseTimeToLiveRequest(request: body)
        try read(call, body, serializable: false)
    }

    private mutating func serveTimeToLive(_ call: Call, _ body: Bytes) throws(RequestError) {
        checkServingInvariants()
        let request = try LeaseTimeToLiveRequest(request: body)
        let lease = LeaseID(rawValue: request.id)
        let life: (remaining: Int64, granted: Int64)
        do throws(MVCC::Failure) {
            life = try mvcc.timeToLive(lease)
        } catch {
            throw RequestError(error)
        }
        precondition(life.granted > 0, "a lease lives for a while")
        precondition(life.remaining >= 0, "time does not go back")
        answer(
            call,
            LeaseTimeToLiveResponse(
                header: header, id: request.id, ttl: life.remaining, grantedTtl: life.granted,
                keys: request.keys ? mvcc.keys(of: lease) : []
            ))
    }
}

extension Reads {
    @inline(__always)
    fileprivate func checkInvariants() {
        precondition(bytes >= 0, "bytes are counted both ways")
        precondition(count >= collecting.count, "all who wait are counted")
        precondition(rounds.count <= Reads.concurrentRounds, "rounds under way have their bound")
    }
}

extension Reads.Waiting {
    /// These have no request to authorize. An empty body alone is a request with default values.
    fileprivate var isLockWaiterOrProbe: Bool {
        switch Method(rawValue: Int32(truncatingIfNeeded: call.method)) {
        case .lock, .campaign, .once, .none: true
        default: false
        }
    }
}
