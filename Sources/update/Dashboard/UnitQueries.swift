package import Base
internal import ClusterModel
internal import Problems
internal import Wire

extension DashboardView {
    struct UnitRow {
        var unit: String
        var machine = ""
        /// A `UnitCondition`, "pending", or the state of a job.
        var health: String
        var detail: String
        var restarts: UInt32 = 0
        var since: UInt64 = 0

        /// The coarser states that the API had first.
        var state: String {
            switch UnitCondition(rawValue: health) {
            case .healthy?, .unchecked?: "running"
            case .pulling?, .starting?: "starting"
            case .unhealthy?, .crashLoop?, .failed?: "failing"
            case .exited?, .stopped?, .unknown?: "stopped"
            case nil: health == "pending" ? health : "stopped"
            }
        }
    }

    var unitRows: [UnitRow] {
        let conditions = UnitConditions(cluster)
        var rows = cluster.locations.keys.flatMap { unit in
            cluster.currentLocations(unit).map { place in
                let (report, detail) = (
                    place.report ?? UnitReport(), conditions.detail(of: unit, place)
                )
                return UnitRow(
                    unit: unit, machine: place.machine,
                    health: conditions.condition(of: unit, place).rawValue,
                    detail: detail.isEmpty && place.report != nil
                        ? "\(report.active) (\(report.sub))" : detail,
                    restarts: report.automaticRestarts, since: report.since / 1_000_000)
            }
        }
        rows += cluster.verdicts.map { UnitRow(unit: $0, health: "pending", detail: $1.reason) }
        let placed = Set(rows.map(\.unit))
        rows += cluster.desiredStates.filter { !$0.key.isTemplateName && !placed.contains($0.key) }
            .map { unit, desired in
                UnitRow(
                    unit: unit, health: cluster.jobState(of: unit)?.rawValue ?? "stopped",
                    detail: cluster.jobSummary(of: unit)
                        ?? (desired.target == .inactive ? "not started" : "not on a machine"))
            }
        return rows.sorted { ($0.unit, $0.machine) < ($1.unit, $1.machine) }
    }

    package func units(_ page: Page) -> JSON {
        page.json(
            unitRows.filter { page.matches([$0.unit, $0.machine, $0.state]) }, DashboardView.json)
    }

    package func unit(_ name: String) -> JSON? {
        let rows = unitRows.filter { $0.unit == name || $0.unit.templateName == name }
        guard !rows.isEmpty || cluster.desiredStates[name] != nil else { return nil }
        return JSON([
            "unit": .string(name), "application": .string(name.templateName ?? name),
            "rows": .array(rows.prefix(Page.size).map(DashboardView.json)),
        ])
    }

    static func json(_ row: UnitRow) -> JSON {
        JSON([
            "unit": .string(row.unit), "machine": .string(row.machine), "state": .string(row.state),
            "detail": .string(row.detail), "since_ms": .count(row.since),
            "health": .string(row.health), "restarts": .count(row.restarts),
        ])
    }

    var serviceRows: [(name: String, instances: [Instance])] {
        Dictionary(
            grouping: cluster.instances.sorted { $0.key < $1.key }.map(\.value), by: \.service
        )
        .map { ($0, $1) }.sorted { $0.name < $1.name }
    }

    package func services(_ page: Page) -> JSON {
        page.json(serviceRows.filter { page.matches([$0.name] + $0.instances.map(\.unit)) }) {
            name, instances in
            JSON([
                "service": .string(name), "total": .count(instances.count),
                "healthy": .count(instances.count { $0.condition == .healthy }),
                "instances": .array(
                    instances.prefix(Page.size).map {
                        JSON([
                            "unit": .string($0.unit), "machine": .string($0.machine),
                            "address": .string($0.address), "port": .count($0.port),
                            "healthy": .bool($0.condition == .healthy),
                            "reason": .string($0.reason),
                        ])
                    }),
            ])
        }
    }
}
