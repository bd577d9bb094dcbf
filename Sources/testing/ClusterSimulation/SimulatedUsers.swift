import Base
import ClusterModel
import Records
import Simulation
import UnitFiles
import Wire

/// Simulated users, who submit, change and delete units, and drain and reboot machines.
final class SimulatedUsers {
    private unowned let world: World
    private var generator: SeededGenerator
    private var version = 0
    /// Units that have had a schedule, which a rollback can bring back.
    private var onceScheduled: Set<String> = []

    init(_ world: World, _ generator: SeededGenerator) {
        self.world = world
        self.generator = generator
    }

    func begin() {
        if world.scenario.hasUsers {
            for _ in 0..<(world.scenario.fill * world.nodes.count) { start() }
            scheduleAction()
        }
        expireLeases()
        if world.application == nil { rebootMachines() }
    }

    /// Expires the store's leases periodically.
    private func expireLeases() {
        world.after(.milliseconds(500)) { [unowned self] in
            world.store.expire(at: world.now)
            world.storeChanged()
            expireLeases()
        }
    }

    /// Reboots the machines that are allowed to, and releases their locks afterwards.
    private func rebootMachines() {
        world.after(.seconds(1)) { [unowned self] in
            for node in world.nodes
            where node.hasPower && !node.isFrozen && world.store.unavailableSince == nil {
                let key = SystemKeys.reboots + Array(node.name.utf8)
                let record: RebootRecord? = LeaderView.read(world.store[key])
                if record?.calledOff.isEmpty == false { write(.delete(key)) }
                guard let record, record.granted != 0 else { continue }
                node.powerOff()
                world.after(generator.around(.seconds(5))) { [self] in
                    node.powerOn()
                    write(.delete(key))
                }
            }
            rebootMachines()
        }
    }

    private func scheduleAction() {
        world.after(generator.around(world.scenario.think)) { [unowned self] in
            guard !world.isHealed else { return }
            if world.store.unavailableSince == nil { act() }
            scheduleAction()
        }
    }

    /// Fixes broken unit files, deletes scheduled jobs and reboot requests, and uncordons about
    /// half of the machines.
    func heal() {
        for (name, old) in desiredStates {
            let mayRevert = old.text.contains("revert=yes") && onceScheduled.contains(name)
            guard !old.text.contains("Schedule="), !mayRevert else {
                write(.delete(SystemKeys.units + Array(name.utf8)))
                continue
            }
            var desired = old
            desired.text = desired.text.replacing("/broken", with: "/steady")
            desired.approved = Hash64.of(Array(desired.text.utf8))
            desired.paused = 0
            if desired != old { submit(name, desired) }
        }
        for node in world.nodes {
            write(.delete(SystemKeys.reboots + Array(node.name.utf8)))
            if generator.coin() { mark(node, nil) }
        }
        if world.store.cluster > 0 { destroyStrays() }
    }

    /// Destroys the units that were started after the backup, as `martlet unit destroy` does. It
    /// finds them by their reports.
    private func destroyStrays() {
        world.after(.seconds(5)) { [unowned self] in
            for pair in world.store.range(SystemKeys.reports) {
                let (machine, unit) = SystemKeys.pair(pair.key)!
                let key = SystemKeys.assignments + Array("\(machine)/\(unit)".utf8)
                guard world.store[key] == nil else { continue }
                world.note("user: destroy '\(unit)' on \(machine)")
                write(.put(key, Assignment(target: .gone).encoded))
            }
            destroyStrays()
        }
    }

    private func act() {
        world.count(\.userActions)
        switch generator.below(20) {
        case 0..<4: start()
        case 4..<7: change { $0.text = self.text(self.generator.next()) }
        case 7: change { $0.restarts += 1 }
        case 8: change { $0.target = self.generator.pick([.inactive, .loaded, .launched]) }
        case 9: change { $0.target = .launched }
        case 10: change { $0.count = UInt32(self.generator.below(6)) }
        case 11, 12: destroy()
        case 13: mark(generator.pick(world.nodes), MachineMark(cordoned: true))
        case 14: mark(generator.pick(world.nodes), MachineMark(cordoned: true, draining: true))
        case 15: change { $0.approved = Hash64.of(Array($0.text.utf8)) }
        case 16: change { $0.paused = $0.paused == 0 ? Hash64.of(Array($0.text.utf8)) : 0 }
        case 17:
            let deadline = (world.clock + 5 + generator.below(30)) * 1_000_000_000
            mark(
                generator.pick(world.nodes),
                MachineMark(cordoned: true, draining: true, deadline: deadline))
        case 18:
            let node = generator.pick(world.nodes)
            world.note("user: reboot \(node.name)")
            write(
                .put(
                    SystemKeys.reboots + Array(node.name.utf8),
                    RebootRecord(asked: world.clock * 1_000_000_000).encoded))
        default: mark(generator.pick(world.nodes), nil)
        }
    }

    private var desiredStates: [(name: String, desired: DesiredUnitRecord)] {
        world.store.range(SystemKeys.units).map {
            (
                String(decoding: $0.key.dropFirst(SystemKeys.units.count), as: UTF8.self),
                try! DesiredUnitRecord(decoding: $0.value.span)
            )
        }
    }

    private func start() {
        let number = generator.below(UInt64(10 * world.nodes.count))
        let seed = generator.next()
        let name = number % 4 == 0 ? "t\(number)@.service" : "u\(number).service"
        let count = number % 4 == 0 ? 1 + UInt32(generator.below(5)) : 0
        submit(name, DesiredUnitRecord(text: text(seed), target: .launched, count: count))
    }

    private func change(_ body: (inout DesiredUnitRecord) -> Void) {
        let desiredStates = desiredStates
        guard !desiredStates.isEmpty else { return }
        var (name, desired) = generator.pick(desiredStates)
        body(&desired)
        if !name.contains("@") { desired.count = 0 }
        submit(name, desired)
    }

    private func destroy() {
        let desiredStates = desiredStates
        guard !desiredStates.isEmpty else { return }
        let name = generator.pick(desiredStates).name
        world.note("user: delete '\(name)'")
        write(.delete(SystemKeys.units + Array(name.utf8)))
    }

    private func submit(_ name: String, _ desired: DesiredUnitRecord) {
        guard let unitSpec = world.unitSpec(desired.text, of: try! UnitName(name)) else { return }
        var desired = desired
        desired.text = world.volumes.decorate(desired.text, of: name)
        world.volumes.willSubmit(desired.text, of: name)
        // A global unit has no instance count.
        if unitSpec.isGlobal { desired.count = 0 }
        if unitSpec.schedule != nil { onceScheduled.insert(name) }
        world.note(
            "user: '\(name)' \(desired.target) x\(desired.count) r\(desired.restarts): "
                + desired.text.split(separator: "\n").dropFirst().joined(separator: ", "))
        write(.put(SystemKeys.units + Array(name.utf8), desired.encoded))
    }

    private func mark(_ node: Node, _ mark: MachineMark?) {
        world.note(
            "user: \(node.name) "
                + "\(mark.map { $0.draining ? "drained" : "cordoned" } ?? "uncordoned")")
        let key = SystemKeys.machineMarks + Array(node.name.utf8)
        write(mark.map { .put(key, $0.encoded) } ?? .delete(key))
    }

    private func write(_ write: SimulatedStore.Write) {
        _ = world.store.commit([write])
        world.storeChanged()
    }

    private static let policies: [String?] = [
        nil, nil, nil, "Update=parallel=2", "Update=surge=1", "Update=canary=1 deadline=20s",
        "Update=revert=yes deadline=10s", "Drain=2", "Drain=0", "Sticky=20s", "Retry=2", "Pack=yes",
    ]

    /// Generates a unit file with random scheduling options.
    private func text(_ seed: UInt64) -> String {
        var generator = SeededGenerator(seed: seed, name: "text")
        version += 1
        let isJob = generator.once(in: 8)
        let behavior =
            isJob
            ? generator.pick(["ending", "ending", "ending-late"])
            : generator.pick([
                "steady", "steady", "steady", "steady", "slow", "broken", "flapping", "hanging",
                "choosy", "steady", "steady-late", "broken-file", "broken-dependency",
            ])
        var lines = ["[Service]", "ExecStart=/bin/\(behavior) \(version)", "[X-Martlet]"]
        if generator.once(in: 2) {
            lines.append("CPU=\(generator.pick(["0.1", "0.5", "1"]))")
            lines.append("Memory=\(generator.pick(["64M", "256M", "1G"]))")
        }
        if isJob { lines.append(generator.pick(["Job=yes", "Job=yes", "Schedule=*:*:0/20"])) }
        if let policy = generator.pick(SimulatedUsers.policies) { lines.append(policy) }
        switch generator.below(16) {
        case 0, 1: lines.append("Exclusive=yes")
        case 2: lines.append("Ports=\(generator.pick(["80", "81"]))")
        case 3: lines.append("Conflicts=u\(generator.below(9))*")
        case 4: lines.append("MachineMetadata=disk=ssd")
        case 5: lines.append("MachineMetadata=zone=z\(generator.below(3))")
        case 6: lines.append("Spread=zone")
        case 7: lines.append("Global=yes")
        case 8: lines.append("Priority=\(generator.below(3))")
        case 9: lines.append("MachineOf=u1.service")
        case 10: lines.append("Replaces=u\(generator.below(9))*")
        default: break
        }
        return lines.joined(separator: "\n") + "\n"
    }
}
