internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// State on its way from a leader to a member that the log can no longer bring up to date.
struct Transfers {
    struct Outgoing {
        let id: UInt64
        let to: MemberID
        var head: Head?
        /// Chunks that were sent and not confirmed, oldest first.
        var unconfirmed: [SnapshotChunk] = []
        var sequence: UInt64 = 0
        var isReading = false
        var isRead = false
        /// Of all records so far.
        var hash: UInt64 = 0
        var lastProgress: Instant
        var lastSent: Instant
        /// How long to wait for a word before what is unconfirmed is sent again; grows while none
        /// comes, so that a slow line is not filled with doubles.
        var resend = Limits.forwardTimeout
        /// Whether the receiver may say that it has part of this snapshot.
        var isResumable = true
        /// What the receiver has, while our own chunks are read up to there and not sent.
        var skip: Skip?
        /// Reads under way whose answers no longer count.
        var void = 0
    }

    struct Skip: Equatable {
        var chunks: UInt64
        var hash: UInt64
    }

    struct Head {
        var mark: Mark
        var membership: [UInt8]
        var digest: UInt64
    }

    struct Incoming {
        let id: UInt64
        let from: MemberID
        let mark: SnapshotMark
        /// Nil when the sender cannot go on from a place that we name.
        let identity: SnapshotIdentity?
        let began: Instant
        /// Until it is known what is there of it from before.
        var isOpening = true
        /// The chunk with which it went on.
        var resumed: UInt64 = 0
        /// The chunk that is wanted next.
        var sequence: UInt64 = 0
        var isStoring = false
        /// Chunks that came before their turn, at most a window of them.
        var early: [SnapshotChunk] = []
        /// Of all records so far.
        var hash: UInt64 = 0
        /// Set by the last chunk.
        var digest: UInt64?
    }

    private var next: UInt64
    var outgoing: [Outgoing] = []
    var incoming: Incoming?
    /// The new state is being put in place: nothing may be applied to the old one.
    var isInstalling = false
    /// For all that go out together.
    var rateLimiter: ByteRateLimiter
    /// When the pace lets those go on that wait for it.
    var deadline = Instant.never
    /// Members whose last transfer came to nothing.
    private(set) var paused: [Pause] = []

    init(next: UInt64, rate: UInt64) {
        self.next = next
        rateLimiter = ByteRateLimiter(rate)
    }

    struct Pause: Equatable {
        let member: MemberID
        /// When the next transfer may begin.
        var until: Instant
        /// How long to wait when that fails for want of room too; zero: it was for another reason.
        var next: Instant.Span
    }

    /// A transfer came to nothing. For want of room each pause is longer than the one before.
    mutating func pause(_ member: MemberID, noRoom: Bool, at now: Instant) {
        let last = paused.first { $0.member == member }?.next ?? .seconds(0)
        resume(member)
        let span = noRoom ? max(last, Limits.transferPause) : Limits.transferPause
        let doubled = Instant.Span(nanoseconds: span.nanoseconds * 2)
        paused.append(
            Pause(
                member: member, until: now + span,
                next: noRoom ? min(doubled, Limits.longestTransferPause) : .seconds(0)))
        precondition(paused.count { $0.member == member } == 1, "a member has one pause")
        precondition(paused.last!.until > now, "a pause takes time")
    }

    mutating func resume(_ member: MemberID) { paused.removeAll { $0.member == member } }

    /// Members that had no room for the snapshot that they need, as far as is known: who was not tried
    /// again for long has other ways.
    func withoutRoom(at now: Instant) -> [MemberID] {
        paused.filter { pause in
            let isRetried = outgoing.contains { $0.to == pause.member }
            return pause.next > .seconds(0)
                && (isRetried || now < pause.until + Limits.transferTimeout)
        }.map(\.member)
    }

    /// What is under way to a member went with its connection, and not because the way is slow: it is
    /// soon sent again by the next one.
    mutating func lostTouch(with member: MemberID, at now: Instant) {
        guard let position = outgoing.firstIndex(where: { $0.to == member }) else { return }
        outgoing[position].resend = Limits.forwardTimeout
        outgoing[position].lastSent = now
    }

    mutating func number() -> UInt64 {
        next &+= 1
        return next
    }
}

/// The sending side.
extension Store {
    mutating func beginTransfer(to member: MemberID) {
        transfers.checkInvariants()
        precondition(member != identity.member, "nobody sends themselves the state")
        guard !transfers.outgoing.contains(where: { $0.to == member }) else { return }
        guard !isPaused(member) else {
            CoverageMark.snapshotPaused.mark()
            return raftStep(.snapshotReported(to: member, .failed))
        }
        let id = transfers.number()
        transfers.outgoing.append(.init(id: id, to: member, lastProgress: now, lastSent: now))
        effects.state.append(.openSnapshot(transfer: id))
        transfers.checkInvariants()
    }

    /// Whether its last transfer failed only just now, for want of space perhaps.
    private func isPaused(_ member: MemberID) -> Bool {
        transfers.paused.contains { $0.member == member && now < $0.until }
    }

    mutating func snapshot(_ event: SnapshotEvent) {
        transfers.checkInvariants()
        precondition(!performing, "the disk answers between steps")
        switch event {
        case .opened(let id, let mark, let membership, let digest):
            guard !backupOpened(id, mark) else { return }
            opened(id, Transfers.Head(mark: mark, membership: membership, digest: digest))
        case .read(let id, let records, let last):
            guard !backupRead(id, records, last) else { return }
            didRead(id, records, last)
        case .begun(let id, let chunks, let hash): begun(id, chunks, hash)
        case .stored(let id): stored(id)
        case .restored(let id, let tables): restored(id, tables)
        case .failed(let id): failed(id, noRoom: false)
        case .full(let id): failed(id, noRoom: true)
        }
        transfers.checkInvariants()
    }

    private func outgoing(_ id: UInt64) -> Int? {
        transfers.outgoing.firstIndex { $0.id == id }
    }

    private mutating func opened(_ id: UInt64, _ head: Transfers.Head) {
        transfers.checkInvariants()
        guard let position = outgoing(id) else {
            CoverageMark.snapshotOpenedTooLate.mark()
            return effects.state.append(.closeSnapshot(transfer: id))
        }
        precondition(transfers.outgoing[position].head == nil, "a snapshot is opened once")
        transfers.outgoing[position].head = head
        precondition(!transfers.outgoing[position].isRead, "it is read from its beginning")
        readMore(position)
        transfers.checkInvariants()
    }

    private mutating func readMore(_ position: Int) {
        transfers.checkInvariants()
        precondition(position < transfers.outgoing.count, "the transfer is under way")
        let transfer = transfers.outgoing[position]
        guard transfer.head != nil, !transfer.isReading, !transfer.isRead,
            transfer.unconfirmed.count < Limits.snapshotWindow
        else { return }
        guard transfers.rateLimiter.allows(at: now) else {
            transfers.deadline = min(transfers.deadline, transfers.rateLimiter.due)
            return
        }
        transfers.outgoing[position].isReading = true
        effects.state.append(
            .readSnapshot(transfer: transfer.id, limit: Limits.snapshotChunk))
    }

    private mutating func didRead(_ id: UInt64, _ records: [UInt8], _ last: Bool) {
        transfers.checkInvariants()
        guard let position = outgoing(id), let head = transfers.outgoing[position].head else {
            return
        }
        let transfer = transfers.outgoing[position]
        precondition(transfer.isReading || transfer.void > 0, "only what was asked for is read")
        precondition(!transfer.isRead || transfer.void > 0, "nothing comes after the last chunk")
        guard transfer.void == 0 else {
            transfers.outgoing[position].void -= 1
            return
        }
        let hash = Hash64.of(records, seed: transfer.hash)
        guard transfer.skip == nil else { return skipped(position, hash, last) }
        let membership = MembershipMessage.raft(decoding: head.membership)
        precondition(
            transfer.unconfirmed.last.map { $0.sequence < transfer.sequence } ?? true,
            "chunks are numbered on")
        let chunk = SnapshotChunk(
            lastIndex: head.mark.index, lastTerm: head.mark.term,
            membership: MembershipMessage(membership, cluster: identity.cluster), transfer: id,
            sequence: transfer.sequence, last: last, records: records, digest: head.digest,
            recordsHash: hash, resumable: transfer.isResumable)
        precondition(chunk.records.count <= Limits.snapshotChunk, "chunks have their bound")
        transfers.rateLimiter.spend(records.count, at: now)
        transfers.outgoing[position].hash = hash
        transfers.outgoing[position].isReading = false
        transfers.outgoing[position].isRead = last
        transfers.outgoing[position].sequence += 1
        transfers.outgoing[position].unconfirmed.append(chunk)
        precondition(
            transfers.outgoing[position].unconfirmed.count <= Limits.snapshotWindow,
            "chunks under way have their bound")
        transfers.outgoing[position].lastSent = now
        send(.snapshotChunk(chunk), to: transfer.to, term: raft.term, lane: .bulk)
        readMore(position)
    }

    mutating func confirmed(_ response: SnapshotChunkResponse, from member: MemberID) {
        transfers.checkInvariants()
        precondition(member != identity.member, "somebody else has the state now")
        guard let position = outgoing(response.transfer),
            transfers.outgoing[position].to == member
        else { return }
        if response.refused { return end(position, .failed, noRoom: response.noSpace) }
        if response.installed {
            let index = transfers.outgoing[position].head?.mark.index ?? 0
            return end(position, .delivered(LogIndex(rawValue: index)))
        }
        transfers.outgoing[position].lastProgress = now
        transfers.outgoing[position].resend = Limits.forwardTimeout
        if response.resume {
            goOn(position, .init(chunks: response.nextSequence, hash: response.recordsHash))
        }
        transfers.outgoing[position].unconfirmed.removeAll {
            $0.sequence < response.nextSequence
        }
        precondition(
            transfers.outgoing[position].unconfirmed.count <= Limits.snapshotWindow,
            "chunks under way have their bound")
        readMore(position)
        transfers.checkInvariants()
    }

    /// The receiver has another number of chunks than we took it to have, from an earlier transfer or
    /// before it was started again. Ours are read up to there, since only if they are the same, to the
    /// byte, may the rest follow: another member's tables need not be, although its state is.
    private mutating func goOn(_ position: Int, _ there: Transfers.Skip) {
        transfers.checkInvariants()
        precondition(position < transfers.outgoing.count, "the transfer is under way")
        let transfer = transfers.outgoing[position]
        guard transfer.isResumable, transfer.head != nil, transfer.skip != there else { return }
        let first = transfer.unconfirmed.first?.sequence ?? transfer.sequence
        guard transfer.skip != nil || !(first...transfer.sequence).contains(there.chunks) else {
            return sendAgain(position)
        }
        if there.chunks < transfer.sequence { CoverageMark.snapshotRewound.mark() }
        if there.chunks < transfer.sequence { rewind(position) }
        transfers.outgoing[position].unconfirmed = []
        transfers.outgoing[position].skip = there.chunks == 0 ? nil : there
    }

    private mutating func rewind(_ position: Int) {
        precondition(position < transfers.outgoing.count, "the transfer is under way")
        precondition(transfers.outgoing[position].head != nil, "what is read again was opened")
        let transfer = transfers.outgoing[position]
        effects.state.append(.rewindSnapshot(transfer: transfer.id))
        if transfer.isReading { transfers.outgoing[position].void += 1 }
        transfers.outgoing[position].isReading = false
        transfers.outgoing[position].isRead = false
        transfers.outgoing[position].sequence = 0
        transfers.outgoing[position].hash = 0
        precondition(
            transfers.outgoing[position].void >= transfer.void, "what was asked for still comes")
    }

    /// A chunk that the receiver has.
    private mutating func skipped(_ position: Int, _ hash: UInt64, _ last: Bool) {
        transfers.checkInvariants()
        precondition(position < transfers.outgoing.count, "the transfer is under way")
        precondition(transfers.outgoing[position].skip != nil, "the receiver has chunks")
        precondition(
            transfers.outgoing[position].unconfirmed.isEmpty, "what is passed over is not sent")
        transfers.outgoing[position].isReading = false
        transfers.outgoing[position].hash = hash
        transfers.outgoing[position].sequence += 1
        transfers.outgoing[position].lastProgress = now
        let (transfer, there) = (
            transfers.outgoing[position], transfers.outgoing[position].skip!
        )
        if transfer.sequence == there.chunks, hash == there.hash, !last {
            transfers.outgoing[position].skip = nil
            transfers.outgoing[position].lastSent = now
            metrics.snapshotsResumed += 1
            CoverageMark.snapshotResumed.mark()
        } else if transfer.sequence >= there.chunks || last {
            return beginAnew(position)
        }
        readMore(position)
    }

    /// What the receiver has is of other bytes than ours.
    private mutating func beginAnew(_ position: Int) {
        precondition(position < transfers.outgoing.count, "the transfer is under way")
        let old = transfers.outgoing[position]
        effects.state.append(.closeSnapshot(transfer: old.id))
        metrics.snapshotsRestarted += 1
        CoverageMark.snapshotLaidOutOtherwise.mark()
        effects.notices.append(
            "restarting the snapshot transfer to \(name(of: old.to)): its partial snapshot came "
                + "from another member with a different record layout")
        let id = transfers.number()
        transfers.outgoing[position] = .init(
            id: id, to: old.to, lastProgress: now, lastSent: now, isResumable: false)
        effects.state.append(.openSnapshot(transfer: id))
        precondition(transfers.outgoing[position].id != old.id, "a new transfer has a new number")
        transfers.checkInvariants()
    }

    private mutating func end(
        _ position: Int, _ report: SnapshotReport, noRoom: Bool = false
    ) {
        transfers.checkInvariants()
        precondition(position < transfers.outgoing.count, "the transfer is under way")
        let transfer = transfers.outgoing.remove(at: position)
        precondition(
            !transfers.outgoing.contains { $0.to == transfer.to }, "one transfer to a member")
        switch report {
        case .delivered(let index):
            metrics.snapshotsSent += 1
            catchUp.delivered(index, to: transfer.to, at: now)
            if alarm(.corrupt, transfer.to.rawValue) != nil { digests.isWanted = true }
        case .failed: metrics.snapshotsFailed += 1
        }
        effects.state.append(.closeSnapshot(transfer: transfer.id))
        if report == .failed {
            transfers.pause(transfer.to, noRoom: noRoom, at: now)
        } else {
            transfers.resume(transfer.to)
        }
        raftStep(.snapshotReported(to: transfer.to, report))
        transfers.checkInvariants()
    }

    mutating func endTransfers() {
        while !transfers.outgoing.isEmpty {
            let transfer = transfers.outgoing.removeLast()
            CoverageMark.snapshotLosesLeader.mark()
            effects.state.append(.closeSnapshot(transfer: transfer.id))
        }
        transfers.checkInvariants()
    }

    /// Sends again what was not confirmed; gives up on a member that says nothing.
    mutating func tendTransfers() {
        precondition(!performing, "time passes between steps")
        transfers.checkInvariants()
        if transfers.deadline <= now { transfers.deadline = .never }
        var position = 0
        while position < transfers.outgoing.count {
            let transfer = transfers.outgoing[position]
            if now.since(transfer.lastProgress) >= Limits.transferTimeout, transfer.head != nil {
                CoverageMark.snapshotUnanswered.mark()
                end(position, .failed)
                continue
            }
            if now.since(transfer.lastSent) >= transfer.resend { sendAgain(position) }
            readMore(position)
            position += 1
        }
        transfers.checkInvariants()
    }
}

extension Store {
    fileprivate mutating func sendAgain(_ position: Int) {
        precondition(position < transfers.outgoing.count, "the transfer is under way")
        let transfer = transfers.outgoing[position]
        transfers.outgoing[position].lastSent = now
        if !transfer.unconfirmed.isEmpty { CoverageMark.chunksSentAgain.mark() }
        let doubled = Instant.Span(nanoseconds: transfer.resend.nanoseconds * 2)
        transfers.outgoing[position].resend = min(doubled, Limits.longestResend)
        for chunk in transfer.unconfirmed {
            send(.snapshotChunk(chunk), to: transfer.to, term: raft.term, lane: .bulk)
        }
        precondition(
            transfers.outgoing[position].resend <= Limits.longestResend,
            "the resend interval is bounded")
        precondition(
            transfers.outgoing[position].resend >= transfer.resend, "the resend interval grows")
    }
}

/// The receiving side.
extension Store {
    mutating func received(_ chunk: SnapshotChunk, from member: MemberID, term: Term) {
        transfers.checkInvariants()
        precondition(member != identity.member, "nobody sends themselves the state")
        guard term >= raft.term, !transfers.isInstalling else { return }
        guard chunk.lastIndex > mvcc.mark.index else {
            CoverageMark.snapshotOvertaken.mark()
            return confirm(chunk.transfer, to: member, next: chunk.sequence, installed: true)
        }
        if transfers.incoming?.id != chunk.transfer {
            // After a start, one in the middle tells of a transfer that may go on.
            let mayGoOn = chunk.resumable && transfers.incoming == nil
            guard chunk.sequence == 0 || mayGoOn else {
                CoverageMark.snapshotFromItsMiddle.mark()
                return confirm(chunk.transfer, to: member, next: 0, refused: true)
            }
            begin(chunk, from: member)
        }
        take(chunk, from: member)
        transfers.checkInvariants()
    }

    private mutating func take(_ chunk: SnapshotChunk, from member: MemberID) {
        precondition(member != identity.member, "nobody sends themselves the state")
        transfers.checkInvariants()
        guard let incoming = transfers.incoming, incoming.id == chunk.transfer else { return }
        precondition(!transfers.isInstalling, "one state at a time")
        guard !incoming.isOpening else { return keep(chunk) }
        guard chunk.sequence >= incoming.sequence else {
            return confirmPlace(chunk.transfer, to: member)
        }
        if chunk.sequence == incoming.sequence {
            if incoming.isStoring { CoverageMark.chunkDoubled.mark() }
            if !incoming.isStoring { store(chunk) }
        } else if chunk.sequence - incoming.sequence <= UInt64(Limits.snapshotWindow) {
            keep(chunk)
        } else {
            confirmPlace(chunk.transfer, to: member)
        }
    }

    /// Until its turn comes.
    private mutating func keep(_ chunk: SnapshotChunk) {
        precondition(transfers.incoming?.id == chunk.transfer, "the chunk is of what comes in")
        let early = transfers.incoming!.early
        guard early.count <= Limits.snapshotWindow,
            !early.contains(where: { $0.sequence == chunk.sequence })
        else { return }
        transfers.incoming!.early.append(chunk)
        transfers.checkInvariants()
        CoverageMark.chunkEarly.mark()
    }

    /// Where we stand. When nothing was stored since we went on with a part that was there, the sender
    /// may not know of it.
    private mutating func confirmPlace(_ id: UInt64, to member: MemberID) {
        guard let incoming = transfers.incoming else { return }
        precondition(incoming.id == id, "the place is that of what comes in")
        precondition(incoming.resumed <= incoming.sequence, "chunks are counted on")
        let isNew = incoming.identity != nil && incoming.sequence == incoming.resumed
        confirm(id, to: member, next: incoming.sequence, resume: isNew ? incoming.hash : nil)
    }

    /// What was there of it is known.
    private mutating func begun(_ id: UInt64, _ chunks: UInt64, _ hash: UInt64) {
        transfers.checkInvariants()
        guard let incoming = transfers.incoming, incoming.id == id, incoming.isOpening else {
            return
        }
        transfers.incoming!.isOpening = false
        transfers.incoming!.sequence = chunks
        transfers.incoming!.resumed = chunks
        if chunks > 0 { CoverageMark.snapshotPartThere.mark() }
        transfers.incoming!.hash = hash
        transfers.incoming!.early.removeAll {
            $0.sequence < chunks || $0.sequence - chunks > UInt64(Limits.snapshotWindow)
        }
        if transfers.incoming!.early.contains(where: { $0.sequence == chunks }) {
            precondition(!transfers.incoming!.isStoring, "one chunk at a time")
            precondition(
                transfers.incoming!.sequence == chunks, "the next chunk is the one after those")
            storeNext(chunks)
        } else if incoming.identity != nil {
            confirmPlace(id, to: incoming.from)
        } else {
            abandon(id, to: incoming.from)
        }
        transfers.checkInvariants()
    }

    private mutating func store(_ chunk: SnapshotChunk) {
        precondition(
            !transfers.incoming!.isStoring && !transfers.incoming!.isOpening, "one chunk at a time")
        precondition(chunk.sequence == transfers.incoming!.sequence, "chunks are stored in order")
        transfers.incoming!.isStoring = true
        let hash = Hash64.of(chunk.records, seed: transfers.incoming!.hash)
        // A member of an earlier version sends none.
        guard chunk.recordsHash == 0 || chunk.recordsHash == hash else {
            return abandon(chunk.transfer, to: transfers.incoming!.from)
        }
        transfers.incoming!.hash = hash
        transfers.incoming!.digest = chunk.last ? chunk.digest : nil
        let reached = transfers.incoming!.identity.map {
            SnapshotProgress(identity: $0, chunks: chunk.sequence + 1, hash: hash)
        }
        // The last one is sent again after a start, so that somebody says that it was the last.
        effects.state.append(
            .restore(
                transfer: chunk.transfer, records: chunk.records,
                reached: chunk.last ? nil : reached))
        transfers.checkInvariants()
    }

    private mutating func begin(_ chunk: SnapshotChunk, from member: MemberID) {
        transfers.checkInvariants()
        precondition(!transfers.isInstalling, "one state at a time")
        guard let membership = MembershipMessage.checked(chunk.membership?.encoded ?? []) else {
            return
        }
        if transfers.incoming != nil { CoverageMark.snapshotReplaced.mark() }
        let identity = SnapshotIdentity(
            mark: Mark(index: chunk.lastIndex, term: chunk.lastTerm), digest: chunk.digest)
        precondition(chunk.lastIndex > mvcc.mark.index, "the state that comes in is newer")
        if let before = transfers.incoming?.identity, before != identity {
            effects.notices.append(
                "restarting the incoming snapshot: \(name(of: member)) is sending index "
                    + "\(chunk.lastIndex), but the partial snapshot on disk is for index "
                    + "\(before.mark.index)"
            )
        }
        transfers.incoming = .init(
            id: chunk.transfer, from: member,
            mark: SnapshotMark(
                index: LogIndex(rawValue: chunk.lastIndex), term: Term(rawValue: chunk.lastTerm),
                membership: membership), identity: chunk.resumable ? identity : nil, began: now)
        effects.state.append(
            .beginRestore(transfer: chunk.transfer, of: chunk.resumable ? identity : nil))
        precondition(
            transfers.incoming?.id == chunk.transfer, "the chunks of this transfer are wanted now")
        transfers.checkInvariants()
    }

    private mutating func stored(_ id: UInt64) {
        transfers.checkInvariants()
        guard let incoming = transfers.incoming, incoming.id == id, incoming.isStoring else {
            return
        }
        transfers.incoming!.isStoring = false
        transfers.incoming!.sequence += 1
        precondition(
            transfers.incoming!.sequence > transfers.incoming!.resumed, "chunks are counted on")
        guard let digest = incoming.digest else {
            confirm(id, to: incoming.from, next: incoming.sequence + 1)
            return storeNext(incoming.sequence + 1)
        }
        guard isWanted(incoming.mark) else {
            CoverageMark.snapshotNoNews.mark()
            return abandon(id, to: incoming.from)
        }
        // A checkpoint that is being written is done before: the state's jobs come in order.
        precondition(incoming.mark.index > appliedIndex, "a state is replaced by a newer one")
        transfers.isInstalling = true
        if checkpointing.inFlight != nil { CoverageMark.installedDuringCheckpoint.mark() }
        let mark = Mark(index: incoming.mark.index.rawValue, term: incoming.mark.term.rawValue)
        effects.state.append(.endRestore(transfer: id, mark: mark, digest: digest))
        transfers.checkInvariants()
    }

    /// When our own state is void, one that is newer will do although our log has all of it.
    private func isWanted(_ mark: SnapshotMark) -> Bool {
        raft.needs(mark) || (!repair.isSound && mark.index > appliedIndex)
    }

    private mutating func storeNext(_ sequence: UInt64) {
        transfers.checkInvariants()
        precondition(transfers.incoming?.sequence == sequence, "chunks are stored in order")
        precondition(transfers.incoming?.isStoring != true, "one chunk at a time")
        guard let early = transfers.incoming?.early,
            let place = early.firstIndex(where: { $0.sequence == sequence })
        else { return }
        store(transfers.incoming!.early.remove(at: place))
    }

    private mutating func restored(_ id: UInt64, _ tables: any Tables) {
        guard let incoming = transfers.incoming, incoming.id == id else {
            preconditionFailure("a state was put in place that nobody asked for")
        }
        precondition(transfers.isInstalling, "a state is put in place when all of it came in")
        precondition(incoming.digest != nil, "all of it came in")
        transfers.incoming = nil
        transfers.isInstalling = false
        metrics.snapshotsReceived += 1
        metrics.restores.observe(now.since(incoming.began))
        replaceState(tables)
        precondition(appliedIndex == incoming.mark.index, "the new state stands where it should")
        raftStep(.snapshotInstalled(incoming.mark))
        precondition(raft.commitIndex >= incoming.mark.index, "what is in the state was committed")
        markStateRepaired(stateAt: incoming.mark.index.rawValue)
        confirm(id, to: incoming.from, next: incoming.sequence, installed: true)
        transfers.checkInvariants()
    }

    private mutating func replaceState(_ tables: any Tables) {
        precondition(!transfers.isInstalling, "the new state is in place")
        let before = mvcc.mark.index
        mvcc = MVCC(tables: tables)
        rangeCache = RangeCache()
        auth = AuthStore(mvcc)
        quotas = Quotas(mvcc)
        auth.hasChanged = true
        clusterClock.observe(mvcc.clusterTime, at: now)
        readFacts()
        effects.versionRaised = true
        // Raft tells again of all that is committed beyond the snapshot.
        backlog.removeAll()
        digests.restart(at: mvcc.mark.index)
        scrub.stateReplaced()
        checkpointing.durable = mvcc.mark.index
        (checkpointing.retry, space.checkpointFailedSince) = (nil, nil)
        persistence.durable = max(persistence.durable, appliedIndex)
        abandonSent()
        restartWatches()
        rebuildLockQueues()
        sessionClock.isStale = true
        restartTreeWatches()
        effects.membershipChanged = true
        precondition(mvcc.mark.index > before, "a state is replaced by a newer one")
        precondition(watches.liveCount == 0, "every watch reads on from its place")
        precondition(backlog.first == nil, "what is committed beyond it is told again")
    }

    private mutating func failed(_ id: UInt64, noRoom: Bool) {
        transfers.checkInvariants()
        if backupFailed(id) { return }
        if let position = outgoing(id) { return end(position, .failed) }
        guard let incoming = transfers.incoming, incoming.id == id else { return }
        precondition(incoming.from != identity.member, "nobody sends themselves the state")
        transfers.isInstalling = false
        CoverageMark.snapshotUnfit.mark()
        abandon(id, to: incoming.from, noRoom: noRoom)
        transfers.checkInvariants()
    }

    /// What came so far is void: the sender begins anew, when there is room.
    private mutating func abandon(_ id: UInt64, to member: MemberID, noRoom: Bool = false) {
        precondition(transfers.incoming?.id == id, "only what came in is given up")
        transfers.incoming = nil
        effects.state.append(.abandonRestore(transfer: id))
        confirm(id, to: member, next: 0, refused: true, noRoom: noRoom)
        precondition(!transfers.isInstalling, "what is void is not put in place")
        transfers.checkInvariants()
    }

    private mutating func confirm(
        _ transfer: UInt64, to member: MemberID, next: UInt64, installed: Bool = false,
        refused: Bool = false, noRoom: Bool = false, resume hash: UInt64? = nil
    ) {
        precondition(member != identity.member, "nobody sends themselves the state")
        precondition(!installed || !refused, "a state is taken or refused")
        let response = SnapshotChunkResponse(
            transfer: transfer, nextSequence: next, installed: installed, refused: refused,
            resume: hash != nil, recordsHash: hash ?? 0, noSpace: noRoom)
        send(.snapshotChunkResponse(response), to: member, term: raft.term)
    }
}

extension Transfers {
    @inline(__always)
    fileprivate func checkInvariants() {
        precondition(!isInstalling || incoming != nil, "what is put in place came in")
        precondition(!isInstalling || incoming?.digest != nil, "all of it came in")
        if incoming != nil {
            precondition(incoming!.resumed <= incoming!.sequence, "chunks are counted on")
            precondition(
                incoming!.early.count <= Limits.snapshotWindow + 1, "early chunks have their bound")
        }
        for place in outgoing.indices {
            precondition(
                !outgoing[place].isReading || !outgoing[place].isRead, "the end is read once")
            precondition(outgoing[place].void >= 0, "a read is answered once")
        }
    }
}
