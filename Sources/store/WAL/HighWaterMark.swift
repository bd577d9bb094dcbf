internal import Base

extension WAL {
    /// The furthest that a log has reached, by term and then by index. It is kept outside the log,
    /// so that a log that ends earlier is known to have lost records.
    package struct HighWaterMark: Equatable, Sendable {
        package var term: UInt64
        package var index: UInt64
        /// The record was synced. If false, this is only an upper bound for a torn tail.
        package var isSynced: Bool

        package init(term: UInt64 = 0, index: UInt64 = 0, isSynced: Bool = true) {
            self.term = term
            self.index = index
            self.isSynced = isSynced
        }

        package func isBeyond(_ other: HighWaterMark) -> Bool {
            (term, index) > (other.term, other.index)
        }

        /// The mark after `writes` have been performed; nil if they do not raise it.
        package func raised(by writes: [Write]) -> HighWaterMark? {
            guard case .write(_, _, let bytes)? = writes.last(where: { $0.group != nil }),
                let end = HighWaterMark(lastRecordOfGroup: bytes.span)
            else { return nil }
            precondition(end.index > 0, "the first record has index 1")
            precondition(writes.last?.group == nil, "a sync follows every group")
            return end.isBeyond(self) ? end : nil
        }

        private init?(lastRecordOfGroup bytes: Bytes) {
            precondition(bytes.count >= Limits.groupHeaderBytes, "a group begins with its header")
            var last: Record?
            var offset = Limits.groupHeaderBytes
            while let (record, next) = Record.decode(bytes, at: offset, after: .max) {
                (last, offset) = (record, next)
            }
            precondition(offset == bytes.count, "records fill their group")
            guard let last else { return nil }
            self.init(term: last.term, index: last.index)
        }
    }
}
