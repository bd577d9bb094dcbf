internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// From overlay to tables, and what the log may then forget.
struct Checkpointing {
    /// Wanted, and waiting until nothing applied is ahead of the durable log.
    var isDue = false
    /// On the state's thread: what it holds.
    var inFlight: SnapshotMark?
    /// Set while the last one found no disk space: when the next may begin, and the size of the
    /// first that failed.
    var retry: (due: Instant, bytes: Int)?
    /// What the one in flight holds, for backups, if there are any.
    var head: BackupHead?
    /// When that began, and with how much written.
    var began = Instant.zero
    var weight = 0
    /// Up to how many bytes sparse writes are gathered before it is looked again; 0 while none are.
    var gathering = 0
    /// The same of the one in flight, when it began.
    var gathered = 0
    /// Bytes a second that the one before it wrote; 0 while there was none worth the name.
    private(set) var speed: UInt64 = 0
    /// When a checkpoint may be made only to remove what was compacted.
    var removalDue = Instant.zero
    /// When it is looked whether writes rest, and how much was written at the look before.
    var restDue = Instant.zero
    var writtenBefore = 0
    /// What the newest one holds.
    var durable: UInt64 = 0
    /// Sizes of the entries that the log still has, oldest first.
    private var sizes = Deque<(index: UInt64, bytes: Int)>()
    private var total = 0
    /// Bytes that came into the log since the last checkpoint began.
    var grown = 0

    mutating func grew(_ index: UInt64, _ bytes: Int) {
        checkInvariants()
        precondition(bytes >= 0 && index > 0, "an entry has a place and a size")
        while let last = sizes.last, last.index >= index { removeLast() }
        sizes.append((index, bytes))
        total += bytes
        grown += bytes
        checkInvariants()
    }

    private mutating func removeLast() {
        precondition(!sizes.isEmpty, "only what is known is forgotten")
        total -= sizes[sizes.count - 1].bytes
        sizes.remove(at: sizes.count - 1)
        checkInvariants()
    }

    /// The newest entry at or below `mark` whose removal leaves at least `bytes` of log; forgets it
    /// and what is older.
    mutating func trim(through mark: UInt64, keeping bytes: Int) -> UInt64? {
        checkInvariants()
        var released: UInt64?
        while let first = sizes.first, first.index <= mark, total - first.bytes >= bytes {
            total -= first.bytes
            released = first.index
            sizes.removeFirst()
        }
        precondition(released ?? 0 <= mark, "only what a checkpoint holds is forgotten")
        checkInvariants()
        return released
    }

    /// Whether the log has all entries after this one.
    func reaches(back index: UInt64) -> Bool { sizes.first.map { $0.index - 1 <= index } ?? false }

    /// The one in flight is done.
    mutating func ended(at now: Instant, worth least: Int) {
        precondition(inFlight != nil, "only what is under way ends")
        precondition(began <= now, "time never goes back")
        inFlight = nil
        gathered = 0
        let span = max(1, now.since(began).nanoseconds)
        if weight >= least { speed = max(1, UInt64(weight) * 1_000_000_000 / span) }
    }

    /// The one in flight found no disk space. Attempts take at most half of the time.
    mutating func failed(holding bytes: Int, at now: Instant) {
        precondition(inFlight != nil, "only what is under way fails")
        precondition(began <= now, "time never goes back")
        (inFlight, gathered, isDue) = (nil, 0, true)
        retry = (now + max(Limits.spaceInterval, now.since(began)), retry?.bytes ?? bytes)
    }

    mutating func restart() {
        sizes.removeAll()
        total = 0
        gathering = 0
        checkInvariants()
    }

    /// What holds between any two changes.
    func checkInvariants() {
        precondition(total >= 0 && grown >= 0, "no entry gives back more than it took")
        precondition(!sizes.isEmpty || total == 0, "a log without entries has no size")
        precondition(
            head == nil || inFlight != nil, "a backup waits for a checkpoint that has begun")
    }
}

extension Store {
    mutating func considerCheckpoint() {
        checkLogInvariants()
        guard checkpointing.inFlight == nil, !transfers.isInstalling, repair.isSound else {
            return
        }
        if !checkpointing.isDue { weighWrites() }
        guard checkpointing.isDue, now >= checkpointing.retry?.due ?? .zero else { return }
        guard appliedIndex <= persistence.durable else {
            return CoverageMark.checkpointAwaitsLog.mark()
        }
        checkpointing.isDue = false
        checkpointing.grown = 0
        (checkpointing.gathered, checkpointing.gathering) = (checkpointing.gathering, 0)
        checkpointing.inFlight = SnapshotMark(
            index: appliedIndex, term: Term(rawValue: mvcc.mark.term),
            membership: MembershipMessage.raft(decoding: mvcc.membership))
        noteBackups()
        checkpointing.began = now
        checkpointing.weight = mvcc.overlayBytes
        metrics.checkpointBytes += UInt64(mvcc.overlayBytes)
        precondition(appliedIndex.rawValue >= checkpointing.durable, "checkpoints go forward")
        precondition(appliedIndex <= raft.commitIndex, "a checkpoint holds only what is committed")
        effects.state.append(.checkpoint(mvcc.freeze(again: checkpointing.retry != nil)))
        checkpointing.checkInvariants()
    }

    /// More is in memory than for the usual checkpoint; see `mayGather`.
    @inline(__always)
    package var isGathering: Bool { checkpointing.gathering > 0 || checkpointing.gathered > 0 }

    /// Makes a checkpoint due when enough was written for one.
    private mutating func weighWrites() {
        precondition(checkpointing.inFlight == nil, "one checkpoint at a time")
        let isLate = now >= checkpointing.began + Limits.gatherTime
        let bytes = mvcc.overlayBytes
        if (isLate && checkpointing.gathering > 0)
            || bytes >= max(overlayLimit, checkpointing.gathering)
        {
            let more = bytes + settings.checkpointBytes
            if !isLate, mayGather(upTo: more) {
                CoverageMark.writesGathered.mark()
                checkpointing.gathering = more
            } else {
                checkpointing.isDue = true
            }
        }
        precondition(checkpointing.gathering <= settings.writeBuffer, "what is gathered has room")
        // Some commands grow nothing but the log: keep-alives, for one.
        if checkpointing.grown >= 2 * max(settings.checkpointBytes, checkpointing.gathering) {
            checkpointing.isDue = true
        }
    }

    /// Whether a checkpoint should wait for more.
    ///
    /// It writes each page anew on which a key changed. Among millions of keys that is a page for each write,
    /// unless there are so many writes that they share pages. So it waits until they are a share of the keys
    /// that they lie among, and as few pages go to a write however many those are; as long as memory, quota and
    /// disk have room for it. The log has them meanwhile.
    private mutating func mayGather(upTo bytes: Int) -> Bool {
        precondition(bytes > mvcc.overlayBytes, "it is about what is to come")
        precondition(checkpointing.began <= now, "time never goes back")
        guard bytes <= settings.writeBuffer else { return false }
        // As much again may come while it is written.
        let need = UInt64(max(0, process.stateBytes)) + 2 * UInt64(bytes)
        guard settings.quotaBytes == 0 || need < settings.quotaBytes else { return false }
        // Until it is done, all pages may be there twice; and the log grows with the history.
        guard availableBytes ?? .max >= need + 2 * UInt64(bytes) + settings.spaceFloor else {
            return false
        }
        return mvcc.isSparse
    }

    /// Until when writes wait for the disk; in the past when they need not.
    ///
    /// What comes while a checkpoint is written is for the next one. Where the disk is too slow for what comes,
    /// each would be larger than the one before, until there is no memory left. So when as much waits as two
    /// hold, more is let in at half the disk's pace: slower, and never not at all. A large state may wait for
    /// more: there, the more a checkpoint holds, the less each write in it costs.
    @inline(__always)
    var writesDue: Instant {
        guard checkpointing.inFlight != nil, checkpointing.speed > 0 else { return .zero }
        let room = max(
            Limits.waitingCheckpoints * settings.checkpointBytes, checkpointing.gathered,
            Int(process.stateBytes) / Limits.waitingShare)
        let more = mvcc.overlayBytes - room
        guard more > 0 else { return .zero }
        precondition(checkpointing.began <= now, "time never goes back")
        return checkpointing.began
            + Instant.Span(nanoseconds: UInt64(more) * 2_000_000_000 / checkpointing.speed)
    }

    /// Other members write faster than this one's disk: it falls behind, and does not run out of memory.
    @inline(__always)
    var isOverfull: Bool {
        guard checkpointing.inFlight != nil || checkpointing.retry != nil else { return false }
        let most = max(
            Limits.mostCheckpoints * settings.checkpointBytes, 2 * checkpointing.gathered,
            Int(process.stateBytes) / Limits.mostShare)
        guard let retry = checkpointing.retry else { return mvcc.overlayBytes >= most }
        // While no data may be added, the deletion or compaction that frees space must get through.
        return shortage == nil && mvcc.overlayBytes + mvcc.frozenBytes - retry.bytes >= most
    }

    /// Whether entries are left to be sent again.
    func putsOff(_ append: Wire::AppendRequest) -> Bool {
        guard isOverfull, !append.entries.isEmpty else { return false }
        precondition(mvcc.overlayBytes + mvcc.frozenBytes > 0, "something waits for the disk")
        CoverageMark.entriesPutOff.mark()
        return true
    }

    /// With how much written a checkpoint begins. The first of a run comes sooner on some members than on
    /// others, and those after it keep the distance: whoever writes its state answers more slowly, and a
    /// majority should not do so at one time.
    private var overlayLimit: Int {
        let whole = settings.checkpointBytes
        guard checkpointing.began == .zero,
            mvcc.overlayBytes >= whole / raft.membership.members.count
        else { return whole }
        let voters = raft.membership.voters
        guard let place = voters.firstIndex(of: identity.member) else { return whole }
        let limit = whole * (place + 1) / voters.count
        precondition(limit <= whole, "the first comes sooner, and never later")
        return limit
    }

    /// Enough is written to be worth a checkpoint before its time.
    @inline(__always)
    private var isWorthRest: Bool {
        mvcc.overlayBytes >= settings.checkpointBytes / Limits.restShare
    }

    @inline(__always)
    var restDeadline: Instant { isWorthRest ? checkpointing.restDue : .never }

    /// When nobody writes any more, what was written goes into the tables: ranges are read there at half the
    /// cost, and a start has less to carry out again.
    mutating func tendRest() {
        checkpointing.checkInvariants()
        guard now >= checkpointing.restDue else { return }
        precondition(!performing, "what rests is looked at between steps")
        if isWorthRest, mvcc.overlayBytes == checkpointing.writtenBefore {
            checkpointing.isDue = true
        }
        checkpointing.writtenBefore = mvcc.overlayBytes
        checkpointing.restDue = now + Limits.restInterval
    }

    /// What was compacted leaves although nobody writes, a bounded part at a time; and so does what
    /// was deleted while there is no space.
    mutating func tendRemoval() {
        checkpointing.checkInvariants()
        guard now >= checkpointing.removalDue, checkpointing.inFlight == nil else { return }
        checkpointing.removalDue = now + Limits.removalInterval
        checkpointing.checkInvariants()
        let isShort = (hasAlarm(.quota) || hasDiskAlarm(identity.member)) && mvcc.overlayBytes > 0
        let removes = checkpointing.gathering == 0 && mvcc.awaitsRemoval
        if removes { CoverageMark.checkpointToRemove.mark() }
        if isShort || removes { checkpointing.isDue = true }
    }

    mutating func checkpointed(_ tables: any Tables) {
        checkpointing.checkInvariants()
        guard let mark = checkpointing.inFlight else {
            preconditionFailure("a checkpoint completed that was never asked for")
        }
        checkpointing.ended(at: now, worth: settings.checkpointBytes / 2)
        precondition(mark.index.rawValue >= checkpointing.durable, "checkpoints go forward")
        precondition(mark.index <= appliedIndex, "a checkpoint holds only what was applied")
        metrics.checkpoints.observe(now.since(checkpointing.began))
        checkpointing.durable = mark.index.rawValue
        (checkpointing.retry, space.checkpointFailedSince) = (nil, nil)
        mvcc.thaw(tables: tables)
        checkLogInvariants()
        openBackups()
        precondition(checkpointing.head == nil, "whoever waited for the checkpoint was told")
        // A small volume can fill up between two regular checks.
        if diskHeadroom?.isShort == true, !hasAlarm(.disk) { space.due = now }
        dropDamagedLog(below: mark)
        purgeLog(below: mark)
        trimLog(below: mark)
    }

    /// What the checkpoint held stays in memory and in the log; see `CheckpointRetry.swift`.
    mutating func checkpointFailed() {
        checkpointing.checkInvariants()
        checkpointing.failed(holding: mvcc.frozenBytes, at: now)
        precondition(checkpointing.isDue, "the next attempt is wanted")
        space.failed(.checkpoint, at: now, clusterTime: shownTime)
        openBackups()
        precondition(checkpointing.head == nil, "whoever waited for the checkpoint was told")
    }

    mutating func releaseLog(through index: UInt64) {
        precondition(index <= checkpointing.durable, "only what a checkpoint holds is forgotten")
        var writes: [WAL.Write] = []
        wal.release(through: index, before: persistence.inFlight?.needed ?? .max, into: &writes)
        if persistence.inFlight != nil {
            persistence.released = max(index, persistence.released ?? 0)
        }
        if !writes.isEmpty { effects.log.append(.tidy(writes)) }
        checkLogInvariants()
    }
}
