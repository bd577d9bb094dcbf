internal import Base

extension WAL {
    /// What can be made of a damaged log.
    ///
    /// If the checkpoint holds everything up to and including the damage, nothing is lost, and the
    /// front of the log is dropped. Otherwise the entries before the damage are copied into a new log,
    /// and the other members must send the missing ones again. Until they have, the damaged log is
    /// kept unchanged: its presence shows at each start that entries are missing.
    package enum Salvage: Equatable, Sendable {
        /// The damage lies in what the checkpoint holds. `drops` takes those segments away.
        case whole(WAL, [Record], drops: [Write], cut: TornTail?)
        /// Entries may be missing. `writes` begin a new log with what is left, beside the damaged
        /// one; when all that may be missing is there again, `abandon` takes the damaged one away.
        case part(WAL, [Record], writes: [Write])
    }

    /// Looks through a log that `recover` called damaged. The parameters are those of `recover`.
    ///
    /// - Parameter covered: a durable checkpoint holds everything up to this index.
    package static func salvage<Content: SegmentContent, Failure: Error>(
        identity: Identity, segmentBytes: Int = Limits.segmentBytes, segments: [UInt64],
        knownDurable: UInt64, covered: UInt64,
        load: (_ segment: UInt64) throws(Failure) -> Content
    ) throws(Failure) -> Salvage {
        let numbers = segments.sorted()
        var reading = Reading(WAL(identity: identity, segmentBytes: segmentBytes), after: 0)
        var damaged = numbers.count
        for (place, number) in numbers.enumerated() {
            let bytes = try load(number)
            let isNewest = place == numbers.count - 1
            if reading.read(bytes.span, of: number, isNewest: isNewest) != nil {
                damaged = place
                break
            }
        }
        for place in numbers.indices.dropFirst(damaged) {
            let rest = try recover(
                identity: identity, segmentBytes: segmentBytes, segments: Array(numbers[place...]),
                knownDurable: knownDurable, load: load)
            guard case .ready(let wal, let records, let cut) = rest,
                reading.isContinued(by: wal, covered: covered)
            else { continue }
            precondition(place >= damaged, "what is whole is behind the damage")
            precondition(
                wal.lastGroup >= knownDurable, "nothing that is known to be durable is given up"
            )
            let drops = numbers[..<place].map { Write.drop(segment: $0) }
            CoverageMark.damageCovered.mark()
            return .whole(wal, records, drops: drops, cut: cut)
        }
        return reading.rebuilt(
            beside: numbers, knownDurable: knownDurable, covered: covered)
    }

    /// The damaged log that lies beside this one is needed no more.
    package mutating func abandon(into writes: inout [Write]) {
        precondition(
            abandoned.isEmpty || !live.isEmpty, "a damaged log goes when another one is there")
        if !abandoned.isEmpty { CoverageMark.damagedLogDropped.mark() }
        writes += abandoned.map { .drop(segment: $0) }
        abandoned.removeAll()
        checkInvariants()
    }
}

extension Reading {
    /// Whether a log that begins in a later segment has all that the checkpoint has not. One that
    /// was begun anew beside a damaged one has not: its groups are numbered far ahead.
    func isContinued(by later: WAL, covered: UInt64) -> Bool {
        guard let first = later.live.first else { return false }
        precondition(
            first.sequence <= later.lastGroup, "a segment begins after the groups before it")
        return later.firstIndex <= covered + 1 && first.sequence >= wal.lastGroup
            && first.sequence - wal.lastGroup < WAL.Limits.leap
    }

    /// A new log with the records that were read so far, if they reach to the checkpoint.
    func rebuilt(
        beside numbers: [UInt64], knownDurable: UInt64, covered: UInt64
    ) -> WAL.Salvage {
        let reaches = (records.last?.index ?? 0) >= covered
        let kept = reaches && (records.first?.index ?? .max) <= covered + 1 ? records : []
        CoverageMark.logRebuilt.mark()
        var fresh = WAL(identity: wal.identity, segmentBytes: wal.segmentBytes)
        var writes: [WAL.Write] = []
        var numbers = numbers
        if numbers.isEmpty {
            // Where no file is left, an empty one tells the next start that something is missing.
            numbers = [WAL.Limits.firstSegment]
            writes.append(.prepare(segment: numbers[0], bytes: wal.segmentBytes))
        }
        fresh.nextSegment = numbers[numbers.count - 1] + 1
        fresh.lastGroup = max(knownDurable, wal.lastGroup) + WAL.Limits.leap
        fresh.abandoned = numbers
        fresh.restart(after: kept.first.map { $0.index - 1 } ?? covered, into: &writes)
        fresh.append(kept, into: &writes)
        precondition(
            kept.isEmpty || kept[0].index <= covered + 1,
            "a mended log leaves no gap behind the checkpoint")
        precondition(fresh.lastIndex >= covered, "a mended log reaches to the checkpoint")
        precondition(fresh.lastGroup > knownDurable, "the numbers of groups never fall")
        return .part(fresh, kept, writes: writes)
    }
}
