import Base
import ClusterModel
import ServiceRegistration
import Simulation
import UnitFiles
import UpdateSimulation
import Wire

/// A machine's containers, with its discovery, its provisioning and its updater.
final class ApplicationHost {
    /// A container that has a process.
    struct Copy {
        let unit: String
        let container: Container
        let defect: Defect?
        let readyAt: Moment
        var condition = ServiceCondition.starting

        var role: Role { container.build.role }
        var works: Bool { condition == .healthy }
    }

    unowned let node: Node
    private unowned let trial: ApplicationTrial
    private(set) lazy var updater = SimulatedUpdater(node.name, in: trial.updates)
    private(set) var copies: [Copy] = []
    private var config = SimulatedProvisioning()
    private var discovery: (process: Process, records: SimulatedOwnRecords)?

    private var world: World { node.world }

    init(_ node: Node, _ trial: ApplicationTrial) {
        (self.node, self.trial) = (node, trial)
        (node.record.runsRollouts, node.record.runsProjects) = (true, true)
        node.record.dividesWrites = true
        (node.record.hasNetwork, node.record.keepsImages) = (true, true)
        node.record.takesContainerCalls = true
    }

    var hasStore: Bool { node.isConnected && world.store.unavailableSince == nil }

    /// Its scheduler is registered, and nothing delays its orders or its reports.
    var isInTouch: Bool {
        hasStore && node.reaches(node) && node.lag == .zero && !node.hasBusErrors
            && trial.view.machines[node.name]?.boot == node.record.boot
    }

    /// Whether it has the new release, or the new cloud-config.
    func has(_ change: RolloutKind) -> Bool {
        (change == .release ? updater.release : config.generation) == 2
    }

    /// What its release or its cloud-config does to the service.
    func defect(of role: Role) -> Defect? {
        trial.updates.breakages.first { $0.victim == role && has($0.change) }?.defect
    }

    func tick() {
        for index in copies.indices { check(index) }
        if copies.contains(where: { $0.role == .db }) { world.database.write(on: node) }
        let request = world.store[ChangeRequest.key(of: node.name)].flatMap(ChangeRequest.init)
        config.tick(request, hasStore: hasStore, at: world.clock).forEach(perform)
        if node.hasPower { updater.tick(isAwake: world.clock % Limits.updaterPoll == 0) }
    }

    // MARK: Power and provisioning

    func powerOn() {
        let process = Process(node)
        discovery = (process, SimulatedOwnRecords(process))
        discovery?.records.begin()
        updater.tick(isAwake: false)
    }

    func stopDiscovery() { discovery.take()?.process.end() }

    func powerOff() {
        stopDiscovery()
        _ = config.powerOff()
        updater.powerOff(for: .zero)
        trial.starts.didPowerOff(node)
    }

    func reboot() {
        guard node.hasPower else { return }
        node.powerOff()
        world.after(trial.generator.around(Limits.reboot)) { [node] in node.powerOn() }
    }

    /// The records with which a machine has joined.
    var registration: [Wire::Operation] {
        let key = Base64.encode([UInt8](repeating: UInt8(node.number), count: 32))
        let network = NetworkStatus(wantsNetwork: true, publicKey: key)
        return [
            .put(SystemKeys.networkStatuses + node.name.utf8, network.encoded),
            .put(
                SystemKeys.ingressStatuses + node.name.utf8, IngressStatus(isServing: true).encoded),
            .put(SystemKeys.provisioning + node.name.utf8, Array(#"{"generation":1}"#.utf8)),
        ]
    }

    private func perform(_ event: SimulatedProvisioning.Event) {
        switch event {
        case .report(let report):
            world.commit([.put(SystemKeys.changeReports + node.name.utf8, report.encoded)])
        case .accepted: break
        case .reboot: reboot()
        case .changed:
            world.note("\(node.name): has cloud-config \(config.generation)")
            let victim = trial.updates.breakages.first { $0.change == .config }?.victim
            for copy in copies where copy.role == victim { node.systemd.crash(copy.unit) }
        }
    }

    // MARK: Containers

    /// Starts a process. Returns when and how it exits, unless it keeps running.
    func run(_ container: Container, as unit: String) -> (after: Instant.Span, fails: Bool)? {
        let (role, build) = (container.build.role, container.build)
        trial.starts.willRun(build, as: unit, on: self)
        let startup = role.hasCheck ? trial.generator.around(.seconds(2)) : Limits.containerWatch
        let defect = build.defect ?? defect(of: role)
        copies.append(
            Copy(unit: unit, container: container, defect: defect, readyAt: world.now + startup))
        if role == .db { world.database.open(on: node) }
        publish(copies[copies.count - 1], isRunning: true)
        if role == .seed, trial.bug == .forgottenEnds {
            trial.starts.didEnd(build, as: unit, on: node)
            return nil
        }
        switch defect {
        case .exitsAtOnce: return (.milliseconds(300), true)
        case .exitsLater: return (Limits.shortRun, true)
        case .failsItsCheck, nil:
            return role.ends ? (trial.generator.around(.seconds(3)), false) : nil
        }
    }

    /// The unit has no process any more, if it had one.
    func remove(_ unit: String) {
        guard let index = copies.firstIndex(where: { $0.unit == unit }) else { return }
        publish(copies.remove(at: index), isRunning: false)
    }

    func passesChecks(_ unit: String) -> Bool {
        copies.contains { $0.unit == unit && $0.condition == .healthy }
    }

    private func check(_ index: Int) {
        let copy = copies[index]
        let lacksDatabase =
            copy.role == .web && trial.project.webNeedsDatabase && !trial.outcomes.works(.db)
        let isBroken = copy.role.hasCheck && copy.defect != nil && copy.defect != .exitsLater
        let passes = world.now >= copy.readyAt && !isBroken && !lacksDatabase
        guard passes != (copy.condition == .healthy) else { return }
        copies[index].condition = passes ? .healthy : .failing
        publish(copies[index], isRunning: true)
        node.daemon?.agent.reportHealth(of: copy.unit)
    }

    private func publish(_ copy: Copy, isRunning: Bool) {
        for service in copy.container.services {
            var instance = Instance(
                service: service.name, machine: node.name, unit: copy.unit,
                address: node.record.address, port: UInt32(service.port))
            instance.condition = copy.role.hasCheck ? copy.condition : .healthy
            instance.since = world.wall.nanoseconds
            let id = "\(service.name)/\(node.name)/\(copy.unit)/\(service.port)"
            discovery?.records.set(
                SystemKeys.services + id.utf8, isRunning ? instance.encoded : nil)
        }
    }
}
