import Base
import Client
import Daemon
import EventLoop
import Offers
import Probes
import Wire

/// Registers this machine's services, from systemd units and from manual registrations, and runs
/// their health checks. Changes reach the local catalog at once and the store when it is available.
final class ServicesDesk {
    private let loop: Loop
    private let log: Log
    private let feed: CatalogFeed
    private let registrar: OwnRecords
    private let prober: Prober
    private var offers: Offers
    private var timer: Timer?
    private var units: UnitsDesk?
    private var wishes: Replica?
    private var face: ServicesFace?
    private let old: [OldRecordsDesk]
    private var granted: [[UInt8]: String] = [:]
    /// IDs of the records left by a previous run, until it is known which are still valid.
    private var past: Set<String> = []
    private var isWaitingFor: Set<String> = ["units", "wishes", "records", "name"]
    /// Called once the initial state of local and remote services has been loaded.
    var onKnown: (() -> Void)?
    private let seal: Seal
    private var hasNamesake = false
    /// Units that are draining before they stop.
    private var departures: [Departure] = []
    private var goodbye: Timer?

    private struct Departure {
        var unit: String
        var farewell: Farewell
        var then: () -> Void
    }

    /// The interval at which a draining unit's connections are counted.
    private static let look = Instant.Span.milliseconds(100)

    init(on loop: Loop, _ client: Client, _ feed: CatalogFeed, _ options: Options, _ log: Log) {
        let host = options.host
        self.loop = loop
        self.log = log
        self.feed = feed
        let seal = Seal("\(ThisMachine.id) \(host.address) \(options.socket)")
        self.seal = seal
        registrar = OwnRecords(
            client, leaseID: { seal.lease(Loop.seed()) },
            onTrouble: { why in
                guard let why else {
                    return log.info("this machine's services are published to the store again")
                }
                log.warning(
                    "cannot publish this machine's services to the store: \(why); retrying")
            })
        prober = Prober(on: loop, agent: "martlet-discovery/\(Options.version)")
        old = options.oldRecords.map { OldRecordsDesk(client, feed, $0, log) }
        offers = Offers(host, chance: Chance(seed: Loop.seed(), name: "offers"))
        timer = Timer(on: loop) { [weak self] _ in self?.look() }
        goodbye = Timer(on: loop) { [weak self] _ in self?.seeOff() }
        feed.onOwnRecord = { [weak self] in self?.found($0, $1) }
        feed.onNamesake = { [weak self] in self?.heard(namesake: $0) }
        feed.onWhole = { [weak self] in self?.isTold("records") }
        let node = NodeRecord(name: host.machine, addresses: [host.address], zone: host.zone)
        registrar.want(SystemKeys.nodes + Array(host.machine.utf8), node.encoded)
        units = UnitsDesk(
            on: loop, log, onOffers: { [weak self] in self?.declare($0, $1) },
            onState: { [weak self] unit, state in
                self?.change { $0.note(unit, state, at: $1, wall: $2) }
            }, onWhole: { [weak self] in self?.isTold("units") })
        let prefix = SystemKeys.wishes + Array("\(host.machine)/".utf8)
        wishes = client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] in
            self?.heard($0, prefix)
        }
        open(options.socket, client)
    }

    private func open(_ socket: String, _ client: Client) {
        let face = ServicesFace(
            client, feed, machine: offers.host.machine,
            onWord: { [weak self] unit, complaint in
                var isKnown = false
                self?.change { isKnown = $0.hear(from: unit, complaint, at: $1, wall: $2) }
                return isKnown
            }, onLeave: { [weak self] in self?.leave($0, then: $1) })
        do throws(LoopFailure) {
            try face.open(socket)
            self.face = face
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

    private func declare(_ unit: String, _ all: [Offer]) {
        change { $0.declare(unit, all, at: $1, wall: $2) }
    }

    // MARK: Publishing and health checks

    private func change(_ body: (inout Offers, Instant, Instant) -> Void) {
        body(&offers, loop.now, Loop.wallClock)
        for change in offers.takeChanges() {
            if let past = feed.instance(change.id), change.instance == nil {
                for desk in old { desk.hide(past) }
            }
            if let instance = change.instance { for desk in old { desk.show(instance) } }
            let name = String(change.id.prefix { $0 != "/" })
            feed.set(change.id, of: name, change.instance)
            registrar.want(SystemKeys.services + Array(change.id.utf8), change.instance?.encoded)
            log.debug("'\(change.id)' is \(change.instance.map { "\($0.condition)" } ?? "removed")")
        }
        let due = offers.nextDue
        due == .never ? timer?.stop() : timer?.start(at: due)
    }

    private func look() {
        var probes: [Offers.Probe] = []
        change { offers, now, _ in probes = offers.due(at: now) }
        for probe in probes {
            prober.look(probe) { [weak self] complaint in
                self?.change { $0.hear(probe.id, complaint, at: $1, wall: $2) }
            }
        }
    }

    // MARK: Draining

    /// Stops routing new connections to the unit, and calls `then` when it may be stopped.
    private func leave(_ unit: String, then: @escaping () -> Void) {
        guard let farewell = offers.farewell(of: unit, at: loop.now) else { return then() }
        change { $0.note(unit, .leaving, at: $1, wall: $2) }
        departures.append(Departure(unit: unit, farewell: farewell, then: then))
        seeOff()
    }

    private func seeOff() {
        let all = departures
        departures = all.filter { !isOver($0) }
        if !departures.isEmpty { goodbye?.start(after: ServicesDesk.look) }
        for one in all where !departures.contains(where: { $0.unit == one.unit }) { one.then() }
    }

    /// A unit that has already exited needs no draining.
    private func isOver(_ departure: Departure) -> Bool {
        let callers = departure.farewell.ports.map { ThisMachine.callers(at: $0) }
        return offers.farewell(of: departure.unit, at: loop.now) == nil
            || departure.farewell.isOver(
                at: loop.now, isKnown: registrar.isSettled,
                callers: callers.contains(nil) ? nil : callers.reduce(0) { $0 + ($1 ?? 0) })
    }

    // MARK: Machine name conflicts

    private func heard(namesake: KeyValue?) {
        let machine = offers.host.machine
        guard let namesake, !seal.fits(namesake.lease) else {
            if hasNamesake {
                log.info(
                    "the machine name '\(machine)' is no longer in conflict; publishing services again"
                )
                if isWaitingFor.isEmpty { registrar.begin() }
            }
            hasNamesake = false
            return isTold("name")
        }
        guard !hasNamesake else { return }
        hasNamesake = true
        registrar.fallSilent()
        let node = try? NodeRecord(decoding: namesake.value.span)
        log.error(
            "the machine name '\(machine)' is in use by a machine at "
                + "\(node?.addresses.first ?? "another address"); until that one is gone, this "
                + "machine neither publishes its services nor sees that machine's. Rename one "
                + "of them with --machine")
    }

    // MARK: Records of a previous run

    private func found(_ id: String, _ instance: Instance?) {
        guard !isWaitingFor.isEmpty else {
            // Restore a record that was deleted or whose lease expired.
            return instance == nil ? registrar.missed(SystemKeys.services + Array(id.utf8)) : ()
        }
        past.insert(id)
        if let instance { change { offers, _, wall in offers.remember(id, instance, wall: wall) } }
    }

    private func isTold(_ source: String) {
        guard isWaitingFor.remove(source) != nil, isWaitingFor.isEmpty else { return }
        for id in past.sorted() { registrar.found(SystemKeys.services + Array(id.utf8)) }
        past = []
        registrar.begin()
        onKnown?()
    }

    // MARK: Manual registrations and drains

    private func heard(_ notice: Replica.Notice, _ prefix: [UInt8]) {
        switch notice {
        case .whole(let pairs, _):
            let keys = Set(pairs.map(\.key))
            for key in granted.keys where !keys.contains(key) { grant(key, nil, prefix) }
            for pair in pairs { grant(pair.key, pair.value, prefix) }
            isTold("wishes")
        case .changed(let events, _):
            for event in events {
                guard let pair = event.kv else { continue }
                grant(pair.key, event.type == .put ? pair.value : nil, prefix)
            }
        case .stale, .fresh: break
        }
    }

    private func grant(_ key: [UInt8], _ value: [UInt8]?, _ prefix: [UInt8]) {
        let words = String(decoding: key.dropFirst(prefix.count), as: UTF8.self)
            .split(separator: "/", maxSplits: 1).map(String.init)
        guard words.count == 2 else { return }
        let unit = words[1]
        granted[key] = value.map { _ in unit }
        switch words[0] {
        case "drain": change { offers, _, wall in offers.drain(unit, value != nil, wall: wall) }
        case "offer": offer(unit, value)
        default:
            log.warning(
                "ignoring a request of unknown kind '\(words[0])'; upgrade martlet-discovery")
        }
    }

    private func offer(_ unit: String, _ text: [UInt8]?) {
        guard !unit.hasSuffix(".service") else {
            return log.warning(
                "cannot register '\(unit)' manually: a systemd unit declares its services in "
                    + "[X-Service]")
        }
        let read = UnitText([("the registration", text ?? [])], unit: unit)
        for fault in read.faults { log.warning("cannot register a service of '\(unit)': \(fault)") }
        // Write access to the store must not allow running programs on this machine.
        let allowed = read.offers.filter { if case .exec = $0.check { false } else { true } }
        if allowed.count < read.offers.count {
            log.warning(
                "cannot register a service of '\(unit)': 'exec' checks are allowed only in "
                    + "unit files")
        }
        declare(unit, allowed)
        change { $0.note(unit, text == nil ? .down : .up, at: $1, wall: $2) }
    }

    func close() {
        face?.close()
        for desk in old { desk.close() }
        units?.close()
        wishes?.cancel()
        timer?.close()
        goodbye?.close()
        registrar.close()
    }
}
