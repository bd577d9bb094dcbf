internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Between Raft and the rest: what Raft asks for is done here, in the order in which it asks.
extension Store {
    mutating func raftStep(_ event: Raft::Event) {
        precondition(performing || raftEffects.isEmpty, "what was asked for before is done")
        raft.step(event, at: now, into: &raftEffects)
        guard !performing else { return }
        performing = true
        var position = 0
        while position < raftEffects.count {
            perform(raftEffects[position])
            position += 1
        }
        raftEffects.removeAll(keepingCapacity: true)
        precondition(
            raft.commitIndex.rawValue >= mvcc.meta.mark.index, "only what is committed is applied")
        performing = false
        checkLogInvariants()
        checkLeaderInvariants()
    }

    private mutating func perform(_ effect: Raft::Effect) {
        precondition(performing, "effects are performed one after the other")
        switch effect {
        case .saveHardState(let state): save(state)
        case .append(let entries): queue(entries)
        case .send(let message, let member): send(message, to: member)
        case .commit(let entries): committed(entries)
        case .restartLog(let mark): restartLog(after: mark.index)
        case .sendSnapshot(let member): beginTransfer(to: member)
        case .readReady(let id, let index): readReady(id, index)
        case .readRefused(let id): readRefused(id)
        case .roleChanged(let role, let term, let leader): roleChanged(role, term, leader)
        case .membershipChanged: effects.membershipChanged = true
        case .proposalRefused: proposals.refused = true
        case .changeRefused(let refusal): changeRefused(refusal)
        case .transferRefused(let refusal): transferRefused(refusal)
        case .recovered: recovered()
        }
    }

    private mutating func committed(_ entries: [Entry]) {
        backlog.append(entries)
        guard let last = entries.last else { return }
        precondition(last.index <= raft.commitIndex, "Raft tells only of what is committed")
        precondition(
            last.index.rawValue > mvcc.meta.mark.index, "what is applied is not committed anew")
        stages.committed(through: last.index, at: now, into: &metrics.replicate)
        checkLogInvariants()
    }

    private mutating func roleChanged(_ role: Raft::Role, _ term: Term, _ leader: MemberID?) {
        precondition(term <= raft.term, "terms never fall")
        precondition(role != .leader || leader == identity.member, "a leader knows that it leads")
        effects.leaderChanged = true
        metrics.saw(leader: leader)
        ledSince = now
        if leader != nil { earlyElection.stop() }
        clusterClock.lead(role == .leader, at: now, newest: mvcc.clusterTime)
        directory.isExpiring = false
        if role != .leader { endTransfers() }
        digests.lead(at: now, every: settings.digestInterval)
        administrationSaw(leader: leader)
        precondition(role == .leader || transfers.outgoing.isEmpty, "only leaders send snapshots")
    }

    /// All that the log may have lost is in it again, and durable.
    private mutating func recovered() {
        precondition(!raft.isRecovering, "the log holds again all that it may have lost")
        effects.healthChanged = true
        var writes: [WAL.Write] = []
        wal.abandon(into: &writes)
        precondition(wal.abandoned.isEmpty, "a damaged log is given up once")
        CoverageMark.logWholeAgain.mark()
        if !writes.isEmpty { effects.log.append(.tidy(writes)) }
    }

    /// The member is about to stop: leadership goes to the best follower first.
    mutating func retire() {
        CoverageMark.retires.mark()
        if raft.role == .leader { raftStep(.transfer(to: nil)) }
    }

    /// A leader whose disk does not answer holds every write up: whose disk does takes over.
    mutating func handOverIfStalled() {
        guard now >= persistence.stallDue else { return }
        precondition(persistence.inFlight != nil, "only a write that is under way can stall")
        persistence.stallDue = now + Limits.stalledDisk
        CoverageMark.diskStalls.mark()
        if raft.role == .leader { raftStep(.transfer(to: nil)) }
        checkLeaderInvariants()
    }
}

/// What is on its way to the disk.
struct Persistence {
    /// Entries that Raft appended and no group holds yet.
    var unwritten: [WAL.Record] = []
    /// Until then they wait for more, if the leader does not wait for them.
    var writeDue = Instant.zero
    /// The log begins anew after this index, before `unwritten`.
    var restart: LogIndex?
    /// Last entry of the groups in flight, the number of the last group, and the segment from which on all
    /// stay meanwhile. A write that finds no room is overtaken by drops, and should it never come about,
    /// the files that are left must be a log.
    var inFlight: (index: LogIndex, term: Term, group: UInt64, needed: UInt64)?
    /// When they will have taken too long.
    var stallDue = Instant.never
    /// The index through which the log was given up meanwhile.
    var released: UInt64?
    /// Everything up to here is durable.
    var durable = LogIndex.zero
    /// The same as a number of the WAL's, which never falls.
    var durableGroup: UInt64 = 0
    var wantedHardState: HardState?
    var savingHardState: HardState?
    /// The group that the slots know to be durable, and when they are told of a later one.
    var notedGroup: UInt64 = 0
    var noteDue = Instant.never
    /// They are being told, and of nothing else.
    var isNoting = false

    /// What waits from this index on was replaced before it was written.
    mutating func replace(from index: UInt64) {
        while let last = unwritten.last, last.index >= index { unwritten.removeLast() }
    }

    /// While a write is under way, its end is what is waited for.
    @inline(__always)
    var writeDeadline: Instant { unwritten.isEmpty || inFlight != nil ? .never : writeDue }

    /// The slots are written one at a time: while they are, there is nothing to wake up for.
    @inline(__always)
    var noteDeadline: Instant {
        isNoting || savingHardState != nil || wantedHardState != nil ? .never : noteDue
    }

    /// Groups became durable.
    mutating func reached(_ group: UInt64, at now: Instant) {
        checkInvariants()
        precondition(group >= durableGroup, "what is durable stays so")
        durableGroup = group
        if noteDue == .never, group > notedGroup { noteDue = now + Limits.durableNote }
        checkInvariants()
    }

    /// What holds between any two changes.
    @inline(__always)
    func checkInvariants() {
        precondition(notedGroup <= durableGroup, "the slots know of nothing that is not durable")
        precondition(noteDue == .never || notedGroup < durableGroup, "the slots are told only news")
        precondition(!isNoting || savingHardState == nil, "the slots are written one at a time")
        precondition(
            inFlight.map { $0.group > durableGroup } ?? true,
            "a group that is being written is not durable yet")
        precondition(
            inFlight != nil || stallDue == .never, "only a write that is under way can stall")
        precondition(
            unwritten.isEmpty
                || unwritten.last!.index - unwritten[0].index == UInt64(unwritten.count - 1),
            "what is not written yet has no gaps")
    }
}

extension Store {
    private mutating func queue(_ entries: [Entry]) {
        persistence.checkInvariants()
        precondition(
            entries.first.map { $0.index <= raft.log.lastIndex } ?? true,
            "only what is in the log is written")
        if let first = entries.first { persistence.replace(from: first.index.rawValue) }
        persistence.writeDue = .zero
        for entry in entries {
            let record = entry.record(cluster: identity.cluster)
            checkpointing.grew(record.index, record.payload.count)
            persistence.unwritten.append(record)
            stages.joined(entry.index)
        }
        if let first = entries.first, first.index <= persistence.durable {
            persistence.durable = LogIndex(rawValue: first.index.rawValue - 1)
        }
        persistence.checkInvariants()
    }

    /// Starts a group commit with all that waits, unless one is in flight or there is no hurry.
    mutating func writeLog() {
        persistence.checkInvariants()
        // Nothing more is carried out until a checkpoint that is due can begin.
        if checkpointing.isDue { persistence.writeDue = .zero }
        precondition(
            raft.role != .leader || persistence.unwritten.isEmpty || persistence.writeDue == .zero,
            "a leader lets no entry wait")
        guard persistence.inFlight == nil,
            persistence.restart != nil || persistence.writeDeadline <= now
        else { return }
        var writes: [WAL.Write] = []
        var last = (index: LogIndex.zero, term: Term.zero)
        let replaces =
            persistence.restart != nil || persistence.unwritten[0].index <= wal.lastIndex
        let needed = replaces ? 0 : wal.newestSegment
        if let index = persistence.restart {
            wal.restart(after: index.rawValue, into: &writes)
            persistence.restart = nil
        }
        if let record = persistence.unwritten.last {
            wal.append(persistence.unwritten, into: &writes)
            persistence.unwritten.removeAll(keepingCapacity: true)
            last = (LogIndex(rawValue: record.index), Term(rawValue: record.term))
            stages.handed(through: last.index, at: now)
        }
        persistence.inFlight = (last.index, last.term, wal.lastGroup, needed)
        precondition(
            wal.lastGroup > persistence.durableGroup,
            "a group that is being written is not durable yet")
        precondition(
            persistence.unwritten.isEmpty && persistence.restart == nil,
            "all that waited is being written")
        precondition(!writes.isEmpty, "the disk is asked for something")
        persistence.stallDue = now + Limits.stalledDisk
        effects.log.append(.write(writes))
        persistence.checkInvariants()
        checkLogInvariants()
    }

    private mutating func restartLog(after index: LogIndex) {
        persistence.checkInvariants()
        precondition(
            persistence.restart.map { $0 <= index } ?? true, "the log begins anew further on")
        if !persistence.unwritten.isEmpty { CoverageMark.logRestartsWithEntries.mark() }
        persistence.unwritten.removeAll { $0.index <= index.rawValue }
        persistence.restart = index
        persistence.durable = index
        checkpointing.restart()
        persistence.checkInvariants()
    }

    mutating func logWritten() {
        persistence.checkInvariants()
        guard let mark = persistence.inFlight else {
            preconditionFailure("a log write completed that was never asked for")
        }
        persistence.inFlight = nil
        space.logFailedSince = nil
        precondition(mark.group <= wal.lastGroup, "only groups that there are become durable")
        persistence.stallDue = .never
        persistence.reached(mark.group, at: now)
        if let index = persistence.released.take() { releaseLog(through: index) }
        guard mark.index > .zero else { return }
        persistence.durable = max(persistence.durable, mark.index)
        if let first = persistence.unwritten.first, first.index <= persistence.durable.rawValue {
            CoverageMark.writeOvertaken.mark()
            persistence.durable = LogIndex(rawValue: first.index - 1)
        }
        persistence.checkInvariants()
        stages.durable(through: persistence.durable, at: now, into: &metrics.sync)
        raftStep(.persisted(upTo: mark.index, term: mark.term))
        checkLogInvariants()
    }

    private mutating func save(_ state: HardState) {
        precondition(state.term <= raft.term, "no term is saved before it is there")
        persistence.wantedHardState = state
        if persistence.savingHardState != nil { CoverageMark.termWaitsForSlots.mark() }
        saveSlots()
        persistence.checkInvariants()
    }

    private mutating func saveSlots() {
        guard persistence.savingHardState == nil, !persistence.isNoting,
            let wanted = persistence.wantedHardState
        else { return }
        precondition(wanted.term <= raft.term, "no term is saved before it is there")
        persistence.savingHardState = wanted
        persistence.wantedHardState = nil
        saveSlots(wanted)
    }

    private mutating func saveSlots(_ state: HardState) {
        precondition(
            persistence.isNoting || persistence.savingHardState == state,
            "the slots are written one at a time")
        persistence.notedGroup = persistence.durableGroup
        persistence.noteDue = .never
        effects.log.append(.save(Slots(hardState: state, durableGroup: persistence.durableGroup)))
        persistence.checkInvariants()
    }

    /// Tells the slots now and then how far the log is durable. What is damaged up to there is known
    /// for damage at the next start; later groups could pass for a write that a crash cut short.
    mutating func noteDurable() {
        persistence.checkInvariants()
        guard now >= persistence.noteDeadline else { return }
        persistence.isNoting = true
        precondition(
            persistence.durableGroup > persistence.notedGroup, "the slots are told only news")
        saveSlots(raft.hardState)
        persistence.checkInvariants()
    }

    mutating func slotsSaved() {
        persistence.checkInvariants()
        if persistence.isNoting {
            persistence.isNoting = false
            if persistence.wantedHardState != nil { CoverageMark.termWaitsForNote.mark() }
            return saveSlots()
        }
        guard let saved = persistence.savingHardState else {
            preconditionFailure("slots were saved that were never asked for")
        }
        persistence.savingHardState = nil
        precondition(saved.term <= raft.term, "no term is saved before it is there")
        raftStep(.hardStatePersisted(saved))
        saveSlots()
        persistence.checkInvariants()
        checkLogInvariants()
    }
}

/// What holds whenever Raft has been heard out; a few comparisons. They are mutating only so that the
/// store is looked at where it is.
extension Store {
    /// How far the log has come, and what follows it.
    mutating func checkLogInvariants() {
        let applied = mvcc.meta.mark.index
        precondition(applied <= raft.commitIndex.rawValue, "only what is committed is applied")
        precondition(raft.commitIndex <= raft.log.lastIndex, "only what is in the log is committed")
        precondition(
            raft.snapshot.index.rawValue <= applied, "a checkpoint holds only what was applied")
        precondition(checkpointing.durable <= applied, "a checkpoint holds only what was applied")
        precondition(raft.appliedIndex.rawValue <= applied, "Raft is told of what is applied")
        precondition(
            (checkpointing.inFlight?.index.rawValue ?? 0) <= applied,
            "a checkpoint holds only what was applied")
        persistence.checkInvariants()
        checkWALInvariants()
    }

    /// What the WAL holds, and what is on its way there.
    private mutating func checkWALInvariants() {
        let newest = persistence.inFlight?.group ?? persistence.durableGroup
        precondition(newest == wal.lastGroup, "what was written is durable, or on its way")
        let waits = persistence.unwritten.last.map { LogIndex(rawValue: $0.index) }
        precondition(
            performing || waits ?? raft.log.lastIndex == raft.log.lastIndex,
            "the newest entry is written last")
        precondition(
            performing || waits != nil || persistence.restart != nil
                || wal.lastIndex >= raft.log.lastIndex.rawValue,
            "what is in the log was written, or will be")
    }

    /// What is told of the state is never ahead of it.
    mutating func checkStateInvariants() {
        precondition(mvcc.meta.compacted <= mvcc.meta.revision, "only what has been is forgotten")
        precondition(
            watches.delivered <= mvcc.meta.revision.rawValue,
            "watches are told only what has happened")
        precondition(
            directory.watches.delivered <= mvcc.treeMetadata.index,
            "watches are told only what has happened"
        )
        precondition(digests.mark <= mvcc.meta.mark.index + 1, "a mark is passed in its turn")
        precondition(
            lockQueues.processedRevision <= mvcc.meta.revision.rawValue,
            "lines follow what has happened")
        precondition(directory.listingBytes >= 0, "nobody gives back more than they hold")
    }

    /// What only a leader does.
    mutating func checkLeaderInvariants() {
        let leads = raft.role == .leader
        precondition(leads == (raft.leader == identity.member), "a leader knows that it leads")
        precondition(leads || transfers.outgoing.isEmpty, "only leaders send snapshots")
        precondition(leads || digests.round == nil, "only leaders judge")
        precondition(leads || clusterClock.expiryCommands == 0, "only leaders end leases")
        precondition(leads || !clusterClock.isEndingSessions, "only leaders end sessions")
        precondition(leads || !directory.isExpiring, "only leaders end nodes")
        precondition(ledSince <= now, "time never goes back")
    }

    /// Everything has a size: who waits here, and for what.
    mutating func checkQueueInvariants() {
        precondition(proposals.waiting <= proposals.batches.count, "a batch waits, or was sent")
        precondition(
            proposals.bytes >= 0 && proposals.base > 0, "nobody gives back more than they hold")
        precondition(reads.count >= 0 && reads.bytes >= 0, "nobody gives back more than they hold")
        precondition(reads.rounds.count <= Reads.concurrentRounds, "reads keep to their rounds")
        precondition(
            keepAlives.numbers.count <= Limits.renewalCommands, "few commands are under way")
        precondition(digestWalks.count <= Limits.digestWalks, "digests keep to their limit")
        precondition(backups.open.count <= Limits.backups, "backups keep to their limit")
        precondition(
            keepAlives.count <= Limits.waitingKeepAlives, "keep-alives keep to their limit")
        precondition(reads.count > 0 || reads.bytes == 0, "reads take their bytes with them")
        precondition(directory.watches.count <= Limits.watches, "watches keep to their limit")
    }
}
