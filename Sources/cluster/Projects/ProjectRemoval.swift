package import Base
package import ClusterModel
package import Plans
package import Records
package import Wire

/// What `martlet compose down` writes. The leader then stops the services.
package struct ProjectRemoval {
    /// The record to follow; nil if no service is left.
    package private(set) var record: ProjectRecord?
    package private(set) var writes: [GuardedWrite] = []

    /// `id` is random, and `now` counts from 1970.
    package init(of project: String, _ view: ClusterView, id: UInt64, at now: Instant)
        throws(PlanRefusal)
    {
        guard var next = view.projects[project], !next.services.isEmpty || !next.secrets.isEmpty
        else { return }
        defer { record = next }
        guard next.phase != .removing else { return }
        try view.requireProjectSupport()
        next = ProjectRecord(
            version: next.version + 1, phase: .removing,
            services: next.services.map {
                ProjectService(
                    name: $0.name, unit: $0.unit, dependencies: $0.dependencies, change: .remove)
            }, since: now.nanoseconds, secrets: next.secrets, id: id,
            volumes: view.volumeEntries(ofProject: project))
        writes = [view.write(next, ProjectKeys(project: project))]
    }
}
