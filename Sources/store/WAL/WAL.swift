/// The write-ahead log: its on-disk format, segment rotation and crash recovery, without IO.
///
/// The log is a sequence of numbered, fixed-size segment files, which are recycled once a
/// checkpoint covers them. Records are written in groups; each group has a checksum that is chained
/// to that of the previous group. `append`, `restart` and `release` return the `Write`s to perform,
/// including the syncs. The caller performs them: in production that is
/// `Disk/WALSegmentSync.swift`. `recover` reads the segments back.
///
/// Invariants:
/// - One `append` is one group (several if it exceeds a segment): one write and one sync. A group
///   is written only after the previous sync has returned. A valid group therefore proves that all
///   earlier ones were durable, and a crash can tear only the newest.
/// - Records are never overwritten. A record whose index is not above the last one logically
///   replaces everything from its index on.
/// - An invalid group is a torn tail, and is truncated, only if no valid group or segment follows
///   it and it is newer than the last group known to be durable. Otherwise it is corruption, which
///   is reported and never truncated. A torn tail may still be corruption, so the caller must
///   assume that its records were acknowledged (`TornTail`).
/// - A damaged log is never written to. A new log is started next to it (`Salvage`), and the
///   damaged one is deleted once the new one has caught up.
/// - Groups are numbered without gaps (`lastGroup`). Unlike the last index, which decreases when a
///   suffix is replaced, this number only grows, so the known durable position is a group number.
///
/// Imports: `Base`. Never: file descriptors, clocks, threads.

internal import Base

/// The state of one member's write-ahead log; see above.
package struct WAL: Equatable, Sendable {
    /// Whose log it is.
    package struct Identity: Equatable, Hashable, Sendable {
        package var cluster: UInt64
        package var member: UInt64

        package init(cluster: UInt64, member: UInt64) {
            self.cluster = cluster
            self.member = member
        }
    }

    /// A segment that still has a file. `last` is its highest index that later records have not
    /// replaced, 0 when it has none.
    struct Live: Equatable, Sendable {
        var number: UInt64
        var last: UInt64
        /// The newest group before it.
        var sequence: UInt64
    }

    package let identity: Identity
    package let segmentBytes: Int
    /// Ties the checksums of groups to whose log it is.
    let seed: UInt32
    /// The index of the oldest record that is still there; `lastIndex + 1` when there is none.
    package internal(set) var firstIndex: UInt64 = 1
    package internal(set) var lastIndex: UInt64 = 0
    /// The number of the newest group; durable once the writes of its `append` are done.
    package internal(set) var lastGroup: UInt64 = 0
    /// Oldest first; the last one is being written. Empty before the first append.
    var live: [Live] = []
    /// Where the next group goes in the segment being written, and that segment's size.
    var offset = 0
    var size = 0
    var chain: UInt32 = 0
    /// The number of the next segment while there is none.
    var nextSegment = Limits.firstSegment
    /// Segments of a damaged log that this one takes the place of; they lie there still.
    package internal(set) var abandoned: [UInt64] = []

    /// A log that has no files yet.
    package init(identity: Identity, segmentBytes: Int = Limits.segmentBytes) {
        precondition(
            segmentBytes >= Limits.smallestSegmentBytes && segmentBytes <= Int(UInt32.max)
                && segmentBytes % 4096 == 0, "a segment size that cannot be")
        self.identity = identity
        self.segmentBytes = segmentBytes
        seed = WAL.seed(of: identity)
    }

    /// A number that never falls while the log goes on, and leaps ahead of all before when it had to
    /// be begun anew after damage.
    package var life: UInt64 { live.first?.sequence ?? lastGroup }

    /// The segments that have files, oldest first.
    package var segments: [UInt64] { live.map(\.number) }

    /// The segment being written; 0 before the first append.
    package var newestSegment: UInt64 { live.last?.number ?? 0 }

    /// Adds one group with these records, whose indices go up by one, save where one restarts at or
    /// below the last index and thereby replaces what was there. Records that are too many for one
    /// segment become several groups, each synced before the next.
    package mutating func append(_ records: [Record], into writes: inout [Write]) {
        var rest = records[...]
        while !rest.isEmpty {
            let (count, length) = measure(rest)
            if count < rest.count { CoverageMark.appendSplit.mark() }
            add(rest.prefix(count), length: length, into: &writes)
            rest = rest.dropFirst(count)
        }
        checkInvariants()
        precondition(
            records.last.map { $0.index == lastIndex } ?? true,
            "the log ends with what was appended")
    }

    /// Begins the log anew after `index`, as after a snapshot from a peer: all records so far are
    /// void, and the next one has index `index + 1`. One group, as `append`.
    package mutating func restart(after index: UInt64, into writes: inout [Write]) {
        var group = begin(length: 0, into: &writes)
        precondition(group.length == 0, "there is nothing in a group that begins the log anew")
        CoverageMark.logRestarted.mark()
        group.flags = Group.restart
        group.first = index
        group.last = index
        finish(group, WAL.emptyHeader, into: &writes)
        forget(through: index)
        precondition(firstIndex > lastIndex, "a log that begins anew holds no records")
        checkInvariants()
    }

    /// The segments that hold groups up to the one numbered `last` and, of each, the number of its newest
    /// such group; oldest first.
    package func contents(through last: UInt64) -> [(segment: UInt64, through: UInt64)] {
        live.indices.compactMap { place in
            let next = place + 1 < live.count ? live[place + 1].sequence : lastGroup
            guard live[place].sequence < min(next, last) else { return nil }
            return (live[place].number, min(next, last))
        }
    }

    /// The highest index in a segment that later records have not replaced, if it is there.
    package func lastIndex(in segment: UInt64) -> UInt64? {
        live.first { $0.number == segment }?.last
    }

    /// The segment being written is damaged: the next group begins another one.
    package mutating func leave(_ segment: UInt64) {
        if live.last?.number == segment { offset = size }
        checkInvariants()
    }

    /// Gives up the segments that hold nothing above `index`. The one being written stays, and so do
    /// those from `needed` on.
    package mutating func release(
        through index: UInt64, before needed: UInt64 = .max, into writes: inout [Write]
    ) {
        let count = live.dropLast().prefix { $0.last <= index && $0.number < needed }.count
        precondition(live.isEmpty || count < live.count, "the segment being written stays")
        for segment in live.prefix(count) {
            CoverageMark.segmentReleased.mark()
            writes.append(.drop(segment: segment.number))
            firstIndex = max(firstIndex, segment.last + 1)
        }
        live.removeFirst(count)
        checkInvariants()
    }
}

// MARK: - Groups

extension WAL {
    /// How many of `records` go into the next group, and how long its payload is.
    private func measure(_ records: ArraySlice<Record>) -> (count: Int, length: Int) {
        precondition(!records.isEmpty, "a group of nothing is not written")
        let limit = segmentBytes - Limits.segmentHeaderBytes - Limits.groupHeaderBytes
        var length = 0
        var count = 0
        for record in records {
            guard length + record.size <= limit else { break }
            length += record.size
            count += 1
        }
        precondition(count > 0, "a record that is larger than a segment")
        precondition(length <= limit, "a group fits into a segment")
        return (count, length)
    }

    private mutating func add(
        _ records: ArraySlice<Record>, length: Int, into writes: inout [Write]
    ) {
        precondition(length <= segmentBytes, "a group fits into a segment")
        var group = begin(length: length, into: &writes)
        var bytes: [UInt8] = []
        bytes.reserveCapacity(Limits.groupHeaderBytes + length)
        bytes.append(contentsOf: WAL.emptyHeader)
        for record in records {
            precondition(record.payload.count <= Limits.recordBytes, "a record over the limit")
            precondition(
                record.index > 0 && record.index <= lastIndex + 1, "a gap between two records")
            record.encode(into: &bytes)
            follow(record.index)
        }
        group.count = records.count
        group.first = records.first!.index
        group.last = records.last!.index
        precondition(
            bytes.count == Limits.groupHeaderBytes + length,
            "records take the room that was measured")
        precondition(group.last == lastIndex, "the log ends with its newest record")
        finish(group, bytes, into: &writes)
    }

    static func seed(of identity: Identity) -> UInt32 {
        var bytes: [UInt8] = []
        bytes.append(little: identity.cluster)
        bytes.append(little: identity.member)
        return CRC32C.of(bytes)
    }

    private static let emptyHeader = [UInt8](repeating: 0, count: Limits.groupHeaderBytes)

    /// A group at the place it will have; begins the next segment when this one has no room for it.
    private mutating func begin(length: Int, into writes: inout [Write]) -> Group {
        precondition(length >= 0 && length % Limits.alignment == 0, "groups end at the alignment")
        if live.isEmpty || offset + Limits.groupHeaderBytes + length > size {
            roll(into: &writes)
        }
        precondition(
            offset + Limits.groupHeaderBytes + length <= size, "a group lies inside its segment")
        return Group(
            length: length, count: 0, sequence: lastGroup + 1, segment: live.last!.number,
            first: 0, last: 0, offset: offset, chain: chain, payloadChecksum: 0)
    }

    /// Writes the header into the first of the bytes, which are kept free for it.
    private mutating func finish(
        _ group: consuming Group, _ bytes: consuming [UInt8], into writes: inout [Write]
    ) {
        precondition(
            bytes.count == Limits.groupHeaderBytes + group.length,
            "the payload has the length that its header tells")
        precondition(group.sequence == lastGroup + 1, "groups are numbered without gaps")
        group.payloadChecksum = CRC32C.of(bytes.span.extracting(Limits.groupHeaderBytes...))
        let header = group.encode(seed: seed)
        for index in header.indices { bytes[index] = header[index] }
        writes.append(.write(segment: group.segment, offset: group.offset, bytes: bytes))
        writes.append(.sync(segment: group.segment))
        accept(group)
    }

    /// The next segment; its header is durable before the first group is written.
    private mutating func roll(into writes: inout [Write]) {
        checkInvariants()
        let number = live.last.map { $0.number + 1 } ?? nextSegment
        precondition(
            abandoned.isEmpty || abandoned.last! < number,
            "no segment takes the place of a damaged one")
        if !live.isEmpty { CoverageMark.segmentFull.mark() }
        let header = SegmentHeader(
            identity: identity, number: number, size: segmentBytes, sequence: lastGroup,
            chain: chain, lastIndex: lastIndex)
        nextSegment = Limits.firstSegment
        writes.append(.prepare(segment: number, bytes: segmentBytes))
        writes.append(.write(segment: number, offset: 0, bytes: header.encoded))
        writes.append(.sync(segment: number))
        enter(header)
        precondition(offset == Limits.segmentHeaderBytes, "a new segment holds no groups")
    }

    // What follows is shared with recovery, which must come to the same state.

    mutating func enter(_ header: SegmentHeader) {
        precondition(
            header.sequence == lastGroup, "a segment goes on where the one before it ended")
        precondition(
            live.isEmpty || live.last!.number < header.number, "segments are numbered upwards")
        live.append(Live(number: header.number, last: 0, sequence: header.sequence))
        offset = Limits.segmentHeaderBytes
        size = header.size
        checkInvariants()
    }

    mutating func accept(_ group: Group) {
        precondition(group.sequence == lastGroup + 1, "groups are numbered without gaps")
        precondition(
            group.offset == offset && group.end <= size,
            "groups lie one behind the other in their segment")
        lastGroup = group.sequence
        chain = group.checksum
        offset = group.end
        checkInvariants()
    }

    /// Takes note of a record in the segment being written.
    mutating func follow(_ index: UInt64) {
        precondition(!live.isEmpty, "records lie in segments")
        precondition(index > 0 && index <= lastIndex + 1, "records follow one another without gaps")
        if index <= lastIndex {
            CoverageMark.recordsReplaced.mark()
            if live.dropLast().contains(where: { $0.last >= index }) {
                CoverageMark.recordsReplacedAcrossSegments.mark()
            }
            for place in live.indices { live[place].last = min(live[place].last, index - 1) }
        }
        lastIndex = index
        firstIndex = min(firstIndex, index)
        live[live.count - 1].last = index
        checkInvariants()
    }

    mutating func forget(through index: UInt64) {
        for place in live.indices { live[place].last = 0 }
        firstIndex = index + 1
        lastIndex = index
        checkInvariants()
    }

    /// What holds between any two changes.
    func checkInvariants() {
        precondition(
            firstIndex <= lastIndex + 1, "the log has a first record, or goes on after its last")
        precondition(
            abandoned.isEmpty || live.isEmpty || abandoned.last! < live[0].number,
            "a damaged log is older than the one that takes its place")
        guard let last = live.last else { return }
        precondition(last.sequence <= lastGroup, "a segment begins after the groups before it")
        precondition(last.last <= lastIndex, "no segment holds more than the log")
        precondition(
            offset >= Limits.segmentHeaderBytes && offset <= size,
            "the next group begins inside its segment, or at its end")
    }
}
