package import Wire

/// How a unit is doing on one machine. The raw value is shown to users.
package enum UnitCondition: String, CaseIterable, Sendable {
    /// It is active, and passes its checks if it has any.
    case healthy
    case pulling
    /// systemd is starting it, or is about to.
    case starting
    /// It is active, and has not passed its checks yet.
    case unchecked = "not-ready"
    case unhealthy
    case crashLoop = "crash-loop"
    case failed
    /// It has ended without a failure.
    case exited
    /// It is only loaded, or is being removed.
    case stopped
    /// Its machine is offline.
    case unknown
}

extension UnitReport {
    /// The one reading of a report, for the rule of health and for every wait. `isWanted` says
    /// whether the unit should run on the report's machine.
    package func condition(isWanted: Bool) -> UnitCondition {
        if crashLoopSince != 0, isWanted { return .crashLoop }
        if health == .unwell { return .unhealthy }
        if !trouble.isEmpty || hopeless { return .failed }
        if active == "failed" || awaitsRestart { return isWanted ? .failed : .stopped }
        guard isActive else {
            if !pulling.isEmpty { return .pulling }
            return ended ? .exited : isWanted ? .starting : .stopped
        }
        return health == .unproven ? .unchecked : .healthy
    }

    /// It is active, passes its checks if it has any, and is not in a crash loop.
    package var passesChecks: Bool { condition(isWanted: true) == .healthy }

    package var isActive: Bool { active == "active" || active == "reloading" }

    /// Its process has exited, and `RemainAfterExit=` keeps it active.
    package var remainsAfterExit: Bool { active == "active" && sub == "exited" }
}
