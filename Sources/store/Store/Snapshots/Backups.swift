internal import Archive
internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// State and log on their way to clients that keep them.
///
/// A full backup forces a checkpoint that holds all that was applied when it was asked for, and then
/// streams a snapshot of it, as transfers between members do. An increment streams entries that are
/// still in memory; when they do not reach back, what changed in the state, as a full backup does the
/// whole. All wait for the reader's credit and keep to its pace.
struct Backups {
    struct Backup {
        let id: UInt64
        let call: Call
        /// What changed since; nil: all, or the log.
        var since: Revision?
        var rateLimiter: ByteRateLimiter
        var phase: Phase
        var parts: UInt64 = 0
        var bytes: UInt64 = 0
        var lastProgress: Instant
    }

    enum Phase {
        /// Until a checkpoint holds this entry. → `opening`
        case waiting(for: LogIndex)
        /// A snapshot of that checkpoint is being opened. → `reading`
        case opening(BackupHead)
        /// The next records are being read. → `holding`
        case reading(BackupHead)
        /// Until credit and pace allow. → `reading`, gone after the last.
        case holding(BackupHead, records: [UInt8], last: Bool)
        /// Entries, of which those before `next` were sent. Gone after the last.
        case log(BackupHead, [Entry], next: Int)

        /// The reader can only wait.
        var isUpToUs: Bool {
            switch self {
            case .waiting, .opening, .reading: true
            case .holding, .log: false
            }
        }
    }

    var open: [Backup] = []
    /// Those that may be able to send.
    var waking: [UInt64] = []
    /// When the pace lets the first of those go on that wait for it alone, or a reader is to hear that
    /// it still waits for us.
    var deadline = Instant.never

    func position(_ id: UInt64) -> Int? { open.firstIndex { $0.id == id } }

    /// What holds between any two changes.
    func checkInvariants() {
        precondition(open.count <= Limits.backups, "backups keep to their limit")
        precondition(
            open.last.map { $0.parts > 0 || $0.bytes == 0 } ?? true, "bytes go out in parts")
    }
}

extension Store {
    mutating func backup(_ call: Call, _ body: Bytes) throws(RequestError) {
        let request = try BackupRequest(request: body)
        try read(call, body, serializable: request.serializable)
    }

    /// What was acknowledged before the request came is applied here.
    mutating func openBackup(_ call: Call, _ body: Bytes) throws(RequestError) {
        backups.checkInvariants()
        let request = try BackupRequest(request: body)
        guard backups.open.count < Limits.backups else {
            throw RequestError(
                .overloaded,
                "too many backups in progress on this member (\(backups.open.count)); retry "
                    + "later")
        }
        let phase =
            request.sinceIndex == 0
            ? Backups.Phase.waiting(for: appliedIndex) : try increment(request)
        let id = transfers.number()
        guard connections.add(call.stream, to: call.connection, .backup(id)) else { return }
        let isIncrement = request.sinceIndex != 0
        backups.open.append(
            .init(
                id: id, call: call,
                since: isIncrement ? Revision(rawValue: request.sinceRevision) : nil,
                rateLimiter: ByteRateLimiter(request.bytesPerSecond), phase: phase,
                lastProgress: now))
        if case .waiting = phase {
            checkpointing.isDue = true
            backups.deadline = min(backups.deadline, now + Limits.backupReminder)
        }
        backups.waking.append(id)
        precondition(backups.open.count <= Limits.backups, "backups keep to their limit")
        precondition(backups.open.last?.id == id, "a backup is found by its number")
        backups.checkInvariants()
    }

    private func increment(_ request: BackupRequest) throws(RequestError) -> Backups.Phase {
        let since = LogIndex(rawValue: request.sinceIndex)
        guard since <= appliedIndex else {
            throw .invalid(
                "the previous backup ends at index \(since.rawValue), but this member's log ends "
                    + "at index \(appliedIndex.rawValue): their histories differ. Take a full "
                    + "backup")
        }
        guard let term = raft.logTerm(at: since),
            let entries = raft.logEntries(after: since, through: appliedIndex)
        else { return try changes(request) }
        guard term.rawValue == request.sinceTerm else {
            throw .invalid(
                "log entry \(since.rawValue) does not match the last entry of the previous "
                    + "backup: their histories differ. Take a full backup")
        }
        precondition(
            UInt64(entries.count) == appliedIndex.rawValue - since.rawValue,
            "an increment has no gaps")
        var head = backupHead
        head.expectedBytes = entries.reduce(0) { $0 + UInt64($1.archived(in: 0).size) }
        return .log(head, entries, next: 0)
    }

    /// The log no longer reaches back; the history of the keys may.
    private func changes(_ request: BackupRequest) throws(RequestError) -> Backups.Phase {
        let since = Revision(rawValue: request.sinceRevision)
        guard request.changes, since > .zero else {
            throw RequestError(
                .compacted,
                "the log has been compacted past index \(request.sinceIndex), where the previous "
                    + "backup ends. Take a full backup")
        }
        guard since <= mvcc.revision else {
            throw .invalid(
                "the previous backup ends at revision \(since.rawValue), but this member is at "
                    + "revision \(mvcc.revision.rawValue): their histories differ. Take a full "
                    + "backup")
        }
        if let refusal = compactedRefusal(since) { throw refusal }
        precondition(
            since <= mvcc.revision && since > .zero, "changes follow a revision that has been")
        return .waiting(for: appliedIndex)
    }

    private func compactedRefusal(_ since: Revision) -> RequestError? {
        guard !SnapshotCodec.holdsChanges(since: since, compacted: mvcc.compacted) else {
            return nil
        }
        return RequestError(
            .compacted,
            "the previous backup ends at revision \(since.rawValue), but history has been "
                + "compacted to revision \(mvcc.compacted.rawValue) and the log no longer has "
                + "those entries. Take a full backup")
    }

    /// As things are now.
    private var backupHead: BackupHead {
        BackupHead(
            index: mvcc.mark.index, term: mvcc.mark.term, revision: mvcc.revision.rawValue,
            digest: mvcc.digest, clusterTime: mvcc.clusterTime.nanoseconds,
            wallTime: process.wallClock)
    }

    /// What the checkpoint that begins now will hold, for whoever waits for it.
    mutating func noteBackups() {
        precondition(checkpointing.inFlight != nil, "a checkpoint has begun")
        guard !backups.open.isEmpty else { return }
        checkpointing.head = backupHead
        precondition(
            checkpointing.head?.index == checkpointing.inFlight?.index.rawValue,
            "a backup tells of the checkpoint that it is")
    }

    /// A checkpoint has ended, with or without disk space: opens it for those that waited for it.
    mutating func openBackups() {
        precondition(checkpointing.inFlight == nil, "the checkpoint has ended")
        guard let head = checkpointing.head.take() else { return wantCheckpoint() }
        precondition(head.index <= mvcc.mark.index, "a backup holds what was applied")
        for backup in backups.open {
            guard case .waiting(let index) = backup.phase, index.rawValue <= head.index,
                let position = backups.position(backup.id)
            else { continue }
            // It may have been compacted since it was asked for.
            if let since = backup.since, let refusal = compactedRefusal(since) {
                endBackup(position, refusal)
                continue
            }
            var head = head
            head.changes = backup.since != nil
            backups.open[position].phase = .opening(head)
            effects.state.append(.openSnapshot(transfer: backup.id, since: backup.since))
        }
        wantCheckpoint()
        precondition(checkpointing.head == nil, "whoever waited for the checkpoint was told")
        backups.checkInvariants()
    }

    /// The checkpoint that just ended came too early for somebody.
    private mutating func wantCheckpoint() {
        let waits = backups.open.contains {
            if case .waiting = $0.phase { true } else { false }
        }
        if waits { CoverageMark.backupTooLate.mark() }
        if waits { checkpointing.isDue = true }
    }

    /// Whether it was one of ours.
    mutating func backupOpened(_ id: UInt64, _ mark: Mark) -> Bool {
        guard let position = backups.position(id) else { return false }
        guard case .opening(let head) = backups.open[position].phase else { return true }
        guard head.index == mark.index, head.term == mark.term else {
            CoverageMark.backupOvertaken.mark()
            // A state from the leader took the checkpoint's place.
            effects.state.append(.closeSnapshot(transfer: id))
            backups.open[position].phase = .waiting(for: appliedIndex)
            precondition(
                head.index < mvcc.mark.index, "a state from the leader is newer than our own")
            checkpointing.isDue = true
            return true
        }
        precondition(head.index <= mvcc.mark.index, "a backup holds what was applied")
        readBackup(position, head)
        return true
    }

    private mutating func readBackup(_ position: Int, _ head: BackupHead) {
        precondition(head.index <= mvcc.mark.index, "a backup holds what was applied")
        precondition(position < backups.open.count, "only an open backup is read")
        backups.open[position].phase = .reading(head)
        effects.state.append(
            .readSnapshot(transfer: backups.open[position].id, limit: Limits.snapshotChunk))
    }

    mutating func backupRead(_ id: UInt64, _ records: [UInt8], _ last: Bool) -> Bool {
        guard let position = backups.position(id) else { return false }
        guard case .reading(let head) = backups.open[position].phase else { return true }
        precondition(head.index <= mvcc.mark.index, "a backup holds what was applied")
        backups.open[position].phase = .holding(head, records: records, last: last)
        backups.waking.append(id)
        backups.checkInvariants()
        return true
    }

    mutating func backupFailed(_ id: UInt64) -> Bool {
        guard let position = backups.position(id) else { return false }
        endBackup(
            position, RequestError(.internal, "cannot read the database; see the member's logs"))
        backups.checkInvariants()
        return true
    }
}

/// Sending.
extension Store {
    mutating func advanceBackups() {
        var due: [UInt64] = []
        swap(&due, &backups.waking)
        for id in due {
            guard let position = backups.position(id) else { continue }
            advanceBackup(position)
        }
        precondition(backups.open.count <= Limits.backups, "backups keep to their limit")
        effects.checkInvariants()
    }

    private mutating func advanceBackup(_ position: Int) {
        precondition(position < backups.open.count, "only an open backup sends")
        switch backups.open[position].phase {
        case .waiting, .opening, .reading: break
        case .holding(let head, let records, let last):
            guard records.isEmpty || sendPart(position, head, records) else { return }
            if last { return finishBackup(position) }
            readBackup(position, head)
        case .log(let head, let entries, let next):
            let (records, rest) = gather(entries, from: next)
            guard sendPart(position, head, records) else { return }
            if rest == entries.count { return finishBackup(position) }
            backups.open[position].phase = .log(head, entries, next: rest)
            backups.waking.append(backups.open[position].id)
        }
    }

    private func gather(_ entries: [Entry], from next: Int) -> (records: [UInt8], rest: Int) {
        precondition(next <= entries.count, "a backup ends with its last entry")
        var records: [UInt8] = []
        var place = next
        while place < entries.count, records.isEmpty || records.count < Limits.chunk {
            entries[place].archived(in: identity.cluster).encode(into: &records)
            place += 1
        }
        precondition(place > next || next == entries.count, "every part brings a backup further")
        return (records, place)
    }

    /// Whether it could be sent; if not, credit or time will wake the backup again.
    private mutating func sendPart(
        _ position: Int, _ head: BackupHead, _ records: [UInt8]
    ) -> Bool {
        backups.checkInvariants()
        let backup = backups.open[position]
        precondition(backup.parts > 0 || backup.bytes == 0, "bytes go out in parts")
        let (session, stream) = (backup.call.connection, backup.call.stream)
        guard backup.rateLimiter.allows(at: now) else {
            backups.deadline = min(backups.deadline, backup.rateLimiter.due)
            CoverageMark.backupPaced.mark()
            return false
        }
        let start = effects.bytes.count
        let part = BackupResponse(
            header: header, head: backup.parts == 0 ? head : nil, records: records)
        part.encode(into: &effects.bytes)
        let size = effects.bytes.count - start
        precondition(size > 0, "every part says something")
        guard size <= connections.allowance(session, stream) else {
            effects.bytes.removeLast(size)
            effects.checkInvariants()
            if connections.isWindowOpen(session, stream) { endBackup(position, tooNarrow) }
            return false
        }
        emit(.stream, session, stream, backup.call.method, from: start)
        connections.spend(size, session, stream)
        backups.open[position].rateLimiter.spend(size, at: now)
        backups.open[position].parts += 1
        backups.open[position].bytes += UInt64(records.count)
        backups.open[position].lastProgress = now
        effects.checkInvariants()
        precondition(
            connections.allowance(session, stream) >= 0, "nobody is sent more than they take")
        return true
    }

    private var tooNarrow: RequestError {
        .invalid(
            "a backup chunk exceeds the stream's flow-control window; retry with a window of at "
                + "least \(Limits.widestWindow) bytes")
    }

    private mutating func finishBackup(_ position: Int) {
        backups.checkInvariants()
        let backup = backups.open[position]
        forgetBackup(position)
        precondition(backups.position(backup.id) == nil, "a backup ends once")
        connections.remove(backup.call.stream, from: backup.call.connection)
        let start = effects.bytes.count
        // Only parts with records count, and an empty increment has sent one with just the head.
        BackupResponse(
            header: header, parts: backup.bytes == 0 ? 0 : backup.parts, bytes: backup.bytes
        )
        .encode(into: &effects.bytes)
        emit(.response, backup.call.connection, backup.call.stream, backup.call.method, from: start)
        effects.checkInvariants()
    }

    private mutating func endBackup(_ position: Int, _ refusal: RequestError) {
        backups.checkInvariants()
        precondition(position < backups.open.count, "only an open backup ends")
        let call = backups.open[position].call
        forgetBackup(position)
        connections.remove(call.stream, from: call.connection)
        refuse(call.connection, call.stream, call.method, refusal)
        effects.checkInvariants()
    }

    private mutating func forgetBackup(_ position: Int) {
        backups.checkInvariants()
        let backup = backups.open.remove(at: position)
        switch backup.phase {
        case .opening, .reading, .holding:
            effects.state.append(.closeSnapshot(transfer: backup.id))
        case .waiting, .log: break
        }
        precondition(backups.open.count < Limits.backups, "who leaves makes room")
    }

    /// The caller cancelled it, or is gone.
    mutating func dropBackup(_ id: UInt64, _ refusal: RequestError?) {
        guard let position = backups.position(id) else { return }
        if let refusal { endBackup(position, refusal) } else { forgetBackup(position) }
        precondition(backups.position(id) == nil, "a backup ends once")
        effects.checkInvariants()
    }

    /// Time has passed: wakes those that waited for it, and parts with readers that take nothing, as
    /// an open snapshot keeps old pages from being used again.
    mutating func tendBackups() {
        if backups.deadline <= now {
            backups.deadline = .never
            backups.waking += backups.open.map(\.id)
        }
        for backup in backups.open where backup.phase.isUpToUs { remind(backup.id) }
        let stalled = backups.open.filter {
            now.since(max($0.lastProgress, $0.rateLimiter.due)) >= Limits.backupTimeout
        }
        for backup in stalled {
            dropBackup(
                backup.id,
                RequestError(.deadlineExceeded, "backup timed out: the client stopped reading"))
        }
        precondition(backups.deadline > now, "whoever was due was woken")
        backups.checkInvariants()
    }

    /// Tells a reader now and then that it waits for us, unless only an operator can help.
    private mutating func remind(_ id: UInt64) {
        guard let position = backups.position(id) else { return }
        let backup = backups.open[position]
        if case .waiting = backup.phase, hasDiskAlarm(identity.member),
            now.since(backup.call.arrived) >= Limits.backupTimeout
        {
            return endBackup(
                position,
                RequestError(
                    .noSpace,
                    "\(name(of: identity.member)) has no disk space for the checkpoint that a "
                        + "backup needs. Free some space, or back up another member"))
        }
        if now.since(backup.lastProgress) >= Limits.backupReminder {
            backups.open[position].lastProgress = now
            tellWaiting(backup)
        }
        backups.deadline = min(
            backups.deadline, backups.open[position].lastProgress + Limits.backupReminder)
    }

    private mutating func tellWaiting(_ backup: Backups.Backup) {
        let (session, stream) = (backup.call.connection, backup.call.stream)
        let start = effects.bytes.count
        BackupResponse(header: header, waiting: wait(of: backup)).encode(into: &effects.bytes)
        let size = effects.bytes.count - start
        guard size <= connections.allowance(session, stream) else {
            return effects.bytes.removeLast(size)
        }
        emit(.stream, session, stream, backup.call.method, from: start)
        connections.spend(size, session, stream)
    }

    /// What a backup waits for, in words.
    private func wait(of backup: Backups.Backup) -> String {
        let name = name(of: identity.member)
        guard case .waiting = backup.phase else { return "\(name) is reading its database" }
        if transfers.isInstalling { return "\(name) is installing a snapshot from the leader" }
        guard checkpointing.inFlight != nil else { return "\(name) is waiting for its WAL to sync" }
        let size = max(1, mvcc.frozenBytes >> 20)
        return "\(name) is writing a checkpoint of \(size) MiB first"
    }
}

extension Entry {
    /// As it stands in an increment.
    func archived(in cluster: UInt64) -> Archive.LogRecord {
        let record = record(cluster: cluster)
        return Archive.LogRecord(
            kind: record.kind, term: record.term, index: record.index, payload: record.payload)
    }
}
