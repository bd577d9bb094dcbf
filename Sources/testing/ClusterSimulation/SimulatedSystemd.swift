import Base
import Placement
import Records
import Scheduling
import Simulation
import Wire

/// A model of a machine's systemd.
///
/// Start jobs wait for dependencies and may fail, running units may exit, and some units hang when
/// they are stopped.
final class SimulatedSystemd {
    struct Unit {
        /// The loaded unit file, and the one that the running process was started from.
        var text: String?
        var running: String?
        /// The agent's assignment at the time when it requested the start.
        var order: Assignment?
        var fact = Reconciler.SystemdState.none
        /// The agent has received the reply to its last request. If not, it may repeat the request.
        var isAcknowledged = true
        /// Those who wait for its start job. It has one while this is not empty.
        var waiters: [(String?) -> Void] = []
        /// The number of its next change of state. A new one cancels the previous one.
        var change = 0
        /// When its container was started since the last reset.
        var starts: [Moment] = []

        var isRunning: Bool { fact.active != "inactive" && fact.active != "failed" }
    }

    private unowned let world: World
    private unowned let node: Node
    let fences: SimulatedFenceTimers
    /// The unit directory, which is empty after every boot.
    var files: [String: String] = [:] { didSet { version += 1 } }
    /// The agent's start markers, which are kept in the same runtime directory.
    var taken: Set<String> = []
    private(set) var units: [String: Unit] = [:]
    /// The hashes of the files that each unit was started from since the last boot, and of those
    /// with which it has run to its end in any boot.
    private(set) var executed: [String: Set<UInt64>] = [:]
    private var completed: [String: Set<UInt64>] = [:]
    /// Increases whenever a unit file or the state of a unit changes.
    private(set) var version = 0
    private var changes = 0
    var onUnit: ((UnitState) -> Void)?

    init(_ node: Node) {
        world = node.world
        self.node = node
        fences = SimulatedFenceTimers(node)
    }

    func powerOff() {
        for name in units.keys.sorted() { set(name, "inactive", "dead") }
        (units, files, taken, executed) = ([:], [:], [], completed)
        fences.powerOff()
        onUnit = nil
    }

    /// Releases those who wait for jobs, at the end of a run.
    func dropJobs() { units = [:] }

    var states: [UnitState] {
        units.keys.sorted().map { UnitState($0, units[$0]!.fact) } + fences.states
    }

    func reload() {
        for name in Set(units.keys).union(files.keys).sorted() {
            units[name, default: Unit()].text = files[name]
            unloadIfUnused(name)
        }
    }

    private func unloadIfUnused(_ name: String) {
        let unit = units[name]!
        if unit.text == nil, !unit.isRunning, unit.waiters.isEmpty { units[name] = nil }
    }

    /// Records whether the agent has received the reply to its last request for the unit.
    func setAcknowledged(_ name: String, _ isHeard: Bool) { units[name]?.isAcknowledged = isHeard }

    // MARK: Requests

    func resetFailed(_ name: String) {
        units[name]?.starts = []
        if units[name]?.fact.active == "failed" { set(name, "inactive", "dead") }
    }

    /// Returns an error if the job is rejected. Otherwise `then` is called later, with the reason if
    /// the job has failed. A stop job is reported as finished without waiting for the unit.
    func enqueue(_ job: SystemdJob, then: @escaping (String?) -> Void) -> BusFailure? {
        let name = job.unit
        let succeed = { [world] in world.after(.zero) { then(nil) } }
        if SimulatedFenceTimers.owns(name) {
            if let failure = fences.perform(job) { return failure }
            succeed()
            return nil
        }
        guard let unit = units[name], unit.text != nil || job.kind == .stop else {
            return BusFailure(.noSuchUnit, "Unit \(name) not found.")
        }
        if job.kind != .stop, UnitBehavior(unit.text!).isInvalid {
            return BusFailure(.rejected, "Unit \(name) has a bad unit file setting.")
        }
        switch job.kind {
        case .stop:
            stop(name)
            succeed()
        case .start where unit.fact.active == "active": succeed()
        case .restart where unit.isRunning:
            stop(name)
            start(name, then)
        case .start, .restart: start(name, then)
        }
        return nil
    }

    /// A second request joins the job. While the unit stops, the job waits for that.
    private func start(_ name: String, _ then: @escaping (String?) -> Void) {
        units[name]!.waiters.append(then)
        if units[name]!.fact.active != "activating" { units[name]!.order = node.notes[name] }
        guard units[name]!.waiters.count == 1, !units[name]!.isRunning else { return }
        let wait = UnitBehavior(units[name]!.text!).wait
        later(name, world.systemd.around(wait)) { [self] in begin(name) }
    }

    private func begin(_ name: String) {
        let isUnlucky = { [world] in
            !world.isHealed && world.systemd.happens(perMillion: world.scenario.failure)
        }
        guard let text = units[name]!.text, !UnitBehavior(text).lacksDependency, !isUnlucky(),
            world.database?.isRefused(name, on: node) != true
        else {
            // An automatic restart stays in this state if a dependency fails.
            units[name]!.fact.sub == "auto-restart" && units[name]!.text != nil
                ? set(name, "activating", "auto-restart-queued") : set(name, "inactive", "dead")
            return finishJob(name, "a dependency failed")
        }
        let behavior = UnitBehavior(text)
        world.volumes.willRun(name, text, on: node)
        units[name]!.running = text
        executed[name, default: []].insert(Hash64.of(Array(text.utf8)))
        set(name, "activating", "start")
        // Its supervisor waits for a client of `SimulatedRuns`.
        if world.application != nil, OneOff.isName(name) { return }
        if let container = world.application?.container(text, of: name) {
            return run(container, as: name)
        }
        later(name, world.systemd.around(behavior.start)) { [self] in
            guard !behavior.isBroken, !behavior.alwaysFails(node.name), !isUnlucky() else {
                fail(name)
                return finishJob(name, "the process exited with status 1")
            }
            set(name, "active", "running")
            finishJob(name, nil)
            if behavior.flaps { flap(name) }
            if behavior.ends { end(name) }
        }
    }

    private func finishJob(_ name: String, _ failure: String?) {
        for waiter in exchange(&units[name]!.waiters, with: []) { waiter(failure) }
    }

    private func fail(_ name: String) { set(name, "failed", "failed") }

    private func flap(_ name: String) {
        later(name, world.systemd.around(.seconds(5))) { [self] in
            if !world.isHealed { fail(name) }
        }
    }

    /// The unit exits successfully.
    private func end(_ name: String) {
        later(name, world.systemd.around(.seconds(3))) { [self] in
            completed[name, default: []].insert(Hash64.of(Array(units[name]!.running!.utf8)))
            set(name, "inactive", "dead")
        }
    }

    /// Cancels the unit's start job, and stops it.
    func stop(_ name: String) {
        guard let unit = units[name] else { return }
        finishJob(name, "the job was canceled")
        guard unit.fact.active != "deactivating" else { return }
        units[name]!.change = 0
        guard unit.isRunning else { return }
        let hangs = UnitBehavior(unit.running ?? "").hangs && !world.isHealed
        set(name, "deactivating", "stop-sigterm")
        later(name, hangs ? .seconds(20) : world.systemd.around(.milliseconds(100))) { [self] in
            finishStop(name, wasKilled: hangs)
        }
    }

    /// A unit that had to be killed counts as failed. The states between the two halves of a restart
    /// are not always reported.
    private func finishStop(_ name: String, wasKilled: Bool) {
        node.host?.remove(name)
        let restarts = !units[name]!.waiters.isEmpty
        if !restarts || world.systemd.coin() {
            wasKilled ? fail(name) : set(name, "inactive", "dead")
        }
        restarts ? begin(name) : unloadIfUnused(name)
    }

    /// Kills a unit that is being stopped.
    func kill(_ name: String) {
        stop(name)
        guard units[name]?.isRunning == true else { return }
        units[name]!.change = 0
        finishStop(name, wasKilled: true)
    }

    /// An injected fault: the unit crashes.
    func crash(_ name: String) {
        guard units[name]?.fact.active == "active" else { return }
        guard let host = node.host else {
            units[name]!.change = 0
            return fail(name)
        }
        guard let copy = host.copies.first(where: { $0.unit == name && !$0.role.ends }) else {
            return
        }
        exit(copy.container, as: name, fails: true)
    }

    // MARK: Containers

    private func run(_ container: Container, as name: String) {
        units[name]!.starts.removeAll { world.now.since($0) > Limits.startLimit.interval }
        units[name]!.starts.append(world.now)
        later(name, world.systemd.around(.milliseconds(500))) { [self] in
            let end = node.host?.run(container, as: name)
            if !container.isOneshot {
                set(name, "active", "running")
                finishJob(name, nil)
            }
            if let end {
                later(name, end.after) { [self] in exit(container, as: name, fails: end.fails) }
            }
        }
    }

    func finishOneOff(_ name: String) {
        set(name, "inactive", "dead")
        finishJob(name, nil)
    }

    private func exit(_ container: Container, as name: String, fails: Bool) {
        units[name]!.change = 0
        node.host?.remove(name)
        if !fails { world.application?.starts.didEnd(container.build, as: name, on: node) }
        if container.restarts(afterFailure: fails) {
            set(name, "activating", "auto-restart")
            later(name, .milliseconds(100)) { [self] in
                units[name]!.starts.count < Limits.startLimit.count ? begin(name) : fail(name)
            }
        } else if fails {
            fail(name)
        } else {
            container.remainsAfterExit
                ? set(name, "active", "exited") : set(name, "inactive", "dead")
        }
        finishJob(name, fails ? "the process exited with status 1" : nil)
    }

    // MARK: State changes

    private func later(_ name: String, _ span: Instant.Span, _ event: @escaping () -> Void) {
        changes += 1
        units[name]!.change = changes
        node.after(span) { [self, changes] in if units[name]?.change == changes { event() } }
    }

    private func set(_ name: String, _ active: String, _ sub: String) {
        let fact = Reconciler.SystemdState(active: active, sub: sub)
        guard let old = units[name], old.fact != fact else { return }
        units[name]!.fact = fact
        version += 1
        if !units[name]!.isRunning {
            units[name]!.running = nil
            node.host?.remove(name)
        }
        world.note("\(node.name): '\(name)' is \(active) (\(sub))")
        world.checker.changed(world, node, name, old)
        onUnit?(UnitState(name, fact))
    }
}

/// How a simulated unit behaves, derived from its `ExecStart=`.
struct UnitBehavior {
    /// It never starts: its process fails, or one of the next two holds.
    var isBroken: Bool
    var isInvalid: Bool
    var lacksDependency: Bool
    var flaps: Bool
    var hangs: Bool
    var ends: Bool
    private var failsOnSomeMachines: Bool
    /// How long its start job waits for other units, and how long the start then takes.
    var wait: Instant.Span
    var start: Instant.Span

    init(_ text: String) {
        let path = text.utf8.drop { $0 != UInt8(ascii: "/") }.dropFirst("/bin/".utf8.count)
        let program = String(decoding: path.prefix { $0 != UInt8(ascii: " ") }, as: UTF8.self)
        isBroken = program.hasPrefix("broken")
        isInvalid = program == "broken-file"
        lacksDependency = program == "broken-dependency"
        flaps = program == "flapping"
        hangs = program == "hanging"
        ends = program.hasPrefix("ending")
        failsOnSomeMachines = program == "choosy"
        wait = program.hasSuffix("-late") ? .seconds(6) : .milliseconds(2)
        start = program == "slow" ? .seconds(4) : .milliseconds(150)
    }

    /// Whether the unit always fails on this machine, as it does on one in three.
    func alwaysFails(_ machine: String) -> Bool {
        failsOnSomeMachines && Hash64.of(Array(machine.utf8)) % 3 == 0
    }
}
