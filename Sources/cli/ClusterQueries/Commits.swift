internal import Client
package import CommandBase
package import Records
internal import UserOperations
package import Wire

extension CommandContext {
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
        for _ in 0..<UserOperations.Limits.commitAttempts {
            if try commit(what, try plan()) { return }
        }
        throw CommandError(.conflicts(what), self)
    }

    /// Returns false, with nothing changed, if another client has written first.
    package func commit(_ what: String, _ writes: [GuardedWrite]) throws(CommandError) -> Bool {
        try OperationRunner(self).run { $0.commit(what, writes, then: $1) }
    }
}
