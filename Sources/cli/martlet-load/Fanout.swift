import Base
import EventLoop

/// Many watches of one key, and one connection that puts it: how fast watches are made, and how long
/// after its put an event reaches each of them. The value carries when the put was due. Without a rate, the
/// next put is made as soon as all have been told of one before, so that the servers set the pace.
final class Fanout {
    private let plan: Plan
    private let loop: Loop
    private var listeners: [any LoadClient] = []
    private var writer: (any LoadClient)?
    private var created = 0
    private var asked = 0
    private var puts = 0
    private var acknowledged = 0
    private var isPutting = false
    private var pace: RateTimer?
    private(set) var received = 0
    private(set) var latencies = Histogram()
    private(set) var firstError: String?
    private(set) var began = Instant.zero
    private(set) var allCreated = Instant.zero
    private(set) var measured = Instant.zero
    private(set) var ended = Instant.zero
    private var isOver = false
    var onMeasure: () -> Void = {}

    private let key: [UInt8]

    init(_ plan: Plan, on loop: Loop) {
        self.plan = plan
        self.loop = loop
        key = plan.prefix + Array("fanout".utf8)
    }

    /// Events that all watches together should have been told.
    var expected: Int { acknowledged * plan.watchers }

    func run() throws {
        for place in 0...plan.connections {
            plan.dial(place, on: loop, then: use) { self.fail($0) }
        }
        defer {
            for listener in listeners { listener.close() }
            writer?.close()
        }
        try plan.run(
            on: loop, until: { isOver }, stop: { (pace, isOver) = (nil, true) },
            isDrained: { acknowledged == puts || firstError != nil })
    }

    private func use(_ client: any LoadClient) {
        client.onReady = { self.greeted() }
        client.onLost = { reason in
            if !self.isOver { self.fail("connection lost: \(reason)") }
        }
        client.onResponse = { _, fault in
            if let fault { return self.fail("request failed: \(fault)") }
            self.acknowledged += 1
            self.finishIfDone()
        }
        client.onWatchCreated = { [unowned client] in self.watching(on: client) }
        client.onEvent = { self.told($0) }
        if writer == nil { writer = client } else { listeners.append(client) }
        if client.isReady { greeted() }
    }

    private func fail(_ words: String) {
        if firstError == nil { firstError = words }
        isOver = true
    }

    private func greeted() {
        guard listeners.count == plan.connections, writer?.isReady == true,
            listeners.allSatisfy(\.isReady)
        else { return }
        began = loop.now
        for listener in listeners { for _ in 0..<256 { watch(on: listener) } }
    }

    private func watch(on client: any LoadClient) {
        guard asked < plan.watchers else { return }
        asked += 1
        if !client.watch(key) { fail("cannot create a watch") }
    }

    private func watching(on client: any LoadClient) {
        created += 1
        watch(on: client)
        if created == plan.watchers { measure() }
    }

    private func told(_ value: Bytes) {
        guard value.count >= 8 else { return }
        received += 1
        latencies.add(loop.now.since(Instant(nanoseconds: value.little(at: 0))))
        keepUp()
        finishIfDone()
    }

    /// Without a rate, `depth` puts are under way until everybody was told of them.
    private func keepUp() {
        guard isPutting, plan.rate == nil else { return }
        while !isOver, puts * plan.watchers - received <= (plan.depth - 1) * plan.watchers {
            put(due: loop.now)
        }
    }

    private func finishIfDone() {
        guard puts > 0, !isPutting, acknowledged == puts, received >= expected else { return }
        ended = loop.now
        isOver = true
    }

    /// Puts for as long as is wanted, then waits for what is under way.
    private func measure() {
        allCreated = loop.now
        measured = loop.now
        onMeasure()
        isPutting = true
        let end = Timer(on: loop) { end in
            self.pace = nil
            end.close()
            self.isPutting = false
            self.finishIfDone()
        }
        end.start(after: plan.length)
        guard let rate = plan.rate else { return keepUp() }
        pace = RateTimer(on: loop, rate: rate) { self.put(due: $0) }
        if pace == nil { fail(RateTimer.failureMessage) }
    }

    private func put(due: Instant) {
        var value: [UInt8] = []
        value.append(little: due.nanoseconds)
        value += [UInt8](repeating: 0x76, count: max(0, plan.valueSize - 8))
        guard writer?.send(.put(key: key, value: value)) != nil else {
            return fail("cannot send a put")
        }
        puts += 1
    }

    var putCount: Int { puts }
}
