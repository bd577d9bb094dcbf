import Base
import Simulation
import UnitFiles
import Wire

/// The clock, and everybody who goes by it.
final class World {
    let scenario: Scenario
    private(set) var now = Moment.zero
    private var schedule: Schedule<() -> Void>
    private(set) var trace: Trace
    private(set) var violation: Violation?
    private(set) var counters = ClusterSimulation.Counters()
    var store = SimulatedStore()
    private(set) var nodes: [Node] = []
    /// What is drawn for one of them never shifts what is drawn for another.
    var network: SeededGenerator
    var systemd: SeededGenerator
    private(set) var users: SimulatedUsers!
    private(set) var faultInjector: ClusterFaultInjector!
    private(set) var volumes: SimulatedVolumes!
    /// It takes the place of the users and of their volumes.
    private(set) var transfer: TransferTrial?
    /// It does too.
    private(set) var application: ApplicationTrial?
    /// That of either trial.
    private(set) var database: SimulatedDatabase!
    private(set) var handoverFaults: HandoverFaults?
    private(set) lazy var volumeOperator = VolumeOperator(self)
    /// How many of the store's changes have been passed on, and from which cluster.
    private var announced = (changes: 0, cluster: 0)
    let checker = InvariantChecker()
    private var convergence = ConvergenceCache()
    /// Faults have ended, and what was broken is mended.
    private(set) var isHealed = false
    private var isOver = false
    private var unitSpecs: [UnitName: [(text: String, unitSpec: UnitSpec?)]] = [:]
    private var unitNames: [String: UnitName] = [:]

    init(_ options: ClusterSimulation.Options) {
        var options = options
        // Each combination has timings of its own, which are the same for all of its steps.
        if let words = options.transfer?.words {
            options.seed ^= Hash64.of(Array(words.joined().utf8))
        }
        let seed = options.seed
        scenario = Scenario(options)
        schedule = Schedule(generator: SeededGenerator(seed: seed, name: "cluster.ties"))
        trace = Trace(seed: seed, write: options.trace)
        network = SeededGenerator(seed: seed, name: "cluster.network")
        systemd = SeededGenerator(seed: seed, name: "cluster.systemd")
        users = SimulatedUsers(self, SeededGenerator(seed: seed, name: "cluster.people"))
        faultInjector = ClusterFaultInjector(
            self, SeededGenerator(seed: seed, name: "cluster.accidents"))
        transfer = options.transfer.map {
            TransferTrial($0, self, SeededGenerator(seed: seed, name: "cluster.transfer"))
        }
        volumes = SimulatedVolumes(self, SeededGenerator(seed: seed, name: "cluster.volumes"))
        var generator = SeededGenerator(seed: seed, name: "cluster.machines")
        for number in 1...scenario.machines {
            nodes.append(Node(self, number, &generator))
        }
        if options.hasApplication { application = ApplicationTrial(self, options) }
        database = application?.makeDatabase() ?? transfer?.makeDatabase()
        if database != nil { handoverFaults = HandoverFaults(self, options) }
    }

    func run() {
        for node in nodes { node.powerOn() }
        users.begin()
        if let application { application.begin() } else { faultInjector.start() }
        volumes.begin()
        transfer?.begin()
        at(Moment.zero + scenario.duration) { [unowned self] in heal() }
        while violation == nil, !isOver, let (time, event) = schedule.next() {
            now = time
            counters.events += 1
            event()
            if let error = store.refusal { fail("the store refuses a write: \(error.message)") }
            if counters.events > Limits.events {
                fail("too many events: the simulation is in a loop")
            }
        }
        for node in nodes { node.killDaemon() }
        for node in nodes {
            node.standIn?.end()
            node.host?.stopDiscovery()
            node.systemd.dropJobs()
        }
        // What is planned holds on to those who planned it.
        schedule = Schedule(generator: SeededGenerator(seed: 0, name: ""))
    }

    /// Seconds since 1970.
    var clock: UInt64 { Limits.epoch + now.nanoseconds / 1_000_000_000 }
    var wall: Instant { Instant(nanoseconds: Limits.epoch * 1_000_000_000 + now.nanoseconds) }

    /// Writes to the store without any delay.
    func commit(_ operations: [Wire::Operation]) {
        _ = store.transact(TxnRequest(success: operations))
        storeChanged()
    }

    /// Passes the store's new changes on to the checks and the watches.
    func storeChanged() {
        let old = exchange(&announced, with: (store.changes.count, store.cluster))
        guard old != announced else { return }
        let changes = store.changes[old.changes...]
        for change in changes {
            database?.observe(change)
            handoverFaults?.observe(change)
        }
        old.cluster == store.cluster ? application?.observe(changes) : application?.didRestore()
        let groups = old.cluster == store.cluster ? changes.reduce(0) { $0 | $1.key.group } : .max
        for node in nodes {
            for replica in (node.daemon?.process ?? node.standIn)?.replicas ?? [] {
                replica.storeChanged(from: old.changes, to: announced.changes, in: groups)
            }
        }
    }

    func node(_ name: String) -> Node { nodes.first { $0.name == name }! }

    func at(_ time: Moment, _ event: @escaping () -> Void) { schedule.add(event, at: time) }

    func after(_ span: Instant.Span, _ event: @escaping () -> Void) { at(now + span, event) }

    /// Part of the trace and of its hash.
    func note(_ text: @autoclosure () -> String) {
        let text = text()
        trace.note(Hash64.of(Array(text.utf8)), now) { text }
    }

    func count(_ what: WritableKeyPath<ClusterSimulation.Counters, Int>) {
        counters[keyPath: what] += 1
    }

    func fail(_ text: String) {
        guard violation == nil else { return }
        violation = Violation(text)
        note("BROKEN: \(text)")
    }

    /// What a text asks of the cluster; nil when it is wrong.
    func unitSpec(_ text: String, of name: UnitName) -> UnitSpec? {
        if let known = unitSpecs[name], let index = known.lastIndex(where: { $0.text == text }) {
            return known[index].unitSpec
        }
        var faults: [UnitFault] = []
        let unitSpec = UnitSpec(UnitFile(text), of: name, &faults)
        unitSpecs[name, default: []].append((text, faults.isEmpty ? unitSpec : nil))
        return faults.isEmpty ? unitSpec : nil
    }

    /// Parses each name once, since the checks need the same names again and again.
    func unitName(_ text: String) -> UnitName {
        if let known = unitNames[text] { return known }
        let name = try! UnitName(text)
        unitNames[text] = name
        return name
    }

    // MARK: The end

    func stop() { isOver = true }

    func heal() {
        guard !isHealed else { return }
        note("all faults end")
        isHealed = true
        faultInjector.heal()
        if scenario.hasUsers { users.heal() }
        watch(since: now, calm: now, seen: store.changes.count)
    }

    private func followTrial() -> String? {
        guard handoverFaults?.isActive == false else { return "a fault does not end" }
        volumeOperator.tick()
        return transfer?.divergence ?? application?.outcomes.divergence
            ?? application?.largeProject?.divergence
    }

    /// Looks each second whether all is as it should be, and stays so.
    private func watch(since start: Moment, calm: Moment, seen: Int) {
        after(.seconds(1)) { [unowned self] in
            let trouble = scenario.hasUsers ? convergence.divergence(self) : followTrial()
            let isCalm =
                trouble == nil && (!scenario.hasUsers || checker.isQuiet(self, since: seen))
            let calm = isCalm ? calm : now
            if now.since(calm) >= Limits.rest || transfer != nil && trouble == nil {
                counters.convergenceTime = calm.since(start)
                isOver = true
            } else if now.since(start) > (application == nil ? Limits.convergence : Limits.lastHalt)
            {
                fail("the cluster does not converge: \(trouble ?? "records keep changing")")
            } else {
                watch(since: start, calm: calm, seen: store.changes.count)
            }
        }
    }
}
