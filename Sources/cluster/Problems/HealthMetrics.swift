package import Base
package import ClusterModel
package import Prometheus
internal import Wire

/// The metrics of the whole cluster; see docs/reference/health.md.
package enum HealthMetrics {
    /// Without a quorum the counts are out of date, and are left out. `now` counts from 1970.
    package static func write(_ view: ClusterView, at now: Instant, into page: inout Exposition) {
        write(view.problems(at: now), into: &page)
        guard view.store?.outage == nil else { return }
        write(view.applications.prefix(Limits.samples), into: &page)
        writeUnits(view, into: &page)
        page.family("martlet_machines", .gauge, "Machines, by state.")
        page.sample(.init(view.machines.count), ("state", "online"))
        page.sample(.init(view.machineNames.count - view.machines.count), ("state", "offline"))
    }

    private static func write(_ problems: [Problem], into page: inout Exposition) {
        page.family("martlet_problems", .gauge, "Problems, by severity.")
        for severity in [Problem.Severity.error, .warning] {
            page.sample(
                .init(problems.count { $0.severity == severity }), ("severity", severity.rawValue))
        }
        page.family("martlet_problem", .gauge, "1 for each problem that 'martlet health' lists.")
        for problem in problems.prefix(Limits.samples) {
            page.sample(
                .init(1), ("id", problem.id), ("kind", problem.kind.rawValue),
                ("severity", problem.severity.rawValue), ("subject", problem.subject.name))
        }
    }

    private static func write(_ applications: ArraySlice<Application>, into page: inout Exposition)
    {
        func family(_ name: String, _ help: String, _ value: (Application) -> Int) {
            page.family("martlet_application_\(name)", .gauge, help)
            for application in applications {
                page.sample(.init(value(application)), ("application", application.name))
            }
        }
        family("healthy_instances", "Instances that run and pass their checks.", \.healthy)
        family("desired_instances", "Instances that should run.", \.desired)
    }

    private static func writeUnits(_ view: ClusterView, into page: inout Exposition) {
        let conditions = UnitConditions(view)
        var counts: [UnitCondition: Int] = [:]
        var restarted: [(unit: String, machine: String, count: UInt32)] = []
        for unit in view.locations.keys.sorted() {
            for location in view.currentLocations(unit) {
                counts[conditions.condition(of: unit, location), default: 0] += 1
                guard let count = location.report?.automaticRestarts, count > 0 else { continue }
                restarted.append((unit, location.machine, count))
            }
        }
        page.family("martlet_units", .gauge, "Units on machines, by health.")
        for condition in UnitCondition.allCases {
            page.sample(.init(counts[condition] ?? 0), ("health", condition.rawValue))
        }
        page.gauge(
            "martlet_units_pending", .init(view.verdicts.count), "Units that wait for a machine.")
        page.family(
            "martlet_unit_restarts_total", .counter,
            "Automatic restarts of each unit that has had any.")
        for (unit, machine, count) in restarted.prefix(Limits.samples) {
            page.sample(.init(Int(count)), ("unit", unit), ("machine", machine))
        }
    }
}
