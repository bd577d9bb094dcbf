internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// A range that is answered in chunks, all at one revision.
struct RangeCursor: Equatable {
    /// What is done next.
    enum Phase: Equatable {
        /// As of an old revision nobody has counted: `rest` is still to be. → `sorting`, `sending`.
        case counting(rest: KeyRange)
        /// → `sending` when all keys were looked at.
        case sorting
        case sending
    }

    /// False: it is one answer in the end, which only took its time.
    let isChunked: Bool

    let method: UInt32
    /// As it was asked for.
    let range: KeyRange
    /// With what is left of the range, and without limits.
    var query: RangeQuery
    var budget: Budget
    var phase: Phase
    /// When it is not sorted by key.
    var sorting: Sorting?
    var total: Int
    /// There is more than may be sent.
    var isSpent = false
    /// When it was asked for, and the first bytes of its first key.
    let opened: Instant
    let first: [UInt8]
    /// How long it waited for credit in all, and since when it does now.
    var stalled = Instant.Span.milliseconds(0)
    var stalledSince: Instant?

    var sortedBytes: Int { sorting?.bytes ?? 0 }

    /// What remains of the request's key and byte limits.
    struct Budget: Equatable {
        private var pairs: Int?
        private var bytes: Int?
        private var isFirst = true

        init(_ query: RangeQuery) {
            precondition(query.limit >= 0 && query.limitBytes >= 0, "limits are looked at first")
            pairs = query.limit > 0 ? query.limit : nil
            bytes = query.limitBytes > 0 ? query.limitBytes : nil
            precondition(pairs != 0 && bytes != 0, "no limit is not a limit of 0")
        }

        /// There is no byte limit.
        var hasNoByteLimit: Bool { bytes == nil }

        func admits(_ size: Int) -> Bool {
            (pairs ?? 1) > 0 && (isFirst || size <= bytes ?? size)
        }

        mutating func spend(_ size: Int) {
            precondition(size >= 0, "a pair has no negative size")
            precondition(admits(size), "only what fits is spent")
            pairs = pairs.map { $0 - 1 }
            bytes = bytes.map { $0 - size }
            isFirst = false
        }
    }
}

/// Ranges answered by chunks: each turn sends what credit allows, and the cursor keeps the place.
extension Store {
    @inline(__always)
    func isNewest(_ query: RangeQuery) -> Bool {
        query.revision == .zero || query.revision == mvcc.revision
    }

    mutating func openRange(
        _ call: Call, _ query: RangeQuery, chunked: Bool
    ) throws(RequestError) {
        precondition(!performing, "requests come between steps")
        precondition(query.limit >= 0 && query.limitBytes >= 0, "limits are looked at first")
        checkServingInvariants()
        guard connections[call.connection] != nil else { return }
        guard connections.rangeCount < Limits.rangeStreams else {
            throw RequestError(
                .overloaded,
                "too many range requests in progress on this member: the limit is "
                    + "\(connections.rangeCount)"
            )
        }
        var query = query
        let isCounted = isNewest(query)
        _ = try count(query, of: .single([0]))
        if query.revision == .zero { query.revision = mvcc.revision }
        precondition(query.revision <= mvcc.revision, "nobody reads what is to come")
        query.counted = false
        let total = isCounted ? try count(query, of: query.range) : 0
        let isSorted = query.target != .key || (!chunked && query.filter != .none)
        let sorting = isSorted && !query.countOnly ? Sorting(query) : nil
        let ration = RangeCursor.Budget(query)
        query.limit = 0
        query.limitBytes = 0
        let next: RangeCursor.Phase = sorting == nil ? .sending : .sorting
        let cursor = RangeCursor(
            isChunked: chunked, method: call.method, range: query.range, query: query,
            budget: ration,
            phase: isCounted ? next : .counting(rest: query.range), sorting: sorting, total: total,
            opened: call.arrived, first: Array(query.range.lower.prefix(Limits.slowKey)))
        guard connections.add(call.stream, to: call.connection, .range(cursor)) else { return }
        ranges.append((call.connection, call.stream))
        precondition(connections.rangeCount > 0, "the range is counted")
    }

    private func count(_ query: RangeQuery, of range: KeyRange) throws(RequestError) -> Int {
        var query = query
        query.range = range
        query.countOnly = true
        do throws(MVCC::Failure) {
            return try mvcc.range(query) { _, _, _ in true }.count
        } catch {
            throw RequestError(error)
        }
    }

    /// Moves every stream that has something to send and credit to send it.
    mutating func advanceStreams() {
        checkServingInvariants()
        advanceRanges()
        advanceWatches()
        advanceBackups()
        advanceRecordings()
        advanceTree()
        checkServingInvariants()
    }

    private mutating func advanceRanges() {
        checkServingInvariants()
        var due: [(ClientConnectionID, UInt32)] = []
        swap(&due, &ranges)
        precondition(ranges.isEmpty, "who goes on waits for the next turn")
        for (session, stream) in due {
            guard case .range(let cursor)? = connections.stream(session, stream)?.kind else {
                continue
            }
            advance(cursor, session, stream)
        }
    }

    private mutating func advance(
        _ cursor: RangeCursor, _ session: ClientConnectionID, _ stream: UInt32
    ) {
        checkServingInvariants()
        cursor.checkInvariants()
        precondition(connections.rangeCount > 0, "the range is under way")
        var cursor = cursor
        if let since = cursor.stalledSince.take() {
            cursor.stalled.nanoseconds += now.since(since).nanoseconds
        }
        precondition(
            cursor.stalled <= now.since(cursor.opened), "a stream waits only while it is there")
        precondition(cursor.stalledSince == nil, "who goes on does not wait")
        do throws(RequestError) {
            if cursor.phase != .sending && cursor.phase != .sorting {
                CoverageMark.rangeCounted.mark()
            }
            if case .counting(let rest) = cursor.phase { try count(rest, &cursor) }
            if cursor.phase == .sorting { try sort(&cursor) }
            switch cursor.phase {
            case .counting, .sorting: keep(cursor, session, stream, again: true)
            case .sending where cursor.isChunked: try send(&cursor, session, stream)
            case .sending: try sendWhole(&cursor, session, stream)
            }
        } catch {
            CoverageMark.rangeBroken.mark()
            connections.remove(stream, from: session)
            refuse(session, stream, cursor.method, error)
        }
    }

    private func count(_ rest: KeyRange, _ cursor: inout RangeCursor) throws(RequestError) {
        cursor.checkInvariants()
        do throws(MVCC::Failure) {
            let part = try mvcc.countBack(
                rest, at: cursor.query.revision, limit: Limits.lookedPerTurn)
            precondition(part.count <= Limits.lookedPerTurn, "a turn has its bound")
            precondition(part.next == nil || part.count > 0, "a count comes nearer to its end")
            cursor.total += part.count
            if let next = part.next {
                cursor.phase = .counting(rest: rest.from(next))
            } else {
                cursor.phase = cursor.sorting == nil ? .sending : .sorting
            }
        } catch {
            throw RequestError(error)
        }
        cursor.checkInvariants()
    }

    private func sort(_ cursor: inout RangeCursor) throws(RequestError) {
        cursor.checkInvariants()
        try checkReadable(cursor)
        precondition(cursor.query.revision <= mvcc.revision, "nobody reads what is to come")
        guard var sorting = cursor.sorting else {
            cursor.phase = .sending
            return
        }
        cursor.sorting = nil
        let others = connections.sortedBytes - sorting.bytes
        precondition(others >= 0, "what is being sorted is counted")
        let view = cursor.query.revision
        if sorting.collect(mvcc, at: view, limit: Limits.lookedPerTurn) {
            sorting.finish()
            cursor.phase = .sending
        } else if sorting.isTooLarge {
            throw RequestError(MVCC::Failure.sortTooLarge(limit: MVCC::Limits.sorting))
        }
        guard others + sorting.bytes <= settings.sortedBytes else {
            throw RequestError(
                .overloaded,
                "not enough memory to sort the range: other sorted ranges are using \(others) "
                    + "bytes on this member")
        }
        cursor.sorting = sorting
        cursor.checkInvariants()
    }

    private func checkReadable(_ cursor: RangeCursor) throws(RequestError) {
        guard cursor.query.revision < mvcc.compacted else { return }
        CoverageMark.sortedAndCompacted.mark()
        throw RequestError(MVCC::Failure.compacted(below: mvcc.compacted))
    }

    private mutating func send(
        _ cursor: inout RangeCursor, _ session: ClientConnectionID, _ stream: UInt32
    ) throws(RequestError) {
        cursor.checkInvariants()
        precondition(cursor.isChunked, "only what is in chunks is sent in parts")
        var sent = 0
        while sent < Limits.turn {
            let allowance = connections.allowance(session, stream)
            let chunk = try sendChunk(&cursor, session, stream, allowance)
            precondition(
                chunk.size == 0 || chunk.size <= allowance, "nothing is sent without credit")
            sent += chunk.size
            switch chunk.end {
            case .last: return finish(cursor, session, stream)
            case .full: break
            case .tired: return keep(cursor, session, stream, again: true)
            case .starved:
                try checkWindow(session, stream)
                return keep(cursor, session, stream, again: false)
            }
        }
        keep(cursor, session, stream, again: true)
    }

    /// One answer with as many pairs as fit.
    private mutating func sendWhole(
        _ cursor: inout RangeCursor, _ session: ClientConnectionID, _ stream: UInt32
    ) throws(RequestError) {
        cursor.checkInvariants()
        precondition(!cursor.isChunked, "what is in chunks is sent in parts")
        let start = effects.bytes.count
        var chunk = Chunk(
            start: 0, allowance: Limits.answer, size: Limits.answer, ration: cursor.budget)
        FastPath.appendHeader(field: 1, header, to: &chunk.out)
        let isEmpty = cursor.query.countOnly
        let end: ChunkEnd = isEmpty ? .last : try append(to: &chunk, &cursor)
        precondition(chunk.out.count <= Wire::Limits.maximumFrame, "the answer fits into a frame")
        if cursor.isSpent || end != .last {
            FastPath.appendVarintField(field: 3, UInt64(1), to: &chunk.out)
        }
        FastPath.appendVarintField(field: 4, UInt64(cursor.total), to: &chunk.out)
        connections.remove(stream, from: session)
        noteIfSlow(cursor)
        effects.bytes.append(chunk.out.span)
        precondition(connections.stream(session, stream) == nil, "the last answer ends the call")
        answer(session, stream, cursor.method, from: start)
    }

    private mutating func append(
        to chunk: inout Chunk, _ cursor: inout RangeCursor
    ) throws(RequestError) -> ChunkEnd {
        cursor.sorting == nil
            ? try appendOrdered(&chunk, &cursor) : try appendSorted(&chunk, &cursor)
    }

    @inline(__always)
    private func checkWindow(_ session: ClientConnectionID, _ stream: UInt32) throws(RequestError) {
        guard connections.isWindowOpen(session, stream) else { return }
        throw .invalid(
            "a key-value pair exceeds the stream's flow-control window; retry with a window of at "
                + "least \(Limits.widestWindow) bytes")
    }

    private mutating func keep(
        _ cursor: RangeCursor, _ session: ClientConnectionID, _ stream: UInt32, again: Bool
    ) {
        cursor.checkInvariants()
        precondition(cursor.stalledSince == nil, "who waits already is not moved")
        var cursor = cursor
        if !again { cursor.stalledSince = now }
        if !again { CoverageMark.rangeAwaitsCredit.mark() }
        connections.save(cursor, session, stream)
        if again { ranges.append((session, stream)) }
        precondition(connections.rangeCount > 0, "the range is under way")
    }

    private enum ChunkEnd {
        /// Nothing is left, or nothing more may be sent.
        case last
        /// The frame is as large as frames are.
        case full
        /// Enough keys were looked at for one turn.
        case tired
        /// The next pair waits for credit.
        case starved
    }

    private mutating func sendChunk(
        _ cursor: inout RangeCursor, _ session: ClientConnectionID, _ stream: UInt32,
        _ allowance: Int
    ) throws(RequestError) -> (size: Int, end: ChunkEnd) {
        precondition(cursor.phase == .sending, "a range is counted and sorted before it is sent")
        var chunk = Chunk(
            start: effects.bytes.count, allowance: allowance, ration: cursor.budget)
        swap(&chunk.out, &effects.bytes)
        let end: ChunkEnd
        do throws(RequestError) {
            end = try append(to: &chunk, &cursor)
        } catch {
            swap(&chunk.out, &effects.bytes)
            throw error
        }
        swap(&chunk.out, &effects.bytes)
        cursor.budget = chunk.budget
        let size = effects.bytes.count - chunk.start
        precondition(size >= 0, "a chunk takes nothing away")
        precondition(chunk.out.isEmpty, "the bytes are back in their place")
        if size > 0 { emit(.stream, session, stream, cursor.method, from: chunk.start) }
        connections.spend(size, session, stream)
        return (size, end == .starved && size > 0 ? .full : end)
    }

    /// The body of one STREAM frame under way.
    private struct Chunk {
        enum Fit { case taken, full, starved, overLimit }

        var out: [UInt8] = []
        let start: Int
        let allowance: Int

        let size: Int
        var budget: RangeCursor.Budget

        init(
            start: Int, allowance: Int, size: Int = Limits.chunk, ration: RangeCursor.Budget
        ) {
            precondition(size <= Wire::Limits.maximumFrame, "a chunk fits into a frame")
            precondition(start >= 0 && size > 0, "a chunk has a place and room")
            self.start = start
            self.allowance = allowance
            self.size = size
            self.budget = ration
        }

        mutating func take(_ key: Bytes, _ value: Bytes, _ facts: Facts) -> Fit {
            guard budget.admits(key.count + value.count) else { return .overLimit }
            let before = out.count
            FastPath.append(key, value, facts, to: &out)
            precondition(out.count > before, "a pair takes room")
            let total = out.count - start
            guard total > allowance || (total > size && before > start) else {
                budget.spend(key.count + value.count)
                return .taken
            }
            out.removeLast(out.count - before)
            precondition(out.count == before, "a pair is in the chunk or not")
            return total > allowance ? .starved : .full
        }

        /// How many of these were taken, and whether the next fits.
        mutating func take(
            _ pairs: RangeCache.Pairs, _ part: Range<Int>, _ fit: inout Fit
        ) -> Int {
            precondition(budget.hasNoByteLimit, "what a pair takes without its facts is not known")
            for index in part {
                let pair = pairs.fields(index..<index + 1)
                let total = out.count - start + pair.count
                fit = !budget.admits(0) ? .overLimit : total > allowance ? .starved : .taken
                if fit == .taken, total > size, out.count > start { fit = .full }
                guard fit == .taken else { return index - part.lowerBound }
                out.append(pair)
                budget.spend(0)
            }
            return part.count
        }
    }

    private mutating func appendOrdered(
        _ chunk: inout Chunk, _ cursor: inout RangeCursor
    ) throws(RequestError) -> ChunkEnd {
        precondition(cursor.phase == .sending, "keys are counted before they are sent")
        precondition(cursor.sorting == nil, "what is sorted has another order")
        var filling = chunk
        var fit = Chunk.Fit.taken
        var next: [UInt8]?
        func take(_ key: Bytes, _ value: Bytes, _ facts: Facts) -> Bool {
            fit = filling.take(key, value, facts)
            if fit != .taken { next = key.array }
            return fit == .taken
        }
        cursor.query.lookLimit = cursor.query.filter == .none ? 0 : Limits.lookedPerTurn
        do throws(MVCC::Failure) {
            if cursor.budget.hasNoByteLimit, isListing(cursor.query) {
                next = try list(
                    cursor.query, copy: { filling.take($0, $1, &fit) }, visit: take
                ).next
            } else {
                let summary = try mvcc.range(cursor.query, take)
                next = next ?? summary.stoppedAt
            }
        } catch {
            throw RequestError(error)
        }
        chunk = filling
        precondition(chunk.out.count >= chunk.start, "a chunk takes nothing away")
        precondition(fit != .taken || next == nil || cursor.query.lookLimit > 0, "only sieves tire")
        cursor.isSpent = fit == .overLimit
        guard let next, !cursor.isSpent else { return .last }
        let range = cursor.query.range
        cursor.query.range = cursor.query.descending ? range.through(next) : range.from(next)
        switch fit {
        case .taken: return .tired
        case .full: return .full
        case .starved: return .starved
        case .overLimit: return .last
        }
    }

    private func appendSorted(
        _ chunk: inout Chunk, _ cursor: inout RangeCursor
    ) throws(RequestError) -> ChunkEnd {
        cursor.checkInvariants()
        precondition(cursor.phase == .sending, "keys are sorted before they are sent")
        precondition(!cursor.isSpent, "nothing is sent beyond the limit")
        try checkReadable(cursor)
        guard var sorting = cursor.sorting else { return .last }
        cursor.sorting = nil
        defer { cursor.sorting = sorting }
        var query = cursor.query
        query.target = .key
        query.descending = false
        query.filter = .none
        while let key = sorting.next {
            query.range = .single(key)
            var fit = Chunk.Fit.taken
            do throws(MVCC::Failure) {
                _ = try mvcc.range(query) { key, value, facts in
                    fit = chunk.take(key, value, facts)
                    return true
                }
            } catch {
                throw RequestError(error)
            }
            switch fit {
            case .taken: sorting.removeNext()
            case .full: return .full
            case .starved: return .starved
            case .overLimit:
                cursor.isSpent = true
                return .last
            }
        }
        precondition(sorting.next == nil, "all that was sorted was sent")
        cursor.isSpent = sorting.isCut
        return .last
    }

    private mutating func finish(
        _ cursor: RangeCursor, _ session: ClientConnectionID, _ stream: UInt32
    ) {
        cursor.checkInvariants()
        precondition(cursor.phase == .sending, "a range is counted and sorted before it ends")
        precondition(cursor.isChunked, "only what is in chunks ends by itself")
        connections.remove(stream, from: session)
        noteIfSlow(cursor)
        precondition(connections.stream(session, stream) == nil, "the last answer ends the call")
        let start = effects.bytes.count
        var header = header
        header.revision = cursor.query.revision.rawValue
        RangeResponse(header: header, more: cursor.isSpent, count: Int64(cursor.total))
            .encode(into: &effects.bytes)
        emit(.response, session, stream, cursor.method, from: start)
    }
}

extension RangeCursor {
    @inline(__always)
    fileprivate func checkInvariants() {
        precondition(total >= 0, "keys are counted")
        precondition(query.limit == 0 && query.limitBytes == 0, "what is let through is rationed")
        if case .sorting = phase { precondition(sorting != nil, "there is something to sort") }
    }
}
