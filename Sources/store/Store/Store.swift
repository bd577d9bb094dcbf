/// The state machine of one store member. It combines Raft, the WAL and the MVCC database with
/// everything that serves clients: leases, watches, locks, the v2 tree, authentication, membership
/// changes, snapshots and backups.
///
/// Client writes are collected into a `Batch`, which becomes one Raft log entry. Once a quorum has
/// written the entry to its WAL, each member applies it to `MVCC`, and the member that received a
/// request sends the response. The type does no I/O: the caller (the shell: `martlet-store` or the
/// simulator) passes in events and the current time, and performs the resulting `Effects`.
///
/// Entry points: `request` for a client request, `receive` for a peer message and `step` for any
/// other `Event`. After all input of one event loop iteration (a turn), call `endTurn` and perform
/// `effects`. `deadline` and `wantsTurn` tell when to run again. `Replay` applies a log offline.
///
/// Invariants:
/// - A write is acknowledged only after its entry is committed and applied on this member.
/// - At most one WAL write and one hard state write are in flight; whatever depends on them waits
///   in Raft.
/// - A checkpoint never contains entries that are not yet durable in the WAL.
/// - A command is applied at most once: it is proposed again only when the earlier attempt can
///   never commit.
/// - Applying an entry writes the same bytes on every member and in every release. This includes
///   the error messages that client sessions save; see `ClientSession`.
///
/// Imports: `Raft`, `MVCC`, `WAL`, `Archive`, `Wire`, `Prometheus`, `Base`. Never: files, sockets,
/// clocks, threads.

package import Base
package import MVCC
package import Raft
internal import WAL
internal import Wire

/// One member: events in, effects out; see above.
package struct Store {
    package let identity: Identity
    package let settings: Settings

    /// Kept up to date by the shell, for status.
    package var process = ProcessFacts()
    /// The same for metrics.
    package var machine = MachineFacts()
    package var metrics = Metrics()

    var raft: Raft
    var mvcc: MVCC
    var wal: WAL
    var generator: SeededGenerator
    var now: Instant

    /// Someone wants to see every entry that is applied.
    package var reportsAppliedEntries = false

    /// What the shell is to do, in order within each kind. The shell takes it after every turn.
    package var effects = Effects()

    /// Something was taken since the last turn ended.
    private var hasNews = true
    var raftEffects: [Raft::Effect] = []
    var performing = false
    var persistence = Persistence()
    var proposals: Proposals
    var reads = Reads()
    var rangeCache = RangeCache()
    var connections = ClientConnections()
    /// Range streams that may have something to send.
    var ranges: [(ClientConnectionID, UInt32)] = []
    var watches = Watches()
    var clusterClock = ClusterClock()
    var stages = Stages()
    /// When the present leader was first heard of, or, without one, since when there is none.
    var ledSince = Instant.zero
    var slow = SlowOperations()
    var turnWork = TurnWork()
    var recorder: Recorder
    var recordings: [SentRecording] = []
    var keepAlives = KeepAlives()
    var sessionClock = SessionClock()
    var lockQueues = LockQueues()
    var applying = Applying()
    var checkpointing = Checkpointing()
    var transfers: Transfers
    var catchUp = CatchUp()
    var backups = Backups()
    var digests: Digests
    var digestWalks: [DigestWalk] = []
    var repair = Repair()
    var scrub = Scrub()
    var administration = Administration()
    var memberWatches = MemberWatches()
    var auth: AuthStore
    var passwordJobs = PendingPasswordJobs()
    var quotas: Quotas
    var throughput = Throughput()
    /// The command of a user that is being carried out.
    var carrying: OnBehalf?
    var versions = Versions()
    var identities = MemberIdentities()
    var addresses = Addresses()
    var promotion = Promotion()
    var replacement: Replacement?
    var peerIncarnations = PeerIncarnations()
    /// Alarms about space that stand.
    var shortages: [Alarm] = []
    var space = Space()
    var autoCompaction = AutoCompaction()
    /// The log holds what this program does not know; nothing is applied any more.
    var isHalted = false
    /// The number of the last `InternalMethod.encryptSecret` that was proposed here.
    var lastSecretsCommand: UInt64 = 0
    var logPurge: LogPurge?
    var directory = Directory()
    /// Committed entries that are not applied yet, oldest first.
    var backlog = Backlog()
    var earlyElection: EarlyElection

    /// A member that goes on from what its disk holds.
    ///
    /// - Parameters:
    ///   - recovered: what the WAL, the slots and the checkpoint gave.
    ///   - incarnation: different at every start of every member; names the commands taken here.
    package init(
        identity: Identity, settings: Settings, recovered: Recovered, incarnation: UInt64,
        seed: UInt64, now: Instant
    ) {
        let facts = StartFacts(
            identity, settings, recovered, incarnation: incarnation, seed: seed, now: now)
        recorder = Recorder(facts, capacity: settings.recordingBytes, now: now)
        let mvcc = MVCC(tables: recovered.tables)
        self.identity = identity
        self.settings = settings
        self.mvcc = mvcc
        self.now = now
        wal = recovered.wal
        generator = SeededGenerator(seed: seed, name: "store")
        proposals = Proposals(origin: incarnation)
        auth = AuthStore(mvcc)
        quotas = Quotas(mvcc)
        transfers = Transfers(next: incarnation, rate: settings.snapshotRate)
        digests = Digests(applied: mvcc.meta.mark.index)
        let log = recovered.log(above: mvcc)
        raft = Raft(
            settings: settings.raft(for: identity.member), hardState: recovered.newestHardState,
            snapshot: log.mark, log: log.entries, applied: LogIndex(rawValue: mvcc.meta.mark.index),
            life: recovered.life ?? wal.life, isLogWhole: wal.abandoned.isEmpty,
            lostTail: recovered.lostTailEnd,
            generator: SeededGenerator(seed: seed, name: "raft"), now: now)
        earlyElection = EarlyElection(at: now, &generator)
        persistence.durable = raft.lastIndex
        for record in recovered.records where record.index > log.mark.index.rawValue {
            checkpointing.grew(record.index, record.payload.count)
        }
        persistence.reached(wal.lastGroup, at: now)
        if wal.lastIndex != raft.lastIndex.rawValue { persistence.restart = log.mark.index }
        watches.delivered = mvcc.meta.revision.rawValue
        lockQueues.processedRevision = mvcc.meta.revision.rawValue
        directory.watches.delivered = mvcc.treeMetadata.index
        clusterClock.observe(mvcc.clusterTime, at: now)
        checkpointing.durable = mvcc.meta.mark.index
        if settings.scrub != .off { scrub.due = now + Limits.scrubPause }
        readFacts()
        precondition(
            checkpointing.durable == mvcc.meta.mark.index, "the state is what the checkpoint held")
        checkInvariants()
    }

    /// What is kept of the state's facts in memory, read anew.
    mutating func readFacts() {
        versions.cluster = Store.clusterVersion(of: mvcc)
        identities = MemberIdentities(mvcc)
        replacement = Store.replacement(of: mvcc)
        shortages = alarms.filter(\.kind.isAboutSpace)
        precondition(shortages.count <= Limits.alarms, "alarms have their bound")
        precondition(!performing, "facts are read between steps")
    }

    // MARK: Facts

    package var role: Raft::Role { raft.role }
    package var leader: MemberID? { raft.leader }
    package var term: Term { raft.term }
    package var lastIndex: LogIndex { raft.lastIndex }
    package var revision: Revision { mvcc.meta.revision }
    package var digest: UInt64 { mvcc.meta.digest.state }
    package var appliedIndex: LogIndex { LogIndex(rawValue: mvcc.meta.mark.index) }
    package var commitIndex: LogIndex { raft.commitIndex }
    package var members: [Member] { membership.members }
    package var clusterTime: Instant { clusterClock.time(at: now, applied: mvcc.clusterTime) }
    var shownTime: Instant { clusterClock.estimate(at: now, applied: mvcc.clusterTime) }

    /// The values that the caller checks after each turn.
    package struct TurnSummary: Sendable {
        package let role: Raft::Role
        package let term: Term
        package let commit: LogIndex
        package let applied: LogIndex
        package let digest: UInt64
        package let deadline: Instant
        package let wantsTurn: Bool
    }

    /// Changes nothing. It is `mutating` to avoid copying the store, which costs more than a turn.
    package mutating func turnSummary() -> TurnSummary {
        TurnSummary(
            role: raft.role, term: raft.term, commit: raft.commitIndex,
            applied: LogIndex(rawValue: mvcc.meta.mark.index), digest: mvcc.meta.digest.state,
            deadline: deadline,
            wantsTurn: wantsTurn)
    }

    /// When `tick` is wanted at the latest.
    @inline(__always)
    package var deadline: Instant {
        var next = min(raft.deadline, proposals.deadline, reads.deadline)
        next = min(next, watches.deadline, administration.deadline)
        next = min(next, backups.deadline, transfers.deadline)
        next = min(next, earlyElection.due, space.due)
        if proposals.waiting > 0, writesDue > now { next = min(next, writesDue) }
        if proposals.underWay > 0 { next = min(next, resendDue) }
        next = min(next, keepAlives.deadline, lockQueues.deadline)
        if keepAlives.due > now { next = min(next, keepAlives.due) }
        next = min(next, digestDeadline, repairDeadline, scrubDeadline)
        next = min(next, persistence.writeDeadline, persistence.noteDeadline, restDeadline)
        if raft.role == .leader { next = min(next, persistence.stallDue) }
        if raft.role == .leader, !clusterClock.isEndingSessions {
            next = min(next, clusterClock.local(for: sessionClock.next, at: now))
        }
        if raft.role == .leader, let expiry = mvcc.nextExpiry, clusterClock.expiryCommands == 0 {
            next = min(next, clusterClock.local(for: expiry, at: now))
        }
        next = min(next, treeDeadline, memberWatchDeadline)
        return next
    }

    /// There is more to do at once: another turn is wanted.
    @inline(__always)
    package var wantsTurn: Bool {
        let isServing =
            repair.isSound
            && (reads.isReady(at: appliedIndex) || !ranges.isEmpty || !watches.waking.isEmpty
                || !watches.scheduledQueues.isEmpty || directory.wantsTurn
                || !backups.waking.isEmpty)
        return mayApply || isServing || !digestWalks.isEmpty || wantsToSendRecording
    }

    /// A turn would find nothing to do.
    package var isIdle: Bool { !hasNews && !wantsTurn && effects.isEmpty }

    // MARK: Entry points

    /// How all begins that comes from outside.
    mutating func takeNews(at now: Instant) {
        precondition(!performing, "news come between steps")
        precondition(raftEffects.isEmpty, "all that Raft asked for was done")
        self.now = max(self.now, now)
        hasNews = true
        recorder.note(process, at: self.now)
    }

    /// Takes one event. Effects are complete only after `endTurn`.
    package mutating func step(_ event: Event, at now: Instant) {
        precondition(!performing, "one event at a time")
        takeNews(at: now)
        recorder.note(event, at: self.now)
        precondition(raftEffects.isEmpty, "all that Raft asked for was done")
        switch event {
        case .tick: tick()
        case .opened(let session, let streamCredit, let connectionCredit):
            connections.open(
                session, streamCredit: streamCredit, connectionCredit: connectionCredit)
        case .identified(let session, let caller): connections[session]?.caller = caller
        case .closed(let session): close(session)
        case .credit(let session, let stream, let bytes): credit(session, stream, bytes)
        case .heldUp(let session): connections[session]?.isBackpressured = true
        case .cancelled(let session, let stream): cancel(session, stream)
        case .peerLost(let member):
            versions.forget(member)
            transfers.lostTouch(with: member, at: now)
            raftStep(.unreachable(member))
        case .logWritten: logWritten()
        case .logOutOfSpace: space.failed(.log, at: self.now, clusterTime: shownTime)
        case .slotsSaved: slotsSaved()
        case .checkpointed(let tables): checkpointed(tables)
        case .checkpointOutOfSpace: checkpointFailed()
        case .snapshot(let event): snapshot(event)
        case .passwordDerived(let job, let verifier): passwordDerived(job, verifier)
        case .passwordVerified(let job, let matches): passwordVerified(job, matches)
        case .scrubbed(let found, let end): scrubbed(found, end)
        case .stateDamaged(let words): stateIsDamaged(words)
        case .retiring: retire()
        }
        checkInvariants()
    }

    /// Ends a turn: proposes what was collected, writes, applies, answers. Call it once after all
    /// events of a turn were taken, then perform `effects`.
    package mutating func endTurn(at now: Instant) {
        precondition(!performing, "a turn ends between steps")
        self.now = max(self.now, now)
        recorder.note(process, at: self.now)
        hasNews = false
        turnWork = TurnWork()
        raiseVersion()
        submitKeepAlives()
        submitBatch()
        resubmit()
        startReads()
        writeLog()
        precondition(persistence.writeDeadline > now, "what is to be written is on its way")
        applyBacklog()
        precondition(!performing, "entries are carried out between steps")
        reviewStreams()
        followUp()
        serve()
        considerCheckpoint()
        precondition(
            checkpointing.durable <= mvcc.meta.mark.index, "a checkpoint holds what was carried out"
        )
        considerDigest()
        submitBatch()
        resubmit()
        writeLog()
        recorder.noteTurn(
            effects, applied: appliedIndex, term: raft.term, digest: mvcc.meta.digest.state,
            at: self.now)
        precondition(proposals.open.count == 0, "a turn leaves no command behind")
        precondition(persistence.writeDeadline > now, "what is to be written is on its way")
        checkInvariants()
    }

    private mutating func serve() {
        precondition(!performing, "answers are given between steps")
        advanceDigestWalks()
        tellOfMembers()
        guard repair.isSound else { return }
        serveReads()
        processLockQueues()
        deliverEvents()
        deliverTreeEvents()
        precondition(
            lockQueues.processedRevision == mvcc.meta.revision.rawValue,
            "lines stand as the state does")
        precondition(watches.delivered == mvcc.meta.revision.rawValue, "every event was offered")
        advanceStreams()
    }

    /// What was applied makes room for more.
    private mutating func followUp() {
        precondition(!performing, "Raft is not asked while it is being answered")
        if clusterClock.hasRoom {
            clusterClock.hasRoom = false
            expireLeases()
        }
        windSessionClock()
        expireSessions()
        submitKeepAlives()
        processLockQueues()
        submitBatch()
        precondition(proposals.open.count == 0, "a turn leaves no command behind")
        startReads()
    }

    private mutating func tick() {
        precondition(!performing, "time passes between steps")
        raftStep(.tick)
        campaignEarly()
        expireProposals()
        expireReads()
        expireKeepAlives()
        expireLeases()
        expireSessions()
        expireLockWaiters()
        expireTree()
        expireAdministration()
        expireMemberWatches()
        markProgress()
        tendTransfers()
        tendCatchUp()
        tendBackups()
        announce()
        tendMembership()
        watchSpace()
        compactByItself()
        tendRemoval()
        tendRest()
        tendDigests()
        tendRepair()
        tendScrub()
        noteDurable()
        handOverIfStalled()
        precondition(raftEffects.isEmpty, "all that Raft asked for was done")
    }
}

extension Store {
    /// What holds between any two steps. Like `turnSummary` it is mutating, and changes nothing.
    mutating func checkInvariants() {
        precondition(raftEffects.isEmpty && !performing, "all that Raft asked for was done")
        precondition(appliedIndex <= raft.commitIndex, "only what is committed is carried out")
        precondition(
            checkpointing.durable <= mvcc.meta.mark.index, "a checkpoint holds what was carried out"
        )
        precondition(
            mvcc.meta.compacted <= mvcc.meta.revision, "only what has happened is forgotten")
        precondition(
            watches.delivered <= mvcc.meta.revision.rawValue, "nobody is told of what is to come")
        precondition(
            lockQueues.processedRevision <= mvcc.meta.revision.rawValue, "lines follow the state")
        precondition(repair.isSound || raft.role != .leader, "who is doubted does not lead")
        precondition(
            persistence.inFlight == nil || persistence.stallDue < .never,
            "a write under way is watched")
        precondition(
            !persistence.isNoting || persistence.savingHardState == nil,
            "slots are written one after the other")
        precondition(
            checkpointing.inFlight?.index ?? .zero <= appliedIndex,
            "a checkpoint holds what was carried out")
        precondition(digests.mark <= mvcc.meta.mark.index, "marks are in what was carried out")
        precondition(reads.count >= reads.collecting.count, "all who wait are counted")
        precondition(
            raft.role != .leader || raft.leader == identity.member, "a leader knows that it leads")
        precondition(
            !transfers.isInstalling || transfers.incoming != nil, "what is put in place came in")
        precondition(proposals.waiting <= proposals.batches.count, "who waits for a leader is kept")
    }

    /// What holds while something is answered from the state.
    @inline(__always)
    func checkServingInvariants() {
        precondition(repair.isSound, "nothing is answered from a state that is doubted")
        precondition(!performing, "answers are given between steps")
    }

    /// What holds while an entry of the log is carried out.
    @inline(__always)
    func checkApplyingInvariants() {
        precondition(!transfers.isInstalling, "a state that makes way is not changed any more")
        precondition(!performing, "entries are carried out between steps")
    }
}
