package import Base
internal import ClusterModel
package import OmahaServer
internal import Patches
internal import Wire

extension DashboardView {
    /// The last rollout; null if there was none.
    package var rollout: JSON {
        guard let rollout = cluster.releaseRollout else { return .null }
        let steps = rollout.machines.map { machine in
            let record = cluster.updateRecords[machine.name]
            let failure = record?.failure.flatMap {
                $0.version == rollout.version ? $0.reason : nil
            }
            let hasArrived = record?.version == rollout.version && record?.confirmed == true
            let isCurrent = cluster.activeRollout?.isChanging(machine.name) == true
            let state =
                failure != nil && !hasArrived
                ? "failed"
                : isCurrent ? state(of: machine.name) : hasArrived ? "updated" : "waiting"
            return JSON([
                "machine": .string(machine.name), "previous": .string(machine.previous),
                "version": .string(record?.version ?? ""), "state": .string(state),
                "progress": .string(state == "failed" ? failure ?? "" : record?.progress ?? ""),
            ])
        }
        let count = { (state: String) in JSON.count(steps.count { $0["state"]?.text == state }) }
        let phase =
            switch rollout.phase {
            case .running, .unrecognized: rollout.rollingBack ? "rolling back" : "running"
            case .paused: "paused"
            case .halted: "halted"
            case .finished: rollout.rollingBack ? "rolled back" : "complete"
            case .aborted: "aborted"
            }
        return JSON([
            "version": .string(rollout.version), "phase": .string(phase),
            "active": .bool(cluster.activeRollout != nil),
            "summary": .string(rollout.summary(in: cluster)),
            "updated": count("updated"), "failed": count("failed"),
            "bytes_saved": .count(bytesSaved(rollout.version)), "machines": .array(steps),
        ])
    }

    /// `PatchStatus.json`, and its rows for people.
    package var patches: JSON {
        let status = PatchStatus(cluster, at: now.nanoseconds / 1_000_000_000)
        let rows = status.rows.map { JSON(["label": .string($0), "text": .string($1)]) }
        return JSON(["status": status.json, "rows": .array(rows)])
    }

    /// For the machines that have a delta of this version, and not its full bundle.
    private func bytesSaved(_ version: String) -> UInt64 {
        let bundles = cluster.updateRecords.values.map {
            $0.bundles.filter { $0.version == version }
        }
        guard let full = bundles.joined().first(where: \.baseVersion.isEmpty)?.size else {
            return 0
        }
        return bundles.filter { !$0.contains(where: \.baseVersion.isEmpty) }.compactMap(
            \.first?.size
        )
        .reduce(0) { $0 &+ (full - min(full, $1)) }
    }
}

extension OmahaDatabase {
    package var applicationsJSON: JSON {
        .array(
            applications.values.sorted { $0.name < $1.name }.map { application in
                JSON([
                    "id": .string(application.id), "name": .string(application.name),
                    "versions": .strings(Set(application.packages.map(\.version)).sorted()),
                    "channels": .array(
                        application.channels.map {
                            JSON(["name": .string($0.name), "version": .string($0.version)])
                        }),
                    "groups": .array(application.groups.map { json($0, of: application) }),
                ])
            })
    }

    private func json(_ group: OmahaGroup, of application: OmahaApplication) -> JSON {
        let version = application.target(of: group) ?? ""
        let (tally, stage) = (
            tally(application.id, group.name, version), stage(application.id, group.name, version)
        )
        let halt = stage?.halt ?? ""
        return JSON([
            "name": .string(group.name), "channel": .string(group.channel),
            "version": .string(version),
            "state": .string(group.paused ? "paused" : halt.isEmpty ? "running" : "halted"),
            "halt": .string(halt),
            "percent": .count(group.percent(at: stage?.stage ?? 0)),
            "offered": .count(tally.offered),
            "updated": .count(tally.updated), "failed": .count(tally.failed),
        ])
    }
}
