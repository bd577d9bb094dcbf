internal import Base
internal import Client
internal import CommandBase
internal import EventLoop
internal import Wire

/// Sends many puts, at a fixed rate or as fast as possible, and measures their latency.
///
/// With a rate, latency is measured from each put's scheduled time, so a stall also counts against
/// the puts that it delayed (no coordinated omission).
final class PutBenchmark {
    struct Plan: Equatable {
        /// The maximum number of puts in flight.
        var clients: Int
        /// Puts per second, or nil for no limit.
        var rate: Int?
        var count: Int
        var valueSize: Int
        var prefix: String
    }

    private let session: CommandContext
    private let client: Client
    private let plan: Plan
    private var generator: SeededGenerator
    /// Random bytes that values are sliced from.
    private let pool: [UInt8]
    private var started = Instant.zero
    private var ended = Instant.zero
    private var sent = 0
    private var open = 0
    private var failures = 0
    private var failure: String?
    private var slowest: UInt64 = 0
    private var sum: Double = 0
    private var squares: Double = 0
    private(set) var done = 0
    private let interrupt: Interrupt

    init(_ session: CommandContext, _ client: Client, _ plan: Plan) {
        self.session = session
        self.client = client
        self.plan = plan
        var generator = SeededGenerator(seed: session.loop.now.nanoseconds, name: "trial")
        pool = (0..<(plan.valueSize + 4_096)).map { _ in UInt8(generator.below(256)) }
        self.generator = generator
        interrupt = Interrupt(session)
    }

    var isInterrupted: Bool { interrupt.came }

    func run() -> Report {
        started = session.loop.now
        let timer = Timer(on: session.loop) { [weak self] _ in self?.pump() }
        timer.start(every: Limits.trialTick)
        pump()
        while !isDone { _ = session.loop.run(for: .milliseconds(100)) { self.isDone } }
        timer.close()
        interrupt.close()
        ended = session.loop.now
        return report
    }

    private var isDone: Bool {
        open == 0 && (sent == plan.count || failures >= Limits.trialFailures || interrupt.came)
    }

    private func pump() {
        guard failures < Limits.trialFailures, !interrupt.came else { return }
        while open < plan.clients, sent < plan.count {
            guard let due = due(sent) else { return send(at: session.loop.now) }
            guard due <= session.loop.now else { return }
            send(at: due)
        }
    }

    private func due(_ number: Int) -> Instant? {
        guard let rate = plan.rate else { return session.loop.now }
        return started + Instant.Span(nanoseconds: UInt64(number) * 1_000_000_000 / UInt64(rate))
    }

    private func send(at due: Instant) {
        let key = PutBenchmark.key(plan.prefix, sent)
        sent += 1
        open += 1
        let start = Int(generator.below(UInt64(pool.count - plan.valueSize)))
        let value = Array(pool[start..<(start + plan.valueSize)])
        client.put(PutRequest(key: key, value: value), policy) { outcome in
            self.open -= 1
            switch outcome {
            case .success: self.recordLatency(self.session.loop.now.since(due))
            case .failure(let why): self.failed(why)
            }
            self.pump()
        }
    }

    static func key(_ prefix: String, _ number: Int) -> [UInt8] {
        let digits = String(number)
        let zeros = String(repeating: "0", count: max(0, 10 - digits.count))
        return Array((prefix + zeros + digits).utf8)
    }

    private var policy: CallPolicy {
        CallPolicy(
            timeout: session.globalOptions.timeout?.span ?? Limits.importTimeout, mayRepeat: true)
    }

    private func recordLatency(_ span: Instant.Span) {
        done += 1
        slowest = max(slowest, span.nanoseconds)
        let milliseconds = Double(span.nanoseconds) / 1e6
        sum += milliseconds
        squares += milliseconds * milliseconds
    }

    private func failed(_ why: ClientFailure) {
        failures += 1
        failure = failure ?? why.message
    }

    // MARK: Results

    struct Report: Equatable {
        var puts: Int
        var failures: Int
        var failure: String?
        var milliseconds: Double
        var slowest: Double
        var mean: Double
        var deviation: Double

        var perSecond: Double { milliseconds > 0 ? Double(puts) * 1000 / milliseconds : 0 }
    }

    private var report: Report {
        let count = Double(max(1, done))
        let mean = sum / count
        return Report(
            puts: done, failures: failures, failure: failure,
            milliseconds: Double(ended.since(started).nanoseconds) / 1e6,
            slowest: Double(slowest) / 1e6, mean: mean,
            deviation: max(0, squares / count - mean * mean).squareRoot())
    }

    // MARK: Cleanup

    /// Deletes the keys in batches, so that no revision is large. Returns the number deleted.
    func deleteKeys() throws(CommandError) -> Int64 {
        var removed: Int64 = 0
        for first in stride(from: 0, to: sent, by: Limits.trialClean) {
            let request = DeleteRangeRequest(
                key: PutBenchmark.key(plan.prefix, first),
                rangeEnd: PutBenchmark.key(plan.prefix, first + Limits.trialClean))
            let answer: DeleteRangeResponse = try session.call("delete the test keys") {
                $0.delete(request, self.policy, then: $1)
            }
            removed += answer.deleted
        }
        return removed
    }
}

/// The criteria of a check, each with its measured and its required value.
struct CheckResults {
    struct Criterion: Equatable {
        var name: String
        var passed: Bool
        var measured: String
        var required: String
    }

    var criteria: [Criterion] = []
    var passed: Bool { criteria.allSatisfy(\.passed) }

    mutating func add(_ name: String, _ isGood: Bool, _ measured: String, _ wanted: String) {
        criteria.append(Criterion(name: name, passed: isGood, measured: measured, required: wanted))
    }

    func text(_ paint: (String, Terminal.Colour) -> String) -> String {
        var table = Table(["RESULT", "CHECK", "MEASURED", "REQUIRED"])
        for line in criteria {
            table.add([line.passed ? "PASS" : "FAIL", line.name, line.measured, line.required])
        }
        let end = passed ? paint("PASS", .green) : paint("FAIL", .red)
        return table.text + "\n" + end
    }

    var json: JSON {
        .array(
            criteria.map { line in
                Rendering.object([
                    ("what", .string(line.name)), ("pass", .bool(line.passed)),
                    ("measured", .string(line.measured)), ("wanted", .string(line.required)),
                    ("name", .string(line.name)), ("required", .string(line.required)),
                ])
            })
    }

    /// 12.345 → "12.3"
    static func tenths(_ number: Double) -> String {
        let tenths = Int64((number * 10).rounded())
        return "\(Formatting.count(tenths / 10)).\(tenths % 10)"
    }
}
