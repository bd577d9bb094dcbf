package import Base
internal import ClusterModel
package import OmahaServer
internal import Wire

extension DashboardView {
    func state(of name: String) -> String {
        let isUpdating =
            cluster.activeRollout?.phase == .running
            && cluster.activeRollout?.isChanging(name) == true
        guard cluster.machines[name] != nil else { return isUpdating ? "rebooting" : "offline" }
        return isUpdating
            ? "updating"
            : cluster.marks[name]?.draining == true
                ? "draining" : cluster.marks[name]?.cordoned == true ? "cordoned" : "ready"
    }

    private func labels(of name: String) -> [String] {
        (cluster.machines[name] ?? MachineRecord()).labels(marked: cluster.marks[name])
            .map { "\($0.name)=\($0.value)" }.sorted()
    }

    private var unitsByMachine: [String: [String]] {
        var units: [String: [String]] = [:]
        for (unit, places) in cluster.locations {
            for place in places where place.report != nil {
                units[place.machine, default: []].append(unit)
            }
        }
        return units
    }

    private func row(_ name: String, units: [String]) -> JSON {
        let (record, update) = (cluster.machines[name], cluster.updateRecords[name])
        let load = record?.load ?? MachineLoad()
        return JSON([
            "machine": .string(name), "state": .string(state(of: name)),
            "address": .string(record?.address ?? ""),
            "version": .string(update?.version ?? ""), "staged": .string(update?.staged ?? ""),
            "progress": .string(update?.progress ?? ""), "hold": .string(update?.hold ?? ""),
            "failure": .string(update?.failure.map { "version \($0.version): \($0.reason)" } ?? ""),
            "labels": .strings(labels(of: name)), "units": .strings(units.sorted()),
            "generation": cluster.provisioning[name]?.generation.map(JSON.integer) ?? .null,
            "cpu": .count(record?.cpu ?? 0), "cpu_used": .count(load.cpu),
            "memory": .count(record?.memory ?? 0), "memory_used": .count(load.memory),
        ])
    }

    package func machine(_ name: String) -> JSON? {
        cluster.machineNames.contains(name) ? row(name, units: unitsByMachine[name] ?? []) : nil
    }

    package func machines(_ page: Page) -> JSON {
        let units = unitsByMachine
        let names = cluster.machineNames.filter { name in
            page.matches(
                [
                    name, state(of: name), cluster.machines[name]?.address ?? "",
                    cluster.updateRecords[name]?.version ?? "",
                ]
                    + labels(of: name) + (units[name] ?? []))
        }
        return page.json(names) { row($0, units: units[$0] ?? []) }
    }

    /// The machines of the cluster, and the Omaha clients outside it.
    package func versions(_ omaha: OmahaDatabase) -> [String: Int] {
        var counts: [String: Int] = [:]
        for record in cluster.updateRecords.values { counts[record.version, default: 0] += 1 }
        for client in omaha.instances.values where cluster.updateRecords[client.alias] == nil {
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
