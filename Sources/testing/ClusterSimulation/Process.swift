import Base
import Scheduling
import Simulation
import Wire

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
        observers = []
        replicas = []
    }

    /// By its own monotonic clock, which no other machine shares.
    var now: Instant { Instant(nanoseconds: world.now.nanoseconds + node.age.nanoseconds) }

    /// By both of its clocks.
    var time: Time {
        let fraction = world.scenario.hasUsers ? 0 : world.now.nanoseconds % 1_000_000_000
        return Time(now: now, wall: node.clock * 1_000_000_000 + fraction)
    }

    func after(_ span: Instant.Span, _ event: @escaping () -> Void) {
        world.after(span) { [self] in wake(event) }
    }

    private func wake(_ event: @escaping () -> Void) {
        guard !isOver else { return }
        guard !node.isFrozen else { return node.after(.zero) { [self] in wake(event) } }
        guard world.now >= standsUntil else {
            return world.at(standsUntil) { [self] in wake(event) }
        }
        event()
    }

    // MARK: Calls to the store

    /// The cluster that answered last.
    private(set) var cluster: Int?
    private var observers: [() -> Void] = []

    var clusterID: UInt64 { UInt64(cluster ?? 0) + 1 }

    func onClusterChange(_ observer: @escaping () -> Void) { observers.append(observer) }

    /// False for the late answer of a cluster that has been replaced.
    private func accept(from source: Int) -> Bool {
        guard source >= cluster ?? 0 else { return false }
        let old = exchange(&cluster, with: source)
        if let old, old != source { for observer in observers { observer() } }
        return true
    }

    /// Repeats the call until there is an answer, or gives nil after the timeout. Even then the store may
    /// have applied it, and more than once.
    func ask<Answer>(
        for timeout: Instant.Span = Limits.callTimeout,
        while isWanted: @escaping () -> Bool = { true },
        _ call: @escaping (inout SimulatedStore) -> Answer,
        then: @escaping (Answer?) -> Void
    ) {
        attempt(until: world.now + timeout, isWanted, call, then)
    }

    private func attempt<Answer>(
        until end: Moment, _ isWanted: @escaping () -> Bool,
        _ call: @escaping (inout SimulatedStore) -> Answer,
        _ then: @escaping (Answer?) -> Void
    ) {
        let again = { [self] in
            let pause = world.network.around(Limits.attempt)
            after(pause) { [self] in
                guard world.now < end, isWanted() else { return then(nil) }
                attempt(until: end, isWanted, call, then)
            }
        }
        guard !world.isLost(node) else { return again() }
        world.after(world.delay(node)) { [self] in
            guard world.store.unavailableSince == nil else { return again() }
            let (answer, source) = (call(&world.store), world.store.cluster)
            world.storeChanged()
            if world.isRepeated() {
                world.after(world.delay(node) + world.delay(node)) { [unowned world] in
                    guard world.store.unavailableSince == nil else { return }
                    _ = call(&world.store)
                    world.storeChanged()
                }
            }
            guard !world.isLost(node) else { return again() }
            after(world.delay(node)) { [self] in accept(from: source) ? then(answer) : again() }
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
        process.atEnd { [weak self] in self?.cut() }
    }

    func cut() {
        isCut = true
        waiting = []
    }

    func send(after span: Instant.Span, _ event: @escaping () -> Void) {
        guard !isCut, !process.isOver else { return }
        waiting.append(event)
        let arrive = { [self] in
            if !isCut, !process.isOver { waiting.removeFirst()() }
        }
        isOutgoing ? process.node.after(span, arrive) : process.after(span, arrive)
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
        process.after(max(time, process.now).since(process.now)) { [self] in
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
        return isUnlucky || !node.isReachable || node.isMemberDown || store.unavailableSince != nil
    }

    func isRepeated() -> Bool { !isHealed && network.happens(perMillion: scenario.repetition) }
}

extension Instant.Span {
    static let zero = Instant.Span(nanoseconds: 0)

    static func + (left: Instant.Span, right: Instant.Span) -> Instant.Span {
        Instant.Span(nanoseconds: left.nanoseconds + right.nanoseconds)
    }
}
