import Base
import Placement
import Simulation
import Wire

/// A machine's systemd, as far as its bus tells of it.
///
/// Starts take time and may fail, what runs may end by itself, and some units hang when they are stopped.
final class Systemd {
    struct Unit {
        /// What was read last, and what runs by it.
        var text: String?
        var running: String?
        /// What the daemon had been told when it gave the order to begin.
        var order: Assignment?
        var fact = Reconciler.Fact(active: "inactive", sub: "dead")
        /// The daemon knows that the last order was taken; if not, it may give it again.
        var isHeard = true
        /// Anew with each start.
        var invocation = 0
        /// It ends to begin anew, unless it is stopped meanwhile.
        var isReturning = false
        /// What is under way is over when another order has come.
        var job = 0

        var isRunning: Bool { fact.active != "inactive" && fact.active != "failed" }
    }

    private unowned let world: World
    private unowned let node: Node
    /// Its folder, which is empty after each boot.
    var files: [String: String] = [:]
    /// Units that the daemon knows to have begun; kept beside them.
    var taken: Set<String> = []
    private(set) var units: [String: Unit] = [:]
    private var boot = 0
    private var invocations = 0
    var onUnit: ((String, Reconciler.Fact) -> Void)?
    /// Its timer has ended a unit.
    var onFuse: ((String) -> Void)?
    private var fuses: [String: Int] = [:]
    /// Units that their timers have ended, until those are wound up again.
    private(set) var blown: Set<String> = []
    private(set) var burning: Set<String> = []
    private static let fuse = Instant.Span.seconds(9)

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
        blown = []
        burning = []
        (onUnit, onFuse) = (nil, nil)
    }

    var facts: [String: Reconciler.Fact] { units.mapValues(\.fact) }

    func reload() {
        for name in Set(units.keys).union(files.keys).sorted() {
            units[name, default: Unit()].text = files[name]
            if units[name]!.text == nil, !units[name]!.isRunning { units[name] = nil }
        }
    }

    /// Whether its daemon knows of the last order for a unit that it was taken.
    func setHeard(_ name: String, _ isHeard: Bool) { units[name]?.isHeard = isHeard }

    // MARK: Orders

    /// Why it is not begun.
    func start(_ name: String) -> String? {
        guard let unit = units[name], unit.text != nil else { return "Unit \(name) not found." }
        guard unit.fact.active != "active", unit.fact.active != "activating" else { return nil }
        units[name]!.order = node.notes[name]
        if unit.fact.active == "deactivating" {
            // The one job takes the place of the other when that is done.
            later(name, .milliseconds(200)) { [self] in
                if !units[name]!.isRunning { begin(name) } else { _ = start(name) }
            }
        } else {
            // It answers first, and begins then.
            later(name, world.systemd.around(.milliseconds(2))) { [self] in begin(name) }
        }
        return nil
    }

    private func begin(_ name: String) {
        guard let text = units[name]!.text else { return set(name, "inactive", "dead") }
        let manner = Manner(text)
        invocations += 1
        units[name]!.invocation = invocations
        units[name]!.running = text
        set(name, "activating", "start")
        later(name, world.systemd.around(manner.start)) { [self] in
            let fails =
                manner.isBroken || manner.dislikes(node.name)
                || (!world.isHealed && world.systemd.happens(perMillion: world.scenario.failure))
            if fails { fail(name) } else { set(name, "active", "running") }
            if !fails, manner.flaps { flap(name) }
            if !fails, manner.ends { end(name) }
        }
    }

    private func fail(_ name: String) { set(name, "failed", "failed") }

    private func flap(_ name: String) {
        later(name, world.systemd.around(.seconds(5))) { [self] in
            if !world.isHealed { fail(name) }
        }
    }

    /// It has done what it is for.
    private func end(_ name: String) {
        later(name, world.systemd.around(.seconds(3))) { [self] in set(name, "inactive", "dead") }
    }

    func stop(_ name: String) -> String? {
        guard let unit = units[name] else { return "Unit \(name) not loaded." }
        guard unit.isRunning, unit.fact.active != "deactivating" || unit.isReturning else {
            return nil
        }
        units[name]!.isReturning = false
        guard unit.fact.active != "deactivating" else { return nil }
        let manner = Manner(unit.running ?? "")
        set(name, "deactivating", "stop-sigterm")
        let hangs = manner.hangs && !world.isHealed
        later(name, hangs ? .seconds(20) : world.systemd.around(.milliseconds(100))) { [self] in
            // What had to be killed has failed.
            if hangs { fail(name) } else { set(name, "inactive", "dead") }
            if units[name]!.text == nil { units[name] = nil }
        }
        return nil
    }

    func restart(_ name: String) -> String? {
        guard let unit = units[name], unit.text != nil else { return "Unit \(name) not found." }
        guard unit.isRunning else { return start(name) }
        units[name]!.order = node.notes[name]
        units[name]!.isReturning = true
        set(name, "deactivating", "stop-sigterm")
        later(name, world.systemd.around(.milliseconds(100))) { [self] in
            let isReturning = units[name]!.isReturning
            if world.systemd.coin() || !isReturning { set(name, "inactive", "dead") }
            units[name]!.isReturning = false
            if isReturning { begin(name) }
        }
        return nil
    }

    // MARK: Fuses

    /// A timer that ends a unit when it is not wound up again in time.
    func setFuse(_ name: String, _ isBurning: Bool) {
        fuses[name, default: 0] += 1
        burning.remove(name)
        guard isBurning else { return }
        burning.insert(name)
        blown.remove(name)
        let (boot, number) = (boot, fuses[name]!)
        world.after(Systemd.fuse) { [self] in
            if self.boot == boot, fuses[name] == number { blow(name) }
        }
    }

    private func blow(_ name: String) {
        world.note("\(node.name): nobody has wound up the timer of '\(name)'")
        blown.insert(name)
        burning.remove(name)
        onFuse?(name)
        _ = stop(name)
        let boot = boot
        // What does not go is killed.
        world.after(.seconds(2)) { [self] in
            guard self.boot == boot, blown.contains(name) else { return }
            if let unit = units[name], unit.isRunning {
                units[name]!.job += 1
                fail(name)
            }
            onFuse?(name)
        }
    }

    /// An accident: it ends by itself.
    func crash(_ name: String) {
        guard units[name]?.fact.active == "active" else { return }
        units[name]!.job += 1
        fail(name)
    }

    // MARK: What becomes of them

    private func later(_ name: String, _ span: Instant.Span, _ event: @escaping () -> Void) {
        units[name]!.job += 1
        let (boot, job) = (boot, units[name]!.job)
        world.after(span) { [self] in
            if self.boot == boot, units[name]?.job == job { event() }
        }
    }

    private func set(_ name: String, _ active: String, _ sub: String) {
        let fact = Reconciler.Fact(active: active, sub: sub)
        guard let old = units[name], old.fact != fact else { return }
        units[name]!.fact = fact
        if !units[name]!.isRunning { units[name]!.running = nil }
        world.note("\(node.name): '\(name)' is \(active) (\(sub))")
        world.referee.changed(world, node, name, old)
        onUnit?(name, fact)
    }
}

/// How a unit behaves, which stands in its text.
struct Manner {
    var isBroken: Bool
    var flaps: Bool
    var hangs: Bool
    var ends: Bool
    private var isChoosy: Bool
    var start: Instant.Span

    init(_ text: String) {
        isBroken = text.contains("/broken")
        flaps = text.contains("/flapping")
        hangs = text.contains("/hanging")
        ends = text.contains("/ending")
        isChoosy = text.contains("/choosy")
        start = text.contains("/slow") ? .seconds(4) : .milliseconds(150)
    }

    /// One machine in three does not have what it needs.
    func dislikes(_ machine: String) -> Bool {
        isChoosy && Hash64.of(Array(machine.utf8)) % 3 == 0
    }
}
