import Base

/// Figures by name, as a line of JSON or of words.
struct Row {
    let figures: [(name: String, value: String)]

    init(_ figures: [(String, String)]) { self.figures = figures }

    func text(json: Bool) -> String {
        json
            ? "{" + figures.map { "\"\($0.name)\":\($0.value)" }.joined(separator: ",") + "}"
            : figures.map { "\($0.name) \($0.value)" }.joined(separator: ", ")
    }
}

/// CPU microseconds so far.
struct Usage {
    var members: UInt64
    var own: UInt64
    var machine: UInt64

    init(of processes: [Int32]) {
        members = processes.reduce(0) { $0 + (Accounting.time(of: $1) ?? 0) }
        own = Accounting.own()
        machine = Accounting.machine()
    }

    func since(_ earlier: Usage) -> Usage {
        var result = self
        result.members -= min(members, earlier.members)
        result.own -= min(own, earlier.own)
        result.machine -= min(machine, earlier.machine)
        return result
    }

    /// What others than the members and we have used.
    func foreignCores(in span: Instant.Span) -> Double {
        Double(machine - min(machine, own + members)) * 1000 / Double(max(1, span.nanoseconds))
    }
}

/// What came of a run.
struct Figures {
    let json: String
    let words: String
    /// Calls a second.
    let rate: Double
    /// In ms.
    let p50: Double
    let p99: Double

    /// `syncs`: of all members, the warm-up's too.
    init(_ load: Load, _ usage: Usage, counted: Bool, syncs: Int?) {
        let count = load.latencies.count
        let time = max(1, load.ended.since(load.began).nanoseconds)
        rate = Double(count) * 1e9 / Double(time)
        let each = Double(max(1, count))
        let plan = load.plan
        let shape = "\(plan.codec) \(plan.shape.rawValue) \(plan.connections)x\(plan.depth)"
        let foreign = usage.foreignCores(in: load.ended.since(load.began))
        let gap = Double(load.longestGap.nanoseconds) / 1e6
        let points = [0.5, 0.99, 0.999].map { Double(load.latencies.percentile($0)) / 1e6 }
        let server = counted ? Double(usage.members) / each : 0
        let client = Double(usage.own) / each
        let synced = syncs.map { round3(1000 * Double($0) / Double(max(1, load.answered))) }
        let syncsField = synced.map { "\"syncs_per_1000\":\($0)," } ?? ""
        let syncsWords = synced.map { ", \($0) fsyncs per 1,000 ops" } ?? ""
        (p50, p99) = (points[0], points[1])
        json =
            "{\"codec\":\"\(plan.codec)\",\"shape\":\"\(plan.shape.rawValue)\",\"connections\":\(plan.connections),"
            + "\"depth\":\(plan.depth),\"ops\":\(count),\"errors\":\(load.errors),"
            + "\"answered\":\(load.answered),\(syncsField)"
            + "\"seconds\":\(round3(Double(time) / 1e9)),\"rate\":\(round3(rate)),"
            + "\"p50_ms\":\(round3(points[0])),\"p99_ms\":\(round3(points[1])),"
            + "\"p999_ms\":\(round3(points[2])),"
            + "\"max_ms\":\(round3(Double(load.latencies.longest) / 1e6)),\"gap_ms\":\(round3(gap)),"
            + "\"server_us\":\(round3(server)),\"client_us\":\(round3(client)),"
            + "\"foreign_cores\":\(round3(foreign))}"
        words =
            "\(shape): \(Int(rate)) ops/s, p50 \(round3(points[0])) ms, p99 \(round3(points[1])) ms, "
            + "p99.9 \(round3(points[2])) ms, longest gap between responses \(round3(gap)) ms, "
            + "errors \(load.errors)\(syncsWords)"
            + (counted ? ", server \(round3(server)) us/op" : "")
            + ", client \(round3(client)) us/op, other processes used \(round3(foreign)) cores"
    }
}

func round3(_ number: Double) -> Double { (number * 1000).rounded() / 1000 }
