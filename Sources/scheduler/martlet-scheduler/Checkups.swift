import Base
import EventLoop
import Offers
import Placement
import Probes
import UnitFiles
import Wire

/// Runs the `Health=` checks of this machine's units, with the same code that `martlet-discovery`
/// uses for services.
final class Checkups {
    private let loop: Loop
    private let prober: Prober
    private let onChange: (_ unit: String, Reconciler.Health) -> Void
    private var offers: Offers
    private var timer: Timer?

    init(on loop: Loop, onChange: @escaping (_ unit: String, Reconciler.Health) -> Void) {
        self.loop = loop
        self.onChange = onChange
        prober = Prober(on: loop, agent: "martlet-scheduler/\(Options.version)")
        offers = Offers(
            Host(machine: "", address: "127.0.0.1"),
            chance: Chance(seed: Loop.seed(), name: "looks"))
        timer = Timer(on: loop) { [weak self] _ in self?.look() }
    }

    /// Starts checking a unit with `policy` when it comes up, and stops when it goes down.
    func note(_ unit: String, isUp: Bool, _ policy: HealthPolicy?) {
        let now = loop.now
        var wanted: [Offer] = []
        if let policy, let check = Check(policy.check) {
            var offer = Offer(name: "health")
            offer.port = policy.port
            offer.check = check
            wanted = [offer]
        }
        if isUp { offers.declare(unit, wanted, at: now, wall: now) }
        offers.note(unit, isUp ? .up : .down, at: now, wall: now)
        if !isUp { offers.declare(unit, [], at: now, wall: now) }
        go(on: now)
    }

    private func look() {
        for probe in offers.due(at: loop.now) {
            prober.look(probe) { [weak self] complaint in
                guard let self else { return }
                offers.hear(probe.id, complaint, at: loop.now, wall: loop.now)
                go(on: loop.now)
            }
        }
        go(on: loop.now)
    }

    private func go(on now: Instant) {
        for change in offers.takeChanges() {
            guard let instance = change.instance else { continue }
            switch instance.condition {
            case .healthy: onChange(instance.unit, .well)
            case .failing: onChange(instance.unit, .unwell(instance.reason))
            default: onChange(instance.unit, .unproven)
            }
        }
        let due = offers.nextDue
        due == .never ? timer?.stop() : timer?.start(at: due)
    }

    func close() { timer?.close() }
}
