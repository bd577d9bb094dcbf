package import ClusterModel
internal import Wire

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

/// Judges units by their reports and by the checks of their services.
package struct UnitConditions {
    private let view: ClusterView
    /// By unit, the instances that are starting or failing.
    private var unready: [String: [Instance]] = [:]

    package init(_ view: ClusterView) {
        self.view = view
        for (id, instance) in view.instances
        where instance.condition == .starting || instance.condition == .failing {
            unready[id.unit, default: []].append(instance)
        }
    }

    package func condition(of unit: String, _ location: ClusterView.UnitLocation) -> UnitCondition {
        let isWanted =
            location.assignment.map { $0.target == .running }
            ?? (view.desiredState(of: unit)?.target == .launched)
        guard let report = location.report else {
            return view.machines[location.machine] == nil
                ? .unknown : isWanted ? .starting : .stopped
        }
        if report.crashLoopSince != 0, isWanted { return .crashLoop }
        if report.health == .unwell { return .unhealthy }
        if !report.trouble.isEmpty || report.hopeless { return .failed }
        if report.active == "failed" || report.awaitsRestart {
            return isWanted ? .failed : .stopped
        }
        guard report.active == "active" || report.active == "reloading" else {
            if !report.pulling.isEmpty { return .pulling }
            return report.ended ? .exited : isWanted ? .starting : .stopped
        }
        let instance = unreadyInstance(of: unit, on: location.machine)
        if instance?.condition == .failing { return .unhealthy }
        return instance != nil || report.health == .unproven ? .unchecked : .healthy
    }

    /// A failing one if there is any.
    func unreadyInstance(of unit: String, on machine: String) -> Instance? {
        unready[unit]?.filter { $0.machine == machine }.min {
            ($1.condition.rawValue, $0.service, $0.port) < (
                $0.condition.rawValue, $1.service, $1.port
            )
        }
    }

    /// What there is to add to the condition; empty if there is nothing.
    package func detail(of unit: String, _ location: ClusterView.UnitLocation) -> String {
        guard let report = location.report else { return "" }
        var parts = [report.pulling.isEmpty ? nil : "pulling \(report.pulling)", report.trouble]
        parts.append(
            report.crashLoopSince != 0
                ? report.restartSummary : report.trouble.isEmpty ? report.failure : nil)
        if report.active == "active", let instance = unreadyInstance(of: unit, on: location.machine)
        {
            let reason = instance.reason.isEmpty ? "" : ": \(instance.reason)"
            parts.append("the check of service '\(instance.service)' does not pass\(reason)")
        }
        return parts.compactMap { $0 }.filter { !$0.isEmpty }.joined(separator: "; ")
    }
}
