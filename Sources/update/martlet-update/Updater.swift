import Base
import BootSlots
import Daemon
import DaemonMain
import EventLoop
import RPC
import Wire

/// The slots of this machine: admits one change at a time, and reports their state.
final class Updater {
    typealias Completion = (UpdateError?) -> Void

    private let context: DaemonContext
    private let disk: DiskThread
    private var trial: TrialBoot?
    private var upload: Upload?
    private var isRebooting = false
    private var rebootRetry: Timer?

    init(_ disk: BootDisk, _ settings: TrialBoot.Settings, _ context: DaemonContext) throws {
        self.context = context
        self.disk = try DiskThread(disk, on: context.loop)
        if let failure = self.disk.snapshot.failure {
            context.log.warning("an earlier boot of \(failure.release) failed: \(failure.reason)")
            // A failure that only the boot counter shows would be lost with the entry.
            self.disk.run { state throws(UpdateError) in
                try state.disk.record(failure)
            } then: { _ in
            }
        }
        if table.isTrialBoot { beginTrial(settings) }
    }

    private var table: SlotTable { disk.snapshot.table }
    private var activeUpload: Upload? { upload?.isOver == false ? upload : nil }

    var summary: String {
        "running version \(table.runningRelease) from slot \(table.running)"
            + (table.isTrialBoot ? ", on trial" : "")
    }

    // MARK: The trial boot

    private func beginTrial(_ settings: TrialBoot.Settings) {
        trial = TrialBoot(settings, disk, on: context.loop, context.log)
        trial?.onConfirmed = { [unowned self] in
            trial = nil
            context.log.notice("confirmed version \(table.runningRelease)")
            context.report(summary)
        }
        trial?.onFailed = { [unowned self] in rebootUntilAccepted() }
    }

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

    func install(
        _ part: UpdateInstallRequest, from connection: Connection, then done: @escaping Completion
    ) {
        if let upload = activeUpload, upload.connection === connection {
            if let error = overload { return done(error) }
            return upload.receive(part, then: done)
        }
        if let error = conflict { return done(error) }
        guard part.offset == 0 else { return done(.refused("the installation has ended")) }
        upload = Upload(size: part.size, from: connection, to: disk, on: context.loop, context.log)
        upload?.receive(part, then: done)
    }

    func disconnected(_ connection: Connection) {
        guard upload?.connection === connection else { return }
        upload.take()?.abandon("the client disconnected")
    }

    func rollback(then done: @escaping Completion) {
        if let error = conflict { return done(error) }
        disk.run { state throws(UpdateError) in
            let table = try state.disk.table()
            let plan = Result { () throws(SlotTable.Refusal) in try table.planRollback() }
            try state.disk.perform(try plan.mapError { UpdateError.refused($0) }.get())
        } then: { [self] result in
            if result.failure == nil, let next = table.next {
                context.log.notice("rolled back: slot \(next) boots next")
            }
            done(result.failure)
        }
    }

    func reboot(then done: @escaping Completion) {
        if isRebooting { return done(nil) }
        if let error = conflict { return done(error) }
        isRebooting = true
        context.log.notice("rebooting on request")
        // The answer names the slot that boots next. Unreadable entries do not prevent the reboot.
        refresh { [self] _ in
            Systemctl.reboot(on: context.loop) { [self] error in
                if error != nil { isRebooting = false }
                done(error)
            }
        }
    }

    /// Why no change can begin now.
    private var conflict: UpdateError? {
        if isRebooting { return UpdateError(code: .shuttingDown, description: "it is rebooting") }
        guard let upload = activeUpload else { return overload }
        return UpdateError(
            code: .overloaded, description: "an installation is in progress (\(upload.progress))")
    }

    private var overload: UpdateError? {
        guard disk.pending >= Limits.queuedRequests else { return nil }
        return UpdateError(
            code: .overloaded,
            description: "\(disk.pending) requests are already waiting for the disk")
    }

    // MARK: Status

    func describe(into status: inout UpdateStatusResponse) {
        status.slots = BootSlot.allCases.map(describe)
        (status.activity, status.detail) = activity
        status.failedVersion = disk.snapshot.failure?.release ?? ""
        status.failure = disk.snapshot.failure?.reason ?? ""
    }

    private var activity: (name: String, detail: String) {
        if isRebooting { return ("rebooting", "") }
        if let upload = activeUpload { return ("installing", upload.progress) }
        guard let trial else { return ("idle", "") }
        let failures = trial.failures.joined(separator: "; ")
        guard trial.isOverdue, !table.hasFallback else { return ("verifying-boot", failures) }
        return ("idle", "this boot is unconfirmed, with no good slot to return to: \(failures)")
    }

    private func describe(_ slot: BootSlot) -> SlotStatus {
        var status = SlotStatus(name: slot.rawValue)
        status.running = slot == table.running
        status.next = slot == table.next
        status.version =
            status.running ? table.runningRelease : table.entry(of: slot)?.release ?? ""
        switch table.state(of: slot) {
        case .empty: status.state = .slotEmpty
        case .trial(let left): (status.state, status.triesLeft) = (.slotTrial, UInt32(left))
        case .good: status.state = .slotGood
        case .bad: status.state = .slotBad
        }
        return status
    }
}

extension Result {
    fileprivate var failure: Failure? {
        guard case .failure(let error) = self else { return nil }
        return error
    }
}
