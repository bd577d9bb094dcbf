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
    package static func transactions(_ writes: [GuardedWrite]) -> [TxnRequest] {
        var (requests, count, bytes) = ([TxnRequest()], 0, 0)
        for write in writes {
            if count == Limits.operations || bytes + write.size > transactionBytes {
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
