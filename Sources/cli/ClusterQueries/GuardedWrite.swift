internal import Client
package import CommandBase
internal import EventLoop
internal import Records
package import Wire

/// A change to one key, on the condition that nobody has changed the key since it was read.
package struct GuardedWrite {
    package var key: [UInt8]
    /// The mod revision that was read, which is 0 for a missing key; nil for no condition.
    package var revision: Int64?
    /// Nil: the key is only compared.
    package var operation: Operation?

    package init(key: [UInt8], revision: Int64? = nil, operation: Operation? = nil) {
        self.key = key
        self.revision = revision
        self.operation = operation
    }

    /// The store accepts 1.5 MiB in one request.
    private static let transactionBytes = 1_400_000

    private var size: Int {
        guard case .put(let put)? = operation?.operation else { return 2 * key.count + 64 }
        return 2 * key.count + put.value.count + 64
    }

    /// One transaction, or as few as the store's limits allow.
    static func transactions(_ writes: [GuardedWrite]) -> [TxnRequest] {
        var (requests, count, bytes) = ([TxnRequest()], 0, 0)
        for write in writes {
            if count == Records.Limits.operations || bytes + write.size > transactionBytes {
                requests.append(TxnRequest())
                (count, bytes) = (0, 0)
            }
            (count, bytes) = (count + 1, bytes + write.size)
            let last = requests.count - 1
            if let revision = write.revision {
                requests[last].compare.append(
                    Compare(target: .mod, key: write.key, number: revision))
            }
            if let operation = write.operation { requests[last].success.append(operation) }
        }
        return requests.filter { !$0.success.isEmpty }
    }
}

extension CommandContext {
    private static let commitAttempts = 5

    package func readKey(_ key: [UInt8], _ what: String) throws(CommandError) -> KeyValue? {
        let answer: RangeResponse = try call(what) {
            $0.range(RangeRequest(key: key), retryPolicy, then: $1)
        }
        return answer.kvs.first
    }

    /// Commits what `plan` returns, and plans again if another client has written first.
    package func commit(
        _ what: String, planning plan: () throws(CommandError) -> [GuardedWrite]
    ) throws(CommandError) {
        for _ in 0..<CommandContext.commitAttempts {
            if try commit(what, try plan()) { return }
        }
        throw .failed(
            "cannot \(what): other clients keep making conflicting changes. Nothing was changed; "
                + "try again")
    }

    /// Returns false, with nothing changed, if another client has written first.
    package func commit(_ what: String, _ writes: [GuardedWrite]) throws(CommandError) -> Bool {
        let (requests, time) = (GuardedWrite.transactions(writes), Loop.wallClock)
        if requests.count > 1 {
            note("the change is too large for one transaction, and is made in \(requests.count)")
        }
        for (index, request) in requests.enumerated() {
            let answer: TxnResponse = try call(what) { $0.transact(request, retryPolicy, then: $1) }
            if answer.succeeded { continue }
            guard index > 0 else { return false }
            throw .failed(
                "cannot \(what): another client made a conflicting change after \(index) of "
                    + "\(requests.count) transactions. Check 'martlet unit list-files'")
        }
        recordRequest(what, changing: writes.filter { $0.operation != nil }.map(\.key), at: time)
        return true
    }
}
