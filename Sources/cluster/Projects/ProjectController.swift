package import Base
package import ClusterModel
internal import IngressModel
internal import Records
package import Wire

/// Advances the deployments of all projects while its scheduler leads.
///
/// All progress is in the store. Only the timers are here, so a new leader gives each service its
/// full time again.
package struct ProjectController {
    /// The next change of one project.
    package struct Step {
        package let project: String
        /// Nil deletes it.
        package var record: ProjectRecord?
        /// The record's revision on which the step is based.
        package let revision: Int64
        /// The rollback begins, and `ProjectRecord.log` is to be filled first.
        package let needsLog: Bool
        let preparations: [Operation]
        let operations: [Operation]
        let conditions: [Compare]

        /// The operations at the end of `transaction` that must be made together.
        package var atomicCount: Int { operations.count + 1 }

        /// It may have to be divided.
        package var transaction: TxnRequest {
            let key = ProjectKeys(project: project).record
            let own: Operation = record.map { .put(key, $0.encoded) } ?? .delete(key)
            return TxnRequest(
                compare: [Compare(target: .mod, key: key, number: revision)] + conditions,
                success: preparations + operations + [own])
        }
    }

    private var timers: [String: Deployment.Timers] = [:]

    package init() {}

    /// `now` is monotonic, and `time` counts from 1970.
    package mutating func step(_ view: ClusterView, at now: Instant, time: Instant) -> [Step] {
        let active = view.projects.filter(\.value.isActive).sorted { $0.key < $1.key }
        let earlier = exchange(&timers, with: [:])
        guard !active.isEmpty else { return [] }
        let judge = ServiceJudge(view, isLeader: true)
        let refusals = view.claimRefusals().merging(ConfinedProjects(view).deploymentRefusals) {
            $1
        }
        return active.compactMap { name, record in
            let key = "\(name)/\(record.id)/\(record.phase)"
            var deployment = Deployment(
                ProjectKeys(project: name), record, view, judge, earlier[key] ?? [:], at: now,
                time: time)
            if let cause = refusals[name] { deployment.refuse(cause) } else { deployment.advance() }
            timers[key] = deployment.timers
            guard var next = deployment.result, next != record || !deployment.operations.isEmpty
            else {
                return deployment.result == nil ? step(name, nil, deployment, view) : nil
            }
            if next.phase != record.phase { next.since = time.nanoseconds }
            next.domains = view.domainReport(ofProject: name, at: time)
            next.changedRevision = 0
            return step(name, next, deployment, view)
        }
    }

    private func step(
        _ name: String, _ next: ProjectRecord?, _ deployment: Deployment, _ view: ClusterView
    ) -> Step {
        Step(
            project: name, record: next, revision: view.projectRevisions[name] ?? 0,
            needsLog: view.projects[name]?.phase == .deploying && next?.phase == .rollingBack,
            preparations: deployment.preparations, operations: deployment.operations,
            conditions: deployment.conditions)
    }

    /// Tells those who wait for a project why the store refuses its next step; a deployer can read no
    /// other record. Nil if they know. The next step that is stored takes it back.
    package static func report(refusal: String, of project: String, _ view: ClusterView)
        -> TxnRequest?
    {
        guard var next = view.projects[project], next.isActive, next.unhealthy != refusal else {
            return nil
        }
        next.unhealthy = refusal
        return ProjectKeys(project: project).report(next, after: view)
    }
}
