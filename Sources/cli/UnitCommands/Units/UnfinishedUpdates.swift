internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Plans
internal import UnitFiles

/// A file that the cluster has already may not have reached all instances.
enum UnfinishedUpdates {
    /// Names the updates to these files, and returns the goals that wait for them. Not every role
    /// may read the updates, so a failure is no error.
    static func note(
        of drafts: [LocalUnitFile], besides changes: [UnitChange], _ session: CommandContext
    ) -> [UnitGoal] {
        let changed = Set(changes.map(\.name))
        let names = drafts.map(\.name).filter { !changed.contains($0) }
        guard !names.isEmpty,
            let view = try? session.clusterSnapshot(
                of: session.scope(of: names), with: RecordKind.progress)
        else { return [] }
        let goals = names.compactMap { UnitGoal(unfinishedUpdateOf: $0, in: view) }
        for goal in goals {
            session.note(
                "the rolling update of '\(goal.name)' has not finished. "
                    + "See 'martlet unit update \(goal.name)'")
        }
        return goals
    }
}
