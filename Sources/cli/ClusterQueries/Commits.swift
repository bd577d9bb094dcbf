internal import Client
package import CommandBase
internal import EventLoop
package import Records
package import Wire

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
