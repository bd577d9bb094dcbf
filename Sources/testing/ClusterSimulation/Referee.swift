import Base
import Placement
import Records
import UnitFiles
import Wire

/// Checks invariants against the actual state of all machines.
struct Referee {
    /// Called when a unit changes state.
    func changed(_ world: World, _ node: Node, _ name: String, _ old: Systemd.Unit) {
        let unit = node.systemd.units[name]!
        guard unit.isRunning, !old.isRunning, unit.running?.contains("Exclusive=yes") == true else {
            return
        }
        // A copy with a non-exclusive unit file may run elsewhere: nothing stops it on a
        // partitioned machine.
        let places = world.nodes.filter {
            $0.systemd.units[name]?.running?.contains("Exclusive=yes") == true
        }.map(\.name)
        if places.count > 1 { world.fail("exclusive '\(name)' runs on \(places)") }
    }

    /// Called before systemd stops or restarts a unit. Its assignment must have changed since it
    /// started.
    func willStop(_ world: World, _ node: Node, _ name: String) {
        guard let unit = node.systemd.units[name], unit.isRunning, unit.isHeard,
            let order = unit.order, !order.text.contains("Exclusive=yes")
        else { return }
        let key = SystemKeys.work + Array("\(node.name)/\(name)".utf8)
        let words = world.store.changes.filter { $0.key == key }.compactMap { change in
            change.value.flatMap { try? Assignment(decoding: $0.span) }
        }
        let since = words.drop { $0.revision != order.revision }
        if !since.isEmpty, since.allSatisfy({ $0.revision == order.revision }) {
            world.fail("'\(name)' is stopped on \(node.name) without a change of its assignment")
        }
    }

    /// A difference between the actual and the desired state, or nil. Used after the faults have
    /// ended.
    func complaint(_ world: World) -> String? {
        var picture = Picture()
        for prefix in Dispatcher.sources {
            for pair in world.store.range(prefix) { picture.note(pair.key, pair.value, prefix) }
        }
        var wanted: Set<String> = []
        for (name, wish) in picture.wanted where wish.target != .inactive {
            wanted.insert(name.description)
            guard let demand = world.demand(wish.text, of: name) else { continue }
            if let trouble = complaint(name, wish, demand, picture, world) { return trouble }
        }
        if let (unit, machine) = picture.leaver {
            return "\(machine) has not confirmed the removal of '\(unit)'"
        }
        for node in world.nodes {
            for (name, unit) in node.systemd.units.sorted(by: { $0.key < $1.key })
            where unit.isRunning && !wanted.contains(name)
                && !isHeldBack(try! UnitName(name), picture)
            {
                return "'\(name)' runs on \(node.name) but is not desired"
            }
        }
        return nil
    }

    /// Whether its rolling update has stopped, so that old and surge instances may remain.
    private func isHeldBack(_ name: UnitName, _ picture: Picture) -> Bool {
        picture.rollouts.value(ofUnit: name.description)?.phase == .stopped
    }

    /// Whether its new unit file fits on no machine, so that it keeps the old one, with a recorded
    /// reason.
    private func isCramped(
        _ name: UnitName, _ demand: Demand, on place: String, _ picture: Picture, _ world: World
    ) -> Bool {
        guard picture.verdict(name.description) != nil, let machine = picture.machine(place) else {
            return false
        }
        return picture.shortage(name, demand, on: machine, world) != nil
            && world.nodes.allSatisfy {
                picture.obstacle(name, demand, on: $0.name, world) != nil
            }
    }

    private func complaint(
        _ name: UnitName, _ wish: UnitWish, _ demand: Demand, _ picture: Picture, _ world: World
    ) -> String? {
        let unit = name.description
        let running = world.nodes.filter { $0.systemd.units[unit]?.isRunning == true }
        if wish.target == .loaded {
            return running.isEmpty ? nil : "'\(unit)' runs but should only be loaded"
        }
        if demand.isJob, picture.isDone(name) {
            return running.isEmpty ? nil : "'\(unit)' runs after it finished"
        }
        if running.count == 1, running[0].systemd.units[unit]!.running != wish.text,
            isCramped(name, demand, on: running[0].name, picture, world)
        {
            return nil
        }
        for node in running
        where node.systemd.units[unit]!.running != wish.text && !isHeldBack(name, picture) {
            return "'\(unit)' has an old unit file on \(node.name)"
        }
        if demand.isGlobal { return nil }
        if demand.isJob, !running.isEmpty { return "job '\(unit)' has not finished" }
        guard running.isEmpty else {
            return running.count == 1 ? nil : "'\(unit)' runs on \(running.map(\.name))"
        }
        let places = picture.places(unit)
        // It keeps its previous unit file, which ran to completion.
        let hasEnded = places.contains { picture.condition(unit, on: $0) == .ended }
        if hasEnded, isHeldBack(name, picture) { return nil }
        let isKnownToFail =
            picture.verdict(unit) != nil
            || places.contains { picture.condition(unit, on: $0) == .hopeless }
        // A stopped update leaves it with its previous unit file, which may fit on no machine.
        if isHeldBack(name, picture), isKnownToFail { return nil }
        if Manner(wish.text).isBroken, isKnownToFail { return nil }
        let free = world.nodes.first {
            !Manner(wish.text).dislikes($0.name)
                && picture.condition(unit, on: $0.name) != .hopeless
                && !picture.isReplaced(name, demand, on: $0.name, world)
                && (places.contains($0.name)
                    || picture.obstacle(name, demand, on: $0.name, world) == nil)
        }
        return free.map {
            "'\(unit)' is not running, assigned to \(places), "
                + "'\(picture.verdict(unit) ?? "no reason recorded")'; \($0.name) is eligible"
        }
    }
}
