import Base
import Placement
import Simulation
import UnitFiles
import Volumes
import Wire

/// A machine: power, a disk, a systemd, and one daemon that may be there or not.
final class Node {
    unowned let world: World
    let name: String
    let number: Int
    var record: MachineRecord
    private(set) var systemd: SimulatedSystemd!
    private(set) var daemon: SimulatedDaemon?
    /// What the daemon keeps for itself; it outlives both.
    var notes: [String: Assignment] = [:]
    var savedCluster: Int?
    var ledger = VolumeLedger()
    private(set) var inventory = VolumeInventory()
    var disk = SimulatedDisk()
    private(set) var hasPower = false
    /// How long it was on when the world began; clocks of two machines have nothing in common.
    let age: Instant.Span
    /// Nobody outside reaches it.
    var isCutOff = false
    /// Its daemon cannot use the store, because its member has failed and it has not found another.
    var isMemberDown = false
    /// Some calls to its systemd fail.
    var hasBusErrors = false
    var lag = Instant.Span(nanoseconds: 0)
    /// Seconds that its clock on the wall is ahead of the time.
    var error = 0

    init(_ world: World, _ number: Int, _ generator: inout SeededGenerator) {
        self.world = world
        self.number = number
        name = "m\(number)"
        age = .seconds(generator.below(1_000_000))
        let disk = generator.coin() ? "ssd" : "hdd"
        record = MachineRecord(
            id: "id-\(number)", boot: "1", address: "10.0.0.\(number)",
            labels: [
                MachineLabel(name: "zone", value: "z\(number % 3)"),
                MachineLabel(name: "disk", value: disk),
            ], cpu: UInt32(generator.pick([2_000, 4_000, 8_000])),
            memory: UInt64(generator.pick([2, 4, 8])) << 30, version: "1",
            listen: "10.0.0.\(number):2385", copiesVolumes: true)
        systemd = SimulatedSystemd(self)
    }

    var zone: Int { number % 3 }
    var isConnected: Bool { hasPower && !isCutOff && !isMemberDown }
    var host: ApplicationHost? { world.application?.host(self) }

    /// Seconds since 1970, as it has them.
    var clock: UInt64 { UInt64(Int(world.clock) + error) }

    /// Whether this machine's scheduler gets an answer from the other's.
    func reaches(_ other: Node) -> Bool {
        guard let process = other.daemon?.process, process.standsUntil <= world.now else {
            return false
        }
        return other === self || (!isCutOff && !other.isCutOff)
    }

    func powerOn() {
        guard !hasPower else { return }
        world.note("\(name): power on")
        hasPower = true
        record.boot = "\(world.now.nanoseconds)"
        startDaemon()
        host?.powerOn()
    }

    func powerOff() {
        guard hasPower else { return }
        world.note("\(name): power off")
        hasPower = false
        killDaemon()
        host?.powerOff()
        systemd.powerOff()
    }

    /// Replaces its disk. It returns with its old name and a new machine ID.
    func reinstall(after span: Instant.Span) {
        powerOff()
        world.note("\(name): installed again")
        (notes, savedCluster, inventory) = ([:], nil, VolumeInventory())
        ledger = VolumeLedger()
        record.id += "+"
        world.after(span) { [self] in powerOn() }
    }

    /// Makes those of the volumes that its disk does not have.
    func create(_ volumes: [UnitVolume]) {
        for volume in volumes where !inventory.volumes.contains(where: { $0.volume == volume }) {
            inventory.volumes.append(
                VolumeUsage(name: volume.name, kind: VolumeKind(volume.kind), modified: world.clock)
            )
            daemon?.agent.measureVolumes()
        }
    }

    func removeVolumes() {
        guard !inventory.volumes.isEmpty else { return }
        inventory = VolumeInventory()
        daemon?.agent.measureVolumes()
    }

    func startDaemon() {
        guard hasPower, daemon == nil else { return }
        world.note("\(name): scheduler starts")
        daemon = SimulatedDaemon(self)
    }

    /// Its units go on.
    func killDaemon() {
        guard let daemon else { return }
        world.note("\(name): scheduler exits")
        daemon.process.end()
        systemd.onUnit = nil
        self.daemon = nil
    }
}
