internal import Base

extension WAL {
    /// The unreadable end of a log: its last group, or the header of a new segment. A crash may have
    /// interrupted the write, or the disk may have damaged it later. The bytes do not tell which.
    package struct TornTail: Equatable, Sendable {
        package var segment: UInt64
        package var offset: Int
        /// The highest index that may have been written there: `.max` if that cannot be read, and
        /// nil for a segment header, which holds no records.
        package var lastIndex: UInt64?

        package init(segment: UInt64, offset: Int, lastIndex: UInt64? = nil) {
            self.segment = segment
            self.offset = offset
            self.lastIndex = lastIndex
        }

        /// Erases a torn group's header, so that the next recovery does not report it again.
        package var erasure: [Write] {
            guard lastIndex != nil else { return [] }
            precondition(offset >= Limits.segmentHeaderBytes, "groups follow the segment header")
            precondition(offset % Limits.alignment == 0, "groups begin at the alignment")
            let zeros = [UInt8](repeating: 0, count: Limits.groupHeaderBytes)
            return [
                .write(segment: segment, offset: offset, bytes: zeros), .sync(segment: segment),
            ]
        }
    }

    /// The remains of a group behind the last valid one in the newest segment, if there are any.
    func tornGroup(in bytes: Bytes) -> TornTail? {
        precondition(!live.isEmpty, "groups lie in segments")
        precondition(offset <= bytes.count, "the last valid group lies in its segment")
        let next = lastGroup + 1
        guard resemblesGroup(next, chain: chain, in: bytes, at: offset) else { return nil }
        var tail = TornTail(segment: newestSegment, offset: offset, lastIndex: .max)
        if let group = Group.header(in: bytes, at: offset, of: newestSegment, seed: seed),
            !resemblesGroup(next + 1, chain: group.checksum, in: bytes, at: group.end)
        {
            tail.lastIndex = group.last
        }
        return tail
    }

    /// Whether a header has at least two of the four fields that this group must have. Damage to
    /// one field must not hide the group, and a stale group in a recycled file has only the magic.
    private func resemblesGroup(
        _ sequence: UInt64, chain: UInt32, in bytes: Bytes, at offset: Int
    ) -> Bool {
        precondition(offset % Limits.alignment == 0, "groups begin at the alignment")
        precondition(sequence > lastGroup, "the group follows the valid ones")
        guard offset + Limits.groupHeaderBytes <= bytes.count else { return false }
        let matches = [
            bytes.little(UInt32.self, at: offset) == Group.magic,
            bytes.little(UInt64.self, at: offset + 16) == sequence,
            bytes.little(UInt64.self, at: offset + 24) == newestSegment,
            bytes.little(UInt32.self, at: offset + 52) == chain && chain != 0,
        ]
        return matches.count { $0 } >= 2
    }
}
