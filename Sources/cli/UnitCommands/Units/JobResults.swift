internal import Base
internal import ClusterQueries
internal import CommandBase
internal import Fleet
internal import UnitFiles
internal import Wire

/// How and where a job, or one of its instances, has finished.
struct JobResult {
    let unit: String
    let machine: String
    /// Either `succeeded` or `failed`.
    let state: SchedulerState.JobState
    /// Empty if it succeeded, or if the machine gave no reason.
    let reason: String

    /// Such as "failed on 'm1': a dependency failed".
    var summary: String {
        "\(state.rawValue) on '\(machine)'" + (reason.isEmpty ? "" : ": \(reason)")
    }

    var json: JSON {
        Rendering.object([
            ("unit", .string(unit)), ("machine", .string(machine)),
            ("result", .string(state.rawValue)), ("reason", .string(reason)),
        ])
    }

    static func retryAdvice(_ job: String) -> String {
        "To run it again, use 'martlet unit restart \(job)'"
    }
}

extension SchedulerState {
    /// The recorded results of a job, of a template's instances, or of one instance; failures
    /// first. An older scheduler records none.
    func jobResults(of unit: String) -> [JobResult] {
        guard !jobs.isEmpty, let name = try? UnitName(unit) else { return [] }
        let job = desiredStates[unit] == nil ? name.template ?? name : name
        guard let record = currentRun(of: job.description)?.record else { return [] }
        let results = record.attempts.map { attempt in
            JobResult(
                unit: (job.isTemplate ? job.instance(Int(attempt.instance)) : job).description,
                machine: attempt.machine,
                state: record.failed.contains(attempt.instance) ? .failed : .succeeded,
                reason: attempt.reason)
        }.filter { job == name || $0.unit == unit }
        return results.filter { $0.state == .failed } + results.filter { $0.state != .failed }
    }

    /// One sentence on how a job or an instance has finished, such as "failed on 'm1': …". For a
    /// template it names the first instance that failed. Nil if it has not finished.
    func jobSummary(of unit: String) -> String? {
        let result = jobResults(of: unit).first
        if let result, result.unit == unit { return result.summary }
        guard let state = jobState(of: unit) else { return nil }
        guard let result, result.state == .failed else { return state.rawValue }
        return "\(state.rawValue): '\(result.unit)' \(result.summary)"
    }

    /// The lines of `unit status` and `unit why` that follow the summary: the other instances that
    /// failed, and how to run the job again.
    func jobDetails(of unit: String) -> [String] {
        guard jobState(of: unit) == .failed else { return [] }
        let others = jobResults(of: unit).dropFirst().filter { $0.state == .failed }
        return others.map { "  '\($0.unit)' \($0.summary)" } + ["  " + JobResult.retryAdvice(unit)]
    }
}
