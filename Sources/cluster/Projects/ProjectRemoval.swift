package import Base
package import ClusterModel
package import Plans
package import Records
internal import UnitFiles
package import Wire

/// What `martlet compose down` writes. The leader then stops the services.
package struct ProjectRemoval {
    /// The record to follow; nil if the project is down already.
    package private(set) var record: ProjectRecord?
    package private(set) var writes: [GuardedWrite] = []

    /// The view must have `ProjectImages.kinds`. `id` is random, and `now` counts from 1970.
    package init(
        of project: String, _ view: ClusterView, by user: String = "", id: UInt64, at now: Instant
    )
        throws(PlanRefusal)
    {
        guard var next = view.projects[project] else { return }
        let keys = ProjectKeys(project: project)
        let isDown =
            next.services.isEmpty && next.secrets.isEmpty && next.phase == .deployed
            && keys.units(withTextsIn: view).isEmpty
        guard !isDown else {
            if view.volumeEntries(ofProject: project).isEmpty { writes = [view.write(nil, keys)] }
            return
        }
        defer { record = next }
        guard next.phase != .removing else { return }
        try view.requireProjectSupport()
        next = next.successor(
            .removing,
            next.services.map {
                ProjectService(
                    name: $0.name, unit: $0.unit, dependencies: $0.dependencies, change: .remove)
            }, id: id, at: now)
        next.origin = DeploymentOrigin(verb: .down, user: user)
        next.volumes = view.volumeEntries(ofProject: project)
        next.setPending(ProjectImages(of: project, view).retained)
        writes = [view.write(next, keys)]
    }
}
