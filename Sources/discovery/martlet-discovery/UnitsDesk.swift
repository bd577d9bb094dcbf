import Base
import Daemon
import EventLoop
import Offers
import SystemdBus

/// Hears from systemd which units are up, and reads what they offer. It never starts or stops one.
final class UnitsDesk {
    private let loop: Loop
    private let log: Log
    private var bus: SystemdBus?
    private var again: Timer?
    private var isTroubled = false
    /// Faults that were said already: a file is read each time its unit starts.
    private var said: Set<String> = []
    /// Units that were up when the line was lost, and are perhaps not any more.
    private var up: Set<String> = []

    private let onOffers: (_ unit: String, [Offer]) -> Void
    private let onState: (_ unit: String, UnitState) -> Void
    /// All units were told of, or there is no systemd.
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
                "systemd does not run here: only services that are registered by hand are known")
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
            log.warning("systemd's units cannot be followed: \(why); what is known of them goes on")
        }
        isTroubled = true
        bus = nil
        again?.start(after: UnitsDesk.rest)
    }

    /// Also after each reload of systemd: any unit may have another file now.
    private func list() {
        bus?.list { [weak self] units in
            guard let self else { return }
            isTroubled = false
            for name in up.subtracting(units.map(\.name)).sorted() {
                note(SystemdBus.Unit(name: name, active: "inactive", sub: "dead"))
            }
            // Companions come last: they know better.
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
            // The bus answers in order: when this is heard, so were all files.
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

    /// A unit's companion is stopped before it: that is the sign that it will be told to end.
    private func note(companion: SystemdBus.Unit) {
        let unit = String(companion.name.dropFirst(UnitsDesk.companion.count).dropLast(8))
        guard companion.active != "active", up.contains(unit) else { return }
        if companion.active == "deactivating" { onState(unit, .leaving) }
        // Should the companion alone be gone, the unit is soon found to be well.
        again?.start(after: UnitsDesk.rest)
    }

    private func read(_ unit: String) {
        bus?.files(of: unit) { [weak self] paths in
            guard let self, up.contains(unit) else { return }
            let text = UnitText(
                paths.map { ($0, (try? SmallFile.read($0, limit: UnitText.limit)) ?? []) },
                unit: unit)
            for fault in text.faults where said.insert("\(fault)").inserted {
                log.warning("'\(unit)' does not offer a service: \(fault)")
            }
            onOffers(unit, text.offers)
        }
    }

    func close() {
        bus?.close()
        again?.close()
    }
}
