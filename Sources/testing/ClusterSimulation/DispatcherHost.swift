import Base
import Placement
import Records
import Scheduling
import Simulation
import UnitFiles
import Wire

/// Performs the effects of `Dispatcher` on a simulated machine, and checks its decisions.
final class DispatcherHost {
    private let process: Process
    private var driver: Driver<Dispatcher>!
    private var store: SimulatedCalls<Dispatcher.Call>!
    /// An independent copy of its inputs.
    private var view = LeaderView()
    /// Machines whose record has expired. The view keeps them while the leader probes them.
    private var expired: Set<[UInt8]> = []
    /// It starts with the first term, since following the store on every candidate takes most of a run.
    private var loop: LeaderHost?
    private var lastLeadership: Compare?

    private var world: World { process.world }
    var leadership: Compare? { driver.core.leadership }
    var bans: [String: [String]] { driver.core.bans }
    private var bug: InjectedBug? { world.scenario.injectedBug }

    init(_ process: Process) {
        self.process = process
        store = SimulatedCalls(process) { [unowned self] in receive($0) }
        let core = Dispatcher(
            machine: process.node.name, isBalancing: false, seed: world.systemd.next())
        driver = process.drive(core) { [unowned self] in perform($0) }
        driver.send(.start)
    }

    func send(_ event: Dispatcher.Event) { driver.send(event) }

    private func passOnLeadership() {
        guard !world.scenario.hasUsers, exchange(&lastLeadership, with: leadership) != leadership
        else { return }
        loop = loop ?? LeaderHost(process, world.scenario.controllers, self)
        loop?.set(leadership: leadership)
    }

    private func receive(_ event: StoreEvent<Dispatcher.Call>) {
        if case .reply(_, .elected) = event { world.count(\.leaderTerms) }
        if !world.scenario.hasUsers { driver.send(.cluster(process.clusterID)) }
        guard case .update(let prefix, let update) = event else {
            return driver.send(.store(event))
        }
        if world.scenario.hasUsers { observe(update, under: prefix) }
        for (prefix, update) in bug?.corrupt(update, under: prefix) ?? [(prefix, update)] {
            driver.send(.store(.update(prefix: prefix, update)))
        }
    }

    private func observe(_ update: WatchUpdate, under prefix: [UInt8]) {
        // The leader's own writes come back later, and are already applied.
        if case .changes = update, prefix == SystemKeys.rollouts || prefix == SystemKeys.jobs {
            return
        }
        for (key, value) in update.writes {
            if prefix == SystemKeys.machines, value == nil {
                expired.insert(key)
            } else {
                expired.remove(key)
                view.apply(key, value, prefix)
            }
        }
    }

    private func perform(_ effect: Dispatcher.Effect) {
        passOnLeadership()
        switch effect {
        case .store(let effect):
            if effect == .unwatchAll { (view, expired) = (LeaderView(), []) }
            if case .call(.commit, _, _) = effect {
                world.faultInjector.fireIfArmed(.leader, for: process)
            }
            store.perform(effect)
        case .probe(let probe): perform(probe)
        case .planned(let decisions): check(bug?.corrupt(decisions, &world.systemd) ?? decisions)
        case .log(let line): world.note("\(process.node.name): \(line.text)")
        case .stopped: preconditionFailure("simulated schedulers are killed, not stopped")
        }
    }

    private func perform(_ probe: Dispatcher.Probe) {
        let (prober, target) = (world.node(probe.prober), world.node(probe.machine))
        let result: Bool? = process.node.reaches(prober) ? prober.reaches(target) : nil
        let duration = result == true ? world.delay(target) : Limits.failedProbe
        process.after(duration) { [unowned self] in driver.send(.probed(probe, isReached: result)) }
    }

    private func check(_ decisions: [Controller.Decision]) {
        world.count(\.plans)
        for key in expired {
            let name = String(decoding: key.dropFirst(SystemKeys.machines.count), as: UTF8.self)
            if !driver.core.isPresent(name) { view.apply(key, nil, SystemKeys.machines) }
        }
        for decision in decisions {
            if case .assign = decision { world.count(\.assignments) }
            if case .release = decision { world.count(\.releases) }
        }
        let time = process.time
        // Units that are rate-limited after a mass failure have no recorded reason.
        let isFinished = driver.core.controllerDue.since(time.now) >= .seconds(1)
        // These checks do not know that a move may hold a unit.
        guard world.scenario.hasUsers else { return }
        // A deposed leader sees its successor's writes, and the store refuses its own.
        if let term = driver.core.leadership,
            world.store.get(term.key).first?.createRevision != term.number
        {
            for decision in decisions { view.apply(decision) }
            return
        }
        view.check(decisions, world, at: time, isFinished: isFinished)
    }
}

extension WatchUpdate {
    /// Each key with its value; nil for a deletion.
    var writes: [(key: [UInt8], value: [UInt8]?)] {
        switch self {
        case .snapshot(let pairs): pairs.map { ($0.key, $0.value) }
        case .changes(let events): events.map { ($0.kv!.key, $0.type == .put ? $0.kv!.value : nil) }
        case .interrupted: []
        }
    }
}
