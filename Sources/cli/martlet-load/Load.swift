import Base
import EventLoop
import RPC
import TLS
import Wire

/// The kind of load to generate.
enum LoadWorkload: String, CaseIterable {
    case put
    case get
    case getSerializable = "get-serializable"
    /// Range reads of 1,000 keys.
    case range
    /// Puts a key if it exists.
    case txn
    /// Nine gets per put.
    case mixed
    /// Puts each key once, in order, then stops.
    case fill
    /// Grants each lease once, in order, then stops.
    case leaseGrant = "lease-grant"
    /// Puts that continue through failed requests and lost connections.
    case failover
    /// Keep-alives for leases granted earlier.
    case leaseKeepAlive = "lease-keepalive"
    /// Transactions of 4,096 assignments each, as the scheduler writes them.
    case plan
    /// Many watches on one key that is put repeatedly.
    case watch
    /// Many leases that are granted, renewed once and expire together.
    case lease
}

extension LoadWorkload {
    /// Whether the run ends after one request per key or lease.
    var isEachOnce: Bool { self == .fill || self == .leaseGrant }
    var readsKeys: Bool { [.get, .getSerializable, .range, .txn, .mixed].contains(self) }
}

struct Plan {
    var shape = LoadWorkload.put
    var codec = LoadCodec.martlet
    var addresses: [Address] = []
    var connections = 1
    /// Calls under way on each connection.
    var depth = 1
    var keys = 10_000
    var keySize = 32
    var valueSize = 256
    var warmUp = Instant.Span.seconds(1)
    var length = Instant.Span.seconds(5)
    var seed: UInt64 = 1
    var watchers = 1_000
    /// Calls each second; nil: as many as there can be.
    var rate: Int?
    var leases = 10_000
    /// Seconds that each lives.
    var ttl: Int64 = 20
    /// With it, all but unix sockets are spoken to with TLS.
    var keyring: Keyring?
    /// It says which certificate a member must have.
    var transport: any Transport = DirectTransport()
    var authentication: InitialCall?
    /// Every key begins with it.
    var prefix: [UInt8] = []
    var isInterrupted: () -> Bool = { false }

    /// Only a transaction of system keys may be as large as the scheduler's.
    var writtenPrefix: [UInt8] { (shape == .plan ? [0] : []) + prefix }

    /// Runs the loop until the workload is over, and then until its writes are answered: one that
    /// is still under way could follow the deletion of the keys.
    func run(on loop: Loop, until isOver: () -> Bool, stop: () -> Void, isDrained: () -> Bool)
        throws
    {
        _ = loop.run(for: .seconds(3600)) { isOver() || isInterrupted() }
        stop()
        _ = loop.run(for: .seconds(10)) { isDrained() }
        if isInterrupted() { throw Failure(description: "interrupted") }
    }
}

/// A closed loop: every worker has `depth` calls under way, and makes the next when one has ended. Or an
/// open one: calls are made at a rate, however long the answers take, and are timed from when they were
/// due.
final class Load {
    let plan: Plan
    let loop: Loop
    private var workers: [Worker] = []
    private var lastHeard: ObjectIdentifier?
    private var generator: SeededGenerator
    private let value: [UInt8]
    private var nextKey = 0
    /// The last key, whose memory serves the next one, and the most digits that any had.
    private var digits: [UInt8]
    private var longest = 0
    private var made = 0
    private var pace: RateTimer?
    /// Transactions, made before they are needed: making them is not what is measured.
    private lazy var plans = (0..<max(1, plan.keys / Load.planLength)).map { transaction($0) }
    static let planLength = 4_096
    private var isMeasuring = false
    private(set) var isOver = false
    private(set) var latencies = Histogram()
    private(set) var errors = 0
    private(set) var firstError: String?
    private(set) var began = Instant.zero
    private(set) var ended = Instant.zero
    /// Calls that ended, those before the measurement too.
    private(set) var answered = 0
    /// When a call last ended well, and the longest that none did.
    private var lastAnswer = Instant.zero
    private(set) var longestGap = Instant.Span(nanoseconds: 0)
    var onMeasure: () -> Void = {}

    private final class Worker {
        let client: any LoadClient
        /// When each open call was due.
        var due = CallTable<Instant>()

        init(_ client: any LoadClient) { self.client = client }
    }

    init(_ plan: Plan, on loop: Loop) {
        self.plan = plan
        self.loop = loop
        digits = plan.prefix + [UInt8](repeating: 0x30, count: plan.keySize - plan.prefix.count)
        generator = SeededGenerator(seed: plan.seed, name: "load")
        var bytes = SeededGenerator(seed: plan.seed, name: "value")
        value = (0..<plan.valueSize).map { _ in UInt8(truncatingIfNeeded: bytes.next()) }
    }

    /// Runs the plan to its end.
    func run() throws {
        for place in 0..<plan.connections {
            plan.dial(place, on: loop, then: use) { self.fail($0, fatal: true) }
        }
        defer {
            pace = nil
            for worker in workers { worker.client.close() }
        }
        try plan.run(
            on: loop, until: { isOver }, stop: finish,
            isDrained: { workers.allSatisfy(\.due.isEmpty) })
    }

    private func use(_ client: any LoadClient) {
        let worker = Worker(client)
        workers.append(worker)
        client.onReady = { self.greeted() }
        client.onResponse = { self.answered(worker, $0, $1) }
        client.onLost = { self.lost(worker, $0) }
        if client.isReady { greeted() }
    }

    private func lost(_ worker: Worker, _ reason: String) {
        workers.removeAll { $0 === worker }
        guard !isOver else { return }
        fail("connection lost: \(reason)", fatal: plan.shape != .failover || workers.isEmpty)
    }

    private func greeted() {
        guard !isOver, workers.count == plan.connections, workers.allSatisfy(\.client.isReady)
        else {
            return
        }
        if let rate = plan.rate {
            keepPace(rate)
        } else {
            for worker in workers { for _ in 0..<plan.depth { ask(worker, due: loop.now) } }
        }
        if plan.shape.isEachOnce { measure() } else { warmUp() }
    }

    private func warmUp() {
        let timer = Timer(on: loop) { timer in
            timer.close()
            self.measure()
        }
        timer.start(after: plan.warmUp)
    }

    /// Makes each call that is due, in turns on all connections.
    private func keepPace(_ rate: Int) {
        pace = RateTimer(on: loop, rate: rate) { due in
            guard !self.isOver else { return }
            self.ask(self.workers[self.made % self.workers.count], due: due)
            self.made += 1
        }
        if pace == nil { fail(RateTimer.failureMessage, fatal: true) }
    }

    private func measure() {
        guard !isOver else { return }
        latencies.reset()
        isMeasuring = true
        began = loop.now
        lastAnswer = began
        onMeasure()
        guard !plan.shape.isEachOnce else { return }
        let timer = Timer(on: loop) { timer in
            timer.close()
            self.finish()
        }
        timer.start(after: plan.length)
    }

    private func finish() {
        guard !isOver else { return }
        ended = loop.now
        if isMeasuring { longestGap = max(longestGap, ended.since(lastAnswer)) }
        isOver = true
    }

    private func fail(_ words: String, fatal: Bool) {
        errors += 1
        if firstError == nil { firstError = words }
        if fatal { finish() }
    }

    // MARK: Calls

    private func ask(_ worker: Worker, due: Instant) {
        guard let request = nextRequest() else { return }
        guard let number = worker.client.send(request) else {
            return fail("cannot send a request", fatal: true)
        }
        worker.due.insert(number, due)
    }

    /// Nil when all was asked for.
    private func nextRequest() -> LoadRequest? {
        let any = Int(generator.below(UInt64(plan.keys)))
        switch plan.shape {
        case .put, .failover: return .put(key: key(any), value: value)
        case .get: return .get(key: key(any), isSerializable: false)
        case .getSerializable: return .get(key: key(any), isSerializable: true)
        case .range:
            let from = Int(generator.below(UInt64(max(1, plan.keys - 1000))))
            return .range(from: key(from), below: key(from + 1000))
        case .txn: return .txn(key: key(any), value: value)
        case .mixed:
            return generator.below(10) == 0
                ? .put(key: key(any), value: value) : .get(key: key(any), isSerializable: false)
        case .plan: return .plan(plans[any % plans.count])
        case .leaseKeepAlive:
            return .keepAlive(lease: 1 + Int64(generator.below(UInt64(plan.leases))))
        case .fill:
            guard let next = nextOfAll(plan.keys) else { return nil }
            return .put(key: key(next), value: value)
        case .leaseGrant:
            guard let next = nextOfAll(plan.leases) else { return nil }
            return .grant(lease: 1 + Int64(next), ttl: plan.ttl)
        case .watch, .lease: preconditionFailure("\(plan.shape) is no loop of calls")
        }
    }

    private func nextOfAll(_ count: Int) -> Int? {
        guard nextKey < count else { return nil }
        nextKey += 1
        return nextKey - 1
    }

    private func transaction(_ number: Int) -> [UInt8] {
        let operations = (0..<Load.planLength).map { place in
            let unit = key(number * Load.planLength + place).dropFirst(plan.prefix.count)
            let key = plan.writtenPrefix + Array("m\(place % 100)/".utf8) + unit
            return Operation(operation: .put(PutRequest(key: key, value: value)))
        }
        let machines = (0..<100).map { machine in
            Compare(target: .mod, key: SystemKeys.machineMarks + Array("m\(machine)".utf8))
        }
        return TxnRequest(compare: machines, success: operations).encoded
    }

    /// Key number `number`: the prefix and digits, padded at the left to the size that is wanted.
    private func key(_ number: Int) -> [UInt8] {
        var rest = number
        var place = plan.keySize - 1
        while place >= plan.prefix.count, rest > 0 || plan.keySize - place <= longest {
            digits[place] = 0x30 + UInt8(rest % 10)
            rest /= 10
            place -= 1
        }
        longest = plan.keySize - 1 - place
        return digits
    }

    private func answered(_ worker: Worker, _ number: UInt32, _ fault: String?) {
        if lastHeard != ObjectIdentifier(worker) { worker.due.prefetch() }
        lastHeard = ObjectIdentifier(worker)
        guard let due = worker.due.remove(number) else { return }
        answered += 1
        guard !isOver else { return }
        if let fault {
            fail("request failed: \(fault)", fatal: false)
        } else if isMeasuring {
            latencies.add(loop.now.since(due))
            longestGap = max(longestGap, loop.now.since(lastAnswer))
            lastAnswer = loop.now
        }
        if plan.rate == nil { ask(worker, due: loop.now) }
        if plan.shape.isEachOnce, answered == (plan.shape == .fill ? plan.keys : plan.leases) {
            finish()
        }
    }
}
