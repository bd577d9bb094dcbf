import Base
import BootSlots
import Client
import ClusterModel
import Daemon
import EventLoop
import Glibc
import ReleaseBundle
import Synchronization
import UpdateEngine
import Wire

/// Performs the actions of `UpdateAgent`, one at a time, and keeps its journal and its record current.
final class AgentRunner {
    private(set) var agent: UpdateAgent
    private(set) var action: UpdateAgent.Action?
    let transfers: TransferThread
    /// Nil until the store's settings and the certificate have been loaded.
    private(set) var link: ClusterLink?
    /// An operator's request is changing the slots, or the machine is going down.
    var isSuspended: () -> Bool = { false }
    var reboot: (@escaping (UpdateError?) -> Void) -> Void = { _ in }

    private let disk: DiskThread
    private let health: HealthRound
    private let loop: Loop
    private let log: Log
    /// Nil if this daemon's TCP port is closed.
    var port: UInt16? { didSet { wake() } }
    /// The fingerprints of the trusted keys, and when they were read.
    private var keys: (fingerprints: [String], read: Instant) = ([], .zero)
    private var saved: UpdateJournal
    private var member: LocalMember?
    private var timer: Timer?
    private var checkWaiters: [() -> Void] = []

    init(
        _ policy: UpdatePolicy, _ disk: DiskThread, _ transfers: TransferThread,
        _ health: HealthRound,
        on loop: Loop, _ log: Log
    ) {
        self.disk = disk
        self.transfers = transfers
        self.health = health
        self.loop = loop
        self.log = log
        let journal = disk.disk.journal
        if journal == nil {
            log.warning("'\(Paths.journal)' is damaged; starting with an empty journal")
        }
        saved = journal ?? UpdateJournal()
        agent = UpdateAgent(
            policy, journal: saved,
            isInterrupted: disk.disk.progress != nil || !BundleCache.partialFiles.isEmpty,
            seed: Loop.seed(), at: loop.now)
        timer = Timer(on: loop) { [unowned self] _ in step() }
        readKeys()
        wake()
    }

    func attach(_ link: ClusterLink) {
        self.link = link
        health.link = link
        link.onChange = { [unowned self] in wake() }
        member = LocalMember(link) { [unowned self] supported in
            agent.learn(supported: supported, view)
            if agent.journal.releases != saved.releases { change { _, _ in } }
        }
        wake()
    }

    var view: MachineView {
        let snapshot = disk.snapshot
        var view = MachineView(
            name: link?.machine ?? ThisMachine.name, boot: ThisMachine.boot, table: snapshot.table,
            now: loop.now, time: Loop.wallClock.nanoseconds / 1_000_000_000)
        (view.bootFailure, view.bundles, view.buildTime) = (
            snapshot.failure, snapshot.bundles, disk.disk.buildTime
        )
        (view.cluster, view.isWorker) = (link?.cluster, link?.workerName != nil)
        (view.keys, view.newestPackage) = (keys.fingerprints, disk.disk.newestPackage)
        (view.hasGenericKernel, view.hasBuilder) = (
            disk.disk.hasGenericKernel, disk.disk.hasBuilder
        )
        var (time, local) = unsafe (time_t(view.time), tm())
        unsafe localtime_r(&time, &local)
        view.utcOffset = unsafe local.tm_gmtoff
        return view
    }

    var record: UpdateRecord { agent.record(view) }

    private func readKeys() {
        keys = (((try? disk.disk.trustedKeys()) ?? []).map(\.fingerprint), loop.now)
    }

    /// Steps in the next turn, once for all that has changed in this one.
    func wake() { if !loop.isStopping { timer?.start(after: .milliseconds(0)) } }

    /// Applies an operator's request. `done` is called when the journal has it.
    func change(
        _ body: (inout UpdateAgent, MachineView) -> Void,
        then done: @escaping (UpdateError?) -> Void = { _ in }
    ) {
        body(&agent, view)
        save(then: done)
        wake()
    }

    func checkNow(then done: @escaping () -> Void) {
        checkWaiters.append(done)
        agent.checkNow()
        wake()
    }

    private func step() {
        let hasNewKey = link?.cluster.map {
            ClusterKey.follow($0.patches.record, isOn: $0.patches.settings.on)
        }
        if hasNewKey == true || loop.now >= keys.read + Limits.keyReading { readKeys() }
        let view = view
        if action == nil, !isSuspended() {
            let next = agent.next(view)
            action = next
            // A full state partition must not keep a machine from updating or releasing its lock.
            save { [self] _ in if let next { perform(next) { self.finish(next, $0) } } }
            if next != .check, !agent.lastCheck.isEmpty, !agent.isCheckDue(at: view.now) {
                for waiter in exchange(&checkWaiters, with: []) { waiter() }
            }
        }
        link?.publish(record, port: port)
        timer?.start(at: agent.due(after: view.now))
    }

    private func save(then done: @escaping (UpdateError?) -> Void) {
        let journal = agent.journal
        guard journal != saved else { return done(nil) }
        for event in journal.history.suffix(Limits.loggedEvents)
        where !saved.history.contains(event) { log.notice(event.text) }
        saved = journal
        disk.run { state throws(UpdateError) in
            try state.disk.save(journal)
        } then: { [log] result in
            if let error = result.failure { log.error(error.description) }
            done(result.failure)
        }
    }

    /// The next decision needs the slots and the cache as the action has left them.
    private func finish(_ finished: UpdateAgent.Action, _ outcome: UpdateAgent.Outcome) {
        guard !transfers.control.isStopping.load(ordering: .relaxed) else { return }
        disk.run { _ throws(UpdateError) in
        } then: { [self] _ in
            agent.finish(finished, outcome, view)
            action = nil
            wake()
        }
    }

    private func perform(
        _ action: UpdateAgent.Action, then done: @escaping TransferThread.Completion
    ) {
        transfers.control.percent.store(0, ordering: .relaxed)
        switch action {
        case .check: transfers.check(then: done)
        case .report(let event): transfers.report(event, then: done)
        case .download(let candidate, let peers): download(candidate, from: peers, then: done)
        case .install(let bundle, let allowsDowngrade): install(bundle, allowsDowngrade, then: done)
        case .rollBack:
            admission(allowsDowngrade: true) { [self] in rollBack($0) { done(.init($0)) } }
        case .cancelRollback: cancelRollback(then: done)
        case .survey: survey(then: done)
        case .requestLock(let record): link!.requestLock(record, then: done)
        case .releaseLock: link!.releaseLock(then: done)
        case .startPatchJob:
            Systemctl(loop: loop).start(["start"], ["martlet-patch.service"]) { [log] result in
                if result.status != 0 { log.error("cannot start the patch job: \(result.errors)") }
                done(.done)
            }
        case .checkHealth:
            health.run(baseline: agent.journal.baseline) {
                let text = $0.map(\.text).joined(separator: "; ")
                done($0.isEmpty ? .done : .unhealthy(text, checks: $0.map(\.check)))
            }
        case .reboot(movesLeader: false): reboot { done(.init($0)) }
        case .reboot(movesLeader: true):
            link!.client.moveLeader(MoveLeaderRequest()) { [self] result in
                if case .failure(let failure) = result {
                    log.warning("cannot transfer the store's leadership: \(failure.message)")
                }
                reboot { done(.init($0)) }
            }
        }
    }

    private func survey(then done: @escaping TransferThread.Completion) {
        link!.survey(forReboot: true) { [self] outcome in
            guard case .surveyed(var survey) = outcome, view.startsTrial else {
                return done(outcome)
            }
            health.run(baseline: []) {
                survey.failures = $0.map(\.text)
                done(.surveyed(survey))
            }
        }
    }

    private func download(
        _ candidate: Candidate, from peers: [String], then done: @escaping TransferThread.Completion
    ) {
        guard let link, !peers.isEmpty else { return transfers.download(candidate, then: done) }
        PeerDownload(candidate, from: peers, link.client, transfers) { [transfers] outcome in
            guard outcome != .done, !candidate.urls.isEmpty else { return done(outcome) }
            transfers.download(candidate, then: done)
        }
        .start()
    }

    private func install(
        _ bundle: CachedBundle, _ allowsDowngrade: Bool,
        then done: @escaping TransferThread.Completion
    ) {
        admission(allowsDowngrade: allowsDowngrade) { [self] admission in
            transfers.install(bundle, admission) { [self] result in
                if case .success(let manifest) = result { installed(manifest, byOperator: false) }
                done(.init(result.failure))
            }
        }
    }

    /// Asks the store for the cluster version first.
    func admission(allowsDowngrade: Bool, then done: @escaping (ReleaseAdmission) -> Void) {
        let answer = { [self] in
            done(
                ReleaseAdmission(
                    floor: allowsDowngrade ? nil : agent.floor(view),
                    clusterVersion: member?.clusterVersion, releases: agent.journal.releases))
        }
        if let member { member.refresh(then: answer) } else { answer() }
    }

    func installed(_ manifest: ReleaseManifest, byOperator: Bool) {
        change { agent, view in
            if let range = manifest.clusterVersions {
                agent.learn(ClusterVersionRange(range), of: manifest.version)
            }
            agent.installed(
                PendingUpdate(
                    version: manifest.version, content: manifest.content,
                    expires: manifest.expires ?? 0), byOperator: byOperator, at: view.time)
        }
    }

    private func cancelRollback(then done: @escaping (UpdateAgent.Outcome) -> Void) {
        disk.run { state throws(UpdateError) in
            try state.disk.perform(try state.disk.table().planCancelRollback())
        } then: { result in
            done(.init(result.failure))
        }
    }

    func rollBack(_ admission: ReleaseAdmission, then done: @escaping (UpdateError?) -> Void) {
        let before = view
        disk.run { state throws(UpdateError) in
            let table = try state.disk.table()
            let image = try? state.disk.kernelImage(of: table.passive)
            let plan = Result { () throws(SlotTable.Refusal) in
                try table.planRollback(bootsByBIOS: image != nil)
            }
            let steps = try plan.mapError { UpdateError.refused($0) }.get()
            if let refusal = admission.refusal(toRollBack: table) { throw .refused(refusal) }
            try state.disk.perform(steps)
        } then: { [self] result in
            if result.failure == nil { change { agent, _ in agent.rolledBack(from: before) } }
            done(result.failure)
        }
    }
}

extension UpdateAgent.Outcome {
    fileprivate init(_ error: UpdateError?) {
        self = error.map { .failed($0.description) } ?? .done
    }
}
