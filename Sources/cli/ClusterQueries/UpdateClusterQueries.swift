package import Base
package import ClusterModel
internal import ClusterOperations
package import CommandBase
internal import EventLoop
internal import Wire

/// The cluster's versions, rollout and reboot lock, for `martlet status` and others.
extension ClusterView {
    package func rolloutLine(_ kind: RolloutKind) -> String? {
        self[kind].map { "rollout of \($0.subject): \($0.summary(in: self))".printable }
    }

    private var versions: [(version: String, machines: [String])] {
        Set(updateRecords.values.map(\.version)).sorted().map { version in
            (version, machines { $0.version == version })
        }
    }

    package var versionsLine: String? {
        let parts = versions.map { version, names in
            let offline = names.count { machines[$0] == nil }
            return "version \(version) on \(counted(names.count, "machine"))"
                + (offline > 0 ? " (\(offline) offline)" : "")
        }
        return parts.isEmpty ? nil : parts.joined(separator: ", ").printable
    }

    /// What an operator should know of, a line each.
    package var notices: [String] {
        let holds = machines { !$0.hold.isEmpty }.map {
            "'\($0)' is on hold: \(updateRecords[$0]!.hold)"
        }
        let failed =
            failedAutomaticRollout.map { ["\($0.subject) was rolled back: \($0.cause)"] } ?? []
        return RolloutKind.allCases.filter { active($0) != nil }.compactMap(rolloutLine)
            + (failed + lockHolders.map(describeLock) + holds).map(\.printable)
    }

    package var statusJSON: [JSON.Member] {
        let config =
            configRollout == nil ? [] : [JSON.Member("config_rollout", rolloutJSON(.config))]
        guard !updateRecords.isEmpty else { return config }
        return config + [
            .init(
                "versions",
                .object(versions.map { .init($0.version, .integer(Int64($0.machines.count))) })),
            .init("rollout", rolloutJSON(.release)),
            .init("reboot_locks", .array(lockHolders.map(JSON.string))),
        ]
    }
}

extension CommandContext {
    package func updateCluster() throws(CommandError) -> ClusterView {
        try read(ClusterReader(RecordKind.updating), "read the state of updates").view
    }
}
