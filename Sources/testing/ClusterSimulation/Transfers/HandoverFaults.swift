import Base
import Simulation
import Volumes
import Wire

/// What happens to one machine during a move or a promotion. The case names are values of `--without`.
enum HandoverFault: CaseIterable {
    case power, kill, cut
    /// All of its processes stand still, and so does its systemd.
    case suspend
    /// A plain reboot, which takes longer than an automatic promotion waits.
    case slowReboot
    /// It crashes, is removed with `--force`, and boots again.
    case remove
    /// `machine reset --force`.
    case reset
    /// The store is restored from a backup that predates the operation, while the machine is away.
    case restore
    /// The same after the operation, from a backup of this step.
    case lateRestore
}

/// Counts the steps of each move and promotion, and injects a fault at the planned one or at a drawn one.
final class HandoverFaults {
    typealias Transfer = ClusterSimulation.Transfer

    private unowned let world: World
    private var generator: SeededGenerator
    /// Nil if the faults are drawn.
    private let plan: Transfer?
    private let enabled: [HandoverFault]
    private var armed: (fault: HandoverFault, victim: Transfer.Victim, steps: Int)?
    private var operation = VolumeOperation()
    private var lastRevision: Int64 = 0
    /// The store before the operation.
    private var backup: SimulatedStore?
    private(set) var isActive = false

    private static let stepPrefixes = [
        VolumeTransfers.stepKey, SystemKeys.volumeReports, SystemKeys.assignments,
        SystemKeys.machines,
    ]

    init(_ world: World, _ options: ClusterSimulation.Options) {
        self.world = world
        plan = options.transfer?.kind.isPlanned == true ? options.transfer : nil
        generator = SeededGenerator(seed: options.seed, name: "cluster.handover.\(plan?.step ?? 0)")
        enabled = HandoverFault.allCases.filter {
            !options.without.contains("\($0)") && options.transfer?.kind != .limping
        }
    }

    /// An order is about to be given.
    func takeBackup() { if backup == nil || generator.coin() { backup = world.store } }

    // MARK: Steps

    func phaseChanged(_ operation: VolumeOperation) {
        self.operation = operation
        guard let plan else { return draw() }
        guard world.counters.handoverFaults == 0 else { return }
        guard armed == nil, operation.phase != .failed else { return missStep() }
        if operation.phase == .done { followCleanUp() }
        guard operation.phase == plan.phase else { return }
        armed = (plan.fault, plan.victim, plan.step ?? 0)
        lastRevision = world.store.revision
        step()
    }

    private func draw() {
        guard armed == nil, !enabled.isEmpty, generator.once(in: Limits.phasesPerFault) else {
            return
        }
        armed = (
            generator.pick(enabled), generator.pick(Transfer.Victim.allCases), generator.draw(0...4)
        )
        step()
    }

    /// The last phase includes the return of a lost source, which sets its copy aside.
    private func followCleanUp() {
        world.after(.seconds(1)) { [unowned self] in
            if armed != nil { world.node(operation.source).comeBack() }
        }
        world.after(Limits.cleanUp) { [unowned self] in if armed != nil { missStep() } }
    }

    private func missStep() {
        if plan?.step ?? 0 == 0 || operation.phase == .failed {
            world.fail("without a fault, the operation is \(operation.activity)")
        }
        armed = nil
        world.stop()
    }

    func observe(_ change: SimulatedStore.Change) {
        guard armed != nil, Self.stepPrefixes.contains(where: change.key.starts(with:)),
            exchange(&lastRevision, with: change.revision) != change.revision
        else { return }
        step()
    }

    func step() {
        armed?.steps -= 1
        guard let (fault, victim, steps) = armed, steps < 0 else { return }
        armed = nil
        guard !isActive, !world.isHealed, let node = node(victim) else { return }
        isActive = true
        world.count(\.handoverFaults)
        world.note("fault: \(fault) of \(node.name) in the phase '\(operation.phase)'")
        world.after(.zero) { [unowned self] in inject(fault, node) }
    }

    private func node(_ victim: Transfer.Victim) -> Node? {
        world.nodes.first {
            switch victim {
            case .source: $0.name == operation.source
            case .target: $0.name == operation.target
            case .leader: $0.isConnected && $0.daemon?.dispatcher?.leadership != nil
            }
        }
    }

    // MARK: Faults

    /// A machine that is lost already returns at this step instead of being lost.
    private func inject(_ fault: HandoverFault, _ node: Node) {
        switch fault {
        case .power, .kill, .cut, .suspend:
            guard node.isConnected else { return end(node, after: [0]) }
            node.lose(by: fault)
            end(node, after: fault == .power || fault == .kill ? [1, 20] : [5, 20, 90])
        case .slowReboot: reboot(node)
        case .remove:
            node.powerOff()
            remove(node)
        case .reset:
            node.reset()
            end(node, after: [5, 20, 90])
        case .restore: restore(backup ?? world.store, without: node)
        case .lateRestore:
            later([3, 15]) { [unowned self, backup = world.store] in restore(backup, without: node)
            }
        }
    }

    private func later(_ seconds: [UInt64], _ event: @escaping () -> Void) {
        world.after(.seconds(generator.pick(seconds)), event)
    }

    private func end(_ node: Node, after seconds: [UInt64]) {
        later(seconds) { [unowned self] in
            node.comeBack()
            later([5]) { [unowned self] in
                isActive = false
                if plan != nil { world.heal() }
            }
        }
    }

    private func reboot(_ node: Node) {
        let wasLost = !node.isConnected
        node.comeBack()
        later([wasLost ? 3 : 0]) { [unowned self] in
            node.shutDownForReboot()
            end(node, after: [90])
        }
    }

    /// The command refuses a machine that is online. With drawn faults it is always reset and joins
    /// again, so that enough machines are left.
    private func remove(_ node: Node) {
        guard !node.hasPower else { return end(node, after: [0]) }
        guard node.remove() else { return later([1]) { [unowned self] in remove(node) } }
        guard plan == nil || generator.once(in: 3) else { return end(node, after: [0, 20, 70]) }
        later([0, 20, 70]) { [unowned self] in
            node.comeBack()
            later([15]) { [unowned self] in
                node.reset()
                end(node, after: [5])
            }
        }
    }

    /// A lost source returns with the store, unless it is the victim.
    private func restore(_ backup: SimulatedStore, without node: Node) {
        if node.isConnected { node.lose(by: generator.pick([.power, .cut, .suspend])) }
        world.faultInjector.restore(backup) { [unowned self, source = operation.source] in
            if source != node.name { world.node(source).comeBack() }
            end(node, after: [0, 40, 100])
        }
    }
}
