import Base
import ClusterModel
import Problems
import Simulation
import UnitFiles
import VolumeControl
import Volumes
import Wire

/// Gives the orders of a `Transfer`, and says what must hold at its end.
final class TransferTrial {
    static let unit = "db.service"

    let plan: ClusterSimulation.Transfer
    private unowned let world: World
    private var generator: SeededGenerator
    /// The value of `Standby=`.
    private let standby: String

    init(_ plan: ClusterSimulation.Transfer, _ world: World, _ generator: SeededGenerator) {
        (self.plan, self.world, self.generator) = (plan, world, generator)
        let (manual, automatic) = ("1h", "1h promote=2h")
        // The command warns of a source that may still run a unit which is not exclusive.
        let choices =
            switch (plan.kind, plan.fault) {
            case (.random, _): ["20s promote=1h"]
            case (.limping, _): ["15s promote=5m", "15s promote=90s"]
            case (.automaticPromotion, _), (_, .slowReboot): [automatic]
            case (.promotion, .cut), (.promotion, .suspend): [automatic]
            case (.move, _): ["no", "no", manual, automatic]
            case (.switchover, _), (.promotion, _), (.goingBack, _): [manual, automatic]
            }
        standby = self.generator.pick(choices)
    }

    private func put(_ key: [UInt8], _ value: some WireMessage) {
        world.commit([.put(key, value.encoded)])
    }

    func begin() {
        let source = world.nodes.last!
        let text =
            "[Service]\nExecStart=/bin/db\nStateDirectory=db\n[X-Martlet]\nStandby=\(standby)\n"
        var record = VolumeRecord(
            name: "db", kind: .stateDirectory, unit: Self.unit, machine: source.name,
            machineID: source.record.id)
        // The record of an earlier release has no generation, and the leader takes a while to adopt it.
        let isAdopted = generator.once(in: 5)
        if !isAdopted { record.confirm(generation: 1, in: world.store.clusterID) }
        world.note("user: start the unit with Standby=\(standby)")
        world.database.open(on: source)
        put(record.key, record)
        put(SystemKeys.units + Self.unit.utf8, DesiredUnitRecord(text: text, target: .launched))
        keepWriting()
        world.after(.seconds(isAdopted ? 25 : 8)) { [unowned self] in operate() }
    }

    func didRestore() {
        // With that bug, the restored records pass for those of the new store.
        for var record in world.store.volumeRecords where plan.bug == .trustedBackup {
            record.cluster = world.store.clusterID
            put(record.key, record)
        }
    }

    // MARK: The database

    func makeDatabase() -> SimulatedDatabase {
        SimulatedDatabase(
            world, unit: Self.unit, volume: UnitVolume(.stateDirectory, "db"),
            promotesItself: standby.contains("promote="))
    }

    private func keepWriting() {
        world.database.writers.forEach(world.database.write)
        world.after(.milliseconds(200)) { [unowned self] in keepWriting() }
    }

    // MARK: The operator

    private var request: VolumeRequest? {
        guard world.store.unavailableSince == nil, !world.isHealed else { return nil }
        return try? VolumeRequest("db", namespace: nil, machine: nil, in: world.store.view)
    }

    private func operate() {
        guard !world.isHealed else { return }
        guard plan.kind == .random else { return order(plan.kind) }
        if generator.once(in: 3), let cancelled = try? request?.cancel() {
            put(cancelled.key, cancelled)
        }
        order(generator.pick([.move, .move, .move, .switchover, .promotion, .goingBack]))
        world.after(generator.around(.seconds(8))) { [unowned self] in operate() }
    }

    private func order(_ kind: ClusterSimulation.Transfer.Kind) {
        guard let request else { return }
        let source = world.node(request.group.machine)
        world.handoverFaults?.takeBackup()
        world.note("user: \(kind)")
        switch kind {
        case .move:
            let target = generator.pick(world.nodes.filter { $0 !== source })
            world.database.submit(try? request.move(to: target.name))
        case .switchover:
            guard world.store.range(SystemKeys.reboots).isEmpty else { return }
            put(SystemKeys.reboots + source.name.utf8, RebootRecord(asked: world.wall.nanoseconds))
        case .goingBack:
            let copies = world.store.view.volumeTransfers.copies
            guard request.isOnline, !copies.isEmpty else { return }
            world.database.submit(try? request.promote(from: generator.pick(copies).machine).0)
        case .limping: limp(source, since: world.now)
        case .promotion, .automaticPromotion, .random: lose(source, promotes: kind == .promotion)
        }
    }

    /// If the source is the victim, it is lost in the way of the fault.
    private func lose(_ node: Node, promotes: Bool) {
        let ways: [HandoverFault] =
            world.database.promotesItself ? [.power, .cut, .suspend] : [.power]
        let isPlanned = plan.victim == .source && ways.contains(plan.fault)
        node.lose(by: isPlanned ? plan.fault : generator.pick(ways))
        if plan.kind == .random { world.after(generator.around(.seconds(40))) { node.comeBack() } }
        guard promotes else { return }
        world.after(.seconds(20)) { [unowned self] in
            world.database.submit(try? request?.promote(from: nil).0)
        }
    }

    /// The faults end when the unit writes on another machine.
    private func limp(_ node: Node, since start: Moment) {
        node.lose(by: .cut)
        world.after(.seconds(UInt64(generator.draw(35...55)))) { [unowned self] in
            guard !world.database.writers.contains(where: { $0 !== node }) else {
                node.comeBack()
                return world.heal()
            }
            guard world.now.since(start) < Limits.limping else {
                return world.fail("the unit stays on \(node.name), which keeps dropping out")
            }
            node.comeBack()
            world.after(.seconds(UInt64(generator.draw(3...8)))) { [unowned self] in
                limp(node, since: start)
            }
        }
    }

    // MARK: The end

    /// What is left to do after the faults; nil if nothing is.
    var divergence: String? {
        if plan.kind.isPlanned, world.counters.handoverFaults == 0 {
            world.fail("the phase '\(plan.phase)' is not reached")
        }
        guard let writer = world.database.writers.first, writer.isGateOpen(Self.unit) else {
            let doubts = world.store.volumeRecords.map { "\($0.machine): \($0.doubt)" }
            return world.volumeOperator.hasGivenUp
                ? nil : "the unit does not run; doubts: \(doubts)"
        }
        let view = world.store.view
        if let open = view.volumeTransfers.operations.first(where: { !$0.isOver }) {
            return open.activity
        }
        guard view.volumes?.filter({ !$0.abandoned }).map(\.machine) == [writer.name] else {
            return "the record does not name \(writer.name)"
        }
        if plan.kind == .move, [.power, .kill].contains(plan.fault), world.counters.handovers != 1 {
            return "the move has not survived a crash"
        }
        return world.database.hasUnreportedLoss(in: view)
            ? "lost writes are not a problem" : leftover(in: view)
    }

    private func leftover(in view: ClusterView) -> String? {
        // A removal deletes the order to put a copy away, so that one only has to be reported.
        let reported = world.counters.removals == 0 ? [] : view.problems(at: world.wall).map(\.id)
        let holders = world.nodes.filter {
            $0.disk.current != nil && $0.membership == .member
                && !reported.contains("diverged/\($0.name)/db")
        }
        let records = (view.volumes ?? []).filter { world.node($0.machine).membership == .member }
        guard holders.count == 1, records.count == 1 else {
            return "\(holders.map(\.name)) have the volume in place, with \(records.count) records"
        }
        let copies = view.volumeTransfers.copies.filter {
            world.node($0.machine).membership == .member
        }
        for copy in copies
        where ![.standby, .diverged].contains(copy.role)
            || world.node(copy.machine).disk.copies[copy.id]?.content == nil
        {
            return "the \(copy.role) copy on \(copy.machine) is missing, or was not deleted"
        }
        return standby == "no" || copies.contains { $0.role == .standby }
            ? nil : "there is no standby copy"
    }
}
