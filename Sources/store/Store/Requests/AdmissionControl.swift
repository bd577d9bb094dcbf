internal import Base
internal import MVCC
internal import Wire

/// The priority of a request under overload.
///
/// While the queue is less than half full, every request is admitted. Above that, each connection
/// is limited to an equal share, so that one busy client cannot starve the others. The end of the
/// queue is reserved: part for requests that free space (deletes, compaction) and the last part for
/// lease requests, whose clients would otherwise lose their leases. Raft heartbeats bypass the
/// queue.
enum RequestPriority: Int, Comparable {
    case write
    /// Frees space.
    case reclaim
    /// Renews or revokes a lease.
    case lease

    static func < (left: RequestPriority, right: RequestPriority) -> Bool {
        left.rawValue < right.rawValue
    }

    init(_ method: UInt32) {
        switch Method(rawValue: Int32(truncatingIfNeeded: method)) {
        case .leaseKeepAlive, .leaseKeepAliveMany, .leaseRevoke: self = .lease
        case .deleteRange, .compact: self = .reclaim
        default: self = .write
        }
    }

    /// The percentage of the queue that this priority may fill. Reads have their own queue.
    var queueShare: Int {
        switch self {
        case .write: Limits.writeShare
        case .reclaim: Limits.reclaimShare
        case .lease: 100
        }
    }
}

/// What each connection has waiting, while it matters.
///
/// Nothing is kept while the queue is less than half full: then counting would cost everybody for
/// nothing. When it fills, all that waits is counted once, and from then on each that comes and goes.
struct Shares: Equatable {
    struct Usage: Equatable {
        var count = 0
        var bytes = 0
    }

    private var table: [ClientConnectionID: Usage]?

    var isCounting: Bool { table != nil }

    mutating func begin() { table = [:] }
    mutating func end() { table = nil }

    mutating func add(_ session: ClientConnectionID, _ bytes: Int) {
        precondition(bytes >= 0, "what waits has a size")
        guard table != nil else { return }
        table![session, default: Usage()].count += 1
        table![session]!.bytes += bytes
    }

    mutating func remove(_ session: ClientConnectionID, _ bytes: Int) {
        guard var holding = table?[session] else { return }
        holding.count -= 1
        holding.bytes -= bytes
        precondition(
            holding.count >= 0 && holding.bytes >= 0, "nobody gives back more than they hold")
        precondition(holding.count > 0 || holding.bytes == 0, "who waits for nothing holds nothing")
        table![session] = holding.count > 0 ? holding : nil
    }

    /// Whether the connection may have one more waiting: all who wait have equal parts of the whole.
    func admit(_ session: ClientConnectionID, _ more: Int, of count: Int, _ bytes: Int) -> Bool {
        precondition(more >= 0, "a command has a size")
        guard let table, let mine = table[session] else { return true }
        precondition(mine.count > 0, "only those are counted who wait")
        let parties = max(1, table.count)
        return mine.count < max(Limits.leastShare, count / parties)
            && mine.bytes + more <= max(Limits.request, bytes / parties)
    }
}

/// How fast commands are carried out, for telling how long the line is.
struct Throughput {
    private var since = Instant.zero
    private var count = 0
    private var perSecond = 0

    mutating func note(_ more: Int, at now: Instant) {
        precondition(more >= 0, "commands are not taken back")
        precondition(now >= since, "time never goes back")
        count += more
        let span = now.since(since)
        guard span >= Limits.paceWindow else { return }
        let isFresh = span.nanoseconds < 2 * Limits.paceWindow.nanoseconds
        perSecond = isFresh ? Int(UInt64(count) * 1_000_000_000 / span.nanoseconds) : 0
        since = now
        count = 0
        precondition(perSecond >= 0, "nobody is slower than still")
    }

    /// Milliseconds after which half of what waits will be done.
    func hint(waiting: Int) -> UInt32 {
        precondition(waiting >= 0, "a line has a length")
        guard perSecond > 0 else { return Limits.retryAfter }
        let milliseconds = waiting * 500 / perSecond
        precondition(milliseconds >= 0, "nobody is told to come back before")
        return UInt32(min(Int(Limits.longestRetry), max(Int(Limits.shortestRetry), milliseconds)))
    }
}

extension Store {
    /// How full the line of commands is, in percent: by number, by bytes, and by what is committed
    /// and not carried out.
    @inline(__always)
    var pressure: Int {
        let bytes = proposals.bytes + proposals.open.bytes.count
        var room = settings.waitingBytes
        if writesDue > now { room = min(room, max(Limits.awaitingDisk, Int(checkpointing.speed))) }
        return max(
            proposals.waiters.count * 100 / settings.waitingCommands, bytes * 100 / room,
            backlog.bytes * 100 / Limits.applyLag)
    }

    /// Lets a command in, or says why not.
    mutating func admit(_ method: UInt32, _ size: Int, _ session: ClientConnectionID)
        throws(RequestError)
    {
        let pressure = pressure
        precondition(pressure >= 0, "a line has a length")
        guard pressure >= Limits.calm else {
            if proposals.shares.isCounting, pressure < Limits.calm / 2 { proposals.shares.end() }
            return
        }
        if !proposals.shares.isCounting { proposals.countShares() }
        precondition(proposals.shares.isCounting, "in a full line everybody is counted")
        let urgency = RequestPriority(method)
        precondition(
            urgency.queueShare > Limits.calm && urgency.queueShare <= 100,
            "everybody has a part of the line")
        guard pressure < urgency.queueShare else {
            CoverageMark.full.mark()
            throw overloaded("too many pending requests on this member (\(waitingWords))")
        }
        let ceiling = urgency.queueShare
        guard
            proposals.shares.admit(
                session, size, of: settings.waitingCommands * ceiling / 100,
                settings.waitingBytes * ceiling / 100)
        else {
            throw overloaded(
                "too many pending requests on this connection (member total: \(waitingWords))")
        }
    }

    private var waitingWords: String {
        "proposals: \(proposals.waiters.count), proposal bytes: \(proposals.bytes), unapplied "
            + "bytes: \(backlog.bytes)"
    }

    private func overloaded(_ words: String) -> RequestError {
        let hint = throughput.hint(waiting: proposals.waiters.count)
        precondition(
            hint >= Limits.shortestRetry && hint <= Limits.longestRetry,
            "nobody is told to come back at once, or never")
        var refusal = RequestError(.overloaded, "\(words); retry in \(hint) ms")
        refusal.error.retryAfterMs = hint
        return refusal
    }

    /// The same for a read that has to wait.
    mutating func admit(read size: Int, _ session: ClientConnectionID) throws(RequestError) {
        let count = reads.count * 100 / settings.waitingReads
        let bytes = reads.bytes * 100 / Limits.waitingReadBytes
        let pressure = max(count, bytes, backlog.bytes * 100 / Limits.applyLag)
        precondition(pressure >= 0, "a line has a length")
        guard pressure >= Limits.calm else {
            if reads.shares.isCounting, pressure < Limits.calm / 2 { reads.shares.end() }
            return
        }
        if !reads.shares.isCounting { reads.countShares() }
        precondition(reads.shares.isCounting, "in a full line everybody is counted")
        guard pressure < 100 else {
            throw overloaded(
                "too many pending reads on this member (reads: \(reads.count), bytes: "
                    + "\(reads.bytes))")
        }
        guard
            reads.shares.admit(
                session, size, of: settings.waitingReads, Limits.waitingReadBytes)
        else {
            throw overloaded(
                "too many pending reads on this connection (member total: \(reads.count))")
        }
    }
}

extension Proposals {
    /// Begins to count by connection.
    mutating func countShares() {
        precondition(!shares.isCounting, "who waits is counted once")
        shares.begin()
        for position in 0..<waiters.count where !waiters[position].isGone {
            shares.add(waiters[position].connection, Int(waiters[position].size))
        }
        precondition(shares.isCounting, "who comes and goes is counted from now on")
    }
}

extension Reads {
    mutating func countShares() {
        precondition(!shares.isCounting, "who waits is counted once")
        shares.begin()
        for read in collecting { shares.add(read.call.connection, read.body.count) }
        for round in rounds {
            for read in round.reads { shares.add(read.call.connection, read.body.count) }
        }
        precondition(shares.isCounting, "who comes and goes is counted from now on")
    }

    mutating func add(_ read: Waiting) {
        collecting.append(read)
        count += 1
        bytes += read.body.count
        shares.add(read.call.connection, read.body.count)
        precondition(count > 0 && bytes >= 0, "who waits is counted")
    }

    /// It was answered, or is refused.
    mutating func leave(_ read: Waiting) {
        precondition(count > 0, "only who waits can leave")
        count -= 1
        bytes -= read.body.count
        shares.remove(read.call.connection, read.body.count)
        precondition(bytes >= 0 && (count > 0 || bytes == 0), "reads take their bytes with them")
    }
}
