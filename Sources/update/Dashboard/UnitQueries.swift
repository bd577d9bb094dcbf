package import Base
internal import ClusterModel
internal import Wire

extension DashboardView {
    struct UnitRow {
        var unit: String
        var machine = ""
        /// "running", "starting", "stopped", "pending" or "failing".
        var state: String
        var detail: String
        var since: UInt64 = 0
    }

    var unitRows: [UnitRow] {
        var rows = cluster.locations.flatMap { unit, places in
            places.compactMap { place -> UnitRow? in
                guard let report = place.report else { return nil }
                let machine = place.machine
                let isFailing =
                    report.hopeless || report.active == "failed" || report.sub == "auto-restart"
                    || !report.trouble.isEmpty
                let usual = ["active": "running", "reloading": "running", "activating": "starting"]
                return UnitRow(
                    unit: unit, machine: machine,
                    state: isFailing ? "failing" : usual[report.active] ?? "stopped",
                    detail: report.trouble.isEmpty
                        ? "\(report.active) (\(report.sub))" : report.trouble,
                    since: report.since / 1_000_000)
            }
        }
        rows += cluster.verdicts.map { UnitRow(unit: $0, state: "pending", detail: $1.reason) }
        rows += cluster.desiredStates.filter {
            !$0.key.contains("@.") && cluster.locations[$0.key] == nil
                && cluster.verdicts[$0.key] == nil
        }
        .map {
            UnitRow(
                unit: $0, state: "stopped",
                detail: $1.target == .inactive ? "not started" : "not on a machine")
        }
        return rows.sorted { ($0.unit, $0.machine) < ($1.unit, $1.machine) }
    }

    package func units(_ page: Page) -> JSON {
        page.json(
            unitRows.filter { page.matches([$0.unit, $0.machine, $0.state]) }, DashboardView.json)
    }

    package func unit(_ name: String) -> JSON? {
        let stem = name.contains("@.") ? name.prefix { $0 != "@" } + "@" : nil
        let rows = unitRows.filter { row in row.unit == name || stem.map(row.unit.hasPrefix) == true
        }
        guard !rows.isEmpty || cluster.desiredStates[name] != nil else { return nil }
        return JSON([
            "unit": .string(name), "rows": .array(rows.prefix(Page.size).map(DashboardView.json)),
        ])
    }

    private static func json(_ row: UnitRow) -> JSON {
        JSON([
            "unit": .string(row.unit), "machine": .string(row.machine), "state": .string(row.state),
            "detail": .string(row.detail), "since_ms": .count(row.since),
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
