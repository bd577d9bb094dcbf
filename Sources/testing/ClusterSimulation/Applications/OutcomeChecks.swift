import Base
import ClusterModel
import NetworkModel
import Problems
import Projects
import Simulation
import UpdateSimulation
import Volumes
import Wire

/// Compares what the cluster says with what works on its machines, and requires an end of everything.
final class OutcomeChecks {
    private unowned let trial: ApplicationTrial
    private var working: [Role] = []
    /// The images that have ever worked.
    private var proven: Set<Build> = []
    private var lastWorked: [Role: Moment] = [:]
    /// When the deployment and the rollouts that are under way began.
    private var deployment: (id: UInt64, start: Moment)?
    private var rollouts: [RolloutKind: Moment] = [:]
    private var addresses: [String: String] = [:]
    private var networkRevision: Int64 = 0
    /// The reasons with which rollouts have halted, and which the operator has accepted.
    private var halts: [RolloutKind: Set<String>] = [:]
    /// The services that could not judge a rollout, because the operator had stopped them.
    private var unjudged: [RolloutKind: Set<Role>] = [:]
    private var switches = SwitchChecks()

    private var world: World { trial.world }
    private var project: ProjectRecord? { trial.view.projects[DrawnProject.name] }

    init(_ trial: ApplicationTrial) { self.trial = trial }

    func works(_ role: Role) -> Bool { working.contains(role) }

    func tick() {
        working = []
        for host in trial.hosts {
            for copy in host.copies where copy.works {
                working.append(copy.role)
                proven.insert(copy.container.build)
            }
        }
        let stopped = trial.project.servers.filter(trial.isStopped)
        for role in working + stopped { lastWorked[role] = world.now }
        for kind in RolloutKind.allCases where rollouts[kind] != nil {
            unjudged[kind, default: []].formUnion(
                stopped + (stopped.contains(.db) && trial.project.webNeedsDatabase ? [.web] : []))
        }
        for breakage in trial.updates.breakages { checkJudged(breakage) }
        if world.clock % Limits.healthPoll == 0 { trial.project.servers.forEach(checkHealth) }
    }

    func storeChanged() {
        followDeployment()
        follow(.release)
        follow(.config)
        switches.storeChanged(trial)
        if exchange(&networkRevision, with: trial.view.networkRevision) != networkRevision {
            checkAddresses()
        }
    }

    func didRestore() { (deployment, rollouts) = (nil, [:]) }

    // MARK: Complete and healthy

    /// How long the service has not worked while nothing kept the cluster from seeing that.
    private func outage(of role: Role) -> Instant.Span {
        min(trial.calm, world.now.since(lastWorked[role] ?? world.now))
    }

    private func checkSuccess(of operation: String, since start: Moment, only: Role? = nil) {
        for role in only.map({ [$0] }) ?? trial.project.servers
        where outage(of: role) > Limits.evident && lastWorked[role]! >= start {
            world.fail("\(operation) is complete, and '\(role)' no longer works")
        }
    }

    private func followDeployment() {
        guard let project else { return }
        checkPeers(project)
        if project.isActive, deployment?.id != project.id { deployment = (project.id, world.now) }
        guard !project.isActive, let start = deployment.take()?.start else { return }
        world.count(project.phase == .deployed ? \.deployments : \.rollbacks)
        guard trial.user.isFileDeployed, project.unhealthy.isEmpty else { return }
        checkSuccess(of: "the deployment", since: start, only: trial.user.switched)
        for role in trial.project.roles where trial.project.current[role]?.defect != nil {
            world.fail("the deployment is complete with a bad image of '\(role)'")
        }
    }

    /// The second member is updated only when the first has run with its new file.
    private func checkPeers(_ project: ProjectRecord) {
        let updated = project.services.filter {
            !$0.peers.isEmpty && $0.change == .update && $0.step == .applied && !$0.wasFailing
        }
        guard project.phase == .deploying, updated.count > 1 else { return }
        let hasRun = updated.contains { service in
            let text = trial.view.projectUnits[service.unit]?.wanted?.text ?? ""
            return proven.contains(trial.container(text, of: service.unit).build)
        }
        if !hasRun { world.fail("the members of a cluster are updated at the same time") }
    }

    private func follow(_ kind: RolloutKind) {
        guard let rollout = trial.view[kind] else { return }
        // An operator who resumes a halted rollout accepts the problems that there are.
        if rollout.phase == .halted { halts[kind, default: []].insert(rollout.halt) }
        if !rollout.hasEnded, rollouts[kind] == nil || rollout.phase == .halted {
            rollouts[kind] = world.now
        }
        guard rollout.hasEnded, let start = rollouts.removeValue(forKey: kind) else { return }
        world.count(rollout.rollingBack ? \.rollbacks : \.rollouts)
        if !rollout.rollingBack { checkSuccess(of: "the rollout of the \(kind)", since: start) }
    }

    /// A restore makes the cluster forget which machines a rollout has changed. A service that the
    /// other change has broken judges nothing once the operator has accepted that.
    private func checkJudged(_ breakage: SimulatedUpdates.Breakage) {
        guard rollouts[breakage.change] == nil, world.store.cluster == 0,
            trial.hosts.allSatisfy({ $0.has(breakage.change) })
        else { return }
        let unit = "unit '\(DrawnProject.name):\(breakage.victim)"
        let isAccepted =
            trial.updates.breakages.count { $0.victim == breakage.victim } > 1
            && halts[breakage.change]?.contains { $0.contains(unit) } == true
        guard !isAccepted, unjudged[breakage.change]?.contains(breakage.victim) != true else {
            return
        }
        world.fail("all machines keep the \(breakage.change) that breaks '\(breakage.victim)'")
    }

    private func checkHealth(of role: Role) {
        guard outage(of: role) > Limits.evident else { return }
        let (problems, transitions) = trial.surveyedView.assessment(at: world.wall)
        let listed =
            problems.filter { !$0.kind.isDataLoss }
            + (outage(of: role) > Limits.plannedOutage ? [] : transitions)
        guard
            !listed.contains(where: {
                [.unit, .service, .volume].contains($0.subject.kind) && $0.kind != .replicasTogether
            })
        else { return }
        world.fail("the application is called healthy, and '\(role)' does not work")
    }

    private func checkAddresses() {
        for (id, record) in trial.view.network.services.sorted(by: { $0.key < $1.key })
        where !record.address.isEmpty {
            if let old = addresses.updateValue(record.address, forKey: id.description),
                old != record.address
            {
                world.fail("the address of '\(id)' changes from \(old) to \(record.address)")
            }
        }
        if Set(addresses.values).count < addresses.count {
            world.fail("two services have one address")
        }
    }

    // MARK: An end or a reason

    /// What has neither ended nor stopped with a reason; nil if there is nothing.
    var divergence: String? {
        guard let project, !project.isActive else { return "the deployment does not end" }
        if project.phase == .rolledBack, project.cause.isEmpty { return "a rollback has no reason" }
        if world.database.hasUnreportedLoss(in: trial.view) {
            return "lost writes are not a problem"
        }
        let active = RolloutKind.allCases.compactMap(trial.view.active)
        if active.contains(where: {
            $0.phase == .halted && !$0.halt.isEmpty && !trial.user.willResume($0)
        }) {
            return nil
        }
        if let rollout = active.first { return "a rollout does not end: \(rollout.waiting)" }
        if let open = trial.view.volumeTransfers.operations.first(where: {
            !$0.isOver && $0.kind != .replicate
        }) {
            return "a volume is still \(open.activity)"
        }
        return trial.hosts.lazy.compactMap(divergence).first ?? trial.runs.divergence
            ?? trial.project.roles.lazy.compactMap(divergence).first
            ?? (trial.view.ingress.domains[DrawnProject.domain] == nil
                ? "the domain is not served" : nil)
    }

    private func divergence(of host: ApplicationHost) -> String? {
        let name = host.node.name
        guard host.isInTouch, trial.view.marks[name] == nil else { return "\(name) is not back" }
        if let lock = trial.view.rebootLocks[name],
            lock.reason.isEmpty || trial.calm < Limits.plannedOutage
        {
            return "\(name) does not finish its reboot: \(host.updater.activity)"
        }
        let isRefused = trial.view.releaseRollout?.rollingBack == true || world.store.cluster > 0
        return trial.updates.offered == 2 && !host.has(.release) && !isRefused
            ? "\(name) does not take the release of its source: \(host.updater.activity)" : nil
    }

    private func hasListedCrashLoop(_ role: Role) -> Bool {
        trial.view.locations.keys.contains {
            $0.hasPrefix("\(DrawnProject.name):\(role)") && trial.view.openCrashLoop(of: $0) != nil
        }
    }

    private func divergence(of role: Role) -> String? {
        let copies = trial.hosts.flatMap(\.copies).filter { $0.role == role }
        guard !role.ends else {
            return copies.isEmpty || trial.bug == .forgottenEnds ? nil : "'\(role)' does not end"
        }
        guard !trial.staysStopped(role) else { return nil }
        // `checkJudged` limits where a bad change may stay, and `checkHealth` requires the reason.
        let needed: [Role] = role == .web && trial.project.webNeedsDatabase ? [.web, .db] : [role]
        if trial.hosts.contains(where: { host in needed.contains { host.defect(of: $0) != nil } }),
            works(role) || outage(of: role) > Limits.plannedOutage || hasListedCrashLoop(role)
        {
            return nil
        }
        guard works(role) else { return "'\(role)' does not work" }
        guard addresses.keys.contains(where: { $0.contains(role.rawValue) }) else {
            return "'\(role)' has no address"
        }
        // What was started after the backup keeps running until an operator destroys it.
        guard trial.user.isFileDeployed, world.store.cluster == 0 else {
            return copies.count > 1 && trial.project.isSingleton(role)
                ? "'\(role)' runs twice" : nil
        }
        if role == .web, let crowding = SpreadChecks.divergence(trial) { return crowding }
        let wanted = role == .web ? trial.project.webReplicas : 1
        return copies.count == wanted
            && copies.allSatisfy { $0.works && $0.container.build == trial.project.current[role] }
            ? nil : "'\(role)' does not run as its file says"
    }
}
