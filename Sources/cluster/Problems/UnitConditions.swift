package import ClusterModel
internal import UnitFiles
package import Wire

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
        let reported = report.condition(isWanted: isWanted)
        guard reported == .healthy || reported == .unchecked else { return reported }
        if report.remainsAfterExit, mayEnd(unit) { return report.exitCode == 0 ? .exited : .failed }
        guard let instance = unreadyInstance(of: unit, on: location.machine) else {
            return reported
        }
        return instance.condition == .failing ? .unhealthy : .unchecked
    }

    /// Whether the unit has `Ends=`.
    func mayEnd(_ unit: String) -> Bool {
        var specs = SpecCache(view)
        return specs[unit].map { $0.spec.lifecycle.ending != .never } ?? false
    }

    /// Whether its file expects it to end, or to be skipped.
    func runsToCompletion(_ unit: String) -> Bool {
        let file = UnitFile(view.desiredState(of: unit)?.text ?? "")
        return file.value("Service", "Type") == "oneshot"
            || file.settings.contains { $0.key.hasPrefix("Condition") || $0.key == "ExecCondition" }
    }

    /// Whether the condition `exited` is no fault of this unit.
    package func expectsExit(of unit: String, _ report: UnitReport) -> Bool {
        report.remainsAfterExit || runsToCompletion(unit)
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
