import Base
import Simulation
import Wire

/// What a machine's two clocks show: the one that nobody can set, and the one on the wall.
struct Time {
    var now: Instant
    /// Seconds since 1970.
    var clock: UInt64
}

/// A daemon's process: what was meant for it is lost when it is over, and waits while it stands still.
final class Process {
    unowned let world: World
    unowned let node: Node
    private(set) var isOver = false
    /// Somebody else has the processor, or a debugger does.
    var standsUntil = Moment.zero
    var replicas: [SimulatedReplica] = []

    init(_ node: Node) {
        world = node.world
        self.node = node
    }

    /// What lives as long as the process and would hold on to it.
    private var endings: [() -> Void] = []

    func atEnd(_ ending: @escaping () -> Void) { endings.append(ending) }

    func end() {
        isOver = true
        for ending in endings { ending() }
        endings = []
        replicas = []
    }

    /// By its own monotonic clock, which no other machine shares.
    var now: Instant { Instant(nanoseconds: world.now.nanoseconds + node.age.nanoseconds) }

    /// By both of its clocks.
    var time: Time { Time(now: now, clock: node.clock) }

    func after(_ span: Instant.Span, _ event: @escaping () -> Void) {
        world.after(span) { [self] in wake(event) }
    }

    private func wake(_ event: @escaping () -> Void) {
        guard !isOver else { return }
        guard world.now >= standsUntil else {
            return world.at(standsUntil) { [self] in wake(event) }
        }
        event()
    }

    // MARK: Calls to the store

    /// Asks until there is an answer, or patience ends: then nil. The store may have done it all the same,
    /// and more than once.
    func ask<Answer>(
        for patience: Instant.Span = Limits.patience,
        _ call: @escaping (inout SimulatedStore) -> Answer,
        then: @escaping (Answer?) -> Void
    ) {
        attempt(until: world.now + patience, call, then)
    }

    private func attempt<Answer>(
        until end: Moment, _ call: @escaping (inout SimulatedStore) -> Answer,
        _ then: @escaping (Answer?) -> Void
    ) {
        let again = { [self] in
            let pause = world.network.around(Limits.attempt)
            after(pause) { [self] in
                if world.now >= end { then(nil) } else { attempt(until: end, call, then) }
            }
        }
        guard !world.isLost(node) else { return again() }
        world.after(world.delay(node)) { [self] in
            guard world.store.unavailableSince == nil else { return again() }
            let answer = call(&world.store)
            world.storeChanged()
            if world.isRepeated() {
                world.after(world.delay(node) + world.delay(node)) { [unowned world] in
                    guard world.store.unavailableSince == nil else { return }
                    _ = call(&world.store)
                    world.storeChanged()
                }
            }
            guard !world.isLost(node) else { return again() }
            after(world.delay(node)) { then(answer) }
        }
    }
}

/// Delivers messages in order. Messages in flight are lost when the process exits.
final class OrderedChannel {
    private let process: Process
    /// The receiver is another process, which keeps reading while this one is paused.
    private let isOutgoing: Bool
    private var waiting: [() -> Void] = []
    private(set) var isCut = false

    init(_ process: Process, isOutgoing leadsOut: Bool = false) {
        self.process = process
        self.isOutgoing = leadsOut
    }

    func cut() {
        isCut = true
        waiting = []
    }

    func send(after span: Instant.Span, _ event: @escaping () -> Void) {
        guard !isCut else { return }
        waiting.append(event)
        let arrive = { [self] in
            if !isCut, !process.isOver { waiting.removeFirst()() }
        }
        isOutgoing ? process.world.after(span, arrive) : process.after(span, arrive)
    }
}

/// Rings once, at the time that was said last.
final class Alarm {
    private let process: Process
    private var number = 0

    init(_ process: Process) { self.process = process }

    func set(at time: Instant, _ event: @escaping () -> Void) {
        number += 1
        guard time != .never else { return }
        let number = number
        process.after(time.since(process.now)) { [self] in
            if self.number == number { event() }
        }
    }

    func stop() { number += 1 }
}

extension World {
    func delay(_ node: Node) -> Instant.Span { network.around(scenario.delay) + node.lag }

    /// Whether a message between this machine and the store does not arrive.
    func isLost(_ node: Node) -> Bool {
        let isUnlucky = !isHealed && network.happens(perMillion: scenario.loss)
        return isUnlucky || node.isCutOff || store.unavailableSince != nil
    }

    func isRepeated() -> Bool { !isHealed && network.happens(perMillion: scenario.repetition) }

    /// Whoever follows hears of it, and whoever is next in line.
    func storeChanged() {
        for node in nodes {
            for replica in node.daemon?.process.replicas ?? [] { replica.deliverChanges() }
        }
    }
}

extension Instant.Span {
    static let zero = Instant.Span(nanoseconds: 0)

    static func + (left: Instant.Span, right: Instant.Span) -> Instant.Span {
        Instant.Span(nanoseconds: left.nanoseconds + right.nanoseconds)
    }
}
