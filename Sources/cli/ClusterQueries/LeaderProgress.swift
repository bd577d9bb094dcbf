internal import Base
package import Fleet
internal import Records
package import UnitFiles
package import Wire

/// The leader's records of jobs and rolling updates. A role may lack the permission to read them.
extension SchedulerState {
    /// A job that is not running. The raw value is shown to users.
    package enum JobState: String {
        /// It waits for its first run.
        case scheduled
        case succeeded
        case failed
    }

    package enum RolloutState: Equatable {
        /// There is no record of this update, or not yet.
        case unknown
        case running
        case done
        /// It waits for the operator, with this advice.
        case held(String)
        case failed(String)
    }

    /// The prefixes of the job records and of the update records, for one namespace or all.
    package static func progressPrefixes(of namespace: String?) -> [[UInt8]] {
        [SystemKeys.jobs, SystemKeys.rollouts].map {
            $0 + Array((namespace.map { $0 + ":" } ?? "").utf8)
        }
    }

    /// Like `apply`, for a key under `progressPrefixes`.
    mutating func applyProgress(_ key: [UInt8], _ value: [UInt8]?) {
        let name = { (prefix: [UInt8]) in
            String(decoding: key.dropFirst(prefix.count), as: UTF8.self)
        }
        if key.starts(with: SystemKeys.jobs) {
            jobs[name(SystemKeys.jobs)] = value.flatMap { try? JobRecord(decoding: $0.span) }
        } else {
            rollouts[name(SystemKeys.rollouts)] = value.flatMap {
                try? RolloutRecord(decoding: $0.span)
            }
        }
    }

    /// The record of a started job, unless it is about an earlier file or restart.
    package func currentRun(of unit: String) -> (record: JobRecord, isScheduled: Bool)? {
        guard let record = jobs[unit], let wish = desiredStates[unit], wish.target == .launched
        else { return nil }
        // The version of a job with Schedule= does not depend on its file.
        let isScheduled = record.version == UnitReport.version(0, wish.restarts)
        let version = UnitReport.version(Hash64.of(Array(wish.text.utf8)), wish.restarts)
        return isScheduled || record.version == version ? (record, isScheduled) : nil
    }

    /// Nil unless the unit is a job whose latest run, with its current file, is over.
    package func jobState(of unit: String) -> JobState? {
        guard let (record, isScheduled) = currentRun(of: unit), record.ended != 0 else {
            return nil
        }
        if !record.failed.isEmpty { return .failed }
        return isScheduled && record.through == 0 ? .scheduled : .succeeded
    }

    /// The state of the update to the unit file with this hash.
    package func rolloutState(of name: UnitName, _ hash: UInt64) -> RolloutState {
        let record = rollouts[name.description]
        let stored = desiredStates[name.description].map { Hash64.of(Array($0.text.utf8)) }
        guard stored == hash else {
            // A rollback changes the file and the record together, but they arrive one by one.
            if record?.hash == hash, record?.phase == .spreading { return .running }
            guard let record, record.phase == .reverted else {
                return .failed("the update of '\(name)' was rolled back or replaced by another")
            }
            return .failed("the update of '\(name)' was rolled back: \(record.reason)")
        }
        guard let record, record.hash == hash else { return .unknown }
        let resume = "Continue with 'martlet unit update \(name) --resume'"
        let wish = desiredStates[name.description]
        switch record.phase {
        case .spreading, .unrecognized: return .running
        case .reverted, .done: return .done
        // After --resume, the record is out of date until the leader has seen it.
        case .asking:
            return wish?.approved == hash ? .running : .held("the canaries are healthy. \(resume)")
        case .paused:
            return wish?.paused == hash ? .held("the update is paused. \(resume)") : .running
        case .stopped:
            return .failed(
                "the update of '\(name)' has stopped: \(record.reason). See 'martlet unit "
                    + "journal \(name)', and roll back with 'martlet unit revert \(name)'")
        }
    }
}
