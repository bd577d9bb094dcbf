import Base
import Daemon
import EventLoop
import ServiceRegistration
import SystemdBus

/// Watches systemd's units and reads their `[X-Service]` sections. It never starts or stops a unit.
///
/// A failed read changes nothing: the unit keeps its services, and the read is retried.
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
    /// Units whose drain has begun. systemd reports them as active once more before they stop.
    private var draining: Set<String> = []
    /// The reads of unit files in progress, with the number of each unit's latest.
    private var reading: [String: Int] = [:]
    private var lastRead = 0
    /// Units whose last read failed.
    private var unread: Set<String> = []
    /// Units whose files have all been read once. A partial read does not replace their services.
    private var fullyRead: Set<String> = []
    private var rereadTimer: Timer?
    private var hasListed = false

    private let onServices: (_ unit: String, [ServiceRegistration]) -> Void
    private let onState: (_ unit: String, UnitState) -> Void
    /// Called when all units have been reported, or if systemd is not running.
    private let onLoaded: () -> Void

    private static let drainUnitPrefix = "martlet-drain@"
    private static let retryInterval = Instant.Span.seconds(1)

    init(
        on loop: Loop, _ log: Log,
        onServices: @escaping (String, [ServiceRegistration]) -> Void,
        onState: @escaping (String, UnitState) -> Void, onLoaded onWhole: @escaping () -> Void
    ) {
        self.loop = loop
        self.log = log
        self.onServices = onServices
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
        rereadTimer = Timer(on: loop) { [weak self] _ in self?.retryReads() }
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
        bus?.close()
        bus = nil
        hasListed = false
        reading = [:]
        retryTimer?.start(after: UnitWatcher.retryInterval)
    }

    /// Lists all units. Also called after each reload of systemd, which may change any unit file.
    private func list() {
        bus?.listUnits { [weak self] result in
            switch result {
            case .success(let units): self?.update(all: units)
            case .failure(let failure): self?.disconnected(failure.description)
            }
        }
    }

    private func update(all units: [SystemdBus.Unit]) {
        if isDisconnected { log.info("watching systemd units again") }
        isDisconnected = false
        for name in up.subtracting(units.map(\.name)).sorted() {
            update(SystemdBus.Unit(name: name, active: "inactive", sub: "dead"))
        }
        // Drain units are processed last, because their state overrides that of their unit.
        let isDrainUnit = { (unit: SystemdBus.Unit) in
            unit.name.hasPrefix(UnitWatcher.drainUnitPrefix)
        }
        // A unit is still active while it is drained, and must not be published as healthy in between.
        let stopping = Set(units.filter { $0.active == "deactivating" }.map(\.name))
        for unit in units where !isDrainUnit(unit) {
            let isDraining = stopping.contains("\(UnitWatcher.drainUnitPrefix)\(unit.name).service")
            if !isDraining { draining.remove(unit.name) }
            if !isDraining || !up.contains(unit.name) { update(unit, reread: true) }
        }
        for unit in units where isDrainUnit(unit) { update(unit) }
        hasListed = true
        reportIfLoaded()
    }

    private func update(_ unit: SystemdBus.Unit, reread isAnew: Bool = false) {
        guard unit.name.hasSuffix(".service") else { return }
        if unit.name.hasPrefix(UnitWatcher.drainUnitPrefix) { return update(drainUnit: unit) }
        if unit.active != "active" { draining.remove(unit.name) }
        switch unit.active {
        case "active", "reloading", "refreshing":
            if up.insert(unit.name).inserted || isAnew { read(unit.name) }
            onState(unit.name, draining.contains(unit.name) ? .leaving : .up)
        case "deactivating": onState(unit.name, .leaving)
        case "activating" where unit.sub != "auto-restart":
            if up.insert(unit.name).inserted || isAnew { read(unit.name) }
            onState(unit.name, .down)
        default:
            guard up.remove(unit.name) != nil else { return }
            onState(unit.name, .down)
            onServices(unit.name, [])
            reading[unit.name] = nil
            unread.remove(unit.name)
            fullyRead.remove(unit.name)
            reportIfLoaded()
        }
    }

    /// A unit's martlet-drain@ unit is stopped first, which shows that the unit is about to stop.
    private func update(drainUnit companion: SystemdBus.Unit) {
        let unit = String(companion.name.dropFirst(UnitWatcher.drainUnitPrefix.count).dropLast(8))
        guard companion.active != "active", up.contains(unit) else { return }
        if companion.active == "deactivating" {
            draining.insert(unit)
            onState(unit, .leaving)
        }
        // If only the drain unit was stopped, the next listing marks the unit as up again.
        retryTimer?.start(after: UnitWatcher.retryInterval)
    }

    // MARK: Unit files

    private func read(_ unit: String) {
        lastRead += 1
        reading[unit] = lastRead
        bus?.unitFiles(of: unit) { [weak self, lastRead] result in
            guard let self, reading[unit] == lastRead else { return }
            reading[unit] = nil
            switch result {
            case .success(let paths): load(unit, from: paths)
            case .failure(let failure): readFailed(unit, failure)
            }
            reportIfLoaded()
        }
    }

    private func load(_ unit: String, from paths: [String]) {
        var files: [(path: String, text: [UInt8])] = []
        for path in paths {
            do throws(SmallFile.Fault) {
                files.append((path, try SmallFile.read(path, limit: ServiceSections.limit)))
            } catch {
                // systemd goes on using a file that was removed until it is reloaded.
                if !error.isMissing {
                    logOnce("cannot read '\(path)' for [X-Service] sections: \(error)")
                }
                if error.isTransient { return retryLater(unit) }
            }
        }
        unread.remove(unit)
        if files.count == paths.count {
            fullyRead.insert(unit)
        } else if fullyRead.contains(unit) {
            return
        }
        let sections = ServiceSections(files, unit: unit)
        for fault in sections.faults { logOnce("cannot register a service of '\(unit)': \(fault)") }
        onServices(unit, sections.services)
    }

    private func readFailed(_ unit: String, _ failure: SystemdBus.Failure) {
        if unread.isEmpty, failure.kind != .disconnected {
            log.warning(
                "cannot ask systemd for the files of '\(unit)': \(failure); keeping the known "
                    + "services, retrying")
        }
        retryLater(unit)
    }

    private func retryLater(_ unit: String) {
        unread.insert(unit)
        if rereadTimer?.isActive == false { rereadTimer?.start(after: UnitWatcher.retryInterval) }
    }

    private func retryReads() {
        guard bus != nil else { return }
        for unit in unread.sorted() where reading[unit] == nil { read(unit) }
    }

    /// The records of a previous run are removed after this, so every unit must have been read.
    private func reportIfLoaded() {
        if hasListed, reading.isEmpty, unread.isEmpty { onLoaded() }
    }

    private func logOnce(_ message: String) {
        if loggedErrors.insert(message).inserted { log.warning(message) }
    }

    func close() {
        bus?.close()
        retryTimer?.close()
        rereadTimer?.close()
    }
}
