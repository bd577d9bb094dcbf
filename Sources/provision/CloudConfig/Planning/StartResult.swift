/// How a start job ended, judged by the unit's properties afterwards.
package enum StartResult: Equatable, Sendable {
    /// It runs, has run to its end, or was skipped by a condition of its own.
    case done
    case notLoaded(String)
    case failed(String)
    /// It failed, and its `Restart=` setting tries again.
    case restarting
    case pending
    case notStarted

    package static let properties = [
        "LoadState", "ActiveState", "SubState", "Result", "Job", "AssertResult",
        "AssertTimestampMonotonic", "ConditionTimestampMonotonic",
        "InactiveEnterTimestampMonotonic",
    ]

    /// `since` is the monotonic time of the request in microseconds.
    package init(since: UInt64, _ property: (String) -> String) {
        func isRecent(_ name: String) -> Bool {
            UInt64(property(name + "TimestampMonotonic")) ?? 0 >= since
        }
        let (load, active) = (property("LoadState"), property("ActiveState"))
        if ["active", "reloading", "refreshing"].contains(active) {
            self = .done
        } else if load != "loaded" {
            self = .notLoaded(load)
        } else if property("SubState").contains("auto-restart") {
            self = .restarting
        } else if !property("Job").isEmpty {
            self = .pending
        } else if active == "failed" {
            self = .failed(property("Result"))
        } else if property("AssertResult") == "no", isRecent("Assert") {
            self = .failed("assert")
        } else {
            self = isRecent("Condition") || isRecent("InactiveEnter") ? .done : .notStarted
        }
    }

    package var problem: (kind: Diagnostic.Kind, text: String)? {
        let hint = "see its log with 'journalctl -u' on that machine"
        return switch self {
        case .done: nil
        case .notLoaded("not-found"): (.error, "the unit does not exist")
        case .notLoaded(let state): (.error, "the unit cannot be loaded (\(state)); \(hint)")
        case .failed(let result): (.error, "the unit failed (\(result)); \(hint)")
        case .restarting: (.warning, "the unit exited and systemd is restarting it; \(hint)")
        case .pending:
            (.error, "the job has not finished and stays queued; see 'systemctl list-jobs'")
        case .notStarted:
            (.error, "a unit that it requires failed or is missing; see 'journalctl -b'")
        }
    }
}
