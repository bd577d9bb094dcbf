import Base
import Placement
import Records
import UnitFiles
import Wire

/// Sees what really happens, on all machines at once.
struct Referee {
    /// A unit has another state than it had.
    func changed(_ world: World, _ node: Node, _ name: String, _ old: Systemd.Unit) {
        let unit = node.systemd.units[name]!
        guard unit.isRunning, !old.isRunning, unit.running?.contains("Exclusive=yes") == true else {
            return
        }
        // By a text that does not say so it may run elsewhere: nothing ends that on a machine that is cut off.
        let places = world.nodes.filter {
            $0.systemd.units[name]?.running?.contains("Exclusive=yes") == true
        }.map(\.name)
        if places.count > 1 { world.fail("'\(name)' is exclusive, and runs on \(places)") }
    }

    /// systemd is told to stop a unit, or to begin it anew: somebody must have wanted that since it began.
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
            world.fail("'\(name)' is stopped on \(node.name), and nobody has asked for it")
        }
    }

    /// What is not yet as people want it; for a world without faults.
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
            return "'\(unit)' is to go from \(machine), which does not say that it has gone"
        }
        for node in world.nodes {
            for (name, unit) in node.systemd.units.sorted(by: { $0.key < $1.key })
            where unit.isRunning && !wanted.contains(name)
                && !isHeldBack(try! UnitName(name), picture)
            {
                return "'\(name)' runs on \(node.name), and nobody wants it"
            }
        }
        return nil
    }

    /// An update has failed: nobody else gets the new text, and those beyond the number stay.
    private func isHeldBack(_ name: UnitName, _ picture: Picture) -> Bool {
        picture.rollouts.value(ofUnit: name.description)?.phase == .stopped
    }

    /// Its new text needs more than there is anywhere: it goes on by the one from before, and people know why.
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
            return running.isEmpty ? nil : "'\(unit)' runs, and is only to be held"
        }
        if demand.isJob, picture.isDone(name) {
            return running.isEmpty ? nil : "'\(unit)' has ended, and runs"
        }
        if running.count == 1, running[0].systemd.units[unit]!.running != wish.text,
            isCramped(name, demand, on: running[0].name, picture, world)
        {
            return nil
        }
        for node in running
        where node.systemd.units[unit]!.running != wish.text && !isHeldBack(name, picture) {
            return "'\(unit)' has an old text on \(node.name)"
        }
        if demand.isGlobal { return nil }
        if demand.isJob, !running.isEmpty { return "'\(unit)' has not ended" }
        guard running.isEmpty else {
            return running.count == 1 ? nil : "'\(unit)' runs on \(running.map(\.name))"
        }
        let places = picture.places(unit)
        // It keeps its text from before, by which it was to end.
        let hasEnded = places.contains { picture.condition(unit, on: $0) == .ended }
        if hasEnded, isHeldBack(name, picture) { return nil }
        let isKnownToFail =
            picture.verdict(unit) != nil
            || places.contains { picture.condition(unit, on: $0) == .hopeless }
        // An update that was stopped leaves it the text from before, which may suit nowhere.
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
            "'\(unit)' does not run, put on \(places), "
                + "'\(picture.verdict(unit) ?? "nobody knows why")'; \($0.name) would suit"
        }
    }
}
