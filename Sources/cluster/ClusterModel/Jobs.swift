package import Base
internal import UnitFiles
package import Wire

/// How and where a job, or one of its instances, has finished.
package struct JobResult {
    package let unit: String
    package let machine: String
    /// Either `succeeded` or `failed`.
    package let state: ClusterView.JobState
    /// Empty if it succeeded, or if the machine gave no reason.
    package let reason: String
    /// Nil if it has failed without one, or under an older scheduler.
    package let exitCode: Int32?

    /// Such as "failed on 'm1': a dependency failed".
    package var summary: String {
        "\(state.rawValue) on '\(machine)'" + (reason.isEmpty ? "" : ": \(reason)")
    }

    package var json: JSON {
        JSON([
            "unit": .string(unit), "machine": .string(machine),
            "result": .string(state.rawValue), "reason": .string(reason),
        ])
    }

    package static func retryAdvice(_ job: String) -> String {
        "To run it again, use 'martlet unit restart \(job)'"
    }
}

extension ClusterView {
    /// A job that is not running. The raw value is shown to users.
    package enum JobState: String {
        /// It waits for its first run.
        case scheduled
        case succeeded
        case failed

        /// The corresponding active state of systemd.
        package var activeState: String { self == .failed ? "failed" : "inactive" }
    }

    /// The record of a started job, unless it is about an earlier file or restart.
    package func currentRun(of unit: String) -> (record: JobRecord, isScheduled: Bool)? {
        guard let record = jobs[unit], let desired = desiredStates[unit],
            desired.target == .launched
        else { return nil }
        // The version of a job with Schedule= does not depend on its file.
        let isScheduled = record.version == UnitReport.version(0, desired.restarts)
        let version = UnitReport.version(desired.hash, desired.restarts)
        return isScheduled || record.version == version ? (record, isScheduled) : nil
    }

    /// Whether this unit or instance is a service with `Ends=` that has ended with its current file.
    package func hasEnded(_ unit: String) -> Bool { endState(of: unit) != nil }

    /// How it has ended; nil unless it `hasEnded`.
    package func endState(of unit: String) -> JobState? {
        guard !jobs.isEmpty else { return nil }
        let owner = owner(of: unit)
        guard jobs[owner]?.isService == true, let record = currentRun(of: owner)?.record,
            let number = owner == unit
                ? 1 : UnitName(exactly: unit)?.instance.flatMap({ Int64($0) }),
            number <= record.through || record.beyond.contains(number)
        else { return nil }
        return record.failed.contains(number) ? .failed : .succeeded
    }

    /// Nil unless the unit is a job or has `Ends=`, and its latest run with its current file is over.
    package func jobState(of unit: String) -> JobState? {
        guard let (record, isScheduled) = currentRun(of: unit), record.ended != 0 else {
            return nil
        }
        if !record.failed.isEmpty { return .failed }
        return isScheduled && record.through == 0 ? .scheduled : .succeeded
    }

    /// The recorded results of a job, of a template's instances, or of one instance; failures
    /// first. An older scheduler records none.
    package func jobResults(of unit: String) -> [JobResult] {
        guard !jobs.isEmpty, let name = try? UnitName(unit) else { return [] }
        let job = desiredStates[unit] == nil ? name.template ?? name : name
        guard let record = currentRun(of: job.description)?.record else { return [] }
        let results = record.attempts.map { attempt in
            JobResult(
                unit: (job.isTemplate ? job.instance(Int(attempt.instance)) : job).description,
                machine: attempt.machine,
                state: record.failed.contains(attempt.instance) ? .failed : .succeeded,
                reason: attempt.reason,
                exitCode: attempt.exitCode == 0 && record.failed.contains(attempt.instance)
                    ? nil : attempt.exitCode)
        }.filter { job == name || $0.unit == unit }
        return results.filter { $0.state == .failed } + results.filter { $0.state != .failed }
    }

    /// One sentence on how a job or an instance has finished, such as "failed on 'm1': …". For a
    /// template it names the first instance that failed. Nil if it has not finished.
    package func jobSummary(of unit: String) -> String? {
        let result = jobResults(of: unit).first
        if let result, result.unit == unit { return result.summary }
        guard let state = jobState(of: unit) else { return nil }
        guard let result, result.state == .failed else { return state.rawValue }
        return "\(state.rawValue): '\(result.unit)' \(result.summary)"
    }

    /// The lines of `unit status` and `unit why` that follow the summary: the other instances that
    /// failed, and how to run the job again.
    package func jobDetails(of unit: String) -> [String] {
        guard jobState(of: unit) == .failed else { return [] }
        let others = jobResults(of: unit).dropFirst().filter { $0.state == .failed }
        return others.map { "  '\($0.unit)' \($0.summary)" } + ["  " + JobResult.retryAdvice(unit)]
    }
}
