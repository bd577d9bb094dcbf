package import Base
package import ClusterModel
internal import Plans
internal import Records
internal import UnitFiles
package import Wire

/// Takes the running services of a project into a confinement or out of it, as a deployment.
///
/// A client stores `record`. The leading scheduler performs `steps`, which restart the services and
/// then end the change. If that deployment is rolled back, so is the confinement.
package struct ConfinementRollout {
    /// What root can read for a plan, besides `RecordKind.scheduling`.
    package static let kinds = ConfinementPlan.kinds + RecordKind.progress + [.services, .health]

    /// Nil deletes it.
    package private(set) var record: Confinement?
    /// What happens to the containers, for the question: "restart …".
    package private(set) var effect = "restart all of its containers at once"

    /// `wanted` is nil to end the confinement, and `id` is random.
    package init(
        of project: String, to wanted: Confinement?, _ view: ClusterView, by user: String,
        id: UInt64
    ) {
        record = wanted
        let old = view.confinements[project]
        guard (old == nil) != (wanted == nil), view.projects[project]?.isActive == false else {
            return
        }
        // One that is down loses nothing by a restart, and must not fail the others' deployment.
        let judge = ServiceJudge(view)
        let serving = ConfinementRollout.running(in: project, view).filter {
            judge.status(of: $0.service).healthy > 0
        }
        guard !serving.isEmpty else { return }
        if let machine = view.machines.filter({ !$1.rollsOutConfinement }).keys.min() {
            effect += ", because machine '\(machine)' runs an earlier release"
            return
        }
        record = wanted ?? old
        record?.change = ConfinementChange(
            isLeaving: wanted == nil, earlier: serving.map(\.version), id: id, user: user)
        let services = Set((view.projects[project]?.services ?? []).map(\.unit))
        let hasOthers = ConfinedProjects(view).units(of: project).contains {
            $1.target == .launched && !services.contains($0)
        }
        effect =
            "restart its services as a deployment does"
            + (hasOthers ? ", and its other units at once" : "")
    }

    /// The services that `martlet compose restart` would restart.
    private static func running(in project: String, _ view: ClusterView)
        -> [(service: ProjectService, version: UnitVersion)]
    {
        (view.projects[project]?.services ?? []).compactMap { service in
            guard let name = ProjectKeys(project: project).unit(of: service),
                let desired = view.desiredStates[service.unit], desired.target == .launched,
                view.jobState(of: service.unit) == nil
            else { return nil }
            let spec = UnitSpec(desired.text, of: name)
            guard !spec.isJob, !name.isTemplate || desired.instanceCount(spec) ?? 0 > 0 else {
                return nil
            }
            let version = UnitReport.version(desired.hash, desired.restarts)
            return (service, UnitVersion(unit: service.unit, version: version))
        }
    }

    // MARK: The leader

    /// The next write for each project whose confinement is changing. `time` counts from 1970.
    package static func steps(_ view: ClusterView, at time: Instant) -> [(
        project: String, transaction: TxnRequest
    )] {
        let changing = view.confinements.filter {
            $1.change != nil && view.projects[$0]?.isActive != true
        }
        return changing.sorted { $0.key < $1.key }.map { project, confinement in
            var step =
                restart(project, confinement, view, at: time) ?? end(project, confinement, view)
            step.compare.append(
                Compare(
                    target: .value, key: Confinement.key(of: project), value: confinement.encoded))
            return (project, step)
        }
    }

    /// Nil if no service is left to restart. Some are left after a deployment that has replaced the
    /// change's own, and if they do not all fit into one.
    private static func restart(
        _ project: String, _ confinement: Confinement, _ view: ClusterView, at time: Instant
    ) -> TxnRequest? {
        guard let change = confinement.change, let record = view.projects[project],
            !change.hasFailed(in: record)
        else { return nil }
        var names = running(in: project, view).filter { change.earlier.contains($0.version) }
            .map(\.service.name)
        while !names.isEmpty {
            let plan = try? ServiceSwitch(
                .restart, names, of: project, view, by: change.user,
                id: change.id &+ record.version &+ 1, at: time)
            let requests = GuardedWrite.transactions(plan?.writes ?? [])
            if requests.count == 1 { return requests[0] }
            names.removeLast((names.count + 1) / 2)
        }
        return nil
    }

    private static func end(_ project: String, _ confinement: Confinement, _ view: ClusterView)
        -> TxnRequest
    {
        var next = confinement
        let change = next.change.take() ?? ConfinementChange()
        let hasFailed = view.projects[project].map(change.hasFailed) ?? false
        let key = Confinement.key(of: project)
        let isUnchanged = Compare(
            target: .mod, key: ProjectKeys(project: project).record,
            number: view.projectRevisions[project] ?? 0)
        return TxnRequest(
            compare: [isUnchanged],
            success: [change.isLeaving == hasFailed ? .put(key, next.encoded) : .delete(key)])
    }
}

extension ConfinementChange {
    /// Whether the leader has begun this deployment for the change.
    package func owns(_ record: ProjectRecord) -> Bool { record.id == id &+ record.version }

    fileprivate func hasFailed(in record: ProjectRecord) -> Bool {
        owns(record) && record.phase == .rolledBack
    }
}
