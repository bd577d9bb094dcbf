import Base
import ClusterModel
import Leading
import Simulation
import UnitFiles
import Wire

/// A run in which all of the leader's controllers work on one Compose project.
///
/// `ApplicationOperator` gives the orders. `ApplicationHost` and `SimulatedUpdates` are the rest of each
/// machine. `StartChecks` and `OutcomeChecks` judge by what runs on the machines and by `DrawnProject`.
final class ApplicationTrial {
    unowned let world: World
    let bug: ApplicationBug?
    var generator: SeededGenerator
    var project: DrawnProject
    /// What the store has at this moment.
    private(set) var view = ClusterView()
    private(set) var hosts: [ApplicationHost] = []
    private(set) lazy var user = ApplicationOperator(self)
    private(set) lazy var updates = SimulatedUpdates(self)
    private(set) lazy var registry = SimulatedRegistry(self)
    private(set) lazy var runs = SimulatedRuns(self)
    private(set) var retirements: SimulatedRetirements?
    private(set) var autoUpdates: SimulatedAutoUpdates?
    private(set) var largeProject: LargeProject?
    private(set) lazy var starts = StartChecks(self)
    private(set) lazy var outcomes = OutcomeChecks(self)
    /// When the store, the leader or any machine was last out of touch.
    private var lastDisturbance = Moment.zero
    private var hasQuorum = true
    private var containers: [String: Container] = [:]

    init(_ world: World, _ options: ClusterSimulation.Options) {
        (self.world, bug) = (world, options.applicationBug)
        generator = SeededGenerator(seed: options.seed, name: "cluster.application")
        var sharing = SeededGenerator(seed: options.seed, name: "cluster.sharing")
        project = DrawnProject(
            machines: world.nodes.count, sharesData: sharing.once(in: 5), &generator)
        if sharing.once(in: 3) { project.peers = [.cache, .clock] }
        view.volumes = []
        hosts = world.nodes.map { ApplicationHost($0, self) }
        retirements = SimulatedRetirements(self, options)
        largeProject = LargeProject(self, seed: options.seed)
        project.updatesItself = world.scenario.controllers.contains(.imageUpdates)
        if project.updatesItself { autoUpdates = SimulatedAutoUpdates(self, seed: options.seed) }
    }

    func makeDatabase() -> SimulatedDatabase {
        SimulatedDatabase(
            world, unit: "\(DrawnProject.name):db.service",
            volume: UnitVolume(.podman, DrawnProject.volume),
            promotesItself: project.promotesItself)
    }

    func begin() {
        world.note(project.text)
        autoUpdates?.begin()
        user.begin()
        tick()
    }

    func host(_ node: Node) -> ApplicationHost { hosts[node.number - 1] }
    func host(_ name: String) -> ApplicationHost { host(world.node(name)) }

    /// For so long, every machine could hear the leader and report to it.
    var calm: Instant.Span { world.now.since(lastDisturbance) }

    /// Whether the store says that the operator has stopped the service.
    func isStopped(_ role: Role) -> Bool {
        let service = view.projects[DrawnProject.name]?.services.first { $0.name == role.rawValue }
        return service.flatMap { view.desiredStates[$0.unit] }?.target == .loaded
    }

    /// Whether the operator leaves it stopped, because a release or a cloud-config would fail its start.
    func staysStopped(_ role: Role) -> Bool {
        let needed: [Role] = role == .web ? [.web, .db] : [role]
        return isStopped(role)
            && hosts.contains { host in needed.contains { host.defect(of: $0) != nil } }
    }

    func container(_ text: String, of unit: String) -> Container {
        if let known = containers[text] { return known }
        containers[text] = Container(text, of: world.unitName(unit), among: project.builds)
        return containers[text]!
    }

    private func tick() {
        followQuorum()
        let hasLeader = world.nodes.contains { $0.daemon?.dispatcher?.leadership != nil }
        for host in hosts where host.node.hasPower && !host.node.isFrozen { host.tick() }
        if !hasLeader || !hosts.allSatisfy(\.isInTouch) { lastDisturbance = world.now }
        if project.roles.contains(.cache),
            let rollout = view.configRollout.flatMap({ bug?.corrupt($0) })
        {
            world.commit([.put(rollout.kind.key, rollout.encoded)])
        }
        runs.tick()
        retirements?.tick()
        autoUpdates?.tick()
        largeProject?.tick()
        starts.tick()
        outcomes.tick()
        world.after(.seconds(1)) { [unowned self] in tick() }
    }

    // MARK: The store

    var members: ArraySlice<Node> { world.members }

    private func followQuorum() {
        let had = exchange(
            &hasQuorum, with: members.count(where: \.isConnected) > members.count / 2)
        if !hasQuorum { world.store.becomeUnavailable(at: world.now) }
        if hasQuorum, !had { world.faultInjector.openStore() }
    }

    /// The view as a command reads it.
    var surveyedView: ClusterView {
        var view = view
        view.store = world.storeReport
        return view
    }

    func observe(_ changes: ArraySlice<SimulatedStore.Change>) {
        for change in changes {
            view.apply(KeyValue(key: change.key, modRevision: change.revision), change.value)
        }
        starts.noteAbsences()
        autoUpdates?.storeChanged()
        outcomes.storeChanged()
    }

    func didRestore() {
        for kind in RecordKind.allCases { view.removeAll(kind) }
        for pair in world.store.range([]) { view.apply(pair, pair.value) }
        lastDisturbance = world.now
        outcomes.didRestore()
    }
}
