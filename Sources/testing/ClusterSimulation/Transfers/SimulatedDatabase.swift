import Base
import ClusterModel
import Simulation
import UnitFiles
import Volumes
import Wire

/// Writes to one volume, and checks that each writer has all earlier writes unless a promotion was ordered.
final class SimulatedDatabase {
    let unit: String
    let volume: UnitVolume
    private unowned let world: World
    /// Its `Standby=` has `promote=`.
    private let promotesItself: Bool
    /// The number of the last write, which stands for the whole content of a copy.
    private var latest = 0
    /// The contents that a promotion has put in place.
    private var promoted: Set<Int> = []
    /// The moves and promotions that are under way, and the store's count of changes at the last step of one.
    private var handovers: Set<[UInt8]> = []
    private var lastHandover = 0

    init(_ world: World, unit: String, volume: UnitVolume, promotesItself: Bool) {
        (self.world, self.unit, self.volume, self.promotesItself) = (
            world, unit, volume, promotesItself
        )
    }

    /// The unit starts. The first start creates the data.
    func open(on node: Node) {
        node.create([volume])
        if latest == 0 { node.disk.current = latest }
        write(on: node)
    }

    func write(on node: Node) {
        guard let content = node.disk.current, content == latest || promoted.contains(content)
        else {
            return world.fail("the unit runs on \(node.name) with a stale or empty copy")
        }
        promoted.remove(content)
        latest += 1
        node.disk.current = latest
    }

    func submit(_ draft: VolumeOperation?) {
        guard var operation = draft, operation.id == 0 else { return }
        (operation.id, operation.cluster) = (world.wall.nanoseconds, world.store.clusterID)
        world.commit([.put(operation.key, operation.encoded)])
    }

    /// Copies carry no generation on their disks, so a store that is restored from such a backup takes
    /// a stale one for current. The simulation leaves those restores out.
    func hasChangedHands(since backup: SimulatedStore) -> Bool {
        !handovers.isEmpty || lastHandover > backup.changes.count
    }

    func observe(_ change: SimulatedStore.Change) {
        guard change.key.starts(with: SystemKeys.volumes) else { return }
        var transfers = VolumeTransfers()
        transfers.apply(change.key, change.value)
        if handovers.remove(change.key) != nil { lastHandover = world.store.changes.count }
        guard let operation = transfers.operations.first, operation.kind != .replicate else {
            return
        }
        if !operation.isOver { handovers.insert(change.key) }
        if operation.phase == .starting, operation.reason.isEmpty { checkHandover(operation) }
    }

    private func checkHandover(_ operation: VolumeOperation) {
        world.count(\.handovers)
        let current = world.store.volumeRecords.filter { !$0.abandoned }.map(\.machine)
        if current != [operation.target] { world.fail("the current copies are on \(current)") }
        guard operation.kind == .promote, let content = world.node(operation.target).disk.current
        else { return }
        guard !operation.automatic || promotesItself else {
            return world.fail("a copy is promoted without an order")
        }
        // The former current copy is stale from now on.
        (promoted, latest) = ([content], latest + 1)
    }
}

extension SimulatedStore {
    var volumeRecords: [VolumeRecord] {
        range(SystemKeys.volumes).compactMap { VolumeRecord(key: $0.key, value: $0.value) }
    }
}
