internal import Base
internal import Placement
internal import UnitFiles
internal import Wire

/// The jobs that the agent has requested for its units, and those that wait for secrets or
/// an image.
struct UnitJobs {
    struct PendingStart {
        var kind: SystemdJob.Kind
        /// The secrets that are not on disk yet. The first one is being fetched.
        var secrets: ArraySlice<String>
        /// Why the store did not return that one.
        var failure: String?
        var pull: ImagePull?
    }

    var pending: [String: PendingStart] = [:]
    /// The last job of each unit, until it has finished. The results of earlier ones are ignored.
    var last: [String: SystemdJob] = [:]
    var count = 0

    /// By unit, the images that starts wait for.
    var pulls: [String: String] { pending.compactMapValues { $0.pull?.image.reference } }

    mutating func forget(_ unit: String) { last[unit] = nil }
}

extension Agent {
    /// Fetches the unit's secrets and its image, then starts or restarts it.
    mutating func prepareStart(_ kind: SystemdJob.Kind, _ unit: String, at now: Instant) {
        let secrets = reconciler.runtimeOptions(of: unit)?.secrets ?? []
        jobs.forget(unit)
        if let reason = awaitingStore[unit] {
            return failStart(unit, "waiting for the store: \(reason)", at: now)
        }
        continueStart(unit, UnitJobs.PendingStart(kind: kind, secrets: secrets[...]), at: now)
    }

    private mutating func continueStart(
        _ unit: String, _ start: UnitJobs.PendingStart, at now: Instant
    ) {
        jobs.pending[unit] = start
        if let secret = start.secrets.first {
            // A unit in a namespace gets the secrets of that namespace.
            let owner = (try? UnitName(unit))?.namespace.map { $0 + ":" } ?? ""
            let key = SystemKeys.secrets + Array((owner + secret).utf8)
            return effects.append(.store(.call(.readSecret(unit), .getOncePermitted(key))))
        }
        beginPull(reconciler.runtimeOptions(of: unit)?.images ?? [], from: 0, for: unit, at: now)
    }

    mutating func finishStart(_ unit: String, at now: Instant) {
        hasStamps(unit) ? findVolumes(before: unit) : requestStart(unit, at: now)
    }

    mutating func requestStart(_ unit: String, at now: Instant) {
        guard let start = jobs.pending.removeValue(forKey: unit) else { return }
        // The timer may have fired while the secrets were fetched, or while this process was paused.
        guard !reconciler.isWithheld(unit), !isExclusive(unit) || fence.mayStart(unit, at: now)
        else {
            reconciler.startWithdrawn(unit)
            return planSoon()
        }
        enqueue(start.kind, unit)
    }

    mutating func enqueue(_ kind: SystemdJob.Kind, _ unit: String) {
        jobs.count += 1
        let job = SystemdJob(kind: kind, unit: unit, number: jobs.count)
        jobs.last[unit] = job
        reconciler.requested(unit)
        effects.log(.info, "\(kind.rawValue) '\(unit)'")
        effects.append(.bus(.enqueue(job)))
    }

    /// The reconciler requests the jobs again once it knows systemd's state.
    mutating func abandonJobs() {
        for unit in jobs.pending.keys.sorted() {
            withdrawPull(for: unit)
            effects.append(.store(.cancel(.readSecret(unit))))
        }
        jobs.pending = [:]
        jobs.last = [:]
    }

    // MARK: Secrets

    /// While the store is unreachable, the copy from the last start is used.
    mutating func handleSecret(_ reply: StoreReply, of unit: String, at now: Instant) {
        guard let secret = jobs.pending[unit]?.secrets.first else { return }
        guard case .pairs(let pairs) = reply else {
            jobs.pending[unit]?.failure = reply.failure
            return effects.append(.file(.findSecret(secret, of: unit)))
        }
        guard let value = pairs.first?.value else {
            let reason = "secret '\(secret)' not found; create it with 'martlet secret put'"
            return failStart(unit, reason, at: now)
        }
        effects.append(.file(.writeSecret(secret, of: unit, value)))
    }

    mutating func handleSecret(_ result: FileResult, of unit: String, at now: Instant) {
        guard var start = jobs.pending[unit], let secret = start.secrets.popFirst() else { return }
        if case .failed(let reason) = result {
            return failStart(unit, "cannot write secret '\(secret)': \(reason)", at: now)
        }
        if let failure = start.failure.take(), result == .done([]) {
            return failStart(unit, "cannot fetch secret '\(secret)': \(failure)", at: now)
        }
        continueStart(unit, start, at: now)
    }

    mutating func failStart(_ unit: String, _ reason: String, at now: Instant) {
        jobs.pending[unit] = nil
        effects.log(.warning, "'\(unit)': \(reason)")
        reconciler.startRefused(unit, reason, at: now)
        planSoon()
    }

    // MARK: Results

    mutating func handleQueued(_ job: SystemdJob, at now: Instant) {
        guard jobs.last[job.unit] == job else { return }
        // A stop is followed through the unit's state.
        if job.kind == .stop { jobs.forget(job.unit) }
        reconciler.answered(job.unit, nil, at: now)
        planSoon()
    }

    mutating func handleFinished(_ job: SystemdJob, _ failure: String?, at now: Instant) {
        guard jobs.last[job.unit] == job else { return }
        jobs.forget(job.unit)
        let reason = failure.map { job.describe($0) }
        if let reason { effects.log(.warning, "'\(job.unit)': \(reason)") }
        reconciler.jobFinished(job.unit, failure: reason, at: now)
        planSoon()
    }

    mutating func handleFailed(_ job: SystemdJob, _ failure: BusFailure, at now: Instant) {
        guard jobs.last[job.unit] == job else { return }
        jobs.forget(job.unit)
        planSoon()
        if job.kind == .stop, failure.kind == .noSuchUnit {
            return reconciler.answered(job.unit, nil, at: now)
        }
        let reason = job.describe(failure.message)
        effects.log(.warning, "'\(job.unit)': \(reason)")
        if job.kind == .stop {
            reconciler.stopFailed(job.unit, reason, isFinal: failure.kind == .rejected, at: now)
        } else if failure.kind == .unconfirmed {
            reconciler.startUnconfirmed(job.unit, reason, at: now)
        } else if failure.kind == .rejected {
            reconciler.startRefused(job.unit, reason, at: now)
        } else {
            reconciler.answered(job.unit, reason, at: now)
        }
    }
}

extension SystemdJob {
    fileprivate func describe(_ failure: String) -> String {
        "systemd cannot \(kind.rawValue) the unit: \(failure)"
    }
}
