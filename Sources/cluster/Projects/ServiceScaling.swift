package import Base
package import ClusterModel
package import Plans
internal import UnitFiles
package import Wire

/// Another number of replicas for a deployed service, without its Compose file. As after
/// `martlet compose up --scale`, the next `up` returns to the file's number.
package enum ServiceScaling {
    /// Nil if the service has no number that can change.
    package static func replicas(of service: ProjectService, _ view: ClusterView) -> Int? {
        guard let name = UnitName(exactly: service.unit), name.isTemplate,
            let desired = view.desiredStates[service.unit]
        else { return nil }
        let spec = UnitSpec(desired.text, of: name)
        return spec.isJob || spec.lifecycle.ending == .onExit ? nil : desired.instanceCount(spec)
    }

    /// `id` is random, and `now` counts from 1970.
    package static func plan(
        _ name: String, to count: Int, of project: String, _ view: ClusterView, by user: String,
        id: UInt64, at now: Instant
    ) throws(PlanRefusal) -> DeploymentPlan {
        let record = view.projects[project] ?? ProjectRecord(phase: .deployed)
        guard !record.isActive else {
            throw .failed("cannot scale '\(name)': \(record.summary). Wait for that")
        }
        guard (0...Limits.scaledReplicas).contains(count) else {
            throw .usage("the number of replicas must be from 0 to \(Limits.scaledReplicas)")
        }
        let history = DeploymentHistory(of: project, view)
        let own = record.services.filter { $0.name == name && replicas(of: $0, view) != nil }
        guard
            let stored = history.units(of: own).units.first.flatMap({
                DeploymentRequest.Service($0, history.keys)
            }),
            let old = UnitSpec(stored.text, of: stored.unit).count
        else {
            throw .failed(
                "cannot scale '\(name)' without its file. Set 'deploy.replicas' there, and run "
                    + "'martlet compose up'")
        }
        var service = DeploymentRequest.Service(
            name, unit: stored.unit,
            text: stored.text.replacing("\nCount=\(old)\n", with: "\nCount=\(count)\n"),
            dependencies: stored.dependencies)
        (service.peers, service.isAutoUpdated) = (stored.peers, stored.isAutoUpdated)
        var request = DeploymentRequest(project, [service])
        request.unselected = Set(record.services.map(\.name)).subtracting([name])
        request.origin = DeploymentOrigin(
            verb: .scale, user: user, commit: history.current?.origin?.commit ?? "")
        return try DeploymentPlan(request, view, id: id, at: now)
    }
}
