import Base
import Wire

// Clients that do more than ask once: sessions, locks, many leases, marks of watches.
extension World {
    /// True when the client had something of that kind to do.
    func runScenario(_ caller: Caller) -> Bool {
        switch plan.scenarios.next(&caller.scenarioGenerator) {
        case .once: writeOnce(caller)
        case .locks: useLocks(caller)
        case .tree: useTree(caller)
        case .renewals: keepAll(caller)
        case .filters: askForMarks(caller)
        case .bulk: ask(.txn(workload.many(id: nextID, &caller.scenarioGenerator)), caller)
        case nil: return false
        }
        return true
    }

    private var nextID: Int { history.operations.count + 1 }

    // MARK: Once

    private func writeOnce(_ caller: Caller) {
        guard caller.onceSession.isOpen else { return openSession(caller) }
        if caller.scenarioGenerator.once(in: 40) {
            let id = caller.onceSession.session!
            ask(.closeSession(SessionCloseRequest(id: id)), caller)
            return
        }
        if caller.scenarioGenerator.once(in: 20) {
            ask(.once(caller.onceSession.renewal), caller)
            return
        }
        if caller.scenarioGenerator.once(in: 6), let straggler = caller.onceSession.straggler {
            ask(.once(straggler), caller)
            return
        }
        if caller.onceSession.idle == nil {
            guard !caller.onceSession.isFull else { return }
            caller.onceSession.add(
                workload.write(
                    id: nextID, leases: caller.leases, seen: history.told, &caller.scenarioGenerator
                ))
        }
        let place = caller.onceSession.idle!
        let id = ask(.once(caller.onceSession.once(place)), caller)
        caller.onceSession.attempt(place, by: id)
    }

    /// Until it is open: for the same session, as asking twice is as good as once.
    private func openSession(_ caller: Caller) {
        guard caller.onceSession.opening == nil else { return }
        let id = caller.onceSession.session ?? Int64(nextID) << 20 | 1
        caller.onceSession.session = id
        let ttl = Int64(caller.scenarioGenerator.draw(plan.work.leaseSeconds))
        caller.onceSession.opening = ask(.openSession(SessionOpenRequest(ttl: ttl, id: id)), caller)
    }

    // MARK: Locks

    private static let locks: [[UInt8]] = ["lock", "lock/inner", "post"].map { Array($0.utf8) }

    private func useLocks(_ caller: Caller) {
        if let stream = waiting(caller), caller.scenarioGenerator.once(in: 10) {
            return send(.cancel(stream: stream), caller.session!)
        }
        guard let lease = caller.leases.last else {
            ask(workload.grant(id: nextID, &caller.scenarioGenerator), caller)
            return
        }
        let name = caller.scenarioGenerator.pick(World.locks)
        if caller.scenarioGenerator.once(in: 12) {
            return follow(.election(ElectionRecord(name: name)), caller)
        }
        switch caller.scenarioGenerator.below(8) {
        case 0...1: ask(.leader(ElectionLeaderRequest(name: name)), caller)
        case 2...5 where !caller.heldLocks.all.isEmpty:
            ask(use(caller.scenarioGenerator.pick(caller.heldLocks.all), caller), caller)
        default:
            ask(
                stand(for: name, lease, caller), caller,
                deadline: .milliseconds(caller.scenarioGenerator.draw(50...5_000)))
        }
    }

    /// A call that stands in a line, or is about to.
    private func waiting(_ caller: Caller) -> UInt32? {
        caller.open.first { stream in
            guard case .operation(let id, _)? = caller[stream] else { return false }
            return history[id].request.takesPlace
        }
    }

    private func stand(for name: [UInt8], _ lease: Int64, _ caller: Caller) -> Request {
        let noWait = caller.scenarioGenerator.once(in: 4)
        guard caller.scenarioGenerator.coin() else {
            return .lock(LockRequest(name: name, lease: lease, noWait: noWait))
        }
        return .campaign(
            CampaignRequest(
                name: name, lease: lease, value: Array("c\(caller.index)".utf8), noWait: noWait))
    }

    private func use(_ hold: HeldLocks.Hold, _ caller: Caller) -> Request {
        let (key, token) = (hold.place.key, hold.place.token)
        switch caller.scenarioGenerator.below(5) {
        case 0 where hold.isElection: return .resign(ResignRequest(key: key, token: token))
        case 0: return .unlock(UnlockRequest(key: key, token: token))
        case 1 where hold.isElection:
            return .proclaim(
                ProclaimRequest(key: key, token: token, value: Array("p\(nextID)".utf8)))
        default: return LockChecker.fencedWrite(hold.name, hold.place)
        }
    }

    // MARK: The tree

    private func useTree(_ caller: Caller) {
        switch caller.scenarioGenerator.below(12) {
        case 0:
            follow(
                .tree(TreeRecord(workload.treeWatch(ledger.tree.index, &caller.scenarioGenerator))),
                caller)
        case 1: unfollow(caller)
        case 2...4: ask(.tree(workload.look(&caller.scenarioGenerator)), caller)
        default:
            ask(
                .tree(workload.climb(id: nextID, ledger.tree.index, &caller.scenarioGenerator)),
                caller)
        }
    }

    // MARK: Leases and watches

    private func keepAll(_ caller: Caller) {
        ask(
            .keepAliveMany(
                LeaseKeepAliveManyRequest(ids: caller.leases + [7] + caller.leases.prefix(1))),
            caller)
    }

    /// Asks one watch, or all of the connection, for a mark.
    private func askForMarks(_ caller: Caller) {
        let streams = caller.watches.compactMap { $0.isWanted ? $0.stream : nil }
        guard !streams.isEmpty else { return }
        let stream = caller.scenarioGenerator.coin() ? 0 : caller.scenarioGenerator.pick(streams)
        open(
            .marks(stream == 0 ? streams : [stream]), caller, .watchProgress,
            WatchProgressRequest(stream: stream).encoded)
    }

    /// From now on every watch that was asked owes a mark, unless it has ended.
    func marked(_ streams: [UInt32], _ body: [UInt8], _ caller: Caller) throws(Violation) {
        guard let answer = try? WatchProgressResponse(decoding: body.span) else {
            throw Violation(
                "client \(caller.index) got a watch progress response that does not parse")
        }
        var owed = 0
        for stream in streams {
            guard case .watch(let place)? = caller[stream] else { continue }
            caller.watches[place].record.isOwedMark = true
            owed += caller.watches[place].isWanted ? 1 : 0
        }
        guard answer.watches >= owed else {
            throw Violation(
                "client \(caller.index) got a progress watch count of \(answer.watches), expected \(owed)"
            )
        }
    }

    // MARK: What came of it

    /// An operation was answered or refused, or its answer is lost.
    func settled(_ id: Int) {
        guard history[id].client < plan.clients else { return }
        let caller = callers[history[id].client]
        let operation = history[id]
        switch operation.outcome {
        case .answered(.once(let told)) where told.repeated: statistics.repeated += 1
        case .refused(.notPermitted), .refused(.unauthenticated): statistics.denials += 1
        case .refused(.quotaExceeded): statistics.overQuota += 1
        default: break
        }
        switch operation.request {
        case .openSession:
            guard caller.onceSession.opening == id else { return }
            caller.onceSession.opening = nil
            if case .answered = operation.outcome { caller.onceSession.isOpen = true }
        case .closeSession: caller.onceSession = ExactlyOnceSession()
        case .once(let once):
            guard caller.onceSession.session == once.session else { return }
            if case .refused(.sessionNotFound) = operation.outcome {
                caller.onceSession = ExactlyOnceSession()
            } else {
                caller.onceSession.finishAttempt(id, isFinal: operation.isKnown)
            }
        case .lock(let request): hold(request.name, operation, false, caller)
        case .campaign(let request): hold(request.name, operation, true, caller)
        case .unlock(let request): caller.heldLocks.lose(request.key)
        case .resign(let request): caller.heldLocks.lose(request.key)
        default: break
        }
    }

    private func hold(
        _ name: [UInt8], _ operation: Operation, _ isElection: Bool, _ caller: Caller
    ) {
        guard case .answered(let reply) = operation.outcome, let place = reply.place else { return }
        caller.heldLocks.lose(place.key)
        caller.heldLocks.all.append(.init(name: name, place: place, isElection: isElection))
        if caller.heldLocks.all.count > 3 { caller.heldLocks.all.removeFirst() }
    }
}

extension Operation {
    /// Asking again would tell nothing new: it was carried out, well or not.
    fileprivate var isKnown: Bool {
        switch outcome {
        case .answered: true
        case .refused(let code):
            switch code {
            case .overloaded, .noLeader, .notLeader, .shuttingDown, .versionTooLow, .noSpace: false
            default: true
            }
        case .pending, .unknown: false
        }
    }
}

extension LockChecker {
    /// What a holder writes: only while it holds the lock.
    static func fencedWrite(_ name: [UInt8], _ place: Model.Place) -> Request {
        let held = Compare(target: .create, key: place.key, number: place.token)
        let write = PutRequest(key: fenced(name), value: Array("\(place.token)".utf8))
        return .txn(
            TxnRequest(compare: [held], success: [Wire::Operation(operation: .put(write))]))
    }
}
