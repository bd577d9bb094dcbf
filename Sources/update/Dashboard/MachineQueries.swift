package import Base
package import OmahaServer
internal import UpdateEngine
internal import Wire

extension ClusterView {
    /// A machine that is down is known by what it has left in the store.
    var machineNames: [String] {
        Set(updates.online.keys).union(updates.records.keys).union(marks.keys).union(
            configurations.keys
        ).sorted()
    }

    func state(of name: String) -> String {
        let isUpdating =
            updates.activeRollout?.phase == .running && updates.rollout?.current == name
        guard updates.online[name] != nil else { return isUpdating ? "rebooting" : "offline" }
        return isUpdating
            ? "updating"
            : marks[name]?.draining == true
                ? "draining" : marks[name]?.cordoned == true ? "cordoned" : "ready"
    }

    private func labels(of name: String) -> [String] {
        let marked = marks[name]?.labels ?? []
        let own = (updates.online[name]?.labels ?? []).filter { label in
            !marked.contains { $0.name == label.name }
        }
        return (own + marked).filter { !$0.value.isEmpty }.map { "\($0.name)=\($0.value)" }.sorted()
    }

    private var unitsByMachine: [String: [String]] {
        var units: [String: [String]] = [:]
        for (unit, places) in reports {
            for machine in places.keys { units[machine, default: []].append(unit) }
        }
        return units
    }

    private func row(_ name: String, units: [String]) -> JSON {
        let (record, update) = (updates.online[name], updates.records[name])
        let load = record?.load ?? MachineLoad()
        return JSON([
            "machine": .string(name), "state": .string(state(of: name)),
            "address": .string(record?.address ?? ""),
            "version": .string(update?.version ?? ""), "staged": .string(update?.staged ?? ""),
            "progress": .string(update?.progress ?? ""), "hold": .string(update?.hold ?? ""),
            "failure": .string(update?.failure.map { "version \($0.version): \($0.reason)" } ?? ""),
            "labels": .strings(labels(of: name)), "units": .strings(units.sorted()),
            "generation": configurations[name]?["generation"] ?? .null,
            "cpu": .count(record?.cpu ?? 0), "cpu_used": .count(load.cpu),
            "memory": .count(record?.memory ?? 0), "memory_used": .count(load.memory),
        ])
    }

    package func machine(_ name: String) -> JSON? {
        machineNames.contains(name) ? row(name, units: unitsByMachine[name] ?? []) : nil
    }

    package func machines(_ page: Page) -> JSON {
        let units = unitsByMachine
        let names = machineNames.filter { name in
            page.matches(
                [
                    name, state(of: name), updates.online[name]?.address ?? "",
                    updates.records[name]?.version ?? "",
                ]
                    + labels(of: name) + (units[name] ?? []))
        }
        return page.json(names) { row($0, units: units[$0] ?? []) }
    }

    /// The machines of the cluster, and the Omaha clients outside it.
    package func versions(_ omaha: OmahaDatabase) -> [String: Int] {
        var counts: [String: Int] = [:]
        for record in updates.records.values { counts[record.version, default: 0] += 1 }
        for client in omaha.instances.values where updates.records[client.alias] == nil {
            counts[client.version, default: 0] += 1
        }
        return counts
    }
}

extension OmahaDatabase {
    package func clients(_ page: Page) -> JSON {
        let state = { (client: OmahaInstance) in
            ["idle", "offered", "downloading", "downloaded", "installed", "updated", "failed"]
                .dropFirst(max(0, Int(client.state.rawValue))).first ?? "unknown"
        }
        let rows = instances.filter {
            page.matches([$0, $1.alias, $1.group, $1.version, state($1)])
        }
        .sorted { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }
        return page.json(rows) { id, client in
            let application = String(id.prefix { $0 != "/" })
            return JSON([
                "id": .string(String(id.dropFirst(application.count + 1))),
                "alias": .string(client.alias),
                "application": .string(applications[application]?.name ?? application),
                "group": .string(client.group), "version": .string(client.version),
                "target": .string(client.target), "state": .string(state(client)),
                "seen": .count(client.seen),
            ])
        }
    }
}
