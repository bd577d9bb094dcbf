import Base
import Placement
import Records
import Simulation
import UnitFiles
import Wire

/// A hand-written copy of martlet-scheduler's agent. It connects the real `Reconciler` to the
/// simulated store and systemd.
final class SimulatedAgent {
    private let process: Process
    private let node: Node
    private let world: World
    private let records: SimulatedOwnRecords
    private let prefix: [UInt8]
    private let alarm: Alarm
    private let fence: SimulatedFence
    private var reconciler = Reconciler()
    /// The channels to and from systemd; nil while disconnected.
    private var bus: (there: OrderedChannel, back: OrderedChannel)?
    private var isReady = false
    private var isPlanning = false

    init(_ process: Process) {
        self.process = process
        node = process.node
        world = process.world
        records = SimulatedOwnRecords(process)
        prefix = SystemKeys.assignments + Array("\(node.name)/".utf8)
        alarm = Alarm(process)
        fence = SimulatedFence(process)
        for name in node.notes.keys.sorted() {
            var order = node.notes[name]!.desiredUnit
            if world.scenario.injectedBug == .amnesia { order.isStarted = false }
            reconciler.remember(
                name, order, installed: node.systemd.files[name],
                wasTaken: node.systemd.taken.contains(name))
        }
        fence.onChange = { [self] unit, isHeld in
            isHeld ? reconciler.claimed(unit) : reconciler.unclaimed(unit)
            planSoon()
        }
        process.after(Reconciler.storeTimeout) { [self] in runWithoutStore() }
        connect()
        register()
    }

    // MARK: Registration and assignments

    private func register() {
        let key = SystemKeys.machines + Array(node.name.utf8)
        process.ask(for: .seconds(1_000_000)) {
            $0[key]
        } then: { [self] _ in
            records.set(key, node.record.encoded)
            records.begin()
            _ = SimulatedReplica(process, prefix) { [self] in handle($0) }
        }
    }

    private func handle(_ notice: SimulatedReplica.Notice) {
        switch notice {
        case .whole(let pairs):
            reconciler.keep(only: Set(pairs.map { name(of: $0.key) }))
            for pair in pairs { applyAssignment(pair.key, pair.value) }
            isReady = true
        case .changed(let changes):
            for change in changes { applyAssignment(change.key, change.value) }
        }
        planSoon()
    }

    private func name(of key: [UInt8]) -> String {
        String(decoding: key.dropFirst(prefix.count), as: UTF8.self)
    }

    private func applyAssignment(_ key: [UInt8], _ value: [UInt8]?) {
        guard let value else { return reconciler.missing(name(of: key)) }
        reconciler.setDesired(name(of: key), try! Assignment(decoding: value.span).desiredUnit)
    }

    private func runWithoutStore() {
        guard !isReady else { return }
        isReady = true
        planSoon()
    }

    // MARK: systemd

    private func connect() {
        let back = OrderedChannel(process)
        bus = (OrderedChannel(process, isOutgoing: true), back)
        node.systemd.onUnit = { [self] name, fact in
            back.send(after: pause()) { [self] in
                reconciler.heard(name, fact, at: process.now)
                planSoon()
            }
        }
        node.systemd.onFenceTimer = { [self] name in
            back.send(after: pause()) { [self] in handle(fenced: name) }
        }
        ask { [self] in
            (
                node.systemd.facts, node.systemd.runningTimers.sorted(),
                node.systemd.firedTimers.sorted()
            )
        } then: { [self] facts, guarded, fenced in
            reconciler.listed(facts, at: process.now)
            for name in guarded { reconciler.foundFenced(name) }
            for name in fenced { handle(fenced: name) }
            planSoon()
        }
    }

    private func handle(fenced name: String) {
        fence.timerFired(name)
        reconciler.fenced(name)
        planSoon()
    }

    /// Drops the connection. systemd discards the requests that it has not read, and the agent
    /// cannot tell which those are.
    func loseBus() {
        bus?.there.cut()
        bus?.back.cut()
        bus = nil
        (node.systemd.onUnit, node.systemd.onFenceTimer) = (nil, nil)
        process.after(.seconds(1)) { [self] in connect() }
    }

    private func pause() -> Instant.Span { world.systemd.around(.milliseconds(2)) }

    private func ask<Answer>(
        _ question: @escaping () -> Answer, then: @escaping (Answer) -> Void
    ) {
        guard let bus else { return }
        bus.there.send(after: pause()) { [self] in
            let answer = question()
            bus.back.send(after: pause()) { then(answer) }
        }
    }

    // MARK: Actions

    private func planSoon() {
        guard isReady, !isPlanning else { return }
        isPlanning = true
        process.after(.zero) { [self] in plan() }
    }

    private func plan() {
        isPlanning = false
        guard isReady, bus != nil else { return }
        for action in reconciler.plan(at: process.now) { perform(action) }
        alarm.set(at: reconciler.due) { [self] in plan() }
    }

    private func perform(_ action: Reconciler.Action) {
        switch action {
        case .install(let name, let text): node.systemd.files[name] = text
        case .remove(let name): node.systemd.files[name] = nil
        case .save(let name, let order):
            node.notes[name] = order.map { Assignment($0) }
            node.systemd.taken.remove(name)
        case .taken(let name): node.systemd.taken.insert(name)
        case .reload:
            ask { [self] in
                node.systemd.reload()
            } then: { [self] _ in
                reconciler.reloaded()
                planSoon()
            }
        case .start(let name): requestJob(name, "start") { $0.start(name) }
        case .stop(let name): requestJob(name, "stop") { $0.stop(name) }
        case .restart(let name): requestJob(name, "restart") { $0.restart(name) }
        case .claim(let name): fence.claim(name)
        case .unclaim(let name): fence.release(name)
        case .report(let name, let report):
            let key = SystemKeys.report(of: name, by: node.name)
            records.set(
                key, report.map { UnitReport($0, since: node.clock * 1_000_000_000).encoded })
        case .confirmRemoval(let name): confirmRemoval(name)
        }
    }

    private func requestJob(
        _ name: String, _ word: String, _ order: @escaping (SimulatedSystemd) -> String?
    ) {
        world.note("\(node.name): \(word) '\(name)'")
        world.count(word == "stop" ? \.stops : \.starts)
        world.faultInjector.fireIfArmed(.order, for: process)
        ask { [self] in
            if word != "start" { world.checker.willStop(world, node, name) }
            let why = order(node.systemd)
            node.systemd.setAcknowledged(name, false)
            return why
        } then: { [self] why in
            node.systemd.setAcknowledged(name, true)
            reconciler.answered(name, why, at: process.now)
            planSoon()
        }
    }

    /// The report is deleted first: a report without an assignment would look like a stray unit.
    private func confirmRemoval(_ name: String) {
        let report = SystemKeys.report(of: name, by: node.name)
        let order = prefix + Array(name.utf8)
        process.ask {
            $0.commit([.delete(report)])
        } then: { [self] outcome in
            guard outcome != nil else { return retryRemoval(name) }
            process.ask {
                $0.delete(order, Assignment(target: .gone).encoded)
            } then: { [self] isTold in
                if isTold == nil { retryRemoval(name) }
            }
        }
    }

    /// Retries the removal: until the assignment is deleted, the unit's capacity stays reserved.
    private func retryRemoval(_ name: String) {
        process.after(.seconds(5)) { [self] in
            guard reconciler.runtimeOptions(of: name) == nil else { return }
            reconciler.setDesired(name, Assignment(target: .gone).desiredUnit)
            planSoon()
        }
    }
}
