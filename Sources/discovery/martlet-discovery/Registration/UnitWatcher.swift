import Base
import Daemon
import EventLoop
import Offers
import SystemdBus

/// Watches systemd's units and reads their `[X-Service]` sections. It never starts or stops a unit.
final class UnitWatcher {
    private let loop: Loop
    private let log: Log
    private var bus: SystemdBus?
    private var retryTimer: Timer?
    private var isDisconnected = false
    /// Errors that were already logged, since a unit file is read each time the unit starts.
    private var loggedErrors: Set<String> = []
    /// Units last seen active or activating; compared with systemd's list after a reconnect.
    private var up: Set<String> = []

    private let onServices: (_ unit: String, [ServiceRegistration]) -> Void
    private let onState: (_ unit: String, UnitState) -> Void
    /// Called when all units have been reported, or if systemd is not running.
    private let onLoaded: () -> Void

    private static let drainUnitPrefix = "martlet-drain@"
    private static let retryInterval = Instant.Span.seconds(1)

    init(
        on loop: Loop, _ log: Log,
        onServices onOffers: @escaping (String, [ServiceRegistration]) -> Void,
        onState: @escaping (String, UnitState) -> Void, onLoaded onWhole: @escaping () -> Void
    ) {
        self.loop = loop
        self.log = log
        self.onServices = onOffers
        self.onState = onState
        self.onLoaded = onWhole
        guard SystemdBus.isHere else {
            log.info(
                "systemd is not running; only manually registered services are published")
            loop.nextTurn(onWhole)
            return
        }
        retryTimer = Timer(on: loop) { [weak self] _ in
            self?.bus == nil ? self?.connect() : self?.list()
        }
        connect()
    }

    private func connect() {
        do throws(SystemdBus.Failure) {
            let bus = try SystemdBus(on: loop)
            self.bus = bus
            bus.onUnit = { [weak self] in self?.update($0) }
            bus.onReload = { [weak self] in self?.list() }
            bus.onLost = { [weak self] in self?.disconnected($0) }
            bus.subscribe()
            list()
        } catch {
            disconnected(error.description)
        }
    }

    private func disconnected(_ why: String) {
        if !isDisconnected {
            log.warning(
                "cannot watch systemd units: \(why); keeping their last known state, reconnecting")
        }
        isDisconnected = true
        bus = nil
        retryTimer?.start(after: UnitWatcher.retryInterval)
    }

    /// Lists all units. Also called after each reload of systemd, which may change any unit file.
    private func list() {
        bus?.list { [weak self] units in
            guard let self else { return }
            isDisconnected = false
            for name in up.subtracting(units.map(\.name)).sorted() {
                update(SystemdBus.Unit(name: name, active: "inactive", sub: "dead"))
            }
            // Drain units are processed last, because their state overrides that of their unit.
            let isCompanion = { (unit: SystemdBus.Unit) in
                unit.name.hasPrefix(UnitWatcher.drainUnitPrefix)
            }
            // A unit is still active while it is drained, and must not be published as healthy in between.
            let stopping = Set(units.filter { $0.active == "deactivating" }.map(\.name))
            for unit in units where !isCompanion(unit) {
                let isDraining = stopping.contains(
                    "\(UnitWatcher.drainUnitPrefix)\(unit.name).service")
                if !isDraining || !up.contains(unit.name) { update(unit, reread: true) }
            }
            for unit in units where isCompanion(unit) { update(unit) }
            // The bus replies in order, so this reply follows those for all unit files.
            bus?.list { [weak self] _ in self?.onLoaded() }
        }
    }

    private func update(_ unit: SystemdBus.Unit, reread isAnew: Bool = false) {
        guard unit.name.hasSuffix(".service") else { return }
        if unit.name.hasPrefix(UnitWatcher.drainUnitPrefix) { return update(drainUnit: unit) }
        switch unit.active {
        case "active", "reloading", "refreshing":
            if up.insert(unit.name).inserted || isAnew { read(unit.name) }
            onState(unit.name, .up)
        case "deactivating": onState(unit.name, .leaving)
        case "activating" where unit.sub != "auto-restart":
            if up.insert(unit.name).inserted { read(unit.name) }
            onState(unit.name, .down)
        default:
            guard up.remove(unit.name) != nil else { return }
            onState(unit.name, .down)
            onServices(unit.name, [])
        }
    }

    /// A unit's martlet-drain@ unit is stopped first, which shows that the unit is about to stop.
    private func update(drainUnit companion: SystemdBus.Unit) {
        let unit = String(companion.name.dropFirst(UnitWatcher.drainUnitPrefix.count).dropLast(8))
        guard companion.active != "active", up.contains(unit) else { return }
        if companion.active == "deactivating" { onState(unit, .leaving) }
        // If only the drain unit was stopped, the next listing marks the unit as up again.
        retryTimer?.start(after: UnitWatcher.retryInterval)
    }

    private func read(_ unit: String) {
        bus?.files(of: unit) { [weak self] paths in
            guard let self, up.contains(unit) else { return }
            let text = ServiceSections(
                paths.map { ($0, (try? SmallFile.read($0, limit: ServiceSections.limit)) ?? []) },
                unit: unit)
            for fault in text.faults where loggedErrors.insert("\(fault)").inserted {
                log.warning("cannot register a service of '\(unit)': \(fault)")
            }
            onServices(unit, text.services)
        }
    }

    func close() {
        bus?.close()
        retryTimer?.close()
    }
}
