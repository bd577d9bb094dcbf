internal import Base
internal import BootSlots
internal import Wire

/// After a fallback: whether the previous version fails the same check. The failure is reported only
/// when that is known, because it decides between a rollback of all machines and a halt.
extension UpdateAgent {
    mutating func beginDiagnosis(_ view: MachineView) {
        let share = Instant.Span(nanoseconds: policy.bootDeadline.nanoseconds / 5)
        diagnosisEnd =
            view.now + min(max(share, Limits.diagnosis.shortest), Limits.diagnosis.longest)
    }

    mutating func diagnose(_ view: MachineView) -> Action? {
        progress = "checking version \(view.table.runningRelease) after a fallback"
        return view.now >= delay.until ? .checkHealth : nil
    }

    mutating func finishDiagnosis(_ outcome: Outcome, _ view: MachineView) {
        guard case .unhealthy(let failures, let checks) = outcome, let end = diagnosisEnd else {
            diagnosisEnd = nil
            return
        }
        guard view.now >= end else { return wait(progress, view) }
        diagnosisEnd = nil
        guard view.bootFailure?.checks.contains(where: checks.contains) == true else { return }
        journal.failure?.machineFault = true
        journal.note(
            "version \(view.table.runningRelease) is unhealthy too: \(failures.prefix(Limits.reason))",
            at: view.time)
    }
}
