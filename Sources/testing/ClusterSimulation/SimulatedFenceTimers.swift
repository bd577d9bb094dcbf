import Base
import Placement
import Scheduling

/// A model of the timers and services of `FenceUnits` in a machine's systemd.
final class SimulatedFenceTimers {
    private unowned let node: Node
    /// Whether the template files exist.
    var isInstalled = false
    /// The active state of each timer and service that is not inactive.
    private var active: [String: String] = [:]
    /// Changes whenever the timer or service is stopped or restarted.
    private var generations: [String: Int] = [:]

    init(_ node: Node) { self.node = node }

    static func owns(_ name: String) -> Bool {
        FenceUnits.unit(ofTimer: name) != nil || FenceUnits.unit(ofService: name) != nil
    }

    var states: [UnitState] { active.keys.sorted().map(state) }

    func powerOff() {
        isInstalled = false
        active = [:]
        generations = generations.mapValues { $0 + 1 }
    }

    func perform(_ job: SystemdJob) -> BusFailure? {
        guard isInstalled else { return BusFailure(.noSuchUnit, "Unit \(job.unit) not found.") }
        generations[job.unit, default: 0] += 1
        guard job.kind != .stop, let unit = FenceUnits.unit(ofTimer: job.unit) else {
            set(job.unit, nil)
            return nil
        }
        set(job.unit, "active")
        after(Scheduling::Limits.fenceTimeout, unlessChanged: job.unit) { [self] in
            set(job.unit, nil)
            fire(unit)
        }
        return nil
    }

    /// A service that is still active from an earlier run does nothing.
    private func fire(_ unit: String) {
        let service = FenceUnits.service(of: unit)
        guard active[service] == nil else { return }
        node.world.note("\(node.name): the fence timer of '\(unit)' fired")
        set(service, "activating")
        node.systemd.stop(unit)
        after(Scheduling::Limits.fenceKill, unlessChanged: service) { [self] in
            node.systemd.kill(unit)
            set(service, "active")
        }
    }

    private func after(_ seconds: UInt64, unlessChanged name: String, _ event: @escaping () -> Void)
    {
        let generation = generations[name, default: 0]
        generations[name] = generation
        node.after(.seconds(seconds)) { [self] in
            if generations[name] == generation { event() }
        }
    }

    private func state(of name: String) -> UnitState {
        UnitState(name, active[name].map { .init(active: $0, sub: "") } ?? .none)
    }

    private func set(_ name: String, _ new: String?) {
        guard active[name] != new else { return }
        active[name] = new
        node.systemd.onUnit?(state(of: name))
    }
}
