internal import Base
internal import ClusterModel
internal import RolloutEngine
internal import Wire

/// An updater with its machine's units, provisioning and store member.
final class SimulatedMachine: SimulatedUpdater {
    var world: World { environment as! World }
    var units = SimulatedUnits()
    var config = SimulatedProvisioning()
    /// Until then its store member takes no entries.
    var stallEnd: UInt64 = 0
    var needsReboot = false
    /// Whether the store has its record.
    private(set) var isRegistered = false

    var change: Int { world.change(in: version) }
    var isOnline: Bool { agent != nil && !config.isCutOff }
    var isStalled: Bool { world.time < stallEnd }
    /// Whether its store member counts for the quorum.
    var votes: Bool { isHealthy && isOnline && !isStalled }

    func tick(_ assignments: [(unit: String, Assignment)], isAwake: Bool) {
        tick(isAwake: isAwake)
        if agent != nil { runWorkloads(assignments) }
        if world.hasStore, isRegistered != isOnline { register(assignments.map(\.unit)) }
    }

    /// The units work on a copy, because they look at the whole world.
    private func runWorkloads(_ assignments: [(unit: String, Assignment)]) {
        config.effect = world.configEffect(on: name)
        config.tick(world.inputs.requests[name], hasStore: world.hasStore, at: world.time)
            .forEach(perform)
        var running = units
        running.tick(on: self, assignments) { units = $0 }
        units = running
        if exchange(&needsReboot, with: false) { powerOff() }
    }

    /// Machines with an even number have an SSD, and there are two zones.
    private func register(_ assigned: [String]) {
        isRegistered = isOnline
        let number = Int(name.dropFirst())!
        var record = MachineRecord(id: name, cpu: 1_000, memory: 1 << 30, listen: "\(name):2385")
        record.labels = [
            MachineLabel(name: "disk", value: number % 2 == 0 ? "ssd" : "hdd"),
            MachineLabel(name: "zone", value: number <= world.names.count * 2 / 3 ? "a" : "b"),
        ]
        (record.runsRollouts, record.keepsMounts) = (true, true)
        world.cluster.machines[name] = isOnline ? record : nil
        world.cluster.apply(
            SystemKeys.provisioning + Array(name.utf8), Array(#"{"generation":1}"#.utf8))
        if !isOnline { units.expire(assigned, on: self) }
    }

    func stopWorkloads() {
        config.powerOff().forEach(perform)
        units.stopAll()
    }

    private func perform(_ event: SimulatedProvisioning.Event) {
        switch event {
        case .report(let report): world.inputs.reports[name] = report
        case .reboot: needsReboot = true
        case .accepted: world.checkChange(of: self)
        case .changed:
            if config.generation == 2 { world.touched(.config, name) }
            if config.effect == .breaksApplication { units.restartAll(at: world.time) }
        }
    }
}
