import Base
import ClusterModel
import Problems
import Simulation
import UnitFiles
import Volumes
import Wire

/// Writes to one volume, and judges by `WriteHistory` and the disks.
///
/// - There are never two writers.
/// - A writer has every acknowledged write, unless an order has chosen its copy since the last one.
/// - No order passes over the newest copy while its machine is online or reboots, unless it is meant to.
/// - No acknowledged write is deleted from the last disk that has it, and each loss is a problem.
final class SimulatedDatabase {
    let unit: String
    let volume: UnitVolume
    /// Its `Standby=` has `promote=`.
    let promotesItself: Bool
    private unowned let world: World
    private var history = WriteHistory()
    /// The contents that orders have chosen since the last write.
    private var chosen: [Int] = []
    /// The promotions that have replaced the last write, each with the store that has ordered it.
    private var replacements: [(id: UInt64, cluster: Int)] = []
    /// The source of a promotion, while the process runs that had the unit's lock at the handover.
    private weak var lockHolder: Node?
    /// The last phase of each move and promotion.
    private var phases: [UInt64: VolumePhase] = [:]

    init(_ world: World, unit: String, volume: UnitVolume, promotesItself: Bool) {
        (self.world, self.unit, self.volume, self.promotesItself) = (
            world, unit, volume, promotesItself
        )
    }

    /// The unit of systemd that reads the ledger fails, and with it the start.
    func isRefused(_ name: String, on node: Node) -> Bool {
        (name == unit || name.hasPrefix("\(world.unitName(unit).stem).run-"))
            && node.ledger.obstacle(to: [volume]) != nil
    }

    // MARK: Writes

    func runs(on node: Node) -> Bool {
        node.host?.copies.contains { $0.role == .db } ?? (node.systemd.units[unit]?.running != nil)
    }

    var writers: [Node] { world.nodes.filter { runs(on: $0) && !$0.isSilenced(unit) } }

    /// The unit starts, and creates the volume if there is none.
    func open(on node: Node) {
        lockHolder = nil
        node.disk.current = node.disk.current ?? 0
        node.create([volume])
        write(on: node)
    }

    func write(on node: Node) {
        guard !node.isSilenced(unit) else { return }
        if let other = writers.first(where: { $0 !== node }) {
            return world.fail("two writers: \(node.name) and \(other.name)")
        }
        if node === lockHolder, node.disk.current == history.latest {
            node.disk.current = history.append(to: history.latest, at: world.clock)
            return
        }
        guard let content = node.disk.current,
            chosen.contains(content)
                || content == history.latest && !isReplaced
        else { return world.fail("the unit runs on \(node.name) with a stale or empty copy") }
        if content != history.latest { world.count(\.losses) }
        (chosen, replacements) = ([], [])
        node.disk.current = history.append(to: content, at: world.clock)
    }

    /// A restore takes a promotion back.
    private var isReplaced: Bool { replacements.contains { $0.cluster == world.store.cluster } }

    /// A restored store that knows of the loss may also go on from the promoted copy.
    private var isGivenUp: Bool {
        isReplaced
            || replacements.contains { id, _ in
                world.store.view.volumeTransfers.losses.contains { $0.id == id }
            }
    }

    /// A copy keeps the times of its files.
    func inventory(of node: Node) -> VolumeInventory {
        var inventory = node.inventory
        for index in inventory.volumes.indices {
            inventory.volumes[index].modified = history.times[node.disk.current ?? 0]
        }
        return inventory
    }

    func diskChanged(on node: Node) {
        let contents = world.nodes.flatMap(\.disk.contents)
        for write in history.lost + [history.latest]
        where write != 0 && !contents.contains(where: { history.includes(write, in: $0) }) {
            world.fail("\(node.name) deletes the last copy of acknowledged writes")
        }
    }

    /// Nobody accepts a loss here, so its problem must last.
    func hasUnreportedLoss(in view: ClusterView) -> Bool {
        !history.lost.isEmpty
            && !view.problems(at: world.wall).contains(where: \.kind.isDataLoss)
    }

    // MARK: Orders

    func submit(_ draft: VolumeOperation?) {
        guard var operation = draft, operation.id == 0 else { return }
        (operation.id, operation.cluster) = (world.wall.nanoseconds, world.store.clusterID)
        world.commit([.put(operation.key, operation.encoded)])
    }

    /// Lets the unit start on what the machine has in place.
    func choose(_ node: Node) {
        if let content = node.disk.current { chosen.append(content) }
    }

    /// The machines that have the last write in place, if `content` lacks it.
    private func newer(than content: Int?) -> [Node] {
        guard !isGivenUp else { return [] }
        return world.nodes.filter { content != history.latest && $0.disk.current == history.latest }
    }

    func checkIsNewest(_ content: Int?, chosenBy order: String) {
        for node in newer(than: content) where node.isRegistered {
            world.fail("\(order) passes over the newest copy, which is online on \(node.name)")
        }
    }

    func observe(_ change: SimulatedStore.Change) {
        guard change.key.starts(with: SystemKeys.volumes) else { return }
        var transfers = VolumeTransfers()
        transfers.apply(change.key, change.value)
        guard let operation = transfers.operations.first, operation.kind != .replicate,
            operation.cluster == world.store.clusterID,
            phases.updateValue(operation.phase, forKey: operation.id) != operation.phase
        else { return }
        if operation.phase == .starting { checkHandover(operation) }
        if operation.kind == .promote, operation.phase == .installing,
            operation.source == operation.target,
            let content = world.node(operation.target).disk.copies[operation.copy]?.content
        {
            // Nothing undoes this step, not even a restore of the store.
            chosen.append(content)
        }
        world.handoverFaults?.phaseChanged(operation)
    }

    private func checkHandover(_ operation: VolumeOperation) {
        world.count(\.handovers)
        let current = world.store.volumeRecords.filter { !$0.abandoned }.map(\.machine)
        if Set(current) != [operation.target] { world.fail("the current copies are on \(current)") }
        guard operation.kind == .promote else { return }
        let target = world.node(operation.target)
        if operation.needsLostSource { checkIsNewest(target.disk.current, chosenBy: "a promotion") }
        if operation.automatic { checkAutomaticPromotion(of: target.disk.current) }
        choose(target)
        lockHolder = world.nodes.first { $0.name == operation.source && runs(on: $0) }
        replacements.append((operation.id, world.store.cluster))
    }

    private func checkAutomaticPromotion(of content: Int?) {
        if !promotesItself { world.fail("a copy is promoted without an order") }
        for node in newer(than: content) where node.rebootsIn == world.store.cluster {
            world.fail("the reboot of \(node.name) loses writes")
        }
    }
}

extension SimulatedStore {
    var volumeRecords: [VolumeRecord] {
        range(SystemKeys.volumes).compactMap { VolumeRecord(key: $0.key, value: $0.value) }
    }

    var view: ClusterView {
        var view = ClusterView()
        for pair in range([SystemKeys.first]) { view.apply(pair, pair.value) }
        return view
    }
}
