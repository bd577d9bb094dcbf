import Base
import Daemon
import EventLoop
import Offers
import SystemdBus

/// Watches systemd's units and reads their `[X-Service]` sections. It never starts or stops a unit.
final class UnitsDesk {
    private let loop: Loop
    private let log: Log
    private var bus: SystemdBus?
    private var again: Timer?
    private var isTroubled = false
    /// Errors that were already logged, since a unit file is read each time the unit starts.
    private var said: Set<String> = []
    /// Units last seen active or activating; compared with systemd's list after a reconnect.
    private var up: Set<String> = []

    private let onOffers: (_ unit: String, [Offer]) -> Void
    private let onState: (_ unit: String, UnitState) -> Void
    /// Called when all units have been reported, or if systemd is not running.
    private let onWhole: () -> Void

    private static let companion = "martlet-drain@"
    private static let rest = Instant.Span.seconds(1)

    init(
        on loop: Loop, _ log: Log, onOffers: @escaping (String, [Offer]) -> Void,
        onState: @escaping (String, UnitState) -> Void, onWhole: @escaping () -> Void
    ) {
        self.loop = loop
        self.log = log
        self.onOffers = onOffers
        self.onState = onState
        self.onWhole = onWhole
        guard SystemdBus.isHere else {
            log.info(
                "systemd is not running; only manually registered services are published")
            loop.nextTurn(onWhole)
            return
        }
        again = Timer(on: loop) { [weak self] _ in
            self?.bus == nil ? self?.begin() : self?.list()
        }
        begin()
    }

    private func begin() {
        do throws(SystemdBus.Failure) {
            let bus = try SystemdBus(on: loop)
            self.bus = bus
            bus.onUnit = { [weak self] in self?.note($0) }
            bus.onReload = { [weak self] in self?.list() }
            bus.onLost = { [weak self] in self?.lost($0) }
            bus.subscribe()
            list()
        } catch {
            lost(error.description)
        }
    }

    private func lost(_ why: String) {
        if !isTroubled {
            log.warning(
                "cannot watch systemd units: \(why); keeping their last known state, reconnecting")
        }
        isTroubled = true
        bus = nil
        again?.start(after: UnitsDesk.rest)
    }

    /// Lists all units. Also called after each reload of systemd, which may change any unit file.
    private func list() {
        bus?.list { [weak self] units in
            guard let self else { return }
            isTroubled = false
            for name in up.subtracting(units.map(\.name)).sorted() {
                note(SystemdBus.Unit(name: name, active: "inactive", sub: "dead"))
            }
            // Drain units are processed last, because their state overrides that of their unit.
            let isCompanion = { (unit: SystemdBus.Unit) in
                unit.name.hasPrefix(UnitsDesk.companion)
            }
            // A unit is still active while it is drained, and must not be published as healthy in between.
            let stopping = Set(units.filter { $0.active == "deactivating" }.map(\.name))
            for unit in units where !isCompanion(unit) {
                let isDraining = stopping.contains("\(UnitsDesk.companion)\(unit.name).service")
                if !isDraining || !up.contains(unit.name) { note(unit, isAnew: true) }
            }
            for unit in units where isCompanion(unit) { note(unit) }
            // The bus replies in order, so this reply follows those for all unit files.
            bus?.list { [weak self] _ in self?.onWhole() }
        }
    }

    private func note(_ unit: SystemdBus.Unit, isAnew: Bool = false) {
        guard unit.name.hasSuffix(".service") else { return }
        if unit.name.hasPrefix(UnitsDesk.companion) { return note(companion: unit) }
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
            onOffers(unit.name, [])
        }
    }

    /// A unit's martlet-drain@ unit is stopped first, which shows that the unit is about to stop.
    private func note(companion: SystemdBus.Unit) {
        let unit = String(companion.name.dropFirst(UnitsDesk.companion.count).dropLast(8))
        guard companion.active != "active", up.contains(unit) else { return }
        if companion.active == "deactivating" { onState(unit, .leaving) }
        // If only the drain unit was stopped, the next listing marks the unit as up again.
        again?.start(after: UnitsDesk.rest)
    }

    private func read(_ unit: String) {
        bus?.files(of: unit) { [weak self] paths in
            guard let self, up.contains(unit) else { return }
            let text = UnitText(
                paths.map { ($0, (try? SmallFile.read($0, limit: UnitText.limit)) ?? []) },
                unit: unit)
            for fault in text.faults where said.insert("\(fault)").inserted {
                log.warning("cannot register a service of '\(unit)': \(fault)")
            }
            onOffers(unit, text.offers)
        }
    }

    func close() {
        bus?.close()
        again?.close()
    }
}
