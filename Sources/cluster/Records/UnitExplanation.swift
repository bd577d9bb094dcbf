internal import Base
package import ClusterModel
internal import Placement
internal import UnitFiles
internal import Wire

/// The answer to `martlet unit why`.
extension ClusterView {
    /// Several lines, with control characters escaped.
    package func explanation(of unit: String) -> String {
        if currentLocations(unit).isEmpty, verdicts[unit] == nil,
            let refusal = ConfinedProjects(self).refusal(of: unit)
        {
            return TerminalText.escape("'\(unit)' is not run: \(refusal)")
        }
        let lines =
            [
                [stateSummary(of: unit)], waitDetails(of: unit), jobDetails(of: unit),
                rollingUpdateDetails(of: unit), banDetails(of: unit),
                PlacementExplainer(self).lines(unit: unit),
            ].joined()
        return lines.map { TerminalText.escape($0) }.joined(separator: "\n")
    }

    /// The first line.
    package func stateSummary(of unit: String) -> String {
        let places = currentLocations(unit)
        if let reason = verdicts[unit]?.reason, !keepsFailing(unit) {
            let active = places.first { $0.report?.active == "active" }?.machine
            let state = active.map { "runs on '\($0)', and waits for another machine" }
            return "'\(unit)' \(state ?? "is pending"): \(reason)"
        }
        guard let desired = desiredState(of: unit) else {
            return places.isEmpty
                ? "'\(unit)' has no unit file in the cluster"
                : "'\(unit)' runs on '\(places[0].machine)' but has no unit file in the cluster. "
                    + "To stop it, run 'martlet unit destroy \(unit)'"
        }
        if desired.target == .inactive { return "'\(unit)' is submitted but not started" }
        guard let first = places.first else { return stateWithoutMachine(of: unit) }
        let machines = places.count == 1 ? "'\(first.machine)'" : counted(places.count, "machine")
        return places.lazy.compactMap { obstacle(of: unit, $0) }.first
            ?? "'\(unit)' is assigned to \(machines)"
    }

    /// Whether the unit is in a crash loop, or cannot be started, wherever it is assigned.
    /// Placement then looks for another machine, but the failure is what the operator must fix.
    private func keepsFailing(_ unit: String) -> Bool {
        let reports = currentLocations(unit).map { $0.report ?? UnitReport() }
        return !reports.isEmpty
            && reports.allSatisfy { $0.crashLoopSince != 0 || $0.hopeless && !$0.trouble.isEmpty }
    }

    /// Placement's reason, if the first line names a failure instead.
    private func waitDetails(of unit: String) -> [String] {
        guard let reason = verdicts[unit]?.reason, keepsFailing(unit) else { return [] }
        return ["  waits for another machine: \(reason)"]
    }

    private func stateWithoutMachine(of unit: String) -> String {
        if let summary = jobSummary(of: unit) {
            let verb = jobState(of: unit) == .scheduled ? "is" : "has"
            return "'\(unit)' is a job that \(verb) \(summary)"
        }
        if let name = try? UnitName(unit), name.isTemplate { return name.adviceToNameInstance }
        return "'\(unit)' is not scheduled yet. Check that martlet-scheduler is running"
    }

    /// What keeps the unit from running well on its machine.
    private func obstacle(of unit: String, _ place: UnitLocation) -> String? {
        guard let report = place.report else { return nil }
        let machine = "'\(place.machine)'"
        if !report.pulling.isEmpty {
            return "'\(unit)' is assigned to \(machine), which is pulling \(report.pulling)"
        }
        if report.crashLoopSince != 0, let restarts = report.restartSummary {
            return "'\(unit)' is in a crash loop on \(machine), and is retried: \(restarts)"
                + (report.trouble.isEmpty ? "" : "; \(report.trouble)")
                + ". See 'martlet unit journal \(unit)'"
        }
        if !report.trouble.isEmpty {
            return report.active == "active"
                ? "'\(unit)' still runs on \(machine), despite an error: \(report.trouble)"
                : "'\(unit)' is assigned to \(machine) but is not running: \(report.trouble)"
        }
        guard report.hopeless else { return nil }
        return "'\(unit)' keeps failing on \(machine), and is retried there. "
            + "See 'martlet unit status \(unit)'"
    }

    private func banDetails(of unit: String) -> [String] {
        (bans[unit]?.machines ?? []).map {
            "  banned from '\($0)' for up to \(Placement::Limits.forgiven.words), because it failed "
                + "there repeatedly. A restart or a new unit file lifts the ban"
        }
    }

    /// The line of `unit why` about an unfinished rolling update of the unit or its template.
    private func rollingUpdateDetails(of unit: String) -> [String] {
        guard let name = try? UnitName(owner(of: unit)),
            let record = unfinishedUpdate(of: name.description)
        else { return [] }
        var state = record.note.summary
        if record.phase == .spreading,
            let unhealthy = RollingUpdateProgress(of: name, record.hash, self).unhealthy
        {
            state = "waiting for '\(unhealthy)' to pass its health check"
        }
        return ["  rolling update of '\(name)': \(state)"]
    }
}
