import Base
import Simulation

/// The faults that can be injected. The case names are the values of `--without`.
enum ClusterFault: CaseIterable {
    /// Power loss of one machine, or of a whole zone.
    case power, zone
    /// A network partition of one machine, or of a whole zone.
    case cut, zoneCut
    /// The daemon is killed; its machine's units keep running.
    case kill
    /// All daemons restart one after another, as in an upgrade.
    case restartAll
    case store
    /// The leader is killed while it commits its decisions.
    case leader
    /// The daemon is paused; the network is slow; the connection to systemd is lost.
    case freeze, lag, bus
    /// A unit crashes.
    case crash
    /// Messages are lost or duplicated; units and their start jobs fail.
    case loss, failure
    /// A machine's wall clock jumps, and is corrected later.
    case clock
    /// A daemon is killed while a request to systemd may still be unread.
    case order
    /// The store is replaced by an earlier backup, with a new cluster ID and a lower revision.
    case restore
    /// Calls to one machine's systemd time out or are refused.
    case busError
    /// The member that one machine uses fails. Other machines still reach that machine.
    case member
}

final class ClusterFaultInjector {
    private unowned let world: World
    private var generator: SeededGenerator
    /// Faults that fire the next time a daemon has a matching operation in flight.
    private var armed: Set<ClusterFault> = []
    private var isRestoring = false

    init(_ world: World, _ generator: SeededGenerator) {
        self.world = world
        self.generator = generator
    }

    func start() {
        for (place, fault) in ClusterFault.allCases.enumerated() {
            if let mean = world.scenario.faultIntervals[place] { plan(fault, mean) }
        }
    }

    private func plan(_ fault: ClusterFault, _ mean: Instant.Span) {
        world.after(generator.around(mean)) { [unowned self] in
            guard !world.isHealed else { return }
            world.count(\.faults)
            inject(fault)
            plan(fault, mean)
        }
    }

    /// Ends all faults at once.
    func heal() {
        armed = []
        openStore()
        for node in world.nodes {
            node.isCutOff = false
            node.isMemberDown = false
            node.hasBusErrors = false
            node.lag = .zero
            node.error = 0
            node.thaw()
            node.powerOn()
            node.startDaemon()
        }
        world.storeChanged()
    }

    /// If this fault is armed, kills the process while its operation is in flight.
    func fireIfArmed(_ fault: ClusterFault, for process: Process) {
        guard armed.remove(fault) != nil else { return }
        let pause = Instant.Span.milliseconds(fault == .leader ? 5 : 2)
        world.after(generator.around(pause)) { [self] in
            if !process.isOver { kill(process.node) }
        }
    }

    private func inject(_ fault: ClusterFault) {
        let node = generator.pick(world.nodes)
        let zone = world.nodes.filter { $0.zone == node.zone }
        switch fault {
        case .power: lose(node)
        case .zone: for node in zone { lose(node) }
        case .cut: cut([node])
        case .zoneCut: cut(zone)
        case .kill: kill(node)
        case .restartAll:
            for (place, node) in world.nodes.enumerated() {
                world.after(.milliseconds(200 * UInt64(place))) { [self] in kill(node) }
            }
        case .store: closeStore()
        case .leader, .order: armed.insert(fault)
        case .freeze:
            world.note("\(node.name): scheduler paused")
            node.daemon?.process.standsUntil = world.now + generator.around(.seconds(8))
        case .lag:
            world.note("\(node.name): high network latency")
            node.lag = generator.around(.milliseconds(1_000))
            later(.seconds(20)) { node.lag = .zero }
        case .bus:
            world.note("\(node.name): connection to systemd lost")
            node.daemon?.agent.bus.lose()
        case .crash:
            let running = node.systemd.units.keys.sorted()
            if !running.isEmpty { node.systemd.crash(generator.pick(running)) }
        case .clock:
            let error = generator.pick(Limits.clocks)
            node.error = generator.coin() ? error : -error
            world.note("\(node.name): clock skewed by \(node.error) s")
            later(.seconds(20)) { node.error = 0 }
        case .restore: later(.seconds(15)) { [self, backup = world.store] in restore(backup) }
        case .busError:
            world.note("\(node.name): calls to systemd fail")
            node.hasBusErrors = true
            later(.seconds(15)) { node.hasBusErrors = false }
        case .member:
            world.note("\(node.name): its member has failed")
            node.isMemberDown = true
            // The client finds another member at once, or it knows no other.
            later(generator.coin() ? .seconds(1) : .seconds(30)) { node.isMemberDown = false }
        case .loss, .failure: break
        }
    }

    private func later(_ mean: Instant.Span, _ event: @escaping () -> Void) {
        world.after(generator.around(mean), event)
    }

    private func lose(_ node: Node) {
        node.powerOff()
        later(generator.coin() ? .seconds(3) : .seconds(40)) { node.powerOn() }
    }

    private func cut(_ nodes: [Node]) {
        world.note("partitioned: \(nodes.map(\.name))")
        for node in nodes { node.isCutOff = true }
        later(.seconds(15)) { for node in nodes { node.isCutOff = false } }
    }

    private func kill(_ node: Node) {
        node.killDaemon()
        later(.milliseconds(generator.coin() ? 100 : 10_000)) { node.startDaemon() }
    }

    private func closeStore() {
        world.note("store unavailable")
        world.store.becomeUnavailable(at: world.now)
        later(generator.coin() ? .seconds(2) : .seconds(30)) { [self] in openStore() }
    }

    /// A backup that waits to be restored keeps the store closed. After the faults it is discarded.
    func openStore() {
        guard !isRestoring || world.isHealed else { return }
        world.note("store available again")
        world.store.becomeAvailable(at: world.now)
        world.storeChanged()
    }

    /// The store stays down until the fence timers have fired, as the manual asks of clusters with
    /// exclusive units: a scheduler that starts later cannot know that locks were lost.
    func restore(_ backup: SimulatedStore, then: @escaping () -> Void = {}) {
        guard !world.isHealed, !isRestoring else { return then() }
        world.note("store stopped for a restore")
        isRestoring = true
        world.store.becomeUnavailable(at: world.now)
        let pause = world.store.hasLocks ? Limits.restoreWithLocks : .zero
        world.after(pause + generator.around(.seconds(2))) { [self] in
            defer { then() }
            isRestoring = false
            guard !world.isHealed else { return }
            world.note("store restored to revision \(backup.revision)")
            world.count(\.restores)
            world.volumes.willRestore(backup)
            world.application?.starts.willRestore(backup)
            world.store.restore(backup)
            world.transfer?.didRestore()
            openStore()
        }
    }
}
