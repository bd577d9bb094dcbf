extension SystemdBus {
    /// A job to queue for a unit; org.freedesktop.systemd1(5).
    package enum JobType: String, Sendable {
        case start = "StartUnit"
        case stop = "StopUnit"
        case restart = "RestartUnit"
        /// Restarts the unit only if it is running.
        case tryRestart = "TryRestartUnit"
    }

    /// How a job ended.
    package struct JobResult: Equatable, Sendable {
        /// systemd's word: "done", "skipped", "canceled", "timeout", "failed", "dependency", "assert"
        /// and so on.
        package var result: String
        /// The unit's status after the job. It is read if the job failed or the caller asked for it,
        /// and is nil if it could not be read.
        package var status: UnitStatus?
        /// For the result "dependency": the required units that have failed, each with the reason.
        package var failedDependencies: [String] = []

        package init(result: String, status: UnitStatus? = nil) {
            self.result = result
            self.status = status
        }

        package var isSuccess: Bool { result == "done" || result == "skipped" }
        /// Whether a later job for the same unit replaced this one.
        package var isCanceled: Bool { result == "canceled" }

        /// Why the job did not succeed; nil if it did.
        package var reason: String? {
            switch result {
            case "done", "skipped": nil
            case "canceled": "the job was canceled"
            case "timeout": "the job timed out"
            case "assert": "an assertion of the unit failed"
            case "dependency" where failedDependencies.isEmpty: "a dependency failed"
            case "dependency": "a dependency failed: \(failedDependencies.joined(separator: "; "))"
            default: status?.problem ?? "the job ended with result '\(result)'"
            }
        }
    }

    /// Queues a job and completes when it has ended, which for a oneshot service is when its
    /// commands have exited. There is no time limit but the unit's own.
    ///
    /// - Parameters:
    ///   - readsStatus: Keeps the unit loaded and reads its status after a successful job too.
    ///   - ignoresDependencies: The job starts, stops and waits for no other unit.
    ///   - onQueued: Called when systemd has accepted the job.
    ///   - then: Receives a failure if the job was rejected or if its result is unknown.
    package func runJob(
        _ type: JobType, _ unit: String, readsStatus: Bool = false,
        ignoresDependencies: Bool = false,
        onQueued: @escaping () -> Void = {}, then: @escaping Completion<JobResult>
    ) {
        // A unit that has reached its start limit does not start before this.
        if type == .start || type == .restart { resetFailed(unit) }
        // If the reference is refused, so is the job.
        if readsStatus { call("RefUnit", [unit], read: { _ in () }, then: { _ in }) }
        let finish: Completion<JobResult> = { [self] in
            if readsStatus { unref(unit) }
            then($0)
        }
        let mode = ignoresDependencies ? "ignore-dependencies" : "replace"
        enqueue(type, unit, mode: mode, onQueued: onQueued) { [self] result in
            let job = result.map { JobResult(result: $0) }
            guard case .success(let ended) = job, readsStatus || !ended.isSuccess else {
                return finish(job)
            }
            explain(ended, of: unit) { finish(.success($0)) }
        }
    }

    private func enqueue(
        _ type: JobType, _ unit: String, mode: String, onQueued: @escaping () -> Void,
        waiter: @escaping Completion<String>
    ) {
        watchJobs()
        let request = jobs.request()
        let jobPath = { (reply: Reply) in reply.text("o") }
        call(type.rawValue, [unit, mode], read: jobPath) { [self] reply in
            switch reply {
            case .failure(let failure):
                jobs.forget(request)
                waiter(.failure(failure))
            case .success(let job):
                let result = jobs.queued(request, as: job, waiter: waiter)
                onQueued()
                if let result, !isClosed { waiter(.success(result)) }
            }
        }
    }

    func finishJob(_ job: String, _ result: Result<String, Failure>) {
        for waiter in jobs.finish(job, result: try? result.get()) where !isClosed { waiter(result) }
    }

    /// Fails the jobs that have ended without a signal, as they may while systemd is re-executed.
    func verifyJobs() {
        for job in jobs.awaited {
            call(
                "Get", ["\(SystemdBus.manager).Job", "State"], path: job,
                interface: SystemdBus.properties, read: Reply.string
            ) { [self] state in
                guard state.failure?.isTransient == false else { return }
                let reason = "the job ended while systemd was reloading, and its result is unknown"
                finishJob(job, .failure(Failure(.unavailable, reason)))
            }
        }
    }

    /// Adds the unit's status, and the dependencies that have failed.
    private func explain(_ job: JobResult, of unit: String, then: @escaping (JobResult) -> Void) {
        status(of: unit) { [self] status in
            var job = job
            job.status = try? status.get()
            let suspects = job.result == "dependency" ? job.status?.requirements ?? [] : []
            examine(suspects.prefix(Limits.examinedDependencies), for: job, then: then)
        }
    }

    private func examine(
        _ dependencies: ArraySlice<String>, for job: JobResult, then: @escaping (JobResult) -> Void
    ) {
        guard let name = dependencies.first else { return then(job) }
        status(of: name) { [self] status in
            var job = job
            if let problem = try? status.get().problem {
                job.failedDependencies.append("'\(name)': \(problem)")
            }
            examine(dependencies.dropFirst(), for: job, then: then)
        }
    }
}
