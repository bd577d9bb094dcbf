package import Base
package import OmahaServer
internal import UpdateEngine
internal import Wire

extension ClusterView {
    private struct Problem {
        var isCritical: Bool
        /// "machine", "unit", "service", "rollout" or "store".
        var kind: String
        var name: String
        var text: String
    }

    private var reachableMembers: Int { members.count { $0.role != "unreachable" } }
    private var hasQuorum: Bool {
        members.contains { $0.role == "leader" } && reachableMembers * 2 > members.count
    }

    private func problems(_ units: [UnitRow], _ services: [(name: String, instances: [Instance])])
        -> [Problem]
    {
        var found: [Problem] = []
        func add(_ isCritical: Bool, _ kind: String, _ name: String, _ text: String) {
            found.append(Problem(isCritical: isCritical, kind: kind, name: name, text: text))
        }
        if !hasQuorum {
            add(true, "store", "The store", "has no quorum, so nothing can be changed")
        }
        for member in members where member.role == "unreachable" {
            add(false, "store", "Store member \(member.name)", "does not answer")
        }
        if members.contains(where: { $0.alarms > 0 }) {
            add(true, "store", "The store", "has an alarm; see 'martlet store alarm list'")
        }
        for name in machineNames {
            if state(of: name) == "offline" { add(true, "machine", name, "is offline") }
            if configurations[name]?["result"]?.text == "failed" {
                add(false, "machine", name, "could not apply its configuration")
            }
            for alarm in updates.records[name]?.alarms ?? [] { add(false, "machine", name, alarm) }
        }
        if let rollout = updates.rollout, rollout.phase == .halted || rollout.rollingBack {
            add(
                rollout.phase == .halted, "rollout", "Rollout of \(rollout.version)",
                rollout.summary(in: updates))
        }
        for row in units where row.state == "failing" || row.state == "pending" {
            let place = row.machine.isEmpty ? "is pending" : "is failing on \(row.machine)"
            add(false, "unit", row.unit, "\(place): \(row.detail)")
        }
        for (name, instances) in services {
            guard let failing = instances.first(where: { $0.condition == .failing }) else {
                continue
            }
            let healthy = instances.count { $0.condition == .healthy }
            add(
                healthy == 0, "service", name,
                "has \(healthy) of \(instances.count) instances healthy: \(failing.reason)")
        }
        return found.filter(\.isCritical) + found.filter { !$0.isCritical }
    }

    package func overview(_ omaha: OmahaDatabase, _ history: VersionHistory) -> JSON {
        let (units, services, names) = (unitRows, serviceRows, machineNames)
        let problems = problems(units, services)
        let ratio = { (good: Int, total: Int) in
            JSON(["good": .count(good), "total": .count(total)])
        }
        let wanted = units.filter { $0.state != "stopped" }
        return JSON([
            "health": .string(
                problems.isEmpty ? "healthy" : problems[0].isCritical ? "critical" : "warning"),
            "problem_count": .count(problems.count),
            "problems": .array(
                problems.prefix(Page.size).map {
                    JSON([
                        "critical": .bool($0.isCritical), "kind": .string($0.kind),
                        "name": .string($0.name),
                        "text": .string($0.text),
                    ])
                }),
            "machines": ratio(updates.online.count, names.count),
            "units": ratio(wanted.count { $0.state == "running" }, wanted.count),
            "services": ratio(
                services.count { $0.instances.contains { $0.condition == .healthy } },
                services.count),
            "store": ratio(reachableMembers, members.count), "quorum": .bool(hasQuorum),
            "members": .array(
                members.map { JSON(["name": .string($0.name), "role": .string($0.role)]) }),
            "machine_states": .array(
                names.prefix(500).map {
                    JSON(["machine": .string($0), "state": .string(state(of: $0))])
                }),
            "clients": .count(omaha.instances.count), "versions": history.json, "rollout": rollout,
            "events": timeline(limit: 8),
        ])
    }
}
