/// What the units of one machine offer to others, and whether each is well enough to be sent to.
///
/// Picture the porter of a house with many practices. Each has a card on its door with its name and
/// its hours (`Offer`); he sees who comes in and who leaves (`UnitState`), puts his head in now and then
/// (`Checkup`), and moves the names on the board in the hall accordingly. Nobody tells him to remove the
/// name of a doctor who has gone home, and he never sends anybody home himself.
///
/// - `UnitText` reads `[X-Service]` sections, `Check` what is looked at; what is wrong with one section
///   keeps that service off the board, and no other.
/// - `Offers` joins units, checkups and wishes to drain, and says which records have changed.
/// - `OldRecord` speaks to programs that look for registrator's or SkyDNS's keys.
///
/// Invariants:
/// - A record's name is made of service, machine, unit and port: a restart finds its own.
/// - A unit that is not active has no records, whatever its checks have said.
/// - Clock and chance are arguments.
///
/// Imports: `UnitFiles`, `Wire`, `Base`. Never: sockets, files, systemd, the store.
package import Base
package import Wire

/// How a unit fares, as far as its callers are concerned.
package enum UnitState: Equatable, Sendable {
    /// Not there, starting, or ended in whatever way.
    case down
    /// It has said that it is ready, or is of a kind that does not.
    case up
    /// It was told to end.
    case leaving
}

/// Who we are to others.
package struct Host: Equatable, Sendable {
    package var machine: String
    package var address: String
    package var zone: String

    package init(machine: String, address: String, zone: String = "") {
        self.machine = machine
        self.address = address
        self.zone = zone
    }
}

package struct Offers: Equatable, Sendable {
    package struct Change: Equatable, Sendable {
        package var id: String
        /// Nil when it is offered no more.
        package var instance: Instance?
    }

    /// One look at a service that is due.
    package struct Probe: Equatable, Sendable {
        package var id: String
        package var check: Check
        package var address: String
        package var port: UInt16
        package var timeout: Instant.Span
    }

    private struct Entry: Equatable {
        var offer: Offer
        var checkup: Checkup
        var shown: Instance?
    }

    private struct Unit: Equatable {
        var state = UnitState.down
        var isDrained = false
        var entries: [String: Entry] = [:]
    }

    package let host: Host
    private var units: [String: Unit] = [:]
    private var unitOf: [String: String] = [:]
    /// What the store has of a former life: its condition is believed until a look says otherwise.
    private var past: [String: Instance] = [:]
    private var chance: Chance
    private var changes: [Change] = []

    package init(_ host: Host, chance: Chance) {
        self.host = host
        self.chance = chance
    }

    package func id(of offer: Offer, _ unit: String) -> String {
        "\(offer.name)/\(host.machine)/\(unit)/\(offer.port)"
    }

    // MARK: What happens

    /// The record that an earlier process of ours has left.
    package mutating func remember(_ id: String, _ instance: Instance, wall: Instant) {
        past[id] = instance
        guard instance.condition == .healthy, let name = unitOf[id] else { return }
        units[name]?.entries[id]?.checkup.believe()
        show(name, wall)
    }

    /// What a unit offers from now on; nothing takes it off the board.
    package mutating func declare(_ name: String, _ offers: [Offer], at now: Instant, wall: Instant)
    {
        var unit = units[name] ?? Unit()
        var entries: [String: Entry] = [:]
        for offer in offers {
            let id = id(of: offer, name)
            if let old = unit.entries[id], old.offer.check == offer.check {
                entries[id] = old
                entries[id]?.offer = offer
            } else {
                entries[id] = Entry(offer: offer, checkup: begin(offer, id, at: now))
                entries[id]?.shown = unit.entries[id]?.shown
            }
            unitOf[id] = name
        }
        for id in unit.entries.keys.sorted() where entries[id] == nil {
            unitOf[id] = nil
            if unit.entries[id]?.shown != nil { changes.append(Change(id: id, instance: nil)) }
        }
        unit.entries = entries
        units[name] = unit
        forgetIfEmpty(name)
        show(name, wall)
    }

    private func begin(_ offer: Offer, _ id: String, at now: Instant) -> Checkup {
        let due = offer.check == .ttl ? now + offer.rhythm.interval : now
        return Checkup(
            !offer.check.isLook ? .healthy : past[id]?.condition == .healthy ? .healthy : .starting,
            at: due)
    }

    package mutating func note(_ name: String, _ state: UnitState, at now: Instant, wall: Instant) {
        guard var unit = units[name] ?? (state == .down ? nil : Unit()), unit.state != state else {
            return
        }
        if state == .up, unit.state == .down {
            for (id, entry) in unit.entries {
                unit.entries[id]?.checkup = begin(entry.offer, id, at: now)
            }
        }
        if state == .down { for id in unit.entries.keys { past[id] = nil } }
        unit.state = state
        units[name] = unit
        forgetIfEmpty(name)
        show(name, wall)
    }

    /// Whether new callers are to be kept away from all that it offers.
    package mutating func drain(_ name: String, _ isDrained: Bool, wall: Instant) {
        guard units[name]?.isDrained ?? false != isDrained else { return }
        units[name, default: Unit()].isDrained = isDrained
        forgetIfEmpty(name)
        show(name, wall)
    }

    private mutating func forgetIfEmpty(_ name: String) {
        if let unit = units[name], unit.entries.isEmpty, unit.state == .down, !unit.isDrained {
            units[name] = nil
        }
    }

    // MARK: Looking

    /// The first time at which a look is due.
    package var nextDue: Instant {
        var next = Instant.never
        for unit in units.values where unit.state == .up {
            for entry in unit.entries.values where entry.offer.check.isLook {
                next = min(next, entry.checkup.due)
            }
        }
        return next
    }

    /// What is due; each is under way until `hear`.
    package mutating func due(at now: Instant) -> [Probe] {
        var probes: [Probe] = []
        for (name, unit) in units where unit.state == .up {
            for (id, entry) in unit.entries
            where entry.offer.check.isLook && entry.checkup.due <= now {
                units[name]?.entries[id]?.checkup.begin()
                probes.append(
                    Probe(
                        id: id, check: entry.offer.check, address: address(of: entry.offer),
                        port: entry.offer.port, timeout: entry.offer.rhythm.timeout))
            }
        }
        return probes.sorted { $0.id < $1.id }
    }

    /// What a look has found: nil when all is well, else what is not.
    package mutating func hear(
        _ id: String, _ complaint: String?, at now: Instant, wall: Instant
    ) {
        guard let name = unitOf[id], var entry = units[name]?.entries[id] else { return }
        var rhythm = entry.offer.rhythm
        // Who speaks for itself is believed at once, and has all of the time that it was given.
        if entry.offer.check == .ttl { (rhythm.rise, rhythm.fall) = (1, 1) }
        entry.checkup.hear(complaint, rhythm, at: now, &chance)
        if entry.offer.check == .ttl { entry.checkup.wait(until: now + rhythm.interval) }
        units[name]?.entries[id] = entry
        show(name, wall)
    }

    /// The unit says itself how it is: for those whose check is `ttl`. False when there are none.
    package mutating func hear(
        from name: String, _ complaint: String?, at now: Instant, wall: Instant
    ) -> Bool {
        let own = units[name]?.entries.filter { $0.value.offer.check == .ttl }.keys.sorted() ?? []
        for id in own { hear(id, complaint, at: now, wall: wall) }
        return !own.isEmpty
    }

    // MARK: The board

    /// What has changed since it was asked last, in order.
    package mutating func takeChanges() -> [Change] {
        defer { changes = [] }
        return changes
    }

    /// What a unit that is up or leaving must wait for before it is told to end; nil when it offers nothing.
    package func farewell(of name: String, at now: Instant) -> Farewell? {
        guard let unit = units[name], unit.state != .down, !unit.entries.isEmpty else { return nil }
        let offers = unit.entries.values.map(\.offer)
        return Farewell(
            begun: now, drain: offers.map(\.drain).max() ?? Limits.drain,
            ports: offers.filter { $0.transport == .tcp }.map(\.port).sorted(),
            isWell: unit.entries.values.contains { $0.checkup.condition == .healthy })
    }

    private func address(of offer: Offer) -> String {
        offer.address.isEmpty ? host.address : offer.address
    }

    private mutating func show(_ name: String, _ wall: Instant) {
        guard let unit = units[name] else { return }
        for id in unit.entries.keys.sorted() {
            let entry = unit.entries[id]!
            var next = unit.state == .down ? nil : instance(entry, name, unit)
            let before = entry.shown ?? past[id]
            let isSame = before?.condition == next?.condition
            next?.since = isSame ? before?.since ?? 0 : wall.nanoseconds
            guard next != entry.shown else { continue }
            units[name]?.entries[id]?.shown = next
            changes.append(Change(id: id, instance: next))
        }
    }

    private func instance(_ entry: Entry, _ unit: String, _ facts: Unit) -> Instance {
        let offer = entry.offer
        let goes = facts.isDrained || facts.state == .leaving
        return Instance(
            service: offer.name, machine: host.machine, unit: unit, address: address(of: offer),
            port: UInt32(offer.port), transport: offer.transport,
            condition: goes ? .draining : entry.checkup.condition, tags: offer.tags,
            weight: offer.weight, priority: offer.priority,
            zone: offer.zone.isEmpty ? host.zone : offer.zone, labels: offer.labels,
            reason: goes ? "" : entry.checkup.reason)
    }
}
