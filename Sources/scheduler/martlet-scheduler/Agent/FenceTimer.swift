import Scheduling
import SystemdBus

/// Restarts the countdown of a fence timer; see `FenceUnits`.
struct FenceTimer {
    let bus: SystemdBus
    let timer: String
    let socket: String

    /// Nil unless the job restarts a fence timer.
    init?(restartedBy job: SystemdJob, on bus: SystemdBus) {
        guard job.kind == .restart, let unit = FenceUnits.unit(ofTimer: job.unit) else {
            return nil
        }
        self.bus = bus
        timer = job.unit
        socket = FenceUnits.socket(of: unit)
    }

    /// Both jobs are queued at once, so that a later stop of the timer follows both. It completes
    /// with the first that fails, or when both are done.
    func restart(
        onQueued: @escaping () -> Void, then: @escaping SystemdBus.Completion<SystemdBus.JobResult>
    ) {
        var pending = 2
        let finish: SystemdBus.Completion<SystemdBus.JobResult> = { result in
            guard pending > 0 else { return }
            pending = (try? result.get())?.isSuccess == true ? pending - 1 : 0
            if pending == 0 { then(result) }
        }
        bus.runJob(.restart, socket, ignoresDependencies: true, onQueued: onQueued, then: finish)
        bus.runJob(.start, timer, then: finish)
    }
}
