import Base
import Client
import Daemon
import EventLoop
import Placement
import Probes
import ServiceRegistration
import UnitFiles
import Wire

/// Checks the health of this machine's units, with the same code that `martlet-discovery` uses.
///
/// A unit with `Health=` can become unhealthy, and is then restarted. A unit that has only the
/// checks of its `[X-Service]` sections is reported as unproven instead, which holds up a rolling
/// update and restarts nothing.
final class HealthChecker {
    /// The state of a running unit that is judged by its services.
    private struct ServiceUnit {
        /// The wall-clock time at which it was seen to come up.
        let upSince: Instant
        /// An `[X-Service]` section is invalid, so its service cannot be registered.
        let isFaulty: Bool
        /// The IDs of its services that do not pass their checks.
        var failing: Set<String> = []

        var health: Reconciler.Health { isFaulty || !failing.isEmpty ? .unproven : .well }
    }

    private let client: Client
    private let loop: Loop
    private let prober: Prober
    private let unitDirectory: String
    private let onChange: (_ unit: String, Reconciler.Health) -> Void
    private var registrations: LocalServices
    private var serviceUnits: [String: ServiceUnit] = [:]
    private var timer: Timer?

    /// How long after a unit's start the catalog may still describe its previous process.
    private static let catalogDelay = Instant.Span.seconds(10)

    init(
        _ client: Client, _ options: Options,
        onChange: @escaping (_ unit: String, Reconciler.Health) -> Void
    ) {
        self.client = client
        self.onChange = onChange
        loop = client.loop
        unitDirectory = options.units
        prober = Prober(on: loop, agent: "martlet-scheduler/\(Options.version)")
        registrations = LocalServices(
            Host(machine: options.machine, address: options.record.address),
            generator: SeededGenerator(seed: Loop.seed(), name: "looks"))
        timer = Timer(on: loop) { [weak self] _ in self?.runDueChecks() }
    }

    /// Starts checking a unit with `policy` when it comes up, and stops when it goes down.
    func update(_ unit: String, isUp: Bool, _ policy: HealthPolicy?) {
        let now = loop.now
        serviceUnits[unit] = nil
        if isUp { registrations.declare(unit, checks(of: unit, policy), at: now, wall: now) }
        registrations.setState(unit, isUp ? .up : .down, at: now, wall: now)
        if !isUp { registrations.declare(unit, [], at: now, wall: now) }
        reportChanges(at: now)
    }

    func move(to address: String) {
        registrations.move(to: address, wall: loop.now)
        reportChanges(at: loop.now)
    }

    private func checks(of unit: String, _ policy: HealthPolicy?) -> [ServiceRegistration] {
        guard let policy else { return [] }
        if let text = policy.serviceSections, !text.isEmpty {
            let ports = UnitInstaller.text(at: ContainerFiles.dropIn(of: unit, in: unitDirectory))
            let sections = ServiceSections(
                [text, ports ?? ""].map { (unit, Array($0.utf8)) }, unit: unit)
            serviceUnits[unit] = ServiceUnit(
                upSince: Loop.wallClock, isFaulty: !sections.faults.isEmpty,
                failing: Set(sections.services.map { registrations.id(of: $0, unit) }))
            return sections.services.map(HealthChecker.polled)
        }
        guard !policy.watchesContainer, let check = Check(policy.check) else {
            // Submission refuses an invalid check. A stored unit that has one keeps running.
            onChange(unit, .unchecked)
            return []
        }
        var registration = ServiceRegistration(name: "health")
        registration.address = "127.0.0.1"
        registration.port = policy.port
        registration.check = check
        return [registration]
    }

    /// A TTL check would first be due after a whole interval. Like an exec check, it is only looked
    /// up in the catalog here, so it gets that schedule.
    private static func polled(_ service: ServiceRegistration) -> ServiceRegistration {
        var service = service
        if service.check == .ttl { service.check = .exec([]) }
        return service
    }

    private func runDueChecks() {
        for probe in registrations.takeDueProbes(at: loop.now) {
            run(probe) { [weak self] complaint in
                guard let self else { return }
                registrations.recordProbe(probe.id, complaint, at: loop.now, wall: loop.now)
                reportChanges(at: loop.now)
            }
        }
        reportChanges(at: loop.now)
    }

    /// A service's check also passes if the catalog says so: discovery may use another address, it
    /// alone receives TTL reports, and it runs programs without the scheduler's privileges.
    private func run(_ probe: LocalServices.Probe, then: @escaping Prober.Then) {
        guard let unit = serviceUnits[probe.unit] else { return prober.probe(probe, then: then) }
        switch probe.check {
        case .container: prober.probe(probe, then: then)
        case .exec, .ttl: readCatalog(probe.id, unit, then: then)
        case .none, .watchdog, .tcp, .http, .dns:
            prober.probe(probe) { [weak self] complaint in
                complaint == nil ? then(nil) : self?.readCatalog(probe.id, unit, then: then)
            }
        }
    }

    private func readCatalog(_ id: String, _ unit: ServiceUnit, then: @escaping Prober.Then) {
        client.range(RangeRequest(key: SystemKeys.services + Array(id.utf8))) { outcome in
            let record = (try? outcome.get())?.kvs.first
            let instance = record.flatMap { try? Instance(decoding: $0.value.span) }
            let isCurrent =
                instance?.since ?? 0 >= unit.upSince.nanoseconds
                || Loop.wallClock.since(unit.upSince) >= HealthChecker.catalogDelay
            then(isCurrent && instance?.condition == .healthy ? nil : "the service is not healthy")
        }
    }

    private func reportChanges(at now: Instant) {
        for change in registrations.takeChanges() {
            if let instance = change.instance {
                onChange(instance.unit, health(after: instance, change.id))
            }
        }
        let due = registrations.nextDue
        due == .never ? timer?.stop() : timer?.start(at: due)
    }

    private func health(after instance: Instance, _ id: String) -> Reconciler.Health {
        if var unit = serviceUnits[instance.unit] {
            if instance.condition == .healthy {
                unit.failing.remove(id)
            } else {
                unit.failing.insert(id)
            }
            serviceUnits[instance.unit] = unit
            return unit.health
        }
        switch instance.condition {
        case .healthy: return .well
        case .failing: return .unwell(instance.reason)
        default: return .unproven
        }
    }

    func close() { timer?.close() }
}
