package import Base
internal import UnitFiles
package import Wire

/// A unit's state, as far as routing is concerned.
package enum UnitState: Equatable, Sendable {
    /// Not loaded, starting, stopped or failed.
    case down
    /// Active: it has reported readiness, or is of a type that does not report it.
    case up
    /// Stopping, or draining before it stops.
    case leaving
}

/// This machine's identity in the catalog.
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

/// The services of this machine's units with their health, and the catalog records that result.
package struct LocalServices: Equatable, Sendable {
    package struct Change: Equatable, Sendable {
        package var id: String
        /// Nil if the instance was deregistered.
        package var instance: Instance?
    }

    /// A health probe that is due.
    package struct Probe: Equatable, Sendable {
        package var id: String
        package var check: Check
        package var address: String
        package var port: UInt16
        package var timeout: Instant.Span

        /// The ID is "SERVICE/MACHINE/UNIT/PORT".
        package var unit: String { id.split(separator: "/").dropLast().last.map(String.init) ?? "" }
        /// For `Check=container`: the file that exists while the container is healthy.
        package var readyFile: String { Quadlet.readyFile(of: unit) }
    }

    private struct Entry: Equatable {
        var service: ServiceRegistration
        var health: HealthState
        var published: Instance?
    }

    private struct Unit: Equatable {
        var state = UnitState.down
        var isDrained = false
        var entries: [String: Entry] = [:]
    }

    package private(set) var host: Host
    private var units: [String: Unit] = [:]
    private var unitOf: [String: String] = [:]
    /// Records of a previous run. Their health is assumed until a probe contradicts it.
    private var previousRecords: [String: Instance] = [:]
    private var generator: SeededGenerator
    private var changes: [Change] = []

    package init(_ host: Host, generator: SeededGenerator) {
        self.host = host
        self.generator = generator
    }

    package func id(of registration: ServiceRegistration, _ unit: String) -> String {
        "\(registration.name)/\(host.machine)/\(unit)/\(registration.port)"
    }

    // MARK: Events

    /// Restores a record that a previous run left in the store.
    package mutating func restore(_ id: String, _ instance: Instance, wall: Instant) {
        previousRecords[id] = instance
        guard instance.condition == .healthy, let name = unitOf[id] else { return }
        units[name]?.entries[id]?.health.assumeHealthy()
        publish(name, wall)
    }

    /// Replaces a unit's services; an empty list deregisters them all.
    package mutating func declare(
        _ name: String, _ registrations: [ServiceRegistration], at now: Instant, wall: Instant
    ) {
        var unit = units[name] ?? Unit()
        var entries: [String: Entry] = [:]
        for registration in registrations {
            let id = id(of: registration, name)
            if let old = unit.entries[id], old.service.check == registration.check {
                entries[id] = old
                entries[id]?.service = registration
            } else {
                entries[id] = Entry(
                    service: registration, health: initialHealth(registration, id, at: now))
                entries[id]?.published = unit.entries[id]?.published
            }
            unitOf[id] = name
        }
        for id in unit.entries.keys.sorted() where entries[id] == nil {
            unitOf[id] = nil
            if unit.entries[id]?.published != nil { changes.append(Change(id: id, instance: nil)) }
        }
        unit.entries = entries
        units[name] = unit
        forgetIfEmpty(name)
        publish(name, wall)
    }

    private func initialHealth(_ registration: ServiceRegistration, _ id: String, at now: Instant)
        -> HealthState
    {
        let due = registration.check == .ttl ? now + registration.probeSettings.interval : now
        return HealthState(
            !registration.check.needsProbe
                ? .healthy : previousRecords[id]?.condition == .healthy ? .healthy : .starting,
            at: due)
    }

    package mutating func setState(
        _ name: String, _ state: UnitState, at now: Instant, wall: Instant
    ) {
        guard var unit = units[name] ?? (state == .down ? nil : Unit()), unit.state != state else {
            return
        }
        if state == .up, unit.state == .down {
            for (id, entry) in unit.entries {
                unit.entries[id]?.health = initialHealth(entry.service, id, at: now)
            }
        }
        if state == .down { for id in unit.entries.keys { previousRecords[id] = nil } }
        unit.state = state
        units[name] = unit
        forgetIfEmpty(name)
        publish(name, wall)
    }

    /// Starts or stops draining all of a unit's services.
    package mutating func drain(_ name: String, _ isDrained: Bool, wall: Instant) {
        guard units[name]?.isDrained ?? false != isDrained else { return }
        units[name, default: Unit()].isDrained = isDrained
        forgetIfEmpty(name)
        publish(name, wall)
    }

    /// Gives the machine's new address to the services that have none of their own.
    package mutating func move(to address: String, wall: Instant) {
        host.address = address
        for name in units.keys.sorted() { publish(name, wall) }
    }

    private mutating func forgetIfEmpty(_ name: String) {
        if let unit = units[name], unit.entries.isEmpty, unit.state == .down, !unit.isDrained {
            units[name] = nil
        }
    }

    // MARK: Health checks

    /// When the next probe is due.
    package var nextDue: Instant {
        var next = Instant.never
        for unit in units.values where unit.state == .up {
            for entry in unit.entries.values where entry.service.check.needsProbe {
                next = min(next, entry.health.due)
            }
        }
        return next
    }

    /// Returns the probes that are due. Each counts as running until `recordProbe`.
    package mutating func takeDueProbes(at now: Instant) -> [Probe] {
        var probes: [Probe] = []
        for (name, unit) in units where unit.state == .up {
            for (id, entry) in unit.entries
            where entry.service.check.needsProbe && entry.health.due <= now {
                units[name]?.entries[id]?.health.beginProbe()
                let (service, isDirect) = (entry.service, !entry.service.containerAddress.isEmpty)
                probes.append(
                    Probe(
                        id: id, check: service.check,
                        address: isDirect ? service.containerAddress : address(of: service),
                        port: isDirect ? service.containerPort : service.port,
                        timeout: service.probeSettings.timeout))
            }
        }
        return probes.sorted { $0.id < $1.id }
    }

    /// Records a probe result: nil for success, otherwise the reason for the failure.
    package mutating func recordProbe(
        _ id: String, _ failure: String?, at now: Instant, wall: Instant
    ) {
        guard let name = unitOf[id], var entry = units[name]?.entries[id] else { return }
        var probeSettings = entry.service.probeSettings
        // A TTL report takes effect at once, and the next is due after a full interval.
        if entry.service.check == .ttl { (probeSettings.rise, probeSettings.fall) = (1, 1) }
        entry.health.record(failure, probeSettings, at: now, &generator)
        if entry.service.check == .ttl { entry.health.wait(until: now + probeSettings.interval) }
        units[name]?.entries[id] = entry
        publish(name, wall)
    }

    /// Records a unit's own health report for its `ttl` checks. Returns false if it has none.
    package mutating func recordReport(
        from name: String, _ failure: String?, at now: Instant, wall: Instant
    ) -> Bool {
        let own = units[name]?.entries.filter { $0.value.service.check == .ttl }.keys.sorted() ?? []
        for id in own { recordProbe(id, failure, at: now, wall: wall) }
        return !own.isEmpty
    }

    // MARK: Catalog records

    /// The changes since the last call, in order.
    package mutating func takeChanges() -> [Change] {
        defer { changes = [] }
        return changes
    }

    /// The draining that must finish before the unit stops; nil if it is down or has no services.
    package func connectionDrain(of name: String, at now: Instant) -> ConnectionDrain? {
        guard let unit = units[name], unit.state != .down, !unit.entries.isEmpty else { return nil }
        let registrations = unit.entries.values.map(\.service)
        return ConnectionDrain(
            startedAt: now, timeout: registrations.map(\.drain).max() ?? Limits.drain,
            ports: registrations.filter { $0.transport == .tcp }.map(\.port).sorted(),
            wasHealthy: unit.entries.values.contains { $0.health.condition == .healthy })
    }

    private func address(of registration: ServiceRegistration) -> String {
        registration.address.isEmpty ? host.address : registration.address
    }

    private mutating func publish(_ name: String, _ wall: Instant) {
        guard let unit = units[name] else { return }
        for id in unit.entries.keys.sorted() {
            let entry = unit.entries[id]!
            var next = unit.state == .down ? nil : instance(entry, name, unit)
            let before = entry.published ?? previousRecords[id]
            let isSame = before?.condition == next?.condition
            next?.since = isSame ? before?.since ?? 0 : wall.nanoseconds
            guard next != entry.published else { continue }
            units[name]?.entries[id]?.published = next
            changes.append(Change(id: id, instance: next))
        }
    }

    private func instance(_ entry: Entry, _ unit: String, _ facts: Unit) -> Instance {
        let registration = entry.service
        let isDraining = facts.isDrained || facts.state == .leaving
        return Instance(
            service: registration.name, machine: host.machine, unit: unit,
            address: address(of: registration),
            port: UInt32(registration.port), transport: registration.transport,
            condition: isDraining ? .draining : entry.health.condition, tags: registration.tags,
            weight: registration.weight, priority: registration.priority,
            zone: registration.zone.isEmpty ? host.zone : registration.zone,
            labels: registration.labels,
            reason: isDraining ? "" : entry.health.reason, minimum: registration.minimum,
            containerAddress: registration.containerAddress,
            containerPort: UInt32(registration.containerPort))
    }
}
