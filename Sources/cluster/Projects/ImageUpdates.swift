package import Base
package import ClusterModel
internal import Plans
internal import Records
internal import UnitFiles
package import Wire

/// Follows the tags of one project's services, and deploys the new images of those with `auto_update`.
///
/// All progress is in `ProjectRecord.tags`, so any leader can go on. The deployment is a
/// `DeploymentPlan` of the stored units in which only `Image=` differs.
package struct ImageUpdates {
    private let project: String
    private let view: ClusterView
    private let stored: ProjectRecord
    private let images: ProjectImages
    /// It counts from 1970.
    private let time: Instant
    private var services: [FollowedService]

    /// Those of the projects that are not being changed, by name. `time` counts from 1970.
    package static func all(_ view: ClusterView, at time: Instant) -> [ImageUpdates] {
        view.projects.filter { [.deployed, .rolledBack].contains($1.phase) }
            .sorted { $0.key < $1.key }.map { ImageUpdates($0, $1, view, at: time) }
    }

    private init(_ project: String, _ record: ProjectRecord, _ view: ClusterView, at time: Instant)
    {
        let images = ProjectImages(of: project, view)
        (self.project, self.view, stored, self.images, self.time) = (
            project, view, record, images, time
        )
        services = record.services.sorted { $0.name < $1.name }.compactMap {
            FollowedService($0, of: project, images, view, at: time)
        }
    }

    // MARK: Asking

    /// What is due to be asked, once for each service.
    package var queries: [TagQuery] { services.compactMap(\.query) }

    /// The machines to ask, in order.
    package func machines(for query: TagQuery) -> [String] {
        let members = (view.store?.members ?? []).map {
            view.machines.machine(ofMember: $0.name, at: $0.peerAddress)
        }
        return images.machines(
            toPull: ProjectImages.Pull(reference: query.image, policy: .always),
            for: services.filter { $0.query == query }.map(\.service.name), members: Set(members))
    }

    package mutating func record(_ answer: TagAnswer, to query: TagQuery) {
        for index in services.indices where services[index].query == query {
            services[index].record(answer)
        }
    }

    // MARK: Deciding

    package struct Step {
        package let transaction: TxnRequest
        /// It begins a deployment.
        package let isDeployment: Bool
    }

    /// Nil if there is nothing to write. `id` is random.
    package mutating func step(hasBackupTarget: Bool, id: UInt64) -> Step? {
        let candidates = services.indices.filter { services[$0].tag.isDeployable }
        let mayDeploy = !candidates.isEmpty && isTime
        if !candidates.isEmpty {
            let backups = UpdateBackups(of: stored, view, hasTarget: hasBackupTarget, at: time)
            backups.advance(&services, at: candidates, mayRequest: mayDeploy)
        }
        if mayDeploy, case let ready = ready, !ready.isEmpty {
            do { return try deployment(of: ready, id: id) } catch {
                for index in services.indices where ready.contains(services[index].service.name) {
                    services[index].tag.reject(services[index].tag.newest, error.message)
                }
            }
        }
        guard tags != stored.tags else { return nil }
        var next = stored
        next.tags = tags
        return Step(
            transaction: ProjectKeys(project: project).report(next, after: view),
            isDeployment: false)
    }

    private var tags: [FollowedTag] {
        services.map(\.tag).filter { $0.isAutomatic || $0.checked != 0 }
    }

    /// A stopped service is not ready either.
    private var isTime: Bool {
        guard view.patches.isWindowOpen(at: time.wholeSeconds),
            RolloutKind.allCases.allSatisfy({ view.active($0)?.isPlanning != false }),
            !view.projects.values.contains(where: { $0.isActive && !$0.autoUpdated.isEmpty }),
            !services.contains(where: { $0.tag.isAutomatic && $0.query != nil })
        else { return false }
        let judge = ServiceJudge(view, isLeader: true)
        return stored.services.allSatisfy { judge.status(of: $0).isReady }
    }

    /// The new images go out together, as after a pull. Services that share one all get it, or none.
    private var ready: [String] {
        let candidates = services.filter(\.tag.isDeployable)
        guard !candidates.contains(where: \.awaitsBackup) else { return [] }
        let held = services.map(\.tag).filter {
            $0.isAutomatic && (!$0.isDeployable || !$0.backupFailure.isEmpty)
        }.map(\.newest)
        return candidates.filter { !held.contains($0.tag.newest) }.map(\.service.name)
    }

    private func deployment(of names: [String], id: UInt64) throws(PlanRefusal) -> Step {
        var request = DeploymentRequest(
            project,
            DeploymentHistory(of: project, view).units(of: stored.services).units.compactMap {
                requested($0, isUpdated: names.contains($0.service?.name ?? ""))
            })
        (request.autoUpdated, request.origin.verb) = (names, .autoUpdate)
        var current = view
        current.projects[project]?.tags = tags
        let plan = try DeploymentPlan(request, current, id: id, at: time)
        // If there are several, the next plan leaves out what the first has written.
        guard var transaction = GuardedWrite.transactions(plan.writes).first else {
            throw .failed("its unit does not name the deployed image")
        }
        transaction.compare += nothingElseHasBegun
        return Step(transaction: transaction, isDeployment: true)
    }

    private func requested(_ unit: DeployedUnit, isUpdated: Bool) -> DeploymentRequest.Service? {
        var unit = unit
        if isUpdated, let tag = tags.first(where: { $0.service == unit.service?.name }) {
            unit.state?.text.replace("\nImage=\(tag.deployed)\n", with: "\nImage=\(tag.newest)\n")
        }
        return DeploymentRequest.Service(unit, ProjectKeys(project: project))
    }

    /// The view may lag behind the start of a rollout, or of another project's update.
    private var nothingElseHasBegun: [Compare] {
        let projects = Compare(
            result: .less, target: .mod, key: SystemKeys.projects,
            rangeEnd: SystemKeys.end(of: SystemKeys.projects),
            number: (view.projectRevisions.values.max() ?? 0) + 1)
        return [projects]
            + RolloutKind.allCases.map {
                Compare(target: .mod, key: $0.key, number: view.rolloutRevisions[$0] ?? 0)
            }
    }
}

extension Instant {
    var wholeSeconds: UInt64 { nanoseconds / 1_000_000_000 }
}
