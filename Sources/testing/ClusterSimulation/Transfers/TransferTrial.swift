import Base
import ClusterModel
import Simulation
import UnitFiles
import VolumeControl
import Volumes
import Wire

extension ClusterSimulation {
    /// A run with one database, whose volume changes machines.
    package struct Transfer: Sendable {
        package enum Kind: CaseIterable, Sendable {
            case move, reboot, promotion, automaticPromotion
            /// All of those again and again, under the usual faults.
            case random
        }

        package enum Victim: CaseIterable, Sendable { case source, target, leader }

        let kind: Kind
        let victim: Victim
        /// The victim crashes at this change of the store or of a disk. A lost source returns instead.
        let step: Int
        /// Otherwise only its scheduler is killed.
        let losesPower: Bool
        /// A bug, which the checks must find.
        package var skipsLastPass = false

        package init(
            _ kind: Kind, crashing victim: Victim = .leader, at step: Int = .max,
            losesPower: Bool = true
        ) {
            (self.kind, self.victim, self.step, self.losesPower) = (kind, victim, step, losesPower)
        }
    }
}

/// Plays the operator of a `Transfer`, and checks on the machines that there are never two writers.
final class TransferTrial {
    static let unit = "db.service"

    let plan: ClusterSimulation.Transfer
    private unowned let world: World
    private var generator: SeededGenerator
    private var (source, target) = ("m4", "m5")
    /// Nil until the operation has been asked for.
    private var steps: Int?

    init(_ plan: ClusterSimulation.Transfer, _ world: World, _ generator: SeededGenerator) {
        (self.plan, self.world, self.generator) = (plan, world, generator)
    }

    private var view: ClusterView {
        var view = ClusterView()
        for pair in world.store.range([SystemKeys.first]) { view.apply(pair, pair.value) }
        return view
    }

    private func put(_ key: [UInt8], _ value: some WireMessage) {
        world.commit([.put(key, value.encoded)])
    }

    func begin() {
        let option =
            switch plan.kind {
            case .move: "no"
            case .reboot, .promotion: "1h"
            case .automaticPromotion: "1h promote=2h"
            case .random: "20s promote=1h"
            }
        let text =
            "[Service]\nExecStart=/bin/db\nStateDirectory=db\n[X-Martlet]\nStandby=\(option)\n"
        let record = VolumeRecord(
            name: "db", kind: .stateDirectory, unit: Self.unit, machine: source, machineID: "id-4")
        world.database.open(on: world.node(source))
        put(record.key, record)
        put(SystemKeys.units + Self.unit.utf8, UnitWish(text: text, target: .launched))
        keepWriting()
        world.after(.seconds(10)) { [unowned self] in operate() }
    }

    // MARK: The database

    func makeDatabase() -> SimulatedDatabase {
        SimulatedDatabase(
            world, unit: Self.unit, volume: UnitVolume(.stateDirectory, "db"),
            promotesItself: [.automaticPromotion, .random].contains(plan.kind))
    }

    private var writers: [Node] {
        world.nodes.filter { $0.systemd.units[Self.unit]?.running != nil }
    }

    private func keepWriting() {
        writers.forEach(write)
        world.after(.milliseconds(200)) { [unowned self] in keepWriting() }
    }

    func write(on node: Node) {
        if let other = writers.first(where: { $0 !== node }) {
            return world.fail("two writers: \(node.name) and \(other.name)")
        }
        world.database.open(on: node)
    }

    // MARK: The operator

    private func operate() {
        guard !world.isHealed else { return }
        let request = try? VolumeRequest("db", namespace: nil, machine: nil, in: view)
        source = request?.group.machine ?? source
        var kind = plan.kind
        if kind == .random {
            kind = generator.pick([.move, .move, .reboot, .promotion])
            target = generator.pick(world.nodes).name
            if generator.once(in: 3), let cancelled = try? request?.cancel() {
                put(cancelled.key, cancelled)
            }
            world.after(generator.around(.seconds(8))) { [unowned self] in operate() }
        } else if kind != .move {
            target = view.volumeTransfers.copies.first?.machine ?? target
        }
        if kind == .move || kind == .reboot { steps = 0 }
        switch kind {
        case .move: world.database.submit(try? request?.move(to: target))
        case .reboot:
            guard world.store.range(SystemKeys.reboots).isEmpty else { return }
            put(SystemKeys.reboots + source.utf8, RebootRecord(asked: world.clock * 1_000_000_000))
        case .promotion, .automaticPromotion, .random:
            lose(world.node(source), promotes: kind == .promotion)
        }
    }

    private func lose(_ node: Node, promotes: Bool) {
        node.powerOff()
        if plan.kind == .random { world.after(generator.around(.seconds(40))) { node.powerOn() } }
        world.after(.seconds(20)) { [unowned self] in
            steps = 0
            guard promotes else { return }
            world.database.submit(
                try? VolumeRequest("db", namespace: nil, machine: nil, in: view).promote(from: nil)
                    .0)
        }
    }

    // MARK: Steps

    func observe(_ change: SimulatedStore.Change) {
        let steps = [VolumeTransfers.stepKey, SystemKeys.volumeReports, SystemKeys.assignments]
        if steps.contains(where: change.key.starts(with:)) { step() }
    }

    func step() {
        steps? += 1
        guard steps == plan.step else { return }
        world.count(\.faults)
        let leader = world.nodes.first { $0.daemon?.dispatcher?.leadership != nil }
        let node =
            plan.victim == .leader ? leader : world.node(plan.victim == .source ? source : target)
        world.after(.zero) { [unowned self] in
            guard let node else { return }
            guard node.hasPower else { return node.powerOn() }
            plan.losesPower ? node.powerOff() : node.killDaemon()
            world.after(.seconds(generator.coin() ? 1 : 20)) {
                node.powerOn()
                node.startDaemon()
            }
        }
    }

    /// What is left to do after the faults; nil if nothing is.
    var divergence: String? {
        let (transfers, holders) = (
            view.volumeTransfers, world.nodes.filter { $0.disk.current != nil }
        )
        guard writers.count == 1 else { return "the unit does not run" }
        if let open = transfers.operations.first(where: { !$0.isOver }) { return open.activity }
        guard holders.count == 1, view.volumes?.count == 1 else {
            return "\(holders.map(\.name)) have the volume in place"
        }
        for copy in transfers.copies
        where ![.standby, .diverged].contains(copy.role)
            || world.node(copy.machine).disk.copies[copy.id] == nil
        {
            return "the \(copy.role) copy on \(copy.machine) is missing, or was not deleted"
        }
        return plan.kind == .move || transfers.copies.contains { $0.role == .standby }
            ? nil : "there is no standby copy"
    }
}
