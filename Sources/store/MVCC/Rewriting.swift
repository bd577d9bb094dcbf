package import Base

/// Keys written again, revision by revision, as changes tell of them.
///
/// Changes (see `Changes.swift`) hold every write since a revision, in order, each with what it made of its
/// key. So whoever has the state as it was then can bring its keys to any revision in between. Of all else
/// they tell only what became of it.
package struct Rewrite: Equatable, Sendable {
    package var revision: Revision
    package var key: [UInt8]
    /// Nil: it was deleted.
    package var value: [UInt8]?
    package var lease = LeaseID.none
}

extension SnapshotCodec {
    /// The writes of a chunk of changes, in order, and the seconds that its leases are given.
    package static func rewrites(
        in chunk: Bytes, leases: inout [LeaseID: Int64]
    ) throws(Fault) -> [Rewrite] {
        var writes: [Rewrite] = []
        var order = Layout.beginning
        var puts = 0
        _ = try read(chunk) { table, key, value in
            switch table {
            case .events:
                order = Layout.Order(endOf: key)
                puts += Layout.kind(value[0]) == .put ? 1 : 0
                writes.append(
                    Rewrite(revision: order.revision, key: value.extracting(1...).array))
            case .current:
                let header = Layout.Header(value)
                complete(&writes, order, header, value.extracting(Layout.Header.size...))
            case .history:
                let version = Layout.Superseded(value)
                complete(&writes, order, version.header, version.value)
            case .leases:
                leases[LeaseID(rawValue: Int64(bitPattern: key.head(at: 0)))] = value.little(at: 0)
            case .meta, .attachments, .sessions, .tree, .treeEvents, .access, .facts, .census: break
            }
        }
        guard puts == writes.count(where: { $0.value != nil }) else {
            throw .truncated(at: chunk.count)
        }
        return writes
    }

    /// What a write made of its key comes right behind it.
    private static func complete(
        _ writes: inout [Rewrite], _ order: Layout.Order, _ header: Layout.Header, _ value: Bytes
    ) {
        guard header.isLive, header.order == order, !writes.isEmpty else { return }
        writes[writes.count - 1].value = value.array
        writes[writes.count - 1].lease = header.facts.lease
    }
}

extension MVCC {
    /// Writes all of these at the next revision, which must be theirs. A lease that is not there any more
    /// is granted again, for as long as `seconds` says. After a failure the state is of no use any more.
    package mutating func rewrite(
        _ writes: [Rewrite], seconds: (LeaseID) -> Int64
    ) throws(Failure) {
        for write in writes { try stage(write, seconds) }
        commit()
    }

    private mutating func stage(
        _ write: Rewrite, _ seconds: (LeaseID) -> Int64
    ) throws(Failure) {
        guard write.revision == revision.next else { throw .futureRevision(newest: revision) }
        guard let value = write.value else {
            guard layers.facts(of: write.key.span).version > 0 else { throw .keyNotFound }
            return stageTombstone(of: write.key.span)
        }
        if write.lease != .none, !leaseTable.contains(write.lease) {
            try grant(write.lease, ttl: seconds(write.lease))
        }
        _ = try stage(Transaction.Put(key: write.key, value: value, lease: write.lease))
    }
}
