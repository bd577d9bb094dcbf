internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Plans
internal import UnitFiles

/// A file that the cluster has already may not have reached all instances.
enum UnfinishedUpdates {
    /// Not every role may read the updates, so a failure is no error.
    static func note(
        of drafts: [LocalUnitFile], besides changes: [UnitChange], _ session: CommandContext
    ) {
        let changed = Set(changes.map(\.name))
        let names = drafts.map(\.name).filter { !changed.contains($0) }
        guard !names.isEmpty,
            let view = try? session.clusterSnapshot(
                of: session.scope(of: names), with: RecordKind.progress)
        else { return }
        for name in names where view.unfinishedUpdate(of: name.description) != nil {
            session.note(
                "the rolling update of '\(name)' has not finished. "
                    + "Follow it with 'martlet unit update \(name)'")
        }
    }
}
