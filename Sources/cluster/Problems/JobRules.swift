package import Base
package import ClusterModel
internal import UnitFiles
internal import Wire

/// When a job last ran, and when it runs next. The times count from 1970.
package struct JobTimes: Equatable, Sendable {
    /// The end of the last run, or the start of one that is under way; nil if that is unknown.
    package let last: Instant?
    package let next: Instant?

    package var json: [JSON.Member] {
        [.init("last_run", .time(last)), .init("next_run", .time(next))]
    }

    /// Empty if neither is known.
    package var summary: String {
        [
            last.map { "last run \(UTC.text(seconds: $0.seconds))" },
            next.map { "next run \(UTC.text(seconds: $0.seconds))" },
        ]
        .compactMap { $0 }.joined(separator: ", ")
    }
}

extension ClusterView {
    /// Nil unless the unit is a started job, or a service that has ended.
    package func jobTimes(of unit: String) -> JobTimes? {
        guard let (record, isScheduled) = currentRun(of: unit), let name = try? UnitName(unit),
            let desired = desiredStates[unit], !record.isService || record.ended != 0
        else { return nil }
        let schedule = isScheduled ? UnitSpec(desired.text, of: name).schedule : nil
        let instant = { (seconds: UInt64) in
            seconds < UInt64.max / 1_000_000_000 ? Instant.zero + .seconds(seconds) : nil
        }
        let last =
            record.ended != 0
            ? Instant(nanoseconds: record.ended) : record.run != 0 ? instant(record.run) : nil
        return JobTimes(
            last: jobState(of: unit) == .scheduled ? nil : last,
            next: schedule?.next(after: record.run).flatMap(instant))
    }

    func jobFindings(at now: Instant) -> [Finding] {
        jobs.keys.flatMap { unit in
            jobs[unit]?.isService == true
                ? failures(ofService: unit)
                : [failure(ofJob: unit), delay(ofJob: unit, at: now)].compactMap { $0 }
        }
    }

    /// It may have been meant to keep running, so unlike a job it holds a rollout up.
    private func failures(ofService unit: String) -> [Finding] {
        jobResults(of: unit).filter { $0.state == .failed }.map { result in
            let problem = Problem(
                "unit/\(result.unit)", .unitFailed, .error, .init(.unit, result.unit),
                "has \(result.summary), and is not restarted",
                run: "martlet unit restart \(unit.shellWord)")
            return Finding(problem, since: jobs[unit]?.ended ?? 0)
        }
    }

    /// A job that has failed stays a problem while it runs again.
    private func failure(ofJob unit: String) -> Finding? {
        guard let record = currentRun(of: unit)?.record, record.ended == 0 || !record.failed.isEmpty
        else { return nil }
        let problem = Problem(
            "job/\(unit)", .jobFailed, .error, .init(.unit, unit),
            "is a job that \(jobSummary(of: unit) ?? "failed")",
            run: "martlet unit status \(unit.shellWord)")
        return Finding(problem, since: record.ended).excused(if: record.ended == 0)
    }

    private func delay(ofJob unit: String, at now: Instant) -> Finding? {
        guard let next = jobTimes(of: unit)?.next, next < now else { return nil }
        let reason =
            jobs[unit]?.ended == 0
            ? "its previous run has not finished" : "no scheduler has started it"
        let problem = Problem(
            "schedule/\(unit)", .jobOverdue, .warning, .init(.unit, unit),
            "is a job that was due at \(UTC.text(seconds: next.seconds)), but \(reason)",
            run: "martlet unit status \(unit.shellWord)")
        return Finding(problem, since: next.nanoseconds, after: Limits.reaction)
    }
}
