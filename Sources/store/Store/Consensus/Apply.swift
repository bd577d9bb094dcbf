internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Committed entries on their way to the state.
struct Backlog {
    private var entries = Deque<Entry>()
    /// Of all payloads together.
    private(set) var bytes = 0

    var first: Entry? { entries.first }

    mutating func append(_ more: [Entry]) {
        checkInvariants()
        for entry in more {
            bytes += entry.size
            entries.append(entry)
        }
        checkInvariants()
    }

    mutating func removeFirst() -> Entry {
        checkInvariants()
        precondition(!entries.isEmpty, "something is left to be applied")
        let entry = entries.removeFirst()
        bytes -= entry.size
        checkInvariants()
        return entry
    }

    mutating func removeAll() {
        entries.removeAll()
        bytes = 0
        checkInvariants()
    }

    /// What holds between any two changes.
    private func checkInvariants() {
        precondition(bytes >= 0, "no entry gives back more than it took")
        precondition(entries.isEmpty == (bytes == 0), "every entry has a size")
    }
}

extension Store {
    /// Something is committed and can be carried out. While a checkpoint is due, nothing beyond the
    /// durable log: a checkpoint must not hold what a crash could still take from the log.
    @inline(__always)
    var mayApply: Bool {
        guard !transfers.isInstalling, !isHalted, repair.isSound, let entry = backlog.first else {
            return false
        }
        return !checkpointing.isDue || entry.index <= persistence.durable
    }

    /// Carries out what is committed, up to what one turn has room for.
    mutating func applyBacklog() {
        checkLogInvariants()
        let from = mvcc.meta.mark.index
        var bytes = 0
        while mayApply, bytes < Limits.appliedPerTurn, let next = backlog.first {
            if case .commands(let payload) = next.body, let what = unknownPart(of: payload.span) {
                halt(at: next.index, what)
                break
            }
            let entry = backlog.removeFirst()
            precondition(entry.index <= raft.commitIndex, "only what is committed is applied")
            if case .commands(let payload) = entry.body { bytes += payload.count }
            apply(entry)
        }
        if mvcc.meta.mark.index != from { raftStep(.applied(upTo: appliedIndex)) }
        precondition(mvcc.meta.mark.index >= from, "the state never goes back")
        checkLogInvariants()
        checkStateInvariants()
    }

    mutating func apply(_ entry: Entry) {
        checkStateInvariants()
        precondition(applying.command == nil, "commands are carried out one after the other")
        precondition(
            entry.index.rawValue == mvcc.meta.mark.index + 1,
            "entries are applied in order, each once: \(entry.index) after \(mvcc.meta.mark)")
        switch entry.body {
        case .empty: reviveLost(before: entry.term)
        case .commands(let payload):
            applying.term = entry.term
            apply(payload, at: entry.index)
        case .membership(let membership) where entry.index.rawValue == 1:
            reviveLost(before: entry.term)
            found(membership)
        case .membership(let membership): apply(membership, at: entry.index)
        }
        mvcc.applied(Mark(index: entry.index.rawValue, term: entry.term.rawValue))
        stages.left(entry.index)
        if reportsAppliedEntries { effects.applied.append(entry) }
        precondition(mvcc.meta.mark.index == entry.index.rawValue, "the state says how far it is")
    }

    /// Who joins later began with the members of its day; here it learns of the first ones, none of
    /// whom was removed by that.
    private mutating func found(_ membership: Membership) {
        precondition(mvcc.meta.mark.index == 0, "founders stand at the beginning")
        precondition(!membership.voters.isEmpty, "somebody founds")
        precondition(!membership.members.isEmpty, "somebody founds a cluster")
        mvcc.membership = MembershipMessage(membership, cluster: identity.cluster).encoded
        effects.membershipChanged = true
        precondition(!mvcc.membership.isEmpty, "the state knows the members")
        checkStateInvariants()
    }

    private mutating func apply(_ membership: Membership, at index: LogIndex) {
        precondition(index.rawValue > 1, "the first entry founds the cluster")
        let before = MembershipMessage.raft(decoding: mvcc.membership)
        mvcc.membership = MembershipMessage(membership, cluster: identity.cluster).encoded
        effects.membershipChanged = true
        rememberRemoved(from: before, to: membership, at: index)
        administrationApplied(membership, after: before, at: index)
        precondition(!mvcc.membership.isEmpty, "the state knows the members")
        checkStateInvariants()
    }

    private mutating func apply(_ payload: [UInt8], at index: LogIndex) {
        precondition(index.rawValue == mvcc.meta.mark.index + 1, "entries are applied in order")
        let bytes = payload.span
        guard let header = BatchHeader(bytes) else {
            preconditionFailure("a committed batch is shorter than its header")
        }
        clusterClock.observe(header.clusterTime, at: now)
        mvcc.begin(clusterTime: header.clusterTime)
        mvcc.lend(payload)
        let own = header.origin == proposals.origin && finishOwn(header, at: index)
        var cursor = BatchCursor()
        var ahead = cursor
        var number = header.first
        while let command = cursor.next(in: bytes) {
            if (number - header.first) % UInt64(PrefetchBatch.limit) == 0 {
                foresee(&ahead, in: bytes)
            }
            let waiter = own ? proposals.waiter(number) : nil
            applying.command = own ? number : nil
            if own && waiter == nil { CoverageMark.forsakenCarriedOut.mark() }
            apply(command.method, bytes.extracting(command.body), for: waiter)
            if own { proposals.leave(number) }
            number &+= 1
        }
        applying.command = nil
        precondition(
            !own || number == header.first + UInt64(header.count),
            "a batch holds as many commands as it says")
        throughput.note(Int(header.count), at: now)
        if !quotas.isEmpty { writeQuotas() }
        checkQueueInvariants()
    }

    /// A batch that was taken here has come back; false when it was given up meanwhile.
    @inline(never)
    private mutating func finishOwn(_ header: BatchHeader, at index: LogIndex) -> Bool {
        precondition(header.origin == proposals.origin, "only our own batches are waited for here")
        guard let batch = proposals.finish(header.first) else {
            CoverageMark.givenUpAndCarriedOut.mark()
            return false
        }
        precondition(batch.count == header.count, "a batch comes back as it went")
        timed(batch, at: index)
        return true
    }

    /// Asks the memory for what the next commands will look at.
    private func foresee(_ cursor: inout BatchCursor, in batch: Bytes) {
        var foresight = mvcc.makePrefetchBatch()
        while !foresight.isFull, let command = cursor.next(in: batch) {
            let body = batch.extracting(command.body)
            mvcc.addKey(body.extracting(FastPath.key(of: body)), to: &foresight)
        }
        mvcc.prefetch(foresight, values: false)
    }

    /// Carries out one command and answers whoever waits for it here. What it does to the state
    /// depends on the log alone.
    private mutating func apply(_ method: UInt32, _ body: Bytes, for waiter: Proposals.Waiter?) {
        precondition(!applying.isKept, "no answer is kept between commands")
        applying.waiter = waiter
        applying.start = effects.bytes.count
        applying.isDeferred = false
        let before = mvcc.meta.revision
        do throws(RequestError) {
            let isAwaited = (waiter?.stream ?? 0) != 0
            try carryOut(method, body, answer: isAwaited)
            metrics.carriedOut(Store.plainMethod(method, body))
            worked(method, body, isRead: false)
            proposals.acknowledged += isAwaited ? 1 : 0
            precondition(mvcc.meta.revision >= before, "revisions never fall")
        } catch {
            precondition(
                applying.start <= effects.bytes.count, "who is refused loses only their own answer")
            precondition(mvcc.meta.revision == before, "who is refused has changed nothing")
            effects.bytes.removeLast(effects.bytes.count - applying.start)
            guard let waiter, waiter.stream != 0 else { return }
            audit(applied: method, body, waiter.connection, error.error.code)
            return refuse(waiter, error)
        }
        if !quotas.isEmpty {
            let command = method == InternalMethod.onBehalf ? OnBehalf(body) : nil
            account(since: before, by: command?.user)
        }
        guard let waiter, waiter.stream != 0 else { return }
        audit(applied: method, body, waiter.connection, .none)
        if !applying.isDeferred {
            answer(waiter.connection, waiter.stream, waiter.method, from: applying.start)
        }
        effects.checkInvariants()
    }

    private mutating func refuse(_ waiter: Proposals.Waiter, _ refusal: RequestError) {
        effects.checkInvariants()
        precondition(waiter.stream != 0, "somebody waits for the answer")
        lockQueues.proposedRequests[CallKey(session: waiter.connection, stream: waiter.stream)] =
            nil
        refuse(waiter.connection, waiter.stream, waiter.method, refusal)
        effects.checkInvariants()
    }

    mutating func answer(_ call: Call, _ message: some WireMessage) {
        let start = effects.bytes.count
        message.encode(into: &effects.bytes)
        answer(call.connection, call.stream, call.method, from: start)
    }

    /// Queues the answer, unless it is too long for a frame.
    mutating func answer(
        _ session: ClientConnectionID, _ stream: UInt32, _ method: UInt32, from start: Int
    ) {
        effects.checkInvariants()
        precondition(
            start >= 0 && start <= effects.bytes.count, "an answer lies in the turn's bytes")
        let length = effects.bytes.count - start
        guard length <= Wire::Limits.maximumFrame else {
            effects.bytes.removeLast(length)
            CoverageMark.answerTooLong.mark()
            return refuse(
                session, stream, method, .frameTooLarge,
                "the request was applied at revision \(mvcc.meta.revision.rawValue), but its "
                    + "response of \(length) bytes exceeds the frame limit of "
                    + "\(Wire::Limits.maximumFrame) bytes")
        }
        emit(.response, session, stream, method, from: start)
        effects.checkInvariants()
    }

    mutating func carryOut(
        _ method: UInt32, _ body: Bytes, answer: Bool
    ) throws(RequestError) {
        try checkVersion(method, body)
        guard method < InternalMethod.first else {
            return try carryOut(internal: method, body, answer)
        }
        try refuseUnnamed(method)
        try execute(method, body, answer: answer)
    }

    /// Does what a client asked for, once it is certain that it may.
    mutating func execute(_ method: UInt32, _ body: Bytes, answer: Bool) throws(RequestError) {
        switch Method(rawValue: Int32(truncatingIfNeeded: method)) {
        case .put: try put(body, answer)
        case .deleteRange: try delete(body, answer)
        case .txn: try transact(body, answer)
        case .compact: try compact(body, answer)
        case .leaseGrant: try grantLease(body, answer)
        case .leaseRevoke: try revokeLease(body, answer)
        case .leaseKeepAlive: try keepAlive(body, answer)
        case .authEnable: try enableAccess(body, answer)
        case .authDisable: try disableAccess(body, answer)
        case .userAdd: try addUser(body, answer)
        case .userDelete: try deleteUser(body, answer)
        case .userPassword: try setPassword(body, answer)
        case .userGrantRole: try grantRole(body, answer)
        case .userRevokeRole: try revokeRole(body, answer)
        case .roleAdd: try addRole(body, answer)
        case .roleDelete: try deleteRole(body, answer)
        case .roleGrant: try grantPermission(body, answer)
        case .roleRevoke: try revokePermission(body, answer)
        case .quotaSet: try setQuota(body, answer)
        case .memberReplace: try replaceMember(body, answer)
        case .leaseKeepAliveMany: try keepAliveMany(body, answer)
        case .sessionOpen: try openSession(body, answer)
        case .sessionClose: try closeSession(body, answer)
        case .once: try once(body, answer)
        case .lock: try lock(body)
        case .campaign: try campaign(body)
        case .unlock: try unlock(body, answer)
        case .proclaim: try proclaim(body, answer)
        case .resign: try resign(body, answer)
        case .tree: try changeTree(body, answer)
        case .alarms: try clearAlarm(body, answer)
        default: throw .unknownMethod(method)
        }
    }

    /// The leader's own.
    private mutating func carryOut(
        internal method: UInt32, _ body: Bytes, _ answer: Bool
    ) throws(RequestError) {
        switch method {
        case InternalMethod.onBehalf: try carryOut(onBehalf: body, answer: answer)
        case InternalMethod.expireLeases: endLeases(body)
        case InternalMethod.clusterVersion: raise(body)
        case InternalMethod.birth: recordBirth(body)
        case InternalMethod.endReplacement: endReplacement(body)
        case InternalMethod.renewLeases: renewLeases(Renewal.plain(body))
        case InternalMethod.renewNamedLeases: renewLeases(Renewal.named(body))
        case InternalMethod.expireSessions: endSessions(body)
        case InternalMethod.expireTree: endTreeNodes()
        case InternalMethod.digestMark: passDigestMark()
        case InternalMethod.alarm: changeAlarm(body)
        case InternalMethod.encryptSecret: try encryptSecret(body)
        default: throw .unknownMethod(method)
        }
    }
}

extension Wire::Method {
    var number: UInt32 { UInt32(bitPattern: rawValue) }
}

/// The commands themselves.
extension Store {
    private mutating func put(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        let previous = try write(PutView(request: body), body, answer)
        guard answer else { return }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        if let previous {
            PutResponse(header: header, previous: KeyValue(previous)).encode(into: &effects.bytes)
        } else {
            FastPath.appendHeader(field: 1, header, to: &effects.bytes)
        }
    }

    /// Carries out the PutRequest in `body`; returns what was there, if an answer is to tell it.
    private mutating func write(
        _ view: PutView, _ body: Bytes, _ answer: Bool
    ) throws(RequestError) -> Record? {
        precondition(
            view.key.upperBound <= body.count && view.value.upperBound <= body.count,
            "key and value lie in the request")
        notePut(key: body.extracting(view.key), value: body.extracting(view.value))
        // Not []: that builds an array at each put.
        var options = PutOptions()
        if view.previous && answer { options.insert(.previous) }
        if view.ignoreValue { options.insert(.ignoreValue) }
        if view.ignoreLease { options.insert(.ignoreLease) }
        if !quotas.isEmpty, !view.ignoreValue {
            try checkQuota(put: body.extracting(view.key), value: view.value.count)
        }
        do throws(MVCC::Failure) {
            _ = try mvcc.put(
                key: body.extracting(view.key), value: body.extracting(view.value),
                lease: LeaseID(rawValue: view.lease), options: options)
        } catch {
            throw RequestError(error)
        }
        precondition(answer || mvcc.replaced == nil, "what nobody is told of is not kept")
        return options.contains(.previous) ? mvcc.replaced : nil
    }

    private mutating func delete(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        let request = try DeleteRangeRequest(request: body)
        let range = try KeyRange(request.key, request.rangeEnd)
        let deleted: Deleted
        do throws(MVCC::Failure) {
            deleted = try mvcc.delete(range, previous: request.previous)
        } catch {
            throw RequestError(error)
        }
        guard answer else { return }
        precondition(deleted.count >= deleted.records.count, "what was deleted was there")
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        DeleteRangeResponse(
            header: header, deleted: Int64(deleted.count),
            previous: deleted.records.map(KeyValue.init)
        ).encode(into: &effects.bytes)
    }

    private mutating func swap(
        _ view: SwapView, _ body: Bytes, _ answer: Bool
    ) throws(RequestError) {
        precondition(quotas.isEmpty, "a quota weighs what would be written first")
        precondition(view.putRange.upperBound <= body.count, "the put lies in the request")
        let before = mvcc.meta.revision
        let holds = mvcc.holds(try Transaction.Compare(view.compare))
        if !holds {
            let put = body.extracting(view.putRange)
            notePut(key: put.extracting(view.put.key), value: put.extracting(view.put.value))
        }
        let previous =
            holds ? try write(view.put, body.extracting(view.putRange), answer) : nil
        precondition((mvcc.meta.revision > before) == holds, "a put makes a revision")
        guard answer else { return }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        let response = PutResponse(header: header, previous: previous.map(KeyValue.init))
        TxnResponse(
            header: header, succeeded: holds,
            responses: holds ? [OperationResponse(response: .put(response))] : []
        ).encode(into: &effects.bytes)
    }

    private mutating func transact(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        if quotas.isEmpty, let view = SwapView(body) { return try swap(view, body, answer) }
        let transaction = try Transaction(TxnRequest(request: body))
        try checkSecrets(in: transaction)
        let result: TransactionResult
        do throws(MVCC::Failure) {
            result =
                quotas.isEmpty ? try mvcc.transact(transaction) : try mvcc.prepare(transaction)
        } catch {
            throw RequestError(error)
        }
        if !quotas.isEmpty { try settle() }
        checkStateInvariants()
        guard answer else { return }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        TxnResponse(result, header: header).encode(into: &effects.bytes)
    }

    /// Makes a prepared transaction part of the state, unless a quota stands against it.
    private mutating func settle() throws(RequestError) {
        precondition(!quotas.isEmpty, "there is something to weigh by")
        var changes: [Quotas.Change] = []
        mvcc.visitPrepared { changes.append(.init(key: $0.array, old: $1, new: $2)) }
        do throws(RequestError) {
            try checkQuota(changes)
        } catch {
            mvcc.abandon()
            throw error
        }
        mvcc.settle()
    }

    private mutating func compact(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        let request = try CompactRequest(request: body)
        if watches.delivered < mvcc.meta.revision.rawValue {
            CoverageMark.eventsToldBeforeCompaction.mark()
        }
        // What watches were not told of yet must not be forgotten first.
        reviewStreams()
        deliverEvents()
        updateLockQueues()
        precondition(
            lockQueues.processedRevision == mvcc.meta.revision.rawValue,
            "lines have followed what is forgotten")
        precondition(
            watches.delivered == mvcc.meta.revision.rawValue, "watches were told what is forgotten")
        applying.start = effects.bytes.count
        precondition(!applying.isDeferred, "a compaction is answered at once")
        do throws(MVCC::Failure) {
            try mvcc.compact(to: Revision(rawValue: request.revision))
        } catch {
            throw RequestError(error)
        }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        checkStateInvariants()
        if answer { CompactResponse(header: header).encode(into: &effects.bytes) }
    }

    private mutating func grantLease(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        let request = try LeaseGrantRequest(request: body)
        do throws(MVCC::Failure) {
            try mvcc.grant(LeaseID(rawValue: request.id), ttl: request.ttl)
        } catch {
            throw RequestError(error)
        }
        metrics.leaseTimes.observe(ticks: UInt64(request.ttl))
        precondition(request.ttl > 0, "a lease that was granted has time")
        guard answer else { return }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        LeaseGrantResponse(header: header, id: request.id, ttl: request.ttl)
            .encode(into: &effects.bytes)
    }

    private mutating func revokeLease(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        let request = try LeaseRevokeRequest(request: body)
        do throws(MVCC::Failure) {
            _ = try mvcc.revoke(LeaseID(rawValue: request.id))
        } catch {
            throw RequestError(error)
        }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        if answer { LeaseRevokeResponse(header: header).encode(into: &effects.bytes) }
    }

    private mutating func keepAlive(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        let request = try LeaseKeepAliveRequest(request: body)
        let ttl: Int64
        do throws(MVCC::Failure) {
            ttl = try mvcc.keepAlive(LeaseID(rawValue: request.id))
        } catch {
            throw RequestError(error)
        }
        precondition(ttl > 0, "a lease that is kept alive has time")
        guard answer else { return }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        LeaseKeepAliveResponse(header: header, id: request.id, ttl: ttl)
            .encode(into: &effects.bytes)
    }
}
