internal import Base
internal import Client
package import ClusterModel
internal import EventLoop
package import Records
package import Wire

extension Caller {
    /// Completes with false, and nothing changed, if another client has written first.
    package func commit(_ what: String, _ writes: [GuardedWrite], then: @escaping Completion<Bool>)
    {
        let (requests, time) = (GuardedWrite.transactions(writes), Loop.wallClock)
        let isAtomic = writes.contains { $0.interimValue != nil }
        if requests.count > 1, !isAtomic {
            note("the change is too large for one transaction, and is made in \(requests.count)")
        }
        let keys = writes.filter { $0.operation != nil }.map(\.key)
        let record: Completion<Bool> = onSuccess(else: then) { isCommitted in
            guard isCommitted else { return then(.success(false)) }
            recordRequest(what, changing: keys, at: time) { then(.success(true)) }
        }
        transact(what, requests, isAtomic: isAtomic, then: record)
    }

    /// `isAtomic`: only the last has an effect. `done` of them have been made.
    private func transact(
        _ what: String, _ requests: [TxnRequest], isAtomic: Bool, done: Int = 0,
        then: @escaping Completion<Bool>
    ) {
        guard let request = requests.first else { return then(.success(true)) }
        let next: Client.Then<TxnResponse> = onSuccess(of: what, else: then) {
            answer throws(RequestError) in
            if answer.succeeded {
                let rest = requests.dropFirst().map {
                    $0.following(request, storedAt: answer.header?.revision ?? 0)
                }
                return transact(what, rest, isAtomic: isAtomic, done: done + 1, then: then)
            }
            guard done > 0, !isAtomic else { return then(.success(false)) }
            throw .failed(
                "cannot \(what): another client made a conflicting change after "
                    + "\(done) of \(done + requests.count) transactions. "
                    + "Check 'martlet unit list-files'")
        }
        client.transact(request, policy, then: next)
    }

    /// Makes the writes that `plan` yields, if their conditions still hold. Otherwise it plans again.
    /// Completes with the value that came with the writes.
    package func commit<Value>(
        _ what: String, attempts: Int = Limits.commitAttempts,
        planning plan: @escaping (@escaping Completion<([GuardedWrite], Value)>) -> Void,
        then: @escaping Completion<Value>
    ) {
        guard attempts > 0 else { return then(.failure(.conflicts(what))) }
        plan(
            onSuccess(else: then) { (planned: ([GuardedWrite], Value)) in
                let next: Completion<Bool> = onSuccess(else: then) { isCommitted in
                    guard !isCommitted else { return then(.success(planned.1)) }
                    commit(what, attempts: attempts - 1, planning: plan, then: then)
                }
                commit(what, planned.0, then: next)
            })
    }

    /// The same for one pair, which must still be at its mod revision, and a decision that depends
    /// only on the keys below `prefix`.
    package func replace<Value>(
        _ what: String, below prefix: [UInt8],
        deciding decide: @escaping Decision<[KeyValue], (KeyValue, Value)>,
        then: @escaping Completion<Value>
    ) {
        let range = RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
        func plan(_ planned: @escaping Completion<([GuardedWrite], Value)>) {
            var pairs: [KeyValue] = []
            client.scan(
                range, policy, onPart: { pairs += $0.kvs },
                then: onSuccess(of: what, else: planned) { _ throws(RequestError) in
                    let (pair, value) = try decide(pairs)
                    let write = GuardedWrite(
                        key: pair.key, revision: pair.modRevision,
                        operation: .put(pair.key, pair.value))
                    planned(.success(([write], value)))
                })
        }
        commit(what, planning: plan, then: then)
    }
}
