import Base
import Records
import Simulation
import UnitFiles
import Wire

/// Simulated users, who submit, change and delete units, and drain and reboot machines.
final class People {
    private unowned let world: World
    private var chance: Chance
    private var version = 0

    init(_ world: World, _ chance: Chance) {
        self.world = world
        self.chance = chance
    }

    func begin() {
        for _ in 0..<(world.scenario.fill * world.nodes.count) { start() }
        think()
        expireLeases()
        goDown()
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
    private func goDown() {
        world.after(.seconds(1)) { [unowned self] in
            for node in world.nodes where node.hasPower && world.store.away == nil {
                let key = SystemKeys.reboots + Array(node.name.utf8)
                let record: RebootRecord? = Picture.read(world.store[key])
                guard let record, record.granted != 0 else { continue }
                node.powerOff()
                world.after(chance.around(.seconds(5))) { [self] in
                    node.powerOn()
                    write(.delete(key))
                }
            }
            goDown()
        }
    }

    private func think() {
        world.after(chance.around(world.scenario.think)) { [unowned self] in
            guard !world.isHealed else { return }
            if world.store.away == nil { act() }
            think()
        }
    }

    /// Fixes broken unit files, deletes scheduled jobs and reboot requests, and uncordons about
    /// half of the machines.
    func heal() {
        for (name, old) in wishes {
            guard !old.text.contains("Schedule=") else {
                write(.delete(SystemKeys.units + Array(name.utf8)))
                continue
            }
            var wish = old
            wish.text = wish.text.replacing("/broken", with: "/steady")
            wish.approved = Hash64.of(Array(wish.text.utf8))
            wish.paused = 0
            if wish != old { want(name, wish) }
        }
        for node in world.nodes {
            write(.delete(SystemKeys.reboots + Array(node.name.utf8)))
            if chance.coin() { mark(node, nil) }
        }
    }

    private func act() {
        world.count(\.wishes)
        switch chance.below(20) {
        case 0..<4: start()
        case 4..<7: change { $0.text = self.text(self.chance.next()) }
        case 7: change { $0.restarts += 1 }
        case 8: change { $0.target = self.chance.pick([.inactive, .loaded, .launched]) }
        case 9: change { $0.target = .launched }
        case 10: change { $0.count = UInt32(self.chance.below(6)) }
        case 11, 12: destroy()
        case 13: mark(chance.pick(world.nodes), MachineMark(cordoned: true))
        case 14: mark(chance.pick(world.nodes), MachineMark(cordoned: true, draining: true))
        case 15: change { $0.approved = Hash64.of(Array($0.text.utf8)) }
        case 16: change { $0.paused = $0.paused == 0 ? Hash64.of(Array($0.text.utf8)) : 0 }
        case 17:
            let deadline = (world.clock + 5 + chance.below(30)) * 1_000_000_000
            mark(
                chance.pick(world.nodes),
                MachineMark(cordoned: true, draining: true, deadline: deadline))
        case 18:
            let node = chance.pick(world.nodes)
            world.note("user: reboot \(node.name)")
            write(
                .put(
                    SystemKeys.reboots + Array(node.name.utf8),
                    RebootRecord(asked: world.clock * 1_000_000_000).encoded))
        default: mark(chance.pick(world.nodes), nil)
        }
    }

    private var wishes: [(name: String, wish: UnitWish)] {
        world.store.range(SystemKeys.units).map {
            (
                String(decoding: $0.key.dropFirst(SystemKeys.units.count), as: UTF8.self),
                try! UnitWish(decoding: $0.value.span)
            )
        }
    }

    private func start() {
        let number = chance.below(UInt64(10 * world.nodes.count))
        let seed = chance.next()
        let name = number % 4 == 0 ? "t\(number)@.service" : "u\(number).service"
        let count = number % 4 == 0 ? 1 + UInt32(chance.below(5)) : 0
        want(name, UnitWish(text: text(seed), target: .launched, count: count))
    }

    private func change(_ body: (inout UnitWish) -> Void) {
        let wishes = wishes
        guard !wishes.isEmpty else { return }
        var (name, wish) = chance.pick(wishes)
        body(&wish)
        if !name.contains("@") { wish.count = 0 }
        want(name, wish)
    }

    private func destroy() {
        let wishes = wishes
        guard !wishes.isEmpty else { return }
        let name = chance.pick(wishes).name
        world.note("user: delete '\(name)'")
        write(.delete(SystemKeys.units + Array(name.utf8)))
    }

    private func want(_ name: String, _ wish: UnitWish) {
        guard let demand = world.demand(wish.text, of: try! UnitName(name)) else { return }
        var wish = wish
        // A global unit has no instance count.
        if demand.isGlobal { wish.count = 0 }
        world.note(
            "user: '\(name)' \(wish.target) x\(wish.count) r\(wish.restarts): "
                + wish.text.split(separator: "\n").dropFirst().joined(separator: ", "))
        write(.put(SystemKeys.units + Array(name.utf8), wish.encoded))
    }

    private func mark(_ node: Node, _ mark: MachineMark?) {
        world.note(
            "user: \(node.name) "
                + "\(mark.map { $0.draining ? "drained" : "cordoned" } ?? "uncordoned")")
        let key = SystemKeys.marks + Array(node.name.utf8)
        write(mark.map { .put(key, $0.encoded) } ?? .delete(key))
    }

    private func write(_ write: Store.Write) {
        _ = world.store.commit([write])
        world.storeChanged()
    }

    private static let policies: [String?] = [
        nil, nil, nil, "Update=parallel=2", "Update=surge=1", "Update=canary=1 deadline=20s",
        "Update=revert=yes deadline=10s", "Drain=2", "Drain=0", "Sticky=20s", "Retry=2", "Pack=yes",
    ]

    /// Generates a unit file with random scheduling options.
    private func text(_ seed: UInt64) -> String {
        var chance = Chance(seed: seed, name: "text")
        version += 1
        let isJob = chance.once(in: 8)
        let manner =
            isJob
            ? "ending"
            : chance.pick([
                "steady", "steady", "steady", "steady", "slow", "broken", "flapping", "hanging",
                "choosy",
            ])
        var lines = ["[Service]", "ExecStart=/bin/\(manner) \(version)", "[X-Martlet]"]
        if chance.once(in: 2) {
            lines.append("CPU=\(chance.pick(["0.1", "0.5", "1"]))")
            lines.append("Memory=\(chance.pick(["64M", "256M", "1G"]))")
        }
        if isJob { lines.append(chance.pick(["Job=yes", "Job=yes", "Schedule=*:*:0/20"])) }
        if let policy = chance.pick(People.policies) { lines.append(policy) }
        switch chance.below(16) {
        case 0, 1: lines.append("Exclusive=yes")
        case 2: lines.append("Ports=\(chance.pick(["80", "81"]))")
        case 3: lines.append("Conflicts=u\(chance.below(9))*")
        case 4: lines.append("MachineMetadata=disk=ssd")
        case 5: lines.append("MachineMetadata=zone=z\(chance.below(3))")
        case 6: lines.append("Spread=zone")
        case 7: lines.append("Global=yes")
        case 8: lines.append("Priority=\(chance.below(3))")
        case 9: lines.append("MachineOf=u1.service")
        case 10: lines.append("Replaces=u\(chance.below(9))*")
        default: break
        }
        return lines.joined(separator: "\n") + "\n"
    }
}
