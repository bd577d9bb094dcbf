package import Base

extension SnapshotCodec {
    /// A chunk in which superseded versions, written up to `revision`, have the values that
    /// `replace` returns; nil keeps a value. Current versions and all other records stay as they
    /// are, and so do revisions and the digest.
    package static func replacingHistory(
        in chunk: Bytes, through revision: Revision,
        _ replace: (_ key: Bytes, _ value: Bytes) -> [UInt8]?
    ) throws(Fault) -> [UInt8] {
        var result: [UInt8] = []
        result.reserveCapacity(chunk.count)
        _ = try read(chunk) { table, key, record in
            if table == .history {
                let version = Layout.Superseded(record)
                if version.header.facts.mod <= revision,
                    let value = replace(version.key, version.value)
                {
                    return append(version.header, version.key, value.span, to: &result)
                }
            }
            append(table, key, record, to: &result)
        }
        return result
    }

    /// Visits the current and superseded versions of keys in a chunk.
    package static func visitVersions(
        in chunk: Bytes, _ visit: (_ key: Bytes, _ value: Bytes) -> Void
    ) throws(Fault) {
        _ = try read(chunk) { table, key, record in
            if table == .current {
                visit(key, record.extracting(Layout.Header.size...))
            } else if table == .history {
                let version = Layout.Superseded(record)
                visit(version.key, version.value)
            }
        }
    }
}
