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
    private(set) var standIn: Process?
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
    var membership = Membership.member
    /// The store that it could tell of the reboot for which it is down.
    var rebootsIn: Int?
    /// By unit, the time of its own clock after which the kernel drops what the unit sends.
    var gates: [String: Instant] = [:]
    /// What waits for its thaw; nil unless it is frozen.
    private var postponed: [() -> Void]?
    private var thawedAt: Moment?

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
    var isConnected: Bool { hasPower && isReachable && !isMemberDown }
    var isReachable: Bool { !isCutOff && !isFrozen && membership == .member }
    var host: ApplicationHost? { world.application?.host(self) }

    /// Seconds since 1970, as it has them.
    var clock: UInt64 { UInt64(Int(world.clock) + error) }

    /// Whether this machine's scheduler gets an answer from the other's.
    func reaches(_ other: Node) -> Bool {
        guard let process = other.daemon?.process, process.standsUntil <= world.now else {
            return false
        }
        return other === self || (isReachable && other.isReachable)
    }

    func powerOn() {
        guard !hasPower else { return }
        world.note("\(name): power on")
        (hasPower, rebootsIn) = (true, nil)
        record.boot = "\(world.now.nanoseconds)"
        startDaemon()
        host?.powerOn()
        if membership == .revoked { askAboutRemoval() }
    }

    func powerOff() {
        guard hasPower else { return }
        world.note("\(name): power off")
        (hasPower, gates, postponed, thawedAt) = (false, [:], nil, nil)
        killDaemon()
        standIn.take()?.end()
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
        guard hasPower, daemon == nil, !isFrozen, membership != .left else { return }
        world.note("\(name): scheduler starts")
        standIn.take()?.end()
        daemon = SimulatedDaemon(self)
    }

    /// Its units go on.
    func killDaemon() {
        guard let daemon else { return }
        world.note("\(name): scheduler exits")
        daemon.process.end()
        systemd.onUnit = nil
        self.daemon = nil
        if hasPower, !world.scenario.hasUsers { standIn = startStandIn() }
    }

    // MARK: Freezing

    var isFrozen: Bool { postponed != nil }

    /// Its clocks run on.
    func freeze() {
        guard hasPower, !isFrozen else { return }
        world.note("\(name): frozen")
        postponed = []
    }

    /// The database answers the requests that have queued up before any timer fires.
    func thaw() {
        guard let events = postponed.take() else { return }
        world.note("\(name): thawed")
        thawedAt = world.now
        if world.database.runs(on: self) { world.database.write(on: self) }
        for event in events { after(.zero, event) }
    }

    /// The event waits while the machine is frozen.
    func after(_ span: Instant.Span, _ event: @escaping () -> Void) {
        world.after(span) { [unowned self] in
            if isFrozen { postponed?.append(event) } else { event() }
        }
    }

    func isGateOpen(_ unit: String) -> Bool {
        Instant(nanoseconds: world.now.nanoseconds) + age <= gates[unit] ?? .never
    }

    /// The unit cannot answer: it is frozen, or has just thawed behind a closed gate.
    func isSilenced(_ unit: String) -> Bool {
        isFrozen || thawedAt.map { world.now.since($0) <= Limits.thaw && !isGateOpen(unit) } == true
    }
}
