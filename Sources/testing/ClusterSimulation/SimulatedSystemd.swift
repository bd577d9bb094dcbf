import Base
import Placement
import Simulation
import Wire

/// A model of a machine's systemd, as seen over D-Bus.
///
/// Starts take time and may fail, running units may exit, and some units hang when they are
/// stopped.
final class SimulatedSystemd {
    struct Unit {
        /// The loaded unit file, and the one that the running process was started from.
        var text: String?
        var running: String?
        /// The agent's assignment at the time when it requested the start.
        var order: Assignment?
        var fact = Reconciler.SystemdState(active: "inactive", sub: "dead")
        /// The agent has received the reply to its last request. If not, it may repeat the request.
        var isAcknowledged = true
        /// Changes with every start.
        var invocation = 0
        /// It is stopping as part of a restart, unless a stop is requested in the meantime.
        var isRestarting = false
        /// The current job. A new request cancels the previous one.
        var job = 0

        var isRunning: Bool { fact.active != "inactive" && fact.active != "failed" }
    }

    private unowned let world: World
    private unowned let node: Node
    /// The unit directory, which is empty after every boot.
    var files: [String: String] = [:]
    /// The agent's start markers, which are kept in the same runtime directory.
    var taken: Set<String> = []
    private(set) var units: [String: Unit] = [:]
    private var boot = 0
    private var invocations = 0
    var onUnit: ((String, Reconciler.SystemdState) -> Void)?
    /// Called when a fence timer has stopped a unit.
    var onFenceTimer: ((String) -> Void)?
    private var timerGenerations: [String: Int] = [:]
    /// Units whose fence timer has fired and has not been restarted since.
    private(set) var firedTimers: Set<String> = []
    private(set) var runningTimers: Set<String> = []
    private static let fenceTimeout = Instant.Span.seconds(9)

    init(_ node: Node) {
        world = node.world
        self.node = node
    }

    func powerOff() {
        boot += 1
        for name in units.keys.sorted() { set(name, "inactive", "dead") }
        units = [:]
        files = [:]
        taken = []
        firedTimers = []
        runningTimers = []
        (onUnit, onFenceTimer) = (nil, nil)
    }

    var facts: [String: Reconciler.SystemdState] { units.mapValues(\.fact) }

    func reload() {
        for name in Set(units.keys).union(files.keys).sorted() {
            units[name, default: Unit()].text = files[name]
            if units[name]!.text == nil, !units[name]!.isRunning { units[name] = nil }
        }
    }

    /// Records whether the agent has received the reply to its last request for the unit.
    func setAcknowledged(_ name: String, _ isHeard: Bool) { units[name]?.isAcknowledged = isHeard }

    // MARK: Requests

    /// Returns an error if the start is rejected.
    func start(_ name: String) -> String? {
        guard let unit = units[name], unit.text != nil else { return "Unit \(name) not found." }
        guard unit.fact.active != "active", unit.fact.active != "activating" else { return nil }
        units[name]!.order = node.notes[name]
        if unit.fact.active == "deactivating" {
            // The start job runs after the stop job has finished.
            later(name, .milliseconds(200)) { [self] in
                if !units[name]!.isRunning { begin(name) } else { _ = start(name) }
            }
        } else {
            // systemd replies first and starts the unit afterwards.
            later(name, world.systemd.around(.milliseconds(2))) { [self] in begin(name) }
        }
        return nil
    }

    private func begin(_ name: String) {
        guard let text = units[name]!.text else { return set(name, "inactive", "dead") }
        let behavior = UnitBehavior(text)
        invocations += 1
        units[name]!.invocation = invocations
        units[name]!.running = text
        set(name, "activating", "start")
        later(name, world.systemd.around(behavior.start)) { [self] in
            let fails =
                behavior.isBroken || behavior.alwaysFails(node.name)
                || (!world.isHealed && world.systemd.happens(perMillion: world.scenario.failure))
            if fails { fail(name) } else { set(name, "active", "running") }
            if !fails, behavior.flaps { flap(name) }
            if !fails, behavior.ends { end(name) }
        }
    }

    private func fail(_ name: String) { set(name, "failed", "failed") }

    private func flap(_ name: String) {
        later(name, world.systemd.around(.seconds(5))) { [self] in
            if !world.isHealed { fail(name) }
        }
    }

    /// The unit exits successfully.
    private func end(_ name: String) {
        later(name, world.systemd.around(.seconds(3))) { [self] in set(name, "inactive", "dead") }
    }

    func stop(_ name: String) -> String? {
        guard let unit = units[name] else { return "Unit \(name) not loaded." }
        guard unit.isRunning, unit.fact.active != "deactivating" || unit.isRestarting else {
            return nil
        }
        units[name]!.isRestarting = false
        guard unit.fact.active != "deactivating" else { return nil }
        let behavior = UnitBehavior(unit.running ?? "")
        set(name, "deactivating", "stop-sigterm")
        let hangs = behavior.hangs && !world.isHealed
        later(name, hangs ? .seconds(20) : world.systemd.around(.milliseconds(100))) { [self] in
            // A unit that had to be killed counts as failed.
            if hangs { fail(name) } else { set(name, "inactive", "dead") }
            if units[name]!.text == nil { units[name] = nil }
        }
        return nil
    }

    func restart(_ name: String) -> String? {
        guard let unit = units[name], unit.text != nil else { return "Unit \(name) not found." }
        guard unit.isRunning else { return start(name) }
        units[name]!.order = node.notes[name]
        units[name]!.isRestarting = true
        set(name, "deactivating", "stop-sigterm")
        later(name, world.systemd.around(.milliseconds(100))) { [self] in
            let isReturning = units[name]!.isRestarting
            if world.systemd.coin() || !isReturning { set(name, "inactive", "dead") }
            units[name]!.isRestarting = false
            if isReturning { begin(name) }
        }
        return nil
    }

    // MARK: Fence timers

    /// Restarts or stops the timer that stops the unit when it fires.
    func setFenceTimer(_ name: String, _ isBurning: Bool) {
        timerGenerations[name, default: 0] += 1
        runningTimers.remove(name)
        guard isBurning else { return }
        runningTimers.insert(name)
        firedTimers.remove(name)
        let (boot, number) = (boot, timerGenerations[name]!)
        world.after(SimulatedSystemd.fenceTimeout) { [self] in
            if self.boot == boot, timerGenerations[name] == number { fireTimer(name) }
        }
    }

    private func fireTimer(_ name: String) {
        world.note("\(node.name): the fence timer of '\(name)' fired")
        firedTimers.insert(name)
        runningTimers.remove(name)
        onFenceTimer?(name)
        _ = stop(name)
        let boot = boot
        // A unit that does not stop is killed.
        world.after(.seconds(2)) { [self] in
            guard self.boot == boot, firedTimers.contains(name) else { return }
            if let unit = units[name], unit.isRunning {
                units[name]!.job += 1
                fail(name)
            }
            onFenceTimer?(name)
        }
    }

    /// An injected fault: the unit crashes.
    func crash(_ name: String) {
        guard units[name]?.fact.active == "active" else { return }
        units[name]!.job += 1
        fail(name)
    }

    // MARK: State changes

    private func later(_ name: String, _ span: Instant.Span, _ event: @escaping () -> Void) {
        units[name]!.job += 1
        let (boot, job) = (boot, units[name]!.job)
        world.after(span) { [self] in
            if self.boot == boot, units[name]?.job == job { event() }
        }
    }

    private func set(_ name: String, _ active: String, _ sub: String) {
        let fact = Reconciler.SystemdState(active: active, sub: sub)
        guard let old = units[name], old.fact != fact else { return }
        units[name]!.fact = fact
        if !units[name]!.isRunning { units[name]!.running = nil }
        world.note("\(node.name): '\(name)' is \(active) (\(sub))")
        world.checker.changed(world, node, name, old)
        onUnit?(name, fact)
    }
}

/// How a simulated unit behaves, derived from its `ExecStart=`.
struct UnitBehavior {
    var isBroken: Bool
    var flaps: Bool
    var hangs: Bool
    var ends: Bool
    private var failsOnSomeMachines: Bool
    var start: Instant.Span

    init(_ text: String) {
        isBroken = text.contains("/broken")
        flaps = text.contains("/flapping")
        hangs = text.contains("/hanging")
        ends = text.contains("/ending")
        failsOnSomeMachines = text.contains("/choosy")
        start = text.contains("/slow") ? .seconds(4) : .milliseconds(150)
    }

    /// Whether the unit always fails on this machine, as it does on one in three.
    func alwaysFails(_ machine: String) -> Bool {
        failsOnSomeMachines && Hash64.of(Array(machine.utf8)) % 3 == 0
    }
}
