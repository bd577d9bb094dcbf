internal import Base
package import UnitFiles
package import Wire

/// The leader's records of rolling updates.
extension ClusterView {
    /// False if the unit's update is itself the return to the last good file.
    package func canRevert(_ unit: String) -> Bool {
        rollingUpdates[unit]?.before != desiredStates[unit]?.text
    }

    package enum RollingUpdateState: Equatable {
        /// There is no record of this update, or not yet.
        case unknown
        case running
        case done
        /// It waits for the operator, with this advice.
        case held(String)
        case failed(String)
    }

    /// The record of the update to the stored file of a unit or template, unless that is over.
    package func unfinishedUpdate(of name: String) -> RolloutRecord? {
        guard let record = rollingUpdates[name], ![.done, .reverted].contains(record.phase),
            record.hash == desiredStates[name]?.hash
        else { return nil }
        return record
    }

    /// The state of the update to the unit file with this hash.
    package func rollingUpdateState(of name: UnitName, _ hash: UInt64) -> RollingUpdateState {
        let record = rollingUpdates[name.description]
        let stored = desiredStates[name.description].map(\.hash)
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
        let desired = desiredStates[name.description]
        switch record.phase {
        case .spreading, .unrecognized: return .running
        case .reverted, .done: return .done
        // After --resume, the record is out of date until the leader has seen it.
        case .asking:
            return desired?.approved == hash
                ? .running : .held("the canaries are healthy. \(resume)")
        case .paused:
            return desired?.paused == hash ? .held("the update is paused. \(resume)") : .running
        case .stopped:
            return .failed(
                "the update of '\(name)' has stopped: \(record.reason). See 'martlet unit "
                    + "journal \(name)'"
                    + (canRevert(name.description)
                        ? ", and roll back with 'martlet unit revert \(name)'" : ""))
        }
    }
}

/// Counts the instances that run one version of a unit file.
package struct RollingUpdateProgress {
    package private(set) var all = 0
    package private(set) var active = 0
    /// Those that are active and healthy.
    package private(set) var done = 0
    /// One that is active and not healthy.
    package private(set) var unhealthy: String?

    package init(of name: UnitName, _ hash: UInt64, _ view: ClusterView) {
        for unit in view.placedUnits(of: name) {
            for place in view.currentLocations(unit) {
                all += 1
                guard let report = place.report, report.hash == hash, report.active == "active"
                else { continue }
                active += 1
                if report.passesChecks { done += 1 } else { unhealthy = unhealthy ?? unit }
            }
        }
    }

    package var summary: String { "\(done) of \(counted(all, "instance"))" }
}
