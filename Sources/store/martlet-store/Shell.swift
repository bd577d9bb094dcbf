import Base
import Daemon
import Disk
import EventLoop
import MVCC
import Passwords
import RPC
import Raft
import Secrets
import Store
import WAL
import Wire

/// One member in the world: the loop gives it events, and what it asks for is done here.
///
/// Within a turn the store only collects. When all input was taken, `endTurn` lets it decide, and
/// `perform` is one pass over its effects; so one log write, one write to each peer and one to each
/// client serve everything that came in together.
final class Shell {
    let loop: Loop
    var store: Store
    private var effects = Effects()
    private(set) var clients = ClientTable()
    let links: PeerLinks
    let log: Worker<LogThread>
    /// The same that `log` has: for when that has nothing to do.
    private let logThread: LogThread
    /// What came in during this turn, and lately: each turn counts half of what the next one does.
    private var arrivals = 0
    private var bustle = 0.0
    /// The write that is done behind the output of the turn.
    private var promptWrite: LogJob?
    private var lastSync = Instant.Span.seconds(1)
    let state: Worker<StateThread>
    private let spares: Worker<Spares>
    /// Deriving a hash from a password takes a tenth of a second, on purpose.
    let passwords: Worker<Void>
    private let scrubber: Worker<SegmentScrub>
    private(set) var tables: LMDBTables
    /// Of its records, how many are known not to be what was written.
    private var knownDamage = 0
    /// A copy that has replaced the database. The store reads it from the next checkpoint on.
    var rewrittenEngine: Engine?
    private(set) var secrets: SecretsService!
    let spare: Spares
    let directory: DataDirectory
    /// When the answers of this turn were there, if there are any.
    private var answered: Instant?
    var probes = Probes()
    /// The listeners that other machines can reach without TLS, for the status.
    var plaintextAddresses: [String] = []
    private var timer: Timer?
    private var spaceTimer: Timer?
    /// Most of what is free lies with the thread of the state, where a gigabyte takes a fifth of a second.
    private var thrift: MemoryTrimmer?
    private var isTending = false
    /// Says what an operator should know.
    var report: (Report) -> Void = { _ in }

    enum Report {
        case leads(Term)
        case follows(String, Term)
        case leaderless(Term)
        case peerDown(String, String)
        case peerUp(String)
        case noSpace(String)
        /// The member must stop: what it says is no longer certain to be kept.
        case fatal(String)
        /// The member must stop, and starting it again will not help.
        case mustStop(String)
        /// The member must stop, as another process is alive that says it is this member.
        case duplicateMember(String)
        case raised(ClusterVersion)
        /// Somebody who calls as this member is turned away.
        case peerRejected(String, String)
        case removed
        case snapshotFailed(String)
        case notice(String)
        case warning(String)
        case slow(String)
        /// An audit event and the client's address.
        case audit(AuditLine, String)
        case auditSkipped(Int)
        /// An alarm was raised or, false, cleared.
        case alarm(String, Bool)
        case health(Health)
        /// Something on the disk is not what was written.
        case damage(String)
    }

    init(
        on loop: Loop, _ opened: MemberStorage, settings: Store::Settings, links: PeerLinks
    ) {
        self.loop = loop
        self.links = links
        tables = opened.tables
        opened.tables.isVerifying = true
        spare = opened.files.spares
        directory = opened.directory
        let incarnation = Loop.seed() | 1
        store = Store(
            identity: opened.identity, settings: settings, recovered: opened.recovered,
            incarnation: incarnation, seed: Loop.seed(), now: loop.now)
        store.process.started = loop.now
        store.process.diskBytes = Int64(opened.directory.usedBytes())
        let thread = LogThread(opened)
        logThread = thread
        let handover = Handover(thread)
        log = Worker(on: loop, name: "log") { handover.take() }
        let stateThread = Handover(StateThread(opened.engine, directory: opened.directory.path))
        state = Worker(on: loop, name: "state") { stateThread.take() }
        let files = opened.files.spares
        spares = Worker(on: loop, name: "spares") { files }
        passwords = Worker(on: loop, name: "passwords") {}
        let segments = SegmentScrub(
            opened.directory.logPath,
            identity: WAL.Identity(
                cluster: opened.identity.cluster, member: opened.identity.member.rawValue))
        scrubber = Worker(on: loop, name: "scrub") { segments }
        timer = Timer(on: loop) { [weak self] _ in self?.tick() }
        spaceTimer = Timer(on: loop) { [weak self] _ in self?.measureSpace() }
        spaceTimer?.start(every: Shell.spaceRetryInterval)
        thrift = MemoryTrimmer(on: loop) { [weak self] in self?.rest($0) }
        measureSpace()
        links.onMessage = { [weak self] in
            self?.arrivals += 1
            return self?.store.receive($0, from: $1, at: loop.now) ?? true
        }
        links.onLost = { [weak self] in self?.store.step(.peerLost($0), at: loop.now) }
        links.onState = { [weak self] in
            self?.report($0)
            self?.secrets?.wake()
        }
        links.onCall = { [weak self] in
            self?.store.peerConnected(by: $0, incarnation: $1, connection: $2)
        }
        links.onCallEnd = { [weak self] in self?.store.peerDisconnected(connection: $0) }
        links.incarnation = incarnation
        links.version = store.clusterVersion
        links.connect(to: store.peers)
        loop.onTurn { [weak self] in self?.endTurn() }
        loop.onSent { [weak self] in self?.sent() }
        tendSpares()
    }

    /// Must be called before the loop runs.
    func startSecrets(with file: SecretsKeyFile) {
        secrets = SecretsService(self, file: file)
        links.onSecretsKeys = { [weak self] in self?.secrets.keys.receive($0, from: $1) }
    }

    /// Reports that the database is a placeholder: the member serves no requests until it has a
    /// snapshot from the leader.
    func reportCorruptState(_ words: String) {
        report(.damage("database file: \(words)"))
        store.step(.stateDamaged(words), at: loop.now)
    }

    private func tick() { store.step(.tick, at: loop.now) }

    /// Hands leadership on, so that stopping costs the cluster no election timeout.
    func retire() { store.step(.retiring, at: loop.now) }

    /// There is somebody who could take over, and it has not happened yet.
    var mustHandOver: Bool {
        store.role == .leader
            && store.members.contains { $0.id != store.identity.member && !$0.isLearner }
    }

    var status: String {
        let leader = store.members.first { $0.id == store.leader }
        return switch store.role {
        case .leader: "leader in term \(store.term.rawValue), revision \(store.revision.rawValue)"
        default:
            leader.map { "following \($0.name) in term \(store.term.rawValue)" }
                ?? "waiting for a leader in term \(store.term.rawValue)"
        }
    }

    // MARK: Clients

    /// Serves a connection of a client.
    func serve(_ connection: Connection) {
        let session = clients.add(connection)
        connection.onReady = { [weak self] connection, hello in
            self?.store.step(
                .opened(
                    session, streamCredit: Int(hello.streamCredit),
                    connectionCredit: Int(hello.connectionCredit)), at: connection.stream.loop.now)
            let caller = Caller(connection.peer)
            if caller != .anonymous {
                self?.store.step(.identified(session, caller), at: connection.stream.loop.now)
            }
        }
        // Not weakly, which is dear for each request: a connection lets go when it closes.
        connection.onFrame = { [self] _, header, body in take(header, body, session, at: loop.now) }
        connection.onCancel = { [weak self] connection, stream in
            self?.secrets.calls.cancel(stream, of: session)
            self?.store.step(
                .cancelled(session, stream: stream), at: connection.stream.loop.now)
        }
        connection.onHeldUp = { [weak self] connection in
            self?.store.step(.heldUp(session), at: connection.stream.loop.now)
        }
        connection.onCredit = { [weak self] connection, stream, bytes in
            self?.store.step(
                .credit(session, stream: stream, bytes: bytes), at: connection.stream.loop.now)
        }
    }

    func left(_ connection: Connection) {
        guard let session = clients.remove(connection) else { return }
        secrets.calls.connectionClosed(session)
        store.step(.closed(session), at: loop.now)
    }

    @inline(__always)
    private func take(
        _ header: FrameHeader, _ body: Bytes, _ session: ClientConnectionID, at now: Instant
    ) {
        let deadline =
            header.deadline == FrameHeader.noDeadline
            ? nil : now + .milliseconds(UInt64(header.deadline))
        arrivals += 1
        if SecretCalls.intercepts(request: header.method, body) {
            return secrets.calls.take(header, body, from: session, deadline: deadline)
        }
        if header.method == .status { refreshFacts() }
        if header.method == .metrics { refreshMachine() }
        store.request(
            connection: session, stream: header.stream,
            method: UInt32(bitPattern: header.method.rawValue), deadline: deadline, body: body,
            at: now)
    }

    /// What is free is given back when little comes in. Else it would soon be asked for again.
    private func rest(_ giveBack: @escaping @Sendable () -> Void) {
        if bustle < Shell.calm {
            state.perform({ _ in giveBack() }, then: {})
        } else {
            thrift?.postpone()
        }
    }

    /// What quota and disk alarms go by; a few system calls.
    private func measureSpace() {
        store.process.stateBytes = Int64(clamping: tables.usedBytes)
        store.process.fileBytes = Int64(clamping: directory.stateFileBytes())
        let free = DataDirectory.freeBytes(directory.path)
        store.process.freeBytes = free.map { Int64(clamping: $0) } ?? -1
    }

    private func refreshFacts() {
        measureSpace()
        store.process.wallClock = Loop.wallClock.nanoseconds
        store.process.residentBytes = Int64(ProcessFacts.residentBytes)
        store.process.diskBytes = Int64(directory.usedBytes())
    }

    // MARK: Turns

    private func endTurn() {
        defer { (bustle, arrivals) = (bustle / 2 + Double(arrivals), 0) }
        // The loop has a turn before it waits, too, and as a rule nothing came since the one before.
        guard !Shell.look(at: &store, { $0.isIdle }) else { return }
        let now = loop.now
        store.process.wallClock = Loop.wallClock.nanoseconds
        decide(at: now)
        if !Shell.look(at: &store, { $0.effects.isEmpty }) {
            swap(&effects, &store.effects)
            perform()
            effects.clear()
        }
        let (wantsTurn, deadline) = Shell.look(at: &store) { ($0.wantsTurn, $0.deadline) }
        if Shell.look(at: &store, { $0.isGathering }) { MemoryTrimmer.useHugePages() }
        if wantsTurn { loop.nextTurn {} }
        if deadline == .never { timer?.stop() } else { timer?.start(at: deadline) }
    }

    /// Asks the store where it lies. Asked as a property of a class it is copied first, which took a
    /// tenth of a turn.
    private static func look<Answer>(
        at store: inout Store, _ question: (inout Store) -> Answer
    ) -> Answer {
        question(&store)
    }

    /// A turn of the store has one time; how long it takes is measured here.
    private func decide(at now: Instant) {
        let (index, start) = (Shell.look(at: &store) { $0.appliedIndex }, Loop.clock)
        store.endTurn(at: now)
        let end = Loop.clock
        store.took(end.since(start), at: now)
        let (newIndex, answers) = Shell.look(at: &store) {
            ($0.appliedIndex, !$0.effects.frames.isEmpty)
        }
        if newIndex != index { store.metrics.apply.observe(end.since(start)) }
        if tables.damage > knownDamage { withhold() }
        if answers { answered = end }
    }

    /// Something that was read in this turn is not what was written, so no answer of it is to be
    /// believed. Whoever waits for one is hung up on, and asks again, or elsewhere.
    private func withhold() {
        knownDamage = tables.damage
        for frame in store.effects.frames { clients[frame.connection]?.close() }
        store.effects.frames.removeAll()
        let words = "a record that was read fails its checksum"
        report(.damage("database file: \(words)"))
        store.step(.stateDamaged(words), at: loop.now)
    }

    private func sent() {
        if let start = answered.take() {
            store.metrics.reply.observe(Loop.clock.since(start))
        }
        if let job = promptWrite.take() { writePromptly(job) }
    }

    private func perform() {
        let bytes = effects.bytes
        var frames = effects.frames[...]
        while let session = frames.first?.connection {
            let run = frames.prefix { $0.connection == session }
            send(run, to: session, bytes.span)
            frames = frames.dropFirst(run.count)
        }
        for message in effects.messages {
            links.send(bytes.span.extracting(message.body), to: message.to, message.lane)
        }
        for job in effects.log {
            if isPrompt(job) { promptWrite = job } else { write(job) }
        }
        for job in effects.state { work(job) }
        for job in effects.passwords { work(job) }
        tell(effects.audit, effects.auditSkipped)
        for job in effects.scrub { scrub(job) }
        for dismissal in effects.peerRejections { links.reject(dismissal) }
        for words in effects.notices { report(.notice(words)) }
        if effects.versionRaised { raiseVersion() }
        if effects.membershipChanged { links.connect(to: store.peers) }
        if let words = effects.halted { report(.mustStop(words)) }
        if effects.leaderChanged { reportLeader() }
        for slow in effects.slow { tell(slow) }
        for (alarm, stands) in effects.alarms { report(.alarm(alarm.words, stands)) }
        if effects.healthChanged { report(.health(store.health)) }
        if effects.removed { report(.removed) }
        if effects.secretsMigrationChanged || effects.versionRaised || effects.leaderChanged
            || effects.membershipChanged
        {
            secrets.wake()
        }
    }

    private func send(
        _ frames: ArraySlice<OutgoingFrame>, to session: ClientConnectionID, _ bytes: Bytes
    ) {
        if session == .probe {
            for frame in frames { probes.answered(frame.stream, frame.type) }
        }
        guard let client = clients[session] else { return }
        if frames.count > 1 { client.prefetch() }
        for frame in frames {
            let method = Method(rawValue: Int32(bitPattern: frame.method))
            let body = bytes.extracting(frame.body)
            if SecretCalls.intercepts(response: method, body) {
                secrets.calls.send(frame, method, body, to: client)
            } else if frame.type == .stream {
                client.sendPaid(frame.stream, method, body)
            } else if method == .status, frame.type == .response {
                client.send(.response, stream: frame.stream, method: method) {
                    // Concatenated messages decode as one.
                    $0.append(body)
                    StatusResponse(unencrypted: plaintextAddresses).encode(into: &$0)
                }
            } else {
                client.send(frame.type, stream: frame.stream, method: method, body: body)
            }
        }
        client.stream.push()
    }

    private func tell(_ slow: SlowOperationLogEntry) {
        let rest =
            slow.suppressed > 0 ? "; \(slow.suppressed) more suppressed since the last message" : ""
        report(.slow(store.words(slow.operation) + rest))
    }

    /// What led here is kept before the member stops.
    private func stop(_ failure: DiskFailure) {
        var words = failure.description
        if directory.keep(DataDirectory.lastRecording, store.recording) {
            words +=
                ". The flight recording is in '\(directory.path)/\(DataDirectory.lastRecording)'"
        }
        report(.fatal(words))
    }

    private func tell(_ deeds: [AuditLine], _ skipped: Int) {
        for line in deeds {
            report(.audit(line, clients[line.connection]?.peerName ?? "a closed connection"))
        }
        if skipped > 0 { report(.auditSkipped(skipped)) }
    }

    private func work(_ job: PasswordJob) {
        switch job {
        case .derive(let number, let password):
            passwords.perform { _ in
                Verifier(password: password)?.bytes ?? []
            } then: { [weak self] verifier in
                guard let self else { return }
                store.step(.passwordDerived(job: number, verifier: verifier), at: loop.now)
            }
        case .verify(let number, let password, let verifier):
            passwords.perform { _ in
                Verifier.check(password, against: verifier)
            } then: { [weak self] matches in
                guard let self else { return }
                store.step(.passwordVerified(job: number, matches: matches), at: loop.now)
            }
        }
    }

    /// From now on older programs can neither take part nor talk to us.
    private func raiseVersion() {
        let version = store.clusterVersion
        guard links.version != version else { return }
        links.version = version
        report(.raised(version))
    }

    private func reportLeader() {
        switch (store.role, store.members.first { $0.id == store.leader }) {
        case (.leader, _): report(.leads(store.term))
        case (_, let leader?): report(.follows(leader.name, store.term))
        case (_, nil): report(.leaderless(store.term))
        }
    }

    // MARK: Disk

    /// How long to wait before a write that found no space is tried again.
    private static let spaceRetryInterval = Instant.Span.seconds(1)

    /// While things come in one by one, the write that one leads to is done here: waking the log's thread and
    /// being woken by it would take as long as the disk. Where that is slow it may become slower, and must
    /// not hold up the loop.
    private func isPrompt(_ job: LogJob) -> Bool {
        guard case .write = job, arrivals == 1, effects.log.count == 1 else { return false }
        return bustle < Shell.calm && log.pending == 0 && lastSync < Shell.promptSync
    }

    /// At the leader, two acknowledgements may come in one turn, and the next put in the one after that.
    private static let calm = 2.5
    private static let promptSync = Instant.Span.milliseconds(1)

    private func writePromptly(_ job: LogJob) {
        let start = Loop.clock
        let failure = logThread.perform(job, wallClock: Loop.wallClock.nanoseconds)
        done(job, failure, in: Loop.clock.since(start))
        loop.nextTurn {}
    }

    private func done(_ job: LogJob, _ failure: DiskFailure?, in span: Instant.Span) {
        if case .write = job {
            store.metrics.logSync.observe(span)
            lastSync = span
        }
        written(job, failure)
    }

    private func write(_ job: LogJob) {
        let wallClock = Loop.wallClock.nanoseconds
        log.perform { thread in
            let start = Loop.clock
            let failure = thread.perform(job, wallClock: wallClock)
            return (failure, Loop.clock.since(start))
        } then: { [weak self] (failure: DiskFailure?, span: Instant.Span) in
            self?.done(job, failure, in: span)
        }
    }

    private func written(_ job: LogJob, _ failure: DiskFailure?) {
        if case .noSpace? = failure {
            report(.noSpace(failure!.description))
            if case .write = job { store.step(.logOutOfSpace, at: loop.now) }
            state.perform({ $0.releaseSpace() }, then: {})
            let again = Timer(on: loop) { [weak self] timer in
                timer.close()
                self?.write(job)
            }
            return again.start(after: Shell.spaceRetryInterval)
        }
        if let failure { return stop(failure) }
        switch job {
        case .write:
            store.step(.logWritten, at: loop.now)
            tendSpares()
        case .save: store.step(.slotsSaved, at: loop.now)
        case .tidy: tendSpares()
        }
    }

    /// Keeps zero-filled segments ahead, so that a full one is never waited for; and not too many.
    private func tendSpares() {
        guard !isTending, !spare.isInOrder else { return }
        isTending = true
        spares.perform { spares -> Bool in
            (try? spares.prefill() || spares.shed()) ?? false
        } then: { [weak self] isChanged in
            self?.isTending = false
            if isChanged { self?.tendSpares() }
        }
    }

    private func work(_ job: StateJob) {
        if case .restore(_, let records, _) = job { secrets.purge.inspect(snapshotChunk: records) }
        state.perform { thread in
            let start = Loop.clock
            let outcome = thread.perform(job)
            return (outcome, Loop.clock.since(start))
        } then: { [weak self] (outcome: StateThread.Outcome, span: Instant.Span) in
            if case .checkpoint = job { self?.store.metrics.commit.observe(span) }
            self?.worked(outcome)
        }
    }

    private func worked(_ outcome: StateThread.Outcome) {
        let now = loop.now
        switch outcome {
        case .done: break
        case .checkpointed:
            guard renew() else { return }
            measureSpace()
            store.step(.checkpointed(tables), at: now)
            thrift?.postpone()
        case .opened(let transfer, let mark, let membership, let digest):
            store.step(
                .snapshot(
                    .opened(
                        transfer: transfer, mark: mark, membership: membership, digest: digest)),
                at: now)
        case .read(let transfer, let records, let last):
            store.step(.snapshot(.read(transfer: transfer, records: records, last: last)), at: now)
        case .begun(let transfer, let chunks, let hash):
            store.step(
                .snapshot(.begun(transfer: transfer, chunks: chunks, hash: hash)), at: now)
        case .stored(let transfer): store.step(.snapshot(.stored(transfer: transfer)), at: now)
        case .restored(let transfer, let engine): restored(transfer, engine)
        case .damaged(let transfer, let words):
            report(.damage(words))
            store.step(.snapshot(.failed(transfer: transfer)), at: now)
            store.step(.stateDamaged(words), at: now)
        case .failed(let transfer, let words):
            report(.snapshotFailed(words))
            store.step(.snapshot(.failed(transfer: transfer)), at: now)
        case .full(let transfer, let words):
            report(.snapshotFailed(words))
            store.step(.snapshot(.full(transfer: transfer)), at: now)
        case .checkpointOutOfSpace(let words):
            report(.noSpace(words))
            measureSpace()
            store.step(.checkpointOutOfSpace, at: now)
        case .broken(let failure): stop(failure)
        }
    }

    private func scrub(_ job: ScrubJob) {
        switch job {
        case .log(let segment, let place, let through, let limit):
            scrubber.perform {
                $0.part(segment, from: place, through: through, limit: limit)
            } then: {
                [weak self] found, end in
                self?.scrubbed(found, end)
            }
        case .state(let place, let limit):
            state.perform {
                $0.scrub(from: place, limit: limit)
            } then: {
                [weak self] found, end in
                self?.scrubbed(found, end)
            }
        }
    }

    private func scrubbed(_ found: ScrubResult, _ end: ScrubEnd) {
        if found.damaged > 0 { report(.damage(found.message)) }
        store.step(.scrubbed(found, end), at: loop.now)
    }

    private func renew() -> Bool {
        do throws(DiskFailure) {
            if let engine = rewrittenEngine { try read(from: engine) } else { try tables.renew() }
            return true
        } catch {
            stop(error)
            return false
        }
    }

    private func read(from engine: Engine) throws(DiskFailure) {
        tables = try engine.tables()
        tables.isVerifying = true
        knownDamage = 0
        rewrittenEngine = nil
    }

    private func restored(_ transfer: UInt64, _ engine: Engine) {
        do throws(DiskFailure) {
            try read(from: engine)
            store.step(.snapshot(.restored(transfer: transfer, tables: tables)), at: loop.now)
            measureSpace()
            secrets.wake()
        } catch {
            stop(error)
        }
    }
}

extension Caller {
    fileprivate init(_ peer: Peer) {
        switch peer {
        case .unknown: self = .anonymous
        case .unix(let uid): self = .unix(uid: uid)
        case .certificate(let name): self = .certificate(name: name)
        }
    }
}

extension SegmentScrub {
    fileprivate func part(
        _ segment: UInt64, from place: SegmentPlace?, through last: UInt64, limit: Int
    ) -> (ScrubResult, ScrubEnd) {
        do throws(DiskFailure) {
            let part = try scrub(segment, from: place, through: last, limit: limit)
            return (ScrubResult(part.found), .log(next: part.next))
        } catch {
            return (ScrubResult(), .failed)
        }
    }
}

extension ScrubResult {
    init(_ found: Scrubbed) {
        self.init(
            bytes: found.bytes, checked: found.checked, damaged: found.damaged, words: found.words)
    }
}

/// Carries a value to the thread that will own it.
private final class Handover<Value>: @unchecked Sendable {
    private var value: Value?

    init(_ value: Value) { self.value = value }

    func take() -> Value {
        defer { value = nil }
        return value!
    }
}

/// Connections of clients by session. A session's number is its place and how often the place was
/// used, so that a late answer never goes to a newcomer.
struct ClientTable {
    private var connections: [Connection?] = []
    private var uses: [UInt32] = []
    private var free: [Int] = []
    private var sessions: [ObjectIdentifier: ClientConnectionID] = [:]

    var count: Int { connections.count - free.count }

    mutating func add(_ connection: Connection) -> ClientConnectionID {
        let place = free.popLast() ?? connections.count
        if place == connections.count {
            connections.append(nil)
            uses.append(0)
        }
        connections[place] = connection
        // Never 0: that number is the store's own.
        uses[place] = uses[place] == .max ? 1 : uses[place] + 1
        let session = ClientConnectionID(rawValue: UInt64(uses[place]) << 32 | UInt64(place))
        sessions[ObjectIdentifier(connection)] = session
        return session
    }

    mutating func remove(_ connection: Connection) -> ClientConnectionID? {
        guard let session = sessions.removeValue(forKey: ObjectIdentifier(connection)) else {
            return nil
        }
        let place = Int(session.rawValue & 0xFFFF_FFFF)
        connections[place] = nil
        free.append(place)
        return session
    }

    @inline(__always)
    subscript(session: ClientConnectionID) -> Connection? {
        let place = Int(session.rawValue & 0xFFFF_FFFF)
        guard place < connections.count, uses[place] == UInt32(session.rawValue >> 32) else {
            return nil
        }
        return connections[place]
    }
}
