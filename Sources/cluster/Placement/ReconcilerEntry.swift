internal import Base
internal import UnitFiles

/// What the reconciler knows of one unit, and what it reports of it.
extension Reconciler {
    enum Claim: Equatable {
        case none
        /// It was had, and is of no use any more; it may still keep others away.
        case stale
        case asked
        case held
    }

    enum StartRequest: Equatable {
        case known
        /// The start was requested. `isNoted`: that was saved before the request, not only after
        /// the reply.
        case asked(isNoted: Bool)
        case answered(isNoted: Bool)
        /// The previous agent process requested the start, and the reply is unknown.
        case forgotten
        /// Like `forgotten`, and the unit was inactive when systemd was queried; it may still
        /// start.
        case doubtful
    }

    /// A process whose assignment has been replaced, and that systemd has not been asked to restart.
    struct OldProcess: Equatable {
        let desired: DesiredUnit
        var health: Health
    }

    struct Entry: Equatable {
        var desired: DesiredUnit?
        var oldProcess: OldProcess?
        var runtimeOptions = RuntimeOptions()
        /// The hash of the unit file on this machine; 0 if it must be written again.
        var installed: UInt64?
        /// systemd has not been reloaded since the file was written.
        var isUnread = false
        var state = SystemdState.none
        var health = Health.unchecked
        /// When a unit that has not passed its check yet counts as unhealthy.
        var proof = Instant.never
        /// Since when the unit has been healthy.
        var steady = Instant.never
        var claim = Claim.none
        var isBusy = false
        /// It is under way to another state until then, as far as anybody is to wait for it.
        var moving = Instant.zero
        var attempts = 0
        var due = Instant.zero
        var trouble = ""
        /// Why its container last failed to start. It is reported while the unit keeps failing.
        var cause = ""
        /// systemd's account of the last failure.
        var failure = ""
        /// That of the process which has led to `state`; nil if it is unknown.
        var exitCode: Int32?
        /// Its last start job has failed or was cancelled, as by a shutdown.
        var hasFailedJob = false
        var told: Report?
        /// The store has no such order.
        var isStray = false
        /// It was told to begin or to end, and nothing was seen of that yet; that is waited for until `moving`.
        var isTurning = false
        /// It was told to stop and to start again, and has not ended between the two.
        var isReturning = false
        /// Whether systemd has taken the order to start it.
        var startRequest = StartRequest.known
        /// An earlier release started it as a transient unit. When systemd unloads such a unit, it finds
        /// the unit file only after a reload.
        var wasTransient = false
        /// systemd started it from the installed file while it was only loaded.
        var isStartedBySystemd = false
        /// It was not seen running since we asked for its start: the job may wait for a dependency.
        var mayHaveStartJob = false
        /// The order to stop it is not in the state directory yet.
        var isStopUnsaved = false
        /// Whether it has been started is not in the state directory yet.
        var isStartUnsaved = false
        /// The saved assignment is out of date in a part that the reconciler does not know.
        var isSaveDue = false
        /// A start or restart was requested, and systemd has neither begun nor finished it.
        var awaitsJob = false
        /// That request repeats an earlier one, whose job may still be queued.
        var isStartRepeated = false
        /// A unit with which systemd stops this one is active again.
        var isDependencyBack = false
        /// This machine is cut off, and the unit may run on another.
        var isSuspended = false
        /// Why its volumes forbid a start.
        var obstacle: String?

        /// systemd stays in this state if a dependency of its own restart has failed.
        var isRestartStuck: Bool { state.sub == "auto-restart-queued" }

        /// systemd has begun or finished the start job.
        mutating func began() {
            awaitsJob = false
            mayHaveStartJob = false
            trouble = ""
            if case .asked(let isNoted) = startRequest {
                startRequest = .answered(isNoted: isNoted)
            }
        }

        /// The start is retried after a pause, unless the unit turns out to run by then.
        mutating func startFailed(_ reason: String, at now: Instant) {
            trouble = reason
            awaitsJob = false
            isTurning = false
            isReturning = false
            desired?.isStarted = false
            startRequest = state.hasProcess ? .known : .doubtful
            failed(at: now)
        }

        /// Counts the old process as started if its assignment is back, as after a failed pull.
        mutating func keepOldProcess() -> Bool {
            guard let old = oldProcess, desired?.isStarted == false,
                desired?.isSame(as: old.desired) == true, [.well, .unchecked].contains(old.health)
            else { return false }
            desired?.isStarted = true
            (health, proof, trouble) = (old.health, .never, "")
            (isReturning, mayHaveStartJob) = (false, false)
            return true
        }

        /// Whether the assignment is to run the unit, and the last attempt failed.
        var hasStartFailure: Bool { desired?.target == .running && !trouble.isEmpty }

        /// Whether it is only to be loaded, and the last attempt failed.
        var hasLoadFailure: Bool { desired?.target == .held && installed == 0 }

        /// It is tried again after a pause, each time a longer one.
        mutating func failed(at now: Instant) {
            if steady != .never, now.since(steady) >= Limits.steady { (attempts, cause) = (0, "") }
            steady = .never
            attempts += 1
            due = now + runtimeOptions.pause(after: attempts)
        }

        mutating func found(_ found: Health, at now: Instant) {
            guard health != found else { return }
            health = found
            proof = found == .unproven ? now + runtimeOptions.startTimeout : .never
            if found == .well || found == .unchecked { steady = now }
            if found.isUnwell { failed(at: now) }
        }

        /// Who asks and is gone is not always heard: what did not begin is to begin.
        mutating func resume() {
            switch startRequest {
            case .known, .answered, .doubtful: return
            case .asked(isNoted: false):
                desired?.isStarted = false
                startRequest = .known
            case .asked, .forgotten:
                desired?.isStarted = state.hasBegun
                startRequest = desired?.isStarted == true ? .answered(isNoted: true) : .doubtful
            }
        }

        /// Not by a text from before.
        var runsAsOrdered: Bool {
            state.isUp && desired?.isStarted == true && startRequest == .known && !isTurning
                && !isReturning
        }

        var awaitsExitCode: Bool { runtimeOptions.mayEnd && state.hasExited && exitCode == nil }

        /// The code with which the assigned run has ended for good; nil if it has not.
        var finalExitCode: Int32? {
            guard desired?.isStarted == true, startRequest == .known, !isTurning, !isReturning,
                !awaitsJob, installed == desired?.hash
            else { return nil }
            if runtimeOptions.isJob { return state.active == "inactive" && !hasFailedJob ? 0 : nil }
            return runtimeOptions.mayEnd && state.hasExited ? exitCode : nil
        }

        /// Nil while there is nothing to report yet.
        var report: Report? {
            if let desired, let code = desired.exitCode { return finalReport(desired, code) }
            if let obstacle, trouble != obstacle, isToBeStarted || isRestartStuck {
                var withheld = self
                (withheld.trouble, withheld.cause) = (obstacle, "")
                return withheld.report
            }
            let isStarted = desired?.isStarted == true && !isTurning && !awaitsJob
            let isWanted = desired?.target == .running
            let isFirstStart =
                told == nil && isWanted && !state.isRunning && trouble.isEmpty && !isStarted
            guard !isFirstStart, !awaitsExitCode else { return nil }
            // The exit of an earlier run must not pass for the end of one that cannot start.
            let state =
                runtimeOptions.mayEnd && state.hasExited && !isStarted
                    && (hasStartFailure || !isWanted) ? .none : state
            let isNew = !isWanted || isStarted || hasStartFailure
            let hash = trouble.isEmpty ? installed : desired?.hash
            // A start that was withheld has been reported with the new hash, and the old process still runs.
            let wasWithheld =
                !isNew && state.isUp && told?.hash == desired?.hash
                && told?.health != .well && told?.health != .unchecked
            return Report(
                state: state, health: wasWithheld ? .unproven : reportedHealth,
                hash: isNew ? hash ?? 0 : told?.hash ?? 0,
                trouble: cause.isEmpty || !state.isFailing ? trouble : cause,
                failure: state.isFailing ? failure : "", isHopeless: isHopeless,
                hasEnded: isStarted && isWanted && state.active == "inactive",
                restarts: isNew ? desired?.restarts ?? 0 : told?.restarts ?? 0,
                exitCode: state.hasExited || state.active == "failed" ? exitCode ?? 0 : 0)
        }

        /// The process of the previous unit file must not pass for a healthy new one.
        private var reportedHealth: Health {
            if hasStartFailure, state.isUp { return .unwell(trouble) }
            return state.hasExited && runtimeOptions.health?.watchesContainer == true
                ? .unchecked : health
        }

        /// systemd has forgotten the unit after a reboot, so its last state is repeated.
        private func finalReport(_ desired: DesiredUnit, _ code: Int32) -> Report {
            Report(
                state: runtimeOptions.isJob ? .none : .exited, health: .unchecked,
                hash: desired.hash, trouble: "", failure: "", isHopeless: false,
                hasEnded: runtimeOptions.isJob, restarts: desired.restarts, exitCode: code)
        }

        var isHopeless: Bool {
            attempts > runtimeOptions.retry.attempts
                && (!state.isUp || health.isUnwell || hasStartFailure)
        }

        var isToBeStarted: Bool {
            desired?.target == .running && desired?.exitCode == nil && !isBusy && !isTurning
                && (attempts <= runtimeOptions.retry.attempts || runtimeOptions.retriesForEver)
                && (desired?.isStarted == false || state.active == "failed" || health.isUnwell)
        }
    }
}
