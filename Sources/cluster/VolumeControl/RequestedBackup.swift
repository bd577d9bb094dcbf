package import ClusterModel
package import Volumes
package import Wire

extension VolumeGroup {
    package func isUsed(by service: ProjectService, in view: ClusterView) -> Bool {
        data.units.contains { view.owner(of: $0) == service.unit }
    }

    /// The automatic update of a service waits for a backup from this time or later, in seconds since
    /// 1970; 0 if none does. No backup could meet a time after `now`, so that does not count.
    package func requestedBackup(in view: ClusterView, at now: UInt64) -> UInt64 {
        guard let project = view.projects[data.namespace] else { return 0 }
        let users = project.services.filter { isUsed(by: $0, in: view) }.map(\.name)
        return project.tags.filter { users.contains($0.service) && $0.backupRequested <= now }
            .map(\.backupRequested).max() ?? 0
    }
}
