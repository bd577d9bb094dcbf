import Base
import Placement
import Records
import Simulation
import UnitFiles
import Wire

/// A hand-written copy of martlet-scheduler's agent. It connects the real `Reconciler` to the
/// simulated store and systemd.
final class Desk {
    private let process: Process
    private let node: Node
    private let world: World
    private let records: OwnRecords
    private let prefix: [UInt8]
    private let alarm: Alarm
    private let fence: Fence
    private var reconciler = Reconciler()
    /// The channels to and from systemd; nil while disconnected.
    private var bus: (there: Line, back: Line)?
    private var isReady = false
    private var isPlanning = false

    init(_ process: Process) {
        self.process = process
        node = process.node
        world = process.world
        records = OwnRecords(process)
        prefix = SystemKeys.work + Array("\(node.name)/".utf8)
        alarm = Alarm(process)
        fence = Fence(process)
        for name in node.notes.keys.sorted() {
            var order = node.notes[name]!.order
            if world.scenario.planted == .amnesia { order.isStarted = false }
            reconciler.remember(
                name, order, installed: node.systemd.files[name],
                wasTaken: node.systemd.taken.contains(name))
        }
        fence.onChange = { [self] unit, isHeld in
            isHeld ? reconciler.claimed(unit) : reconciler.unclaimed(unit)
            planSoon()
        }
        process.after(Reconciler.lonely) { [self] in goOnAlone() }
        connect()
        join()
    }

    // MARK: Registration and assignments

    private func join() {
        let key = SystemKeys.machines + Array(node.name.utf8)
        process.ask(for: .seconds(1_000_000)) {
            $0[key]
        } then: { [self] _ in
            records.want(key, node.record.encoded)
            records.begin()
            _ = Replica(process, prefix) { [self] in heard($0) }
        }
    }

    private func heard(_ notice: Replica.Notice) {
        switch notice {
        case .whole(let pairs):
            reconciler.keep(only: Set(pairs.map { name(of: $0.key) }))
            for pair in pairs { note(pair.key, pair.value) }
            isReady = true
        case .changed(let changes): for change in changes { note(change.key, change.value) }
        }
        planSoon()
    }

    private func name(of key: [UInt8]) -> String {
        String(decoding: key.dropFirst(prefix.count), as: UTF8.self)
    }

    private func note(_ key: [UInt8], _ value: [UInt8]?) {
        guard let value else { return reconciler.missing(name(of: key)) }
        reconciler.order(name(of: key), try! Assignment(decoding: value.span).order)
    }

    private func goOnAlone() {
        guard !isReady else { return }
        isReady = true
        planSoon()
    }

    // MARK: systemd

    private func connect() {
        let back = Line(process)
        bus = (Line(process, leadsOut: true), back)
        node.systemd.onUnit = { [self] name, fact in
            back.send(after: pause()) { [self] in
                reconciler.heard(name, fact, at: process.now)
                planSoon()
            }
        }
        node.systemd.onFuse = { [self] name in
            back.send(after: pause()) { [self] in heard(fenced: name) }
        }
        ask { [self] in
            (node.systemd.facts, node.systemd.burning.sorted(), node.systemd.blown.sorted())
        } then: { [self] facts, guarded, fenced in
            reconciler.listed(facts, at: process.now)
            for name in guarded { reconciler.foundFenced(name) }
            for name in fenced { heard(fenced: name) }
            planSoon()
        }
    }

    private func heard(fenced name: String) {
        fence.blown(name)
        reconciler.fenced(name)
        planSoon()
    }

    /// Drops the connection. systemd discards the requests that it has not read, and the agent
    /// cannot tell which those are.
    func loseBus() {
        bus?.there.cut()
        bus?.back.cut()
        bus = nil
        (node.systemd.onUnit, node.systemd.onFuse) = (nil, nil)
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
        for deed in reconciler.plan(at: process.now) { perform(deed) }
        alarm.set(at: reconciler.due) { [self] in plan() }
    }

    private func perform(_ deed: Reconciler.Deed) {
        switch deed {
        case .install(let name, let text): node.systemd.files[name] = text
        case .remove(let name): node.systemd.files[name] = nil
        case .note(let name, let order):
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
        case .start(let name): order(name, "start") { $0.start(name) }
        case .stop(let name): order(name, "stop") { $0.stop(name) }
        case .restart(let name): order(name, "restart") { $0.restart(name) }
        case .claim(let name): fence.claim(name)
        case .unclaim(let name): fence.release(name)
        case .report(let name, let report):
            let key = SystemKeys.report(of: name, by: node.name)
            records.want(
                key, report.map { UnitReport($0, since: node.clock * 1_000_000_000).encoded })
        case .finish(let name): finish(name)
        }
    }

    private func order(
        _ name: String, _ word: String, _ order: @escaping (Systemd) -> String?
    ) {
        world.note("\(node.name): \(word) '\(name)'")
        world.count(word == "stop" ? \.stops : \.starts)
        world.accidents.lurk(.order, for: process)
        ask { [self] in
            if word != "start" { world.referee.willStop(world, node, name) }
            let why = order(node.systemd)
            node.systemd.setHeard(name, false)
            return why
        } then: { [self] why in
            node.systemd.setHeard(name, true)
            reconciler.answered(name, why, at: process.now)
            planSoon()
        }
    }

    /// The report is deleted first: a report without an assignment would look like a stray unit.
    private func finish(_ name: String) {
        let report = SystemKeys.report(of: name, by: node.name)
        let order = prefix + Array(name.utf8)
        process.ask {
            $0.commit([.delete(report)])
        } then: { [self] outcome in
            guard outcome != nil else { return unheard(name) }
            process.ask {
                $0.delete(order, Assignment(target: .gone).encoded)
            } then: { [self] isTold in
                if isTold == nil { unheard(name) }
            }
        }
    }

    /// Retries the removal: until the assignment is deleted, the unit's capacity stays reserved.
    private func unheard(_ name: String) {
        process.after(.seconds(5)) { [self] in
            guard reconciler.terms(of: name) == nil else { return }
            reconciler.order(name, Assignment(target: .gone).order)
            planSoon()
        }
    }
}
