internal import Base

/// All bytes of a segment, wherever they lie.
package protocol SegmentContent {
    var span: Swift.Span<UInt8> { @_lifetime(borrow self) get }
}

extension [UInt8]: SegmentContent {}

extension WAL {
    /// What the segments of a log say.
    package enum Recovery: Equatable, Sendable {
        /// All is well. The records are those still in force, in order of index, without gaps.
        /// The next append goes over a torn tail.
        case ready(WAL, [Record], cut: TornTail?)
        /// Records that were durable cannot be read. Do not write; repair from peers.
        case damaged(Damage)
        /// The log of another cluster or member.
        case foreign(Identity)
        /// Written by a newer program.
        case newerFormat(UInt32)
    }

    /// Reads a log back. `segments` are the numbers of the files there are, in any order; `load`
    /// gives the bytes of one, and is called for one after the other in order. What it gives must be
    /// durable: sync the newest file before. `knownDurable` is a `lastGroup` that was durable at
    /// some time, or 0. Records up to `index` are checked, but not kept. A durable checkpoint holds
    /// everything up to `covered`; a log that begins later has lost its front.
    package static func recover<Content: SegmentContent, Failure: Error>(
        identity: Identity, segmentBytes: Int = Limits.segmentBytes, segments: [UInt64],
        knownDurable: UInt64, after index: UInt64 = 0, covered: UInt64? = nil,
        load: (_ segment: UInt64) throws(Failure) -> Content
    ) throws(Failure) -> Recovery {
        precondition(segmentBytes > Limits.recordHeaderBytes, "a segment has room for records")
        let numbers = segments.sorted()
        var reading = Reading(WAL(identity: identity, segmentBytes: segmentBytes), after: index)
        for (place, number) in numbers.enumerated() {
            let bytes = try load(number)
            let isNewest = place == numbers.count - 1
            if let end = reading.read(bytes.span, of: number, isNewest: isNewest) { return end }
        }
        return reading.lostFront(covered) ?? reading.finish(knownDurable: knownDurable)
    }
}

/// A log that is being read, segment by segment.
struct Reading {
    private(set) var wal: WAL
    private let after: UInt64
    private let seed: UInt32
    private(set) var records: [WAL.Record] = []
    private var cut: WAL.TornTail?
    /// A group behind the place where the segment that was read last broke off.
    private var stranded: UInt64?

    init(_ wal: WAL, after: UInt64) {
        precondition(
            wal.live.isEmpty && wal.lastGroup == 0, "a log is read from its beginning")
        self.wal = wal
        self.after = after
        seed = wal.seed
    }

    /// Reads the next segment; says so when reading ends with it.
    mutating func read(
        _ bytes: Bytes, of number: UInt64, isNewest: Bool
    ) -> WAL.Recovery? {
        precondition(cut == nil, "nothing is read behind a torn tail")
        precondition(
            wal.live.isEmpty || wal.live.last!.number <= number,
            "segments are read in order")
        if let last = wal.live.last, number != last.number + 1 {
            let reason: WAL.Damage.Reason =
                number == last.number ? .segmentTwice : .segmentMissing
            return damaged(reason, segment: last.number + (reason == .segmentTwice ? 0 : 1), at: 0)
        }
        switch SegmentHeader.read(bytes) {
        case .newerFormat(let format):
            return .newerFormat(format)
        case .header(let header) where header.identity != wal.identity:
            return .foreign(header.identity)
        case .header(let header) where header.number == number:
            return read(bytes, header, isNewest: isNewest)
        case .header, .unreadable:
            return pass(bytes, of: number, isNewest: isNewest)
        }
    }

    /// A crash before the header of the newest segment was durable leaves whatever the file had
    /// before; there is no group of this segment then.
    private mutating func pass(
        _ bytes: Bytes, of number: UInt64, isNewest: Bool
    ) -> WAL.Recovery? {
        precondition(cut == nil, "only the end of the log can be torn")
        // No header tells where the segment before has ended, so that it has to tell by itself.
        if let stranded {
            return damaged(.badGroup, segment: number - 1, at: wal.offset, before: stranded)
        }
        let isPlausible = !wal.live.isEmpty || number == WAL.Limits.firstSegment
        let survivor = search(bytes, of: number, from: WAL.Limits.segmentHeaderBytes)
        guard isNewest, isPlausible, survivor == nil else {
            return damaged(.badHeader, segment: number, at: 0, before: survivor)
        }
        precondition(
            wal.live.isEmpty || wal.live.last!.number + 1 == number,
            "segments follow one another")
        cut = WAL.TornTail(segment: number, offset: 0)
        CoverageMark.headerTorn.mark()
        return nil
    }

    private mutating func read(
        _ bytes: Bytes, _ header: SegmentHeader, isNewest: Bool
    ) -> WAL.Recovery? {
        precondition(header.identity == wal.identity, "only a log of our own is read")
        precondition(
            wal.live.isEmpty || wal.live.last!.number < header.number,
            "segments are read in order")
        if wal.live.isEmpty {
            begin(with: header)
        } else if header.sequence != wal.lastGroup || header.chain != wal.chain
            || header.lastIndex != wal.lastIndex
        {
            return damaged(
                .badGroup, segment: header.number - 1, at: wal.offset,
                through: header.sequence)
        }
        guard bytes.count >= header.size else {
            return damaged(.fileShort, segment: header.number, at: bytes.count)
        }
        wal.enter(header)
        let bytes = bytes.extracting(0..<header.size)
        while let group = next(in: bytes) {
            guard take(group, from: bytes) else {
                return damaged(.badRecord, segment: header.number, at: group.offset)
            }
        }
        stranded = search(bytes, of: header.number, from: wal.offset)
        return isNewest ? end(bytes, of: header.number) : nil
    }

    /// The oldest segment there is says where the log stood.
    private mutating func begin(with header: SegmentHeader) {
        precondition(wal.live.isEmpty && records.isEmpty, "the oldest segment is read first")
        wal.lastGroup = header.sequence
        wal.chain = header.chain
        wal.lastIndex = header.lastIndex
        wal.firstIndex = header.lastIndex + 1
        precondition(wal.firstIndex > wal.lastIndex, "no record was read yet")
    }

    /// The next group in order, if it is whole.
    private func next(in bytes: Bytes) -> Group? {
        precondition(!wal.live.isEmpty, "groups lie in a segment")
        precondition(
            wal.offset >= WAL.Limits.segmentHeaderBytes,
            "the segment's header comes before its groups")
        guard
            let group = Group.header(
                in: bytes, at: wal.offset, of: wal.live.last!.number, seed: seed),
            group.sequence == wal.lastGroup + 1, group.chain == wal.chain,
            group.verifies(in: bytes)
        else { return nil }
        return group
    }

    private mutating func take(_ group: Group, from bytes: Bytes) -> Bool {
        precondition(
            group.segment == wal.live.last!.number, "a group lies in the segment that is read")
        precondition(group.sequence == wal.lastGroup + 1, "groups are read in order")
        guard let added = group.records(in: bytes, after: after) else { return false }
        if group.flags == Group.restart {
            CoverageMark.restartRead.mark()
            records.removeAll()
            wal.forget(through: group.last)
        }
        for record in added {
            guard record.index > 0, record.index <= wal.lastIndex + 1 else { return false }
            keep(record)
        }
        wal.accept(group)
        checkInvariants()
        return true
    }

    private mutating func keep(_ record: WAL.Record) {
        precondition(
            record.index <= wal.lastIndex + 1, "records follow one another without gaps")
        if let first = records.first?.index, record.index <= wal.lastIndex {
            CoverageMark.replacedRecordsRead.mark()
            records.removeLast(records.count - Int(max(record.index, first) - first))
        }
        wal.follow(record.index)
        if record.index > after { records.append(record) }
        checkInvariants()
    }

    private func checkInvariants() {
        wal.checkInvariants()
        guard let first = records.first, let last = records.last else { return }
        precondition(last.index == wal.lastIndex, "what was read ends where the log does")
        precondition(
            last.index - first.index == UInt64(records.count - 1), "what was read has no gaps")
        precondition(first.index > after, "only what is asked for is kept")
    }

    /// Whether the end of the newest segment is a clean end, a torn tail, or damage.
    private mutating func end(_ bytes: Bytes, of number: UInt64) -> WAL.Recovery? {
        precondition(cut == nil, "a log has one end")
        precondition(wal.live.last?.number == number, "the newest segment is read last")
        if let stranded {
            return damaged(.badGroup, segment: number, at: wal.offset, before: stranded)
        }
        cut = wal.tornGroup(in: bytes)
        if cut != nil { CoverageMark.groupTorn.mark() }
        return nil
    }

    /// The number of a group that verifies by itself, at `offset` or later. It was written only
    /// after all before it were durable.
    private func search(_ bytes: Bytes, of number: UInt64, from offset: Int) -> UInt64? {
        precondition(offset % WAL.Limits.alignment == 0, "groups begin at the alignment")
        var offset = offset
        while offset + WAL.Limits.groupHeaderBytes <= bytes.count {
            if bytes.little(UInt32.self, at: offset) == Group.magic,
                let group = Group.header(in: bytes, at: offset, of: number, seed: seed),
                group.sequence > wal.lastGroup, group.verifies(in: bytes)
            {
                precondition(group.offset == offset, "a group lies where it says")
                return group.sequence
            }
            offset += WAL.Limits.alignment
        }
        return nil
    }

    /// The oldest files are gone although nobody gave them up.
    func lostFront(_ covered: UInt64?) -> WAL.Recovery? {
        guard let covered, let first = wal.live.first, wal.firstIndex > covered + 1 else {
            return nil
        }
        let group = max(1, first.sequence)
        return .damaged(
            WAL.Damage(
                segment: first.number - 1, offset: 0, reason: .segmentMissing,
                groups: group...group, lastIndex: covered))
    }

    consuming func finish(knownDurable: UInt64) -> WAL.Recovery {
        if wal.lastGroup > knownDurable { CoverageMark.newerThanKnown.mark() }
        if wal.lastGroup < knownDurable {
            let segment = wal.live.last?.number ?? WAL.Limits.firstSegment
            return damaged(
                .groupsMissing, segment: segment, at: wal.offset, through: knownDurable)
        }
        checkInvariants()
        return .ready(wal, records, cut: cut)
    }

    private func damaged(
        _ reason: WAL.Damage.Reason, segment: UInt64, at offset: Int,
        before survivor: UInt64? = nil, through last: UInt64? = nil
    ) -> WAL.Recovery {
        precondition(offset >= 0, "damage has a place")
        precondition(survivor ?? .max > wal.lastGroup, "only a later group tells of damage")
        reason.coverageMark.mark()
        let first = wal.lastGroup + 1
        let last = last ?? survivor.map { $0 - 1 } ?? first
        return .damaged(
            WAL.Damage(
                segment: segment, offset: offset, reason: reason,
                groups: first...max(first, last), lastIndex: wal.lastIndex))
    }
}
