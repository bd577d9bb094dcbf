package import Base

/// What can be learnt from the records of a backup, and added to them, without tables.
extension SnapshotCodec {
    /// Visits each key of a chunk that is not deleted.
    package static func forEachKey(in chunk: Bytes, _ visit: (Bytes) -> Void) throws(Fault) {
        _ = try read(chunk) { table, key, value in
            if table == .current, Layout.Header(value).isLive { visit(key) }
        }
    }

    /// A chunk that carries `content` and leaves no trace in the state, if it comes first.
    ///
    /// It is a membership record, which the real one overwrites. So a release that does not know
    /// preambles restores the backup all the same.
    package static func preamble(_ content: [UInt8]) -> [UInt8] {
        precondition(content.count <= Limits.membership - preambleMagic.count, "it is too large")
        let (key, value) = (Meta.membershipKey, preambleMagic + content)
        var chunk: [UInt8] = []
        append(.meta, key.span, value.span, to: &chunk)
        return chunk
    }

    /// Nil unless `preamble` has made this chunk.
    package static func content(ofPreamble chunk: Bytes) -> [UInt8]? {
        let start = headerSize + Meta.membershipKey.count + preambleMagic.count
        guard chunk.count >= start, chunk[0] == Table.meta.rawValue,
            chunk.count - start <= Limits.membership - preambleMagic.count
        else { return nil }
        let content = chunk.extracting(start...).array
        return preamble(content) == chunk.array ? content : nil
    }

    private static let preambleMagic = Array("MRTLNOTE".utf8)
}
