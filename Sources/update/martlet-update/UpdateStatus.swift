import BootSlots
import Patches
import Synchronization
import UpdateEngine
import Wire

/// The state of the slots and the agent, as proto/update.proto has it.
extension Updater {
    func describe(into status: inout UpdateStatusResponse, inDetail: Bool) {
        status.slots = BootSlot.allCases.map(describe)
        (status.activity, status.detail) = activity
        let failure = disk.snapshot.failure
        (status.failedVersion, status.failure) = (failure?.release ?? "", failure?.reason ?? "")
        guard inDetail else { return }
        (status.failureLog, status.record) = (failure?.log ?? [], runner.record)
        (status.history, status.lastCheck) = (runner.agent.journal.history, runner.agent.lastCheck)
        status.rebootCalledOff = runner.agent.rebootCalledOff
        status.source = runner.transfers.source?.description ?? ""
        let view = runner.view
        status.patches = view.cluster.map { PatchStatus($0, at: view.time).lines } ?? []
    }

    private var activity: (name: String, detail: String) {
        if isRebooting { return ("rebooting", "") }
        if let upload = activeUpload { return ("installing", "installing \(upload.progress)") }
        guard let trial else { return agentActivity }
        let failures = trial.failures.joined(separator: "; ")
        guard trial.isOverdue, !table.canRevertTrial else { return ("verifying-boot", failures) }
        return ("idle", "this boot is unconfirmed, with no good slot to return to: \(failures)")
    }

    private var agentActivity: (name: String, detail: String) {
        switch runner.action {
        case .download?, .install?:
            (
                "installing",
                "\(runner.agent.progress), \(runner.transfers.control.percent.load(ordering: .relaxed)) %"
            )
        default: ("idle", runner.agent.progress)
        }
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
