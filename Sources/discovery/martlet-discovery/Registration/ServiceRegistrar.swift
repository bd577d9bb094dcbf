import Base
import Client
import Daemon
import DiscoveryConfig
import EventLoop
import Probes
import ServiceRegistration
import Wire

/// Registers this machine's services, from systemd units and from manual registrations, and runs
/// their health checks. Changes reach the local catalog at once and the store when it is available.
final class ServiceRegistrar {
    private let loop: Loop
    private let log: Log
    private let feed: CatalogFeed
    private let publisher: LeasedRecords
    private let prober: Prober
    private let instancesFile: LocalInstancesFile
    private var services: LocalServices
    private var node: NodeRecord
    private var timer: Timer?
    private var units: UnitWatcher?
    private var requests: Replica?
    private var api: RegistrationAPI?
    private let legacyBridges: [LegacyRecordBridge]
    private var appliedRequests: [[UInt8]: String] = [:]
    /// IDs of the records left by a previous run, until it is known which are still valid.
    private var previousRecords: Set<String> = []
    private var isWaitingFor: Set<String> = ["units", "requests", "records", "name"]
    /// Called once the initial state of local and remote services has been loaded.
    var onLoaded: (() -> Void)?
    private let leaseOwner: OwnLeases
    private var hasNameConflict = false
    /// Units that are draining before they stop.
    private var drains: [PendingDrain] = []
    private var drainTimer: Timer?

    private struct PendingDrain {
        var unit: String
        var farewell: ConnectionDrain
        var then: () -> Void
    }

    /// The interval at which a draining unit's connections are counted.
    private static let drainPollInterval = Instant.Span.milliseconds(100)

    init(on loop: Loop, _ client: Client, _ feed: CatalogFeed, _ options: Options, _ log: Log) {
        let host = options.host
        self.loop = loop
        self.log = log
        self.feed = feed
        node = NodeRecord(
            name: host.machine, addresses: [host.address], zone: host.zone,
            imports: options.legacyFormats.map(\.importName))
        let seal = OwnLeases(address: host.address, socket: options.socket)
        self.leaseOwner = seal
        publisher = LeasedRecords(
            client, leaseID: { seal.lease(Loop.seed()) },
            onFailure: { why in
                guard let why else {
                    return log.info("this machine's services are published to the store again")
                }
                log.warning(
                    "cannot publish this machine's services to the store: \(why); retrying")
            })
        prober = Prober(on: loop, agent: "martlet-discovery/\(Options.version)")
        instancesFile = LocalInstancesFile(on: loop)
        legacyBridges = options.legacyFormats.map { LegacyRecordBridge(client, feed, $0, log) }
        services = LocalServices(
            host, generator: SeededGenerator(seed: Loop.seed(), name: "offers"))
        timer = Timer(on: loop) { [weak self] _ in self?.runDueProbes() }
        drainTimer = Timer(on: loop) { [weak self] _ in self?.checkDrains() }
        feed.onOwnRecord = { [weak self] in self?.ownRecordChanged($0, $1) }
        feed.onOwnNodeRecord = { [weak self] in self?.nodeRecordChanged(nodeRecord: $0) }
        feed.onWhole = { [weak self] in self?.markLoaded("records") }
        publisher.set(SystemKeys.nodes + Array(host.machine.utf8), node.encoded)
        units = UnitWatcher(
            on: loop, log, onServices: { [weak self] in self?.declare($0, $1) },
            onState: { [weak self] unit, state in
                self?.change { $0.setState(unit, state, at: $1, wall: $2) }
            }, onLoaded: { [weak self] in self?.markLoaded("units") })
        let prefix = SystemKeys.discoveryRequests + Array("\(host.machine)/".utf8)
        requests = client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] in
            self?.requestsChanged($0, prefix)
        }
        open(options.socket, client)
    }

    func setUnreachable(_ names: [String]) {
        guard names != node.unreachable else { return }
        node.unreachable = names
        publisher.set(SystemKeys.nodes + Array(node.name.utf8), node.encoded)
    }

    /// The records get a new lease, which the next run at this address recognises as its own.
    func move(to address: String) {
        leaseOwner.move(to: address)
        publisher.suspend()
        node.addresses[0] = address
        publisher.set(SystemKeys.nodes + Array(node.name.utf8), node.encoded)
        change { services, _, wall in services.move(to: address, wall: wall) }
        if isWaitingFor.isEmpty, !hasNameConflict { publisher.resume() }
    }

    private func open(_ socket: String, _ client: Client) {
        let face = RegistrationAPI(
            client, feed, machine: services.host.machine,
            onHealthReport: { [weak self] unit, complaint in
                var isKnown = false
                self?.change { isKnown = $0.recordReport(from: unit, complaint, at: $1, wall: $2) }
                return isKnown
            }, onPreStop: { [weak self] in self?.drain($0, then: $1) })
        do throws(LoopFailure) {
            try face.open(socket)
            self.api = face
        } catch  where error.reason == .addressInUse {
            isWaitingFor.insert("the other's end")
            log.error(
                "another martlet-discovery is listening on '\(socket)', so this one "
                    + "publishes no services; stop one of them, or give this one its own --socket "
                    + "and --machine"
            )
        } catch {
            log.warning("cannot serve the registration API: \(error)")
        }
    }

    private func declare(_ unit: String, _ all: [ServiceRegistration]) {
        change { $0.declare(unit, all, at: $1, wall: $2) }
    }

    // MARK: Publishing and health checks

    private func change(_ body: (inout LocalServices, Instant, Instant) -> Void) {
        body(&services, loop.now, Loop.wallClock)
        for change in services.takeChanges() {
            if let past = feed.instance(change.id), change.instance == nil {
                for bridge in legacyBridges { bridge.withdraw(past) }
            }
            if let instance = change.instance {
                for bridge in legacyBridges { bridge.export(instance) }
            }
            let name = String(change.id.prefix { $0 != "/" })
            instancesFile.set(change.id, change.instance)
            feed.set(change.id, of: name, change.instance)
            publisher.set(SystemKeys.services + Array(change.id.utf8), change.instance?.encoded)
            log.debug("'\(change.id)' is \(change.instance.map { "\($0.condition)" } ?? "removed")")
        }
        let due = services.nextDue
        due == .never ? timer?.stop() : timer?.start(at: due)
    }

    private func runDueProbes() {
        var probes: [LocalServices.Probe] = []
        change { services, now, _ in probes = services.takeDueProbes(at: now) }
        for probe in probes {
            prober.probe(probe) { [weak self] complaint in
                self?.change { $0.recordProbe(probe.id, complaint, at: $1, wall: $2) }
            }
        }
    }

    // MARK: Draining

    /// Stops routing new connections to the unit, and calls `then` when it may be stopped.
    private func drain(_ unit: String, then: @escaping () -> Void) {
        guard let farewell = services.connectionDrain(of: unit, at: loop.now) else { return then() }
        change { $0.setState(unit, .leaving, at: $1, wall: $2) }
        drains.append(PendingDrain(unit: unit, farewell: farewell, then: then))
        checkDrains()
    }

    private func checkDrains() {
        let all = drains
        drains = all.filter { !isFinished($0) }
        if !drains.isEmpty { drainTimer?.start(after: ServiceRegistrar.drainPollInterval) }
        for one in all where !drains.contains(where: { $0.unit == one.unit }) { one.then() }
    }

    /// A unit that has already exited needs no draining.
    private func isFinished(_ departure: PendingDrain) -> Bool {
        let callers = departure.farewell.ports.map { ThisMachine.callers(at: $0) }
        return services.connectionDrain(of: departure.unit, at: loop.now) == nil
            || departure.farewell.isFinished(
                at: loop.now, isPublished: publisher.isSettled,
                connections: callers.contains(nil) ? nil : callers.reduce(0) { $0 + ($1 ?? 0) })
    }

    // MARK: Machine name conflicts

    private func nodeRecordChanged(nodeRecord: KeyValue?) {
        let machine = services.host.machine
        guard let nodeRecord, !leaseOwner.owns(nodeRecord.lease) else {
            if hasNameConflict {
                log.info(
                    "the machine name '\(machine)' is no longer in conflict; publishing services again"
                )
                if isWaitingFor.isEmpty { publisher.resume() }
            }
            hasNameConflict = false
            return markLoaded("name")
        }
        guard !hasNameConflict else { return }
        hasNameConflict = true
        publisher.suspend()
        let node = try? NodeRecord(decoding: nodeRecord.value.span)
        log.error(
            "the machine name '\(machine)' is in use by a machine at "
                + "\(node?.addresses.first ?? "another address"); until that one is gone, this "
                + "machine neither publishes its services nor sees that machine's. Rename one "
                + "of them with --machine")
    }

    // MARK: Records of a previous run

    private func ownRecordChanged(_ id: String, _ instance: Instance?) {
        guard !isWaitingFor.isEmpty else {
            // Restore a record that was deleted or whose lease expired.
            return instance == nil ? publisher.missed(SystemKeys.services + Array(id.utf8)) : ()
        }
        previousRecords.insert(id)
        if let instance {
            change { services, _, wall in services.restore(id, instance, wall: wall) }
        }
    }

    private func markLoaded(_ source: String) {
        guard isWaitingFor.remove(source) != nil, isWaitingFor.isEmpty else { return }
        for id in previousRecords.sorted() { publisher.found(SystemKeys.services + Array(id.utf8)) }
        previousRecords = []
        publisher.resume()
        instancesFile.begin()
        onLoaded?()
    }

    // MARK: Manual registrations and drains

    private func requestsChanged(_ notice: Replica.Notice, _ prefix: [UInt8]) {
        switch notice {
        case .whole(let pairs, _):
            let keys = Set(pairs.map(\.key))
            for key in appliedRequests.keys where !keys.contains(key) {
                applyRequest(key, nil, prefix)
            }
            for pair in pairs { applyRequest(pair.key, pair.value, prefix) }
            markLoaded("requests")
        case .changed(let events, _):
            for event in events {
                guard let pair = event.kv else { continue }
                applyRequest(pair.key, event.type == .put ? pair.value : nil, prefix)
            }
        case .stale, .fresh: break
        }
    }

    private func applyRequest(_ key: [UInt8], _ value: [UInt8]?, _ prefix: [UInt8]) {
        let words = String(decoding: key.dropFirst(prefix.count), as: UTF8.self)
            .split(separator: "/", maxSplits: 1).map(String.init)
        guard words.count == 2 else { return }
        let unit = words[1]
        appliedRequests[key] = value.map { _ in unit }
        switch words[0] {
        case "drain": change { services, _, wall in services.drain(unit, value != nil, wall: wall) }
        case "offer": registerManually(unit, value)
        default:
            log.warning(
                "ignoring a request of unknown kind '\(words[0])'; upgrade martlet-discovery")
        }
    }

    private func registerManually(_ unit: String, _ text: [UInt8]?) {
        guard !unit.hasSuffix(".service") else {
            return log.warning(
                "cannot register '\(unit)' manually: a systemd unit declares its services in "
                    + "[X-Service]")
        }
        let read = ServiceSections([("the registration", text ?? [])], unit: unit)
        for fault in read.faults { log.warning("cannot register a service of '\(unit)': \(fault)") }
        // Write access to the store must not allow running programs on this machine.
        let allowed = read.services.filter { if case .exec = $0.check { false } else { true } }
        if allowed.count < read.services.count {
            log.warning(
                "cannot register a service of '\(unit)': 'exec' checks are allowed only in "
                    + "unit files")
        }
        declare(unit, allowed)
        change { $0.setState(unit, text == nil ? .down : .up, at: $1, wall: $2) }
    }

    func close() {
        instancesFile.close()
        api?.close()
        for bridge in legacyBridges { bridge.close() }
        units?.close()
        requests?.cancel()
        timer?.close()
        drainTimer?.close()
        publisher.close()
    }
}
