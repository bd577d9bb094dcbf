import Base
import ClusterModel
import Membership
import Plans
import Projects
import Records
import RolloutEngine
import Simulation
import UpdateSimulation
import VolumeControl
import Volumes
import Wire

/// What is done to the project and its machines. The case names are values of `--without`.
enum OperatorAction: CaseIterable {
    /// `compose up` with new images, of which some are bad; with other replicas; naming the one-off.
    case deploy, scale, rerun
    case drain, reboot
    /// The database's volume moves, or its standby copy replaces a machine that is off.
    case move, promote
    /// A rollout of the new release or cloud-config, and that release at the machines' source.
    case release, config, source
    case pause
    /// The images that are marked as unused become old enough to be collected.
    case collect
    /// These verbs of `compose`, for one service. What is stopped is started again later.
    case run, stop, restart
    /// The tag of the database's image moves, and half of the time it is pulled.
    case pull
    /// `compose rollback` to any version of the history, after which the file is that version's.
    case rollBack
}

/// Gives orders through the plans that the commands use, without waiting for earlier ones to end.
final class ApplicationOperator {
    private unowned let trial: ApplicationTrial
    private var generator: SeededGenerator
    /// The ID of the last deployment of the whole file.
    private var deployment: UInt64?
    /// The service that the last change has stopped, started or restarted; nil after an `up`.
    private(set) var switched: Role?
    private var rolledOut: Set<RolloutKind> = []
    private var resumedHalts = 0

    private var world: World { trial.world }

    init(_ trial: ApplicationTrial) {
        self.trial = trial
        generator = SeededGenerator(seed: trial.generator.next(), name: "operator")
    }

    /// Whether the cluster says that it runs the file as it is now.
    var isFileDeployed: Bool {
        trial.view.projects[DrawnProject.name].map { $0.id == deployment && $0.phase == .deployed }
            == true
    }

    /// An automatic update deploys the file too, if that was deployed.
    func adopt(_ id: UInt64, after previous: ProjectRecord?) {
        let wasDeployed = previous?.id == deployment && previous?.phase == .deployed
        (deployment, switched) = (wasDeployed ? id : nil, nil)
    }

    func begin() {
        world.commit(trial.hosts.flatMap(\.registration))
        deployFirst()
    }

    /// Faults and other orders begin when the project works.
    private func deployFirst() {
        world.after(.seconds(1)) { [unowned self] in
            if deployment == nil, trial.calm > .zero { up() }
            guard isFileDeployed else { return deployFirst() }
            world.faultInjector.start()
            scheduleAction()
        }
    }

    private func scheduleAction() {
        world.after(generator.around(world.scenario.think)) { [unowned self] in
            if world.store.unavailableSince == nil {
                resume()
                destroyNamedUnits()
                if !world.isHealed,
                    let action = world.scenario.actions.randomElement(using: &generator)
                {
                    perform(action, on: generator.pick(world.nodes))
                }
            }
            scheduleAction()
        }
    }

    private func perform(_ action: OperatorAction, on node: Node) {
        world.count(\.userActions)
        world.handoverFaults?.takeBackup()
        world.note("user: \(action) (\(node.name))")
        switch action {
        case .deploy, .scale, .rerun: deploy(action)
        case .drain:
            let mark = MachineMark(cordoned: true, draining: true)
            world.commit([.put(SystemKeys.machineMarks + node.name.utf8, mark.encoded)])
        case .reboot: trial.host(node).updater.requestReboot()
        case .move: world.database.submit(try? volume?.move(to: node.name))
        case .promote: promote()
        case .release: rollOut(.release, from: node)
        case .config: rollOut(.config, from: node)
        case .source: trial.updates.offered = 2
        case .pause: control(.pause, generator.pick(RolloutKind.allCases))
        case .collect: ageImages()
        case .run:
            trial.runs.begin(
                trial.project.roles.contains(.db) && !generator.once(in: 4) ? .db : .web)
        case .stop: perform(.stop, of: generator.pick(trial.project.servers))
        case .restart: perform(.restart, of: generator.pick(trial.project.servers))
        case .rollBack: rollBack()
        case .pull:
            if let updates = trial.autoUpdates {
                updates.moveTag()
            } else {
                trial.registry.moveTag()
            }
            if generator.coin() { trial.registry.pull() }
        }
    }

    /// Ends some drains, stops and pauses. A halted rollout gets one more try after the faults.
    private func resume() {
        for name in trial.view.marks.keys.sorted() where world.isHealed || generator.once(in: 3) {
            if name == trial.retirements?.current?.machine, !world.isHealed { continue }
            world.note("user: uncordon \(name)")
            world.commit([.delete(SystemKeys.machineMarks + name.utf8)])
        }
        for role in trial.project.servers
        where trial.isStopped(role)
            && (world.isHealed ? !trial.staysStopped(role) : generator.once(in: 3))
        {
            perform(.start, of: role)
        }
        for kind in RolloutKind.allCases {
            guard let rollout = trial.view.active(kind), willResume(rollout) else { continue }
            if rollout.phase == .halted, world.isHealed { resumedHalts += 1 }
            control(.resume(skipping: []), kind)
        }
    }

    /// Follows the advice of a rollout that a unit without a record blocks.
    private func destroyNamedUnits() {
        guard let advice = trial.view.activeRollout?.waiting, world.store.cluster > 0 else {
            return
        }
        for unit in trial.view.locations.keys.sorted()
        where advice.contains("martlet unit destroy \(unit)") {
            world.note("user: destroy \(unit)")
            world.commit(
                trial.view.removals(ofUnassigned: world.unitName(unit)).map { .put($0, $1) })
        }
    }

    func willResume(_ rollout: ReleaseRollout) -> Bool {
        rollout.phase == .paused || rollout.phase == .halted && resumedHalts == 0
    }

    // MARK: The project

    private func deploy(_ action: OperatorAction) {
        // Each order to run something that ends has an image of its own, except for `rerun`.
        for role in trial.project.roles
        where trial.project.current[role]?.defect != nil || role.ends && !isFileDeployed {
            trial.project.rebuild(role)
        }
        if action == .scale { trial.project.webReplicas = generator.draw(1...3) }
        for role in trial.project.roles where action == .deploy && generator.once(in: 3) {
            let defect: Defect = role.hasCheck && generator.coin() ? .failsItsCheck : .exitsAtOnce
            trial.project.rebuild(
                role, defect: role != .seed && generator.once(in: 6) ? defect : nil)
        }
        up(naming: action == .rerun ? trial.project.current[.seed] : nil)
    }

    private func perform(_ action: ServiceSwitch.Action, of role: Role) {
        guard
            let plan = try? ServiceSwitch(
                action, [role.rawValue], of: DrawnProject.name, trial.view, id: generator.next(),
                at: world.wall), !plan.writes.isEmpty
        else { return }
        world.note("user: \(action) '\(role)'")
        (deployment, switched) = (isFileDeployed ? plan.record.id : nil, role)
        world.commit(plan.writes.compactMap(\.operation))
    }

    private func rollBack() {
        let history = DeploymentHistory(of: DrawnProject.name, trial.view)
        guard !trial.view.machines.isEmpty,
            let version = history.entries.randomElement(using: &generator)?.version,
            let key = try? Rollback.target(version, in: history).unitsKey
        else { return }
        let units = DeploymentHistory.joined(world.store.range(key))
        guard
            let rollback = try? Rollback(
                to: version, in: history, units: units, secrets: nil, by: "user",
                id: generator.next(),
                at: world.wall)
        else { return }
        world.note("user: roll back to version \(version)")
        for entry in rollback.plan.entries {
            guard let wanted = entry.wanted else { continue }
            let build = trial.container(wanted.text, of: entry.service.unit).build
            trial.project.current[build.role] = build
            if world.store.cluster == 0, build.role != .db,
                trial.view.pushedImages.images[build.key] == nil
            {
                world.fail("the image of '\(build.role)' in version \(version) was collected")
            }
        }
        let web = rollback.target.services.first { $0.name == Role.web.rawValue }
        trial.project.webReplicas = web.map { Int($0.replicas) } ?? trial.project.webReplicas
        (deployment, switched) = (rollback.plan.record.id, nil)
        if !rollback.writes.isEmpty { trial.registry.didRollBack() }
        world.commit(rollback.writes.compactMap(\.operation))
    }

    private func up(naming named: Build? = nil) {
        guard !trial.view.machines.isEmpty else {
            deployment = nil
            return
        }
        trial.registry.resolve()
        let builds = trial.project.roles.compactMap { trial.project.current[$0] }
        world.note(
            "user: up "
                + builds.map { "\($0.role) \($0.number)\($0.defect.map { " (\($0))" } ?? "")" }
                .joined(separator: ", "))
        push(builds.filter { $0.role != .db })
        var request = trial.project.request(with: trial.bug)
        if let named {
            request.named = [named.role.rawValue]
            request.select(request.named)
        }
        let wasDeployed = isFileDeployed
        (deployment, switched) = (nil, nil)
        guard
            let plan = try? DeploymentPlan(
                request, trial.view, id: generator.next(), at: world.wall)
        else { return }
        if let named { trial.starts.allowRerun(of: named) }
        if named == nil || wasDeployed { deployment = plan.record.id }
        world.commit(plan.writes.compactMap(\.operation))
    }

    /// The members keep all blobs.
    func push(_ builds: [Build]) {
        let inventory = BlobInventory(blobs: trial.project.builds.flatMap(\.blob)).encoded
        let images = builds.map { build -> Wire::Operation in
            let platform = ImagePlatform(manifest: ImageBlob(sha256: build.blob, size: 1))
            return .put(build.key.key, PushedImage(platforms: [platform], isBuild: true).encoded)
        }
        world.commit(
            images + trial.members.map { .put(BlobHolder($0.name, isWorker: false).key, inventory) }
        )
    }

    private func ageImages() {
        for build in trial.project.builds {
            guard var image = trial.view.pushedImages.images[build.key], image.unusedSince != 0
            else { continue }
            image.unusedSince = 1
            world.commit([.put(build.key.key, image.encoded)])
        }
    }

    // MARK: The volume

    private var volume: VolumeRequest? {
        try? VolumeRequest(
            DrawnProject.volume, namespace: DrawnProject.name, machine: nil, in: trial.view)
    }

    /// The command warns that the machine must be off, and not only cut off.
    private func promote() {
        guard let volume, !world.node(volume.group.machine).hasPower else { return }
        world.database.submit(try? volume.promote(from: nil).0)
    }

    // MARK: Rollouts

    private func rollOut(_ kind: RolloutKind, from node: Node) {
        guard !rolledOut.contains(kind), node.isConnected else { return }
        var (options, release) = (RolloutPlan.Options(), RolloutPlan.Release(version: "2"))
        (options.soak, release.content) = (Limits.soak, "2")
        let config = ConfigChange(jobSeconds: 5, confirmationSeconds: 30, selector: "all")
        let plan = RolloutPlan(
            kind == .release
                ? .release(release) : .config(config, machines: world.nodes.map(\.name)),
            options, trial.surveyedView, at: world.wall)
        guard let rollout = try? plan.rollout(at: world.wall) else {
            return world.note("user: the rollout is refused: \(plan.blockers)")
        }
        if kind == .release { trial.host(node).updater.receive(release: 2) }
        rolledOut.insert(kind)
        world.commit(rollout.writes(in: trial.view))
    }

    private func control(_ control: RolloutControl, _ kind: RolloutKind) {
        guard let rollout = try? control.apply(to: kind, in: trial.view, at: world.wall) else {
            return
        }
        world.note("user: \(control.verb) the rollout of the \(kind)")
        world.commit(rollout.writes(in: trial.view))
    }
}
