import Base
import Simulation

/// What goes wrong.
enum Accident: CaseIterable {
    /// Of one machine, or of all in a zone.
    case power, zone
    /// A machine is there and cannot be reached; or all of a zone.
    case cut, zoneCut
    /// The daemon alone; its machine's units go on.
    case kill
    /// All daemons, one after the other, as when they are updated.
    case restartAll
    case store
    /// The leader, while what it decided is under way.
    case leader
    /// It stands still; it is far away; its systemd does not answer.
    case freeze, lag, bus
    /// A unit ends by itself.
    case crash
    /// Messages that are lost or come twice; starts that fail.
    case loss, failure
    /// A machine's clock on the wall is set, and later set right.
    case clock
    /// Some daemon, while systemd may not have read what it was just told.
    case order
}

final class Accidents {
    private unowned let world: World
    private var chance: Chance
    /// Those that wait until somebody has something under way, who dies of it.
    private var lurking: Set<Accident> = []

    init(_ world: World, _ chance: Chance) {
        self.world = world
        self.chance = chance
    }

    func begin() {
        for (place, accident) in Accident.allCases.enumerated() {
            if let mean = world.scenario.accidents[place] { plan(accident, mean) }
        }
    }

    private func plan(_ accident: Accident, _ mean: Instant.Span) {
        world.after(chance.around(mean)) { [unowned self] in
            guard !world.isHealed else { return }
            world.count(\.accidents)
            happen(accident)
            plan(accident, mean)
        }
    }

    /// All that was broken is mended at once.
    func heal() {
        lurking = []
        world.store.comeBack(at: world.now)
        for node in world.nodes {
            node.isCutOff = false
            node.lag = .zero
            node.error = 0
            node.powerOn()
            node.startDaemon()
        }
        world.storeChanged()
    }

    /// What is under way now is lost with its sender.
    func lurk(_ accident: Accident, for process: Process) {
        guard lurking.remove(accident) != nil else { return }
        let pause = Instant.Span.milliseconds(accident == .leader ? 5 : 2)
        world.after(chance.around(pause)) { [self] in
            if !process.isOver { kill(process.node) }
        }
    }

    private func happen(_ accident: Accident) {
        let node = chance.pick(world.nodes)
        let zone = world.nodes.filter { $0.zone == node.zone }
        switch accident {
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
        case .leader, .order: lurking.insert(accident)
        case .freeze:
            world.note("\(node.name): the scheduler stands still")
            node.daemon?.process.standsUntil = world.now + chance.around(.seconds(8))
        case .lag:
            world.note("\(node.name): far away")
            node.lag = chance.around(.milliseconds(1_000))
            later(.seconds(20)) { node.lag = .zero }
        case .bus:
            world.note("\(node.name): systemd does not answer")
            node.daemon?.desk.loseBus()
        case .crash:
            let running = node.systemd.units.keys.sorted()
            if !running.isEmpty { node.systemd.crash(chance.pick(running)) }
        case .clock:
            let error = chance.pick(Limits.clocks)
            node.error = chance.coin() ? error : -error
            world.note("\(node.name): its clock is wrong by \(node.error) s")
            later(.seconds(20)) { node.error = 0 }
        case .loss, .failure: break
        }
    }

    private func later(_ mean: Instant.Span, _ event: @escaping () -> Void) {
        world.after(chance.around(mean), event)
    }

    private func lose(_ node: Node) {
        node.powerOff()
        later(chance.coin() ? .seconds(3) : .seconds(40)) { node.powerOn() }
    }

    private func cut(_ nodes: [Node]) {
        world.note("cut off: \(nodes.map(\.name))")
        for node in nodes { node.isCutOff = true }
        later(.seconds(15)) { for node in nodes { node.isCutOff = false } }
    }

    private func kill(_ node: Node) {
        node.killDaemon()
        later(.milliseconds(chance.coin() ? 100 : 10_000)) { node.startDaemon() }
    }

    private func closeStore() {
        world.note("the store is away")
        world.store.goAway(at: world.now)
        later(chance.coin() ? .seconds(2) : .seconds(30)) { [self] in
            world.note("the store is back")
            world.store.comeBack(at: world.now)
            world.storeChanged()
        }
    }
}
