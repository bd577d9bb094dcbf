import Base
import Placement
import Records
import Scheduling
import UnitFiles
import Wire

/// Checks invariants against the actual state of all machines.
struct InvariantChecker {
    /// Called when a unit changes state.
    func changed(_ world: World, _ node: Node, _ name: String, _ old: SimulatedSystemd.Unit) {
        let unit = node.systemd.units[name]!
        guard unit.isRunning, !old.isRunning, isExclusive(unit.running, name, world) else { return }
        // A copy with a non-exclusive unit file may run elsewhere: nothing stops it on a
        // partitioned machine.
        let places = world.nodes.filter {
            isExclusive($0.systemd.units[name]?.running, name, world) && !$0.isSilenced(name)
        }.map(\.name)
        if places.count > 1 { world.fail("exclusive '\(name)' runs on \(places)") }
    }

    private func isExclusive(_ text: String?, _ name: String, _ world: World) -> Bool {
        text.flatMap { world.unitSpec($0, of: world.unitName(name)) }?.isExclusive == true
    }

    /// Called before systemd stops or restarts a unit. Its assignment must have changed since it
    /// started.
    func willStop(_ world: World, _ node: Node, _ name: String) {
        guard let unit = node.systemd.units[name], unit.isRunning, unit.isAcknowledged,
            unit.fact.active != "deactivating", unit.fact.sub != "auto-restart-queued",
            let order = unit.order, !isExclusive(order.text, name, world)
        else { return }
        let key = SystemKeys.assignments + Array("\(node.name)/\(name)".utf8)
        let words = world.store.changes.filter { $0.key == key }.compactMap { change in
            change.value.flatMap { try? Assignment(decoding: $0.span) }
        }
        let since = words.drop { $0.revision != order.revision }
        if !since.isEmpty, since.allSatisfy({ $0.revision == order.revision }) {
            world.fail("'\(name)' is stopped on \(node.name) without a change of its assignment")
        }
    }

    /// Called before an agent publishes a record. A unit that never ran has not ended successfully.
    func willPublish(_ world: World, _ node: Node, _ key: [UInt8], _ value: [UInt8]?) {
        guard key.starts(with: SystemKeys.reports), let report: UnitReport = LeaderView.read(value),
            report.ended, let (_, unit) = SystemKeys.pair(key),
            node.systemd.executed[unit.description]?.contains(report.hash) != true
        else { return }
        world.fail("'\(unit)' is reported as ended on \(node.name), where it never ran")
    }

    /// Whether nothing was written after the first `count` changes, except the reports of units that
    /// cannot work on their machine and are retried there for ever.
    func isQuiet(_ world: World, since count: Int) -> Bool {
        world.store.changes.dropFirst(count).allSatisfy { change in
            guard change.key.starts(with: SystemKeys.reports),
                let (machine, unit) = SystemKeys.pair(change.key),
                let text = world.node(machine).notes[unit.description]?.text
            else { return false }
            return UnitBehavior(text).isBroken || UnitBehavior(text).alwaysFails(machine)
        }
    }

    /// A difference between the actual and the desired state, or nil. Used after the faults have
    /// ended.
    func divergence(_ world: World) -> String? {
        var view = LeaderView()
        for prefix in Dispatcher.prefixes {
            for pair in world.store.range(prefix) { view.apply(pair.key, pair.value, prefix) }
        }
        var wanted: Set<String> = []
        for (name, desired) in view.wanted where desired.target != .inactive {
            wanted.insert(name.description)
            guard let unitSpec = world.unitSpec(desired.text, of: name) else { continue }
            if let trouble = divergence(name, desired, unitSpec, view, world) { return trouble }
        }
        if let (unit, machine) = view.unconfirmedRemoval {
            return "\(machine) has not confirmed the removal of '\(unit)'"
        }
        for node in world.nodes {
            for (name, unit) in node.systemd.units.sorted(by: { $0.key < $1.key })
            where unit.isRunning && !wanted.contains(name)
                && !isHeldBack(try! UnitName(name), view)
            {
                return "'\(name)' runs on \(node.name) but is not desired"
            }
            for name in node.systemd.files.keys.sorted()
            where view.assignment(name, on: node.name) == nil
                && !view.places(name).contains(node.name)
            {
                return "the file of '\(name)' is left on \(node.name)"
            }
        }
        return SpreadChecks.divergence(view, world)
    }

    /// Whether its rolling update has stopped, so that old and surge instances may remain.
    private func isHeldBack(_ name: UnitName, _ view: LeaderView) -> Bool {
        view.rollouts.value(ofUnit: name.description)?.phase == .stopped
    }

    /// Whether its new unit file fits on no machine where it works, so that it keeps the old one,
    /// with a recorded reason.
    private func isCramped(
        _ name: UnitName, _ desired: DesiredUnitRecord, _ unitSpec: UnitSpec, on place: String,
        _ view: LeaderView, _ world: World
    ) -> Bool {
        guard view.pendingReason(name.description) != nil, let machine = view.machine(place) else {
            return false
        }
        let views = [view, view.withGlobalUnitsUpdated(world)]
        return views.contains { $0.shortage(name, unitSpec, on: machine, world) != nil }
            && world.nodes.allSatisfy { node in
                views.contains { $0.obstacle(name, unitSpec, on: node.name, world) != nil }
                    || view.isReplaced(name, unitSpec, on: node.name, world)
                    || UnitBehavior(desired.text).alwaysFails(node.name)
                    || UnitBehavior(desired.text).isBroken
            }
    }

    /// Whether the desired unit file could start on the machine. A cordon or a label does not keep
    /// it from a machine where the unit is assigned, but a lack of room for a new file does.
    private func fits(
        _ name: UnitName, _ desired: DesiredUnitRecord, _ unitSpec: UnitSpec, on place: String,
        _ view: LeaderView, _ world: World
    ) -> Bool {
        let unit = name.description
        guard view.places(unit).contains(place) else {
            return view.obstacle(name, unitSpec, on: place, world) == nil
                && view.withGlobalUnitsUpdated(world).obstacle(name, unitSpec, on: place, world)
                    == nil
        }
        guard view.assignment(unit, on: place)?.text != desired.text,
            view.pendingReason(unit) != nil, let machine = view.machine(place)
        else { return true }
        return [view, view.withGlobalUnitsUpdated(world)].allSatisfy {
            $0.shortage(name, unitSpec, on: machine, world) == nil
        }
    }

    private func divergence(
        _ name: UnitName, _ desired: DesiredUnitRecord, _ unitSpec: UnitSpec, _ view: LeaderView,
        _ world: World
    ) -> String? {
        let unit = name.description
        let running = world.nodes.filter { $0.systemd.units[unit]?.isRunning == true }
        if desired.target == .loaded {
            return running.isEmpty ? nil : "'\(unit)' runs but should only be loaded"
        }
        if unitSpec.isJob, view.isDone(name) {
            return running.isEmpty ? nil : "'\(unit)' runs after it finished"
        }
        let waitsForData =
            view.pendingReason(unit) != nil && view.mayBeHeldByData(name, world)
            && !view.mayStartOnItsData(name, unitSpec, world)
        if waitsForData, running.count <= 1 { return nil }
        if unitSpec.isJob, running.isEmpty, view.followsPendingInstance(name, world) { return nil }
        if running.count == 1, running[0].systemd.units[unit]!.running != desired.text,
            isCramped(name, desired, unitSpec, on: running[0].name, view, world)
        {
            return nil
        }
        for node in running
        where node.systemd.units[unit]!.running != desired.text && !isHeldBack(name, view) {
            // systemd refuses the file that a rollback has returned to, and the agent reports that.
            let isRefused =
                UnitBehavior(desired.text).isInvalid
                && view.condition(unit, on: node.name) == .hopeless
            if isRefused { continue }
            return "'\(unit)' has an old unit file on \(node.name)"
        }
        if unitSpec.isGlobal { return nil }
        if unitSpec.isExclusive, world.store.get(SystemKeys.unitLocks + Array(unit.utf8)).isEmpty,
            running.contains(where: { $0.systemd.units[unit]!.running == desired.text })
        {
            return "exclusive '\(unit)' runs without a lock"
        }
        if unitSpec.isJob, !running.isEmpty { return "job '\(unit)' has not finished" }
        // It was global, and its copies stay until the new file is up on one machine.
        let isStillGlobal = running.allSatisfy { node in
            let text = node.systemd.units[unit]!.running ?? ""
            return world.unitSpec(text, of: name)?.isGlobal == true
        }
        if running.count > 1, isStillGlobal, isHeldBack(name, view) { return nil }
        guard running.isEmpty else {
            return running.count == 1 ? nil : "'\(unit)' runs on \(running.map(\.name))"
        }
        let places = view.places(unit)
        // It keeps its previous unit file, which ran to completion.
        let hasEnded = places.contains { view.condition(unit, on: $0) == .ended }
        if hasEnded, isHeldBack(name, view) { return nil }
        let isKnownToFail =
            view.pendingReason(unit) != nil
            || places.contains { view.condition(unit, on: $0) == .hopeless }
        // A stopped update leaves it with its previous unit file, which may fit on no machine.
        if isHeldBack(name, view), isKnownToFail { return nil }
        if UnitBehavior(desired.text).isBroken, isKnownToFail { return nil }
        if view.mayBeHeldByData(name, world),
            places.contains(where: UnitBehavior(desired.text).alwaysFails)
        {
            return nil
        }
        let free = world.nodes.first {
            !UnitBehavior(desired.text).alwaysFails($0.name)
                && view.condition(unit, on: $0.name) != .hopeless
                && fits(name, desired, unitSpec, on: $0.name, view, world)
                && !view.isReplaced(name, unitSpec, on: $0.name, world)
        }
        return free.map {
            "'\(unit)' is not running, assigned to \(places), "
                + "'\(view.pendingReason(unit) ?? "no reason recorded")'; \($0.name) is eligible"
        }
    }
}
