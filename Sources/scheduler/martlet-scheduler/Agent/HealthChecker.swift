import Base
import EventLoop
import Offers
import Placement
import Probes
import UnitFiles
import Wire

/// Runs the `Health=` checks of this machine's units, with the same code that `martlet-discovery`
/// uses for services.
final class HealthChecker {
    private let loop: Loop
    private let prober: Prober
    private let onChange: (_ unit: String, Reconciler.Health) -> Void
    private var registrations: LocalServices
    private var timer: Timer?

    init(on loop: Loop, onChange: @escaping (_ unit: String, Reconciler.Health) -> Void) {
        self.loop = loop
        self.onChange = onChange
        prober = Prober(on: loop, agent: "martlet-scheduler/\(Options.version)")
        registrations = LocalServices(
            Host(machine: "", address: "127.0.0.1"),
            generator: SeededGenerator(seed: Loop.seed(), name: "looks"))
        timer = Timer(on: loop) { [weak self] _ in self?.runDueChecks() }
    }

    /// Starts checking a unit with `policy` when it comes up, and stops when it goes down.
    func update(_ unit: String, isUp: Bool, _ policy: HealthPolicy?) {
        let now = loop.now
        var wanted: [ServiceRegistration] = []
        if let policy, let check = Check(policy.check) {
            var offer = ServiceRegistration(name: "health")
            offer.port = policy.port
            offer.check = check
            wanted = [offer]
        }
        if isUp { registrations.declare(unit, wanted, at: now, wall: now) }
        registrations.setState(unit, isUp ? .up : .down, at: now, wall: now)
        if !isUp { registrations.declare(unit, [], at: now, wall: now) }
        reportChanges(at: now)
    }

    private func runDueChecks() {
        for probe in registrations.takeDueProbes(at: loop.now) {
            prober.probe(probe) { [weak self] complaint in
                guard let self else { return }
                registrations.recordProbe(probe.id, complaint, at: loop.now, wall: loop.now)
                reportChanges(at: loop.now)
            }
        }
        reportChanges(at: loop.now)
    }

    private func reportChanges(at now: Instant) {
        for change in registrations.takeChanges() {
            guard let instance = change.instance else { continue }
            switch instance.condition {
            case .healthy: onChange(instance.unit, .well)
            case .failing: onChange(instance.unit, .unwell(instance.reason))
            default: onChange(instance.unit, .unproven)
            }
        }
        let due = registrations.nextDue
        due == .never ? timer?.stop() : timer?.start(at: due)
    }

    func close() { timer?.close() }
}
