internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Problems
internal import Records
internal import UnitFiles
internal import Wire

extension Rendering {
    /// The first seven hex digits of the hash, as in fleetctl.
    static func hash(_ text: String) -> String {
        let digits = String(Hash64.of(Array(text.utf8)), radix: 16)
        return String((String(repeating: "0", count: 16 - digits.utf8.count) + digits).prefix(7))
    }

}

/// Shows units as `unit list` and `unit status` do.
struct UnitRenderer {
    private let view: ClusterView
    private let conditions: UnitConditions

    init(_ view: ClusterView) { (self.view, conditions) = (view, UnitConditions(view)) }

    func json(_ unit: String, log: [String]? = nil) -> JSON {
        let reason = JSON.string(view.verdicts[unit]?.reason ?? "")
        var fields: [(String, JSON)] = [
            ("unit", .string(unit)), ("waits", reason), ("pending_reason", reason),
            ("machines", .array(view.currentLocations(unit).map { json(unit, $0) })),
        ]
        if let job = view.jobState(of: unit) { fields.append(("job", .string(job.rawValue))) }
        let results = view.jobResults(of: unit).map(\.json)
        if !results.isEmpty { fields.append(("results", .array(results))) }
        if let times = view.jobTimes(of: unit) { fields += times.json.map { ($0.name, $0.value) } }
        if let log { fields.append(("log", .strings(log))) }
        return Rendering.object(fields)
    }

    private func json(_ unit: String, _ place: ClusterView.UnitLocation) -> JSON {
        let report = place.report ?? UnitReport()
        return JSON([
            "machine": .string(place.machine), "active": .string(report.active),
            "sub": .string(report.sub),
            "trouble": .string(report.trouble), "error": .string(report.trouble),
            "health": .string(conditions.condition(of: unit, place).rawValue),
            "restarts": .count(report.automaticRestarts), "last_exit": .string(report.lastExit),
            "pulling": .string(report.pulling),
        ])
    }

    func table(_ units: [String]) -> String {
        guard !units.isEmpty else {
            return view.units.isEmpty ? "no units found" : "no units match"
        }
        var table = Table(
            ["UNIT", "MACHINE", "ACTIVE", "SUB", "HEALTH", "RESTARTS", "NOTE"], right: [5])
        for unit in units {
            let places = view.currentLocations(unit)
            for place in places { table.add(row(unit, place)) }
            if places.isEmpty { table.add(rowWithoutMachine(unit)) }
        }
        return table.text
    }

    private func row(_ unit: String, _ place: ClusterView.UnitLocation) -> [String] {
        let isUnmanaged = place.assignment == nil && view.desiredState(of: unit) == nil
        return [
            unit, place.machine, place.report?.active ?? "-", place.report?.sub ?? "-",
            conditions.condition(of: unit, place).rawValue,
            "\(place.report?.automaticRestarts ?? 0)",
            isUnmanaged ? "no unit file in the cluster" : conditions.detail(of: unit, place),
        ]
    }

    private func rowWithoutMachine(_ unit: String) -> [String] {
        guard let job = view.jobState(of: unit) else {
            return [unit, "-", "pending", "-", "-", "-", view.verdicts[unit]?.reason ?? ""]
        }
        let result = view.jobResults(of: unit).first
        let notes = [result?.reason ?? "", view.jobTimes(of: unit)?.summary ?? ""].filter {
            !$0.isEmpty
        }
        return [
            unit, result?.machine ?? "-", job.activeState, job.rawValue, "-", "-",
            notes.joined(separator: "; "),
        ]
    }

    func status(_ unit: String) -> String {
        let instances = view.units.filter { $0.templateName == unit }
        guard instances.isEmpty else { return table(instances) }
        var lines = view.currentLocations(unit).flatMap { status(unit, $0) }
        if let reason = view.verdicts[unit]?.reason { lines.append("  pending: \(reason)") }
        if let summary = view.jobSummary(of: unit) { lines.append("  job \(summary)") }
        if let times = view.jobTimes(of: unit)?.summary, !times.isEmpty {
            lines.append("  \(times)")
        }
        lines += view.jobDetails(of: unit)
        return Rendering.escapedLines(
            [unit] + (lines.isEmpty ? ["  not assigned to a machine"] : lines))
    }

    private func status(_ unit: String, _ place: ClusterView.UnitLocation) -> [String] {
        guard let report = place.report else {
            return ["  on \(place.machine): no status reported yet"]
        }
        let since = UTC.text(Instant(nanoseconds: report.since))
        let details = [
            report.crashLoopSince == 0 ? report.restartSummary : "in a crash loop",
            conditions.detail(of: unit, place),
            report.health == .unproven ? "its health check does not pass yet" : nil,
        ]
        return ["  on \(place.machine): \(report.active) (\(report.sub)) since \(since)"]
            + details.compactMap { $0 }.filter { !$0.isEmpty }.map { "  \($0)" }
    }
}
