import Base
import BootSlots
import Daemon
import DaemonMain
import EventLoop
import RPC
import ReleaseBundle
import Synchronization
import UpdateEngine
import Wire

/// The slots of this machine: admits one change at a time, by an operator or by the agent.
final class Updater {
    typealias Completion = (UpdateError?) -> Void

    let disk: DiskThread
    let runner: AgentRunner
    private(set) var trial: TrialBoot?
    private(set) var isRebooting = false
    private let context: DaemonContext
    private var upload: Upload?
    private var rebootRetry: Timer?
    /// Set while systemctl is asking for the reboot.
    private var rebootReply: Completion?

    init(
        _ disk: DiskThread, _ runner: AgentRunner, _ health: HealthRound, deadline: Instant.Span,
        _ context: DaemonContext
    ) {
        self.context = context
        self.disk = disk
        self.runner = runner
        runner.isSuspended = { [unowned self] in
            isRebooting || activeUpload?.installs == true
        }
        runner.reboot = { [unowned self] in beginReboot(then: $0) }
        if let failure = disk.snapshot.failure { keep(failure) }
        if table.isTrialBoot { beginTrial(health, deadline) } else { updateLoader() }
        stageArguments {}
    }

    var table: SlotTable { disk.snapshot.table }
    var activeUpload: Upload? { upload?.isOver == false ? upload : nil }

    var summary: String {
        "running version \(table.runningRelease) from slot \(table.running)"
            + (table.isTrialBoot ? ", on trial" : "")
    }

    // MARK: The boot

    /// A failure that only the boot counter shows would be lost with the entry.
    private func keep(_ failure: BootFailure) {
        context.log.warning("an earlier boot of \(failure.release) failed: \(failure.reason)")
        guard disk.disk.recordedFailure != failure else { return }
        BootLog.read(previous: true, on: context.loop) { [disk] log in
            disk.run { state throws(UpdateError) in
                var failure = failure
                failure.log = log
                try state.disk.record(failure)
            } then: { _ in
            }
        }
    }

    private func beginTrial(_ health: HealthRound, _ deadline: Instant.Span) {
        let baseline = runner.agent.journal.baseline
        trial = TrialBoot(deadline: deadline, disk, on: context.loop, context.log) {
            health.run(baseline: baseline, then: $0)
        }
        trial?.onConfirmed = { [unowned self] in
            trial = nil
            context.report(summary)
            runner.wake()
            updateLoader()
        }
        trial?.onFailed = { [unowned self] in rebootUntilAccepted() }
    }

    private func updateLoader() {
        disk.run { state throws(UpdateError) in
            try state.disk.updateLoader()
        } then: { [self] result in
            switch result {
            case .success(nil): break
            case .success(let version?): note("updated the boot loader to systemd-boot \(version)")
            case .failure(let error): note("cannot update the boot loader: \(error)")
            }
        }
    }

    private func stageArguments(then done: @escaping () -> Void) {
        disk.run { state throws(UpdateError) in
            try state.disk.stageArguments()
        } then: { [self] result in
            switch result {
            case .success(nil): break
            case .success(let arguments?): note("kernel arguments of the next boot: \(arguments)")
            case .failure(let error): note("cannot apply '\(Paths.kernelArguments)': \(error)")
            }
            done()
        }
    }

    private func note(_ text: String) { runner.change { $0.note(text, at: $1.time) } }

    private func rebootUntilAccepted() {
        isRebooting = true
        Systemctl.reboot(on: context.loop) { [self] error in
            guard let error else { return }
            context.log.error("cannot reboot: \(error); retrying")
            rebootRetry = rebootRetry ?? Timer(on: context.loop) { _ in self.rebootUntilAccepted() }
            rebootRetry?.start(after: Limits.rebootRetry)
        }
    }

    // MARK: Requests

    /// Reads the entries again, unless the disk is busy: then its last job has just read them.
    func refresh(then done: @escaping Completion) {
        guard disk.pending == 0 else { return done(nil) }
        disk.run { _ throws(UpdateError) in
        } then: {
            done($0.failure)
        }
    }

    /// A part of a bundle for the passive slot or, without `installs`, for the cache.
    func receive(
        _ part: UpdateInstallRequest, installs: Bool, from connection: Connection,
        then done: @escaping Completion
    ) {
        if let upload = activeUpload, upload.connection === connection {
            if let error = overload { return done(error) }
            return upload.receive(part, then: done)
        }
        if let error = conflict { return done(error) }
        guard part.offset == 0 else { return done(.refused("the installation has ended")) }
        let upload = Upload(
            size: part.size, installs: installs, from: connection, to: disk, on: context.loop
        ) { [unowned self] in
            switch $0 {
            case .success(let manifest) where installs: runner.installed(manifest, byOperator: true)
            case .success(let manifest): note("received version \(manifest.version) for a rollout")
            case .failure(let error): note(error.description)
            }
        }
        self.upload = upload
        upload.receive(part, then: done)
        guard installs else { return upload.start(.cache) }
        runner.admission(allowsDowngrade: part.allowDowngrade) { upload.start(.install($0)) }
    }

    func disconnected(_ connection: Connection) {
        guard upload?.connection === connection else { return }
        upload.take()?.abandon("the client disconnected")
    }

    func rollback(then done: @escaping Completion) {
        runner.admission(allowsDowngrade: true) { [self] admission in
            if let error = conflict { return done(error) }
            runner.rollBack(admission, then: done)
        }
    }

    func check(then done: @escaping Completion) {
        guard runner.transfers.source != nil else {
            return done(
                .refused(
                    "it has no source of updates. Set 'server' or 'source' in /etc/martlet/update.conf, or use 'martlet update patches check'"
                ))
        }
        guard !table.isTrialBoot else { return done(.refused("its boot is not confirmed yet")) }
        // The agent is acting on the result of an earlier check.
        if case .install? = runner.action, !isRebooting { return done(nil) }
        if let error = conflict { return done(error) }
        if case .download? = runner.action { return done(nil) }
        runner.checkNow { [runner] in done(runner.agent.checkFailure.map(UpdateError.failed)) }
    }

    func hold(_ reason: String, then done: @escaping Completion) {
        runner.change({ $0.hold(reason, at: $1.time) }, then: done)
    }

    func reboot(_ request: UpdateRebootRequest, then done: @escaping Completion) {
        if isRebooting { return done(nil) }
        if let error = conflict { return done(error) }
        guard request.coordinated else {
            note("rebooting on request")
            return beginReboot(then: done)
        }
        guard runner.link != nil else {
            return done(.refused("it cannot use the store; see its log"))
        }
        runner.change({ $0.requestReboot($1) }, then: done)
    }

    private func beginReboot(then done: @escaping Completion) {
        isRebooting = true
        stageArguments { [self] in askForReboot(then: done) }
    }

    /// The job lets the journal be written first. Unreadable entries do not prevent the reboot.
    private func askForReboot(then done: @escaping Completion) {
        disk.run { _ throws(UpdateError) in
        } then: { [self] _ in
            rebootReply = done
            Systemctl.reboot(on: context.loop) { [self] error in
                if error != nil { isRebooting = false }
                rebootReply.take()?(error)
            }
        }
    }

    /// On a slow machine the shutdown stops this daemon before systemctl has exited.
    func stop() {
        runner.transfers.control.isStopping.store(true, ordering: .relaxed)
        rebootReply.take()?(nil)
    }

    /// Why no change can begin now.
    private var conflict: UpdateError? {
        let running: String?
        switch runner.action {
        case _ where isRebooting, .reboot?:
            return UpdateError(code: .shuttingDown, description: "it is rebooting")
        case .install?, .rollBack?, .cancelRollback?: running = runner.agent.progress
        default: running = activeUpload?.progress
        }
        return running.map {
            UpdateError(code: .overloaded, description: "an installation is in progress (\($0))")
        } ?? overload
    }

    var overload: UpdateError? {
        let waiting = disk.pending + (activeUpload?.early.count ?? 0)
        guard waiting >= Limits.queuedRequests else { return nil }
        return UpdateError(
            code: .overloaded,
            description: "\(waiting) requests are already waiting for the disk")
    }
}
