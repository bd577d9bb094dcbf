internal import ClusterModel
package import Wire

/// A change to one key, on the condition that nobody has changed the key since it was read.
package struct GuardedWrite {
    package var key: [UInt8]
    /// The mod revision that was read, which is 0 for a missing key; nil for no condition.
    package var revision: Int64?
    /// Nil: the key is only compared.
    package var operation: Operation?
    /// Set for the one write that puts the others into effect. If they need several transactions, it
    /// is in the last, and each earlier one puts this value instead, so that two clients cannot take
    /// turns.
    package var interimValue: [UInt8]?

    package init(key: [UInt8], revision: Int64? = nil, operation: Operation? = nil) {
        self.key = key
        self.revision = revision
        self.operation = operation
    }

    /// One transaction, or as few as the store's limits allow. Each must be made `following` those
    /// before it.
    package static func transactions(_ writes: [GuardedWrite]) -> [TxnRequest] {
        let plain = groups(of: writes, besides: TransactionSize([]))
        guard plain.count > 1, let last = writes.first(where: { $0.interimValue != nil }) else {
            return plain.map(transaction).filter { !$0.success.isEmpty }
        }
        var interim = last
        interim.operation = .write(last.key, last.interimValue)
        let sizes = [interim, last].map { TransactionSize($0.operation.map { [$0] } ?? []) }
        let parts = groups(
            of: writes.filter { $0.interimValue == nil },
            besides: sizes[sizes[0].bytes > sizes[1].bytes ? 0 : 1])
        return parts.indices.map {
            transaction(parts[$0] + [$0 == parts.count - 1 ? last : interim])
        }
    }

    private static func groups(of writes: [GuardedWrite], besides empty: TransactionSize)
        -> [[GuardedWrite]]
    {
        var (groups, size) = ([[GuardedWrite]()], empty)
        for write in writes {
            size.add(write.operation)
            if !size.fits, !groups[groups.count - 1].isEmpty {
                groups.append([])
                size = empty
                size.add(write.operation)
            }
            groups[groups.count - 1].append(write)
        }
        return groups
    }

    private static func transaction(_ writes: [GuardedWrite]) -> TxnRequest {
        TxnRequest(
            compare: writes.compactMap { write in
                write.revision.map { Compare(target: .mod, key: write.key, number: $0) }
            }, success: writes.compactMap(\.operation))
    }
}

extension TxnRequest {
    /// The same after `earlier` was stored at this revision: what that wrote last must be unchanged since.
    package func following(_ earlier: TxnRequest, storedAt revision: Int64) -> TxnRequest {
        var next = self
        for index in compare.indices where compare[index].key == earlier.success.last?.key {
            next.compare[index].number = revision
        }
        return next
    }
}
