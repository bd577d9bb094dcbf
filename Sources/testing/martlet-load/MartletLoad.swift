import ArgumentParser
import Base
import EventLoop
import Glibc
import TLS

@main
struct MartletLoad: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-load",
        abstract: "Loads a store and measures rate, latency and CPU per operation.",
        discussion: """
            Every connection keeps 'depth' calls under way. Connections are spread over the hosts.

              martlet-load put --host 127.0.0.1:2390 --connections 64 --depth 16
              martlet-load fill --host unix:m1.sock --keys 1000000 --depth 256
              martlet-load watch --watchers 10000 --connections 10 --rate 20
              martlet-load failover --host m1:2390,m2:2390,m3:2390 --connections 3
              martlet-load lease --leases 1000000 --ttl 30
              martlet-load put --codec etcd --host 127.0.0.1:2379 --connections 64
              martlet-load mixed --connections 10 --rate 20000
              martlet-load put --connections 64 --depth 16 --plot put.svg --beside 127.0.0.1:2379
              martlet-load put --ca ca.crt --cert client-a.crt --key client-a.key
            """)

    @Argument(
        help: ArgumentHelp(
            "put, get, get-serializable, range (of 1,000), txn, mixed (nine gets to a put), fill (each key once), "
                + "plan (4,096 assignments at once), failover (puts while members die), lease-grant (each once), "
                + "lease-keepalive, watch, or lease."
        )
    )
    var shape = "put"

    @Option(help: "What the store speaks: martlet, or etcd (gRPC).")
    var codec = "martlet"

    @Option(
        help: ArgumentHelp(
            "Where the members are: host:port or unix:/path, with commas between.",
            valueName: "addresses"))
    var host = "127.0.0.1:2390"

    @Option(help: ArgumentHelp("Speak TLS, and trust this authority (PEM).", valueName: "file"))
    var ca: String?

    @Option(help: ArgumentHelp("Our certificate, with TLS.", valueName: "file"))
    var cert: String?

    @Option(help: ArgumentHelp("Its key.", valueName: "file"))
    var key: String?

    @Option(help: "How many connections.")
    var connections = 1

    @Option(help: "Calls under way on each connection.")
    var depth = 1

    @Option(help: "How many keys there are.")
    var keys = 10_000

    @Option(help: "Bytes of a key.")
    var keySize = 32

    @Option(help: "Bytes of a value.")
    var valueSize = 256

    @Option(help: "Watches of one key, in the shape watch.")
    var watchers = 1_000

    @Option(
        help:
            "Calls each second, however long the answers take; else as many as there can be, but 1,000 for failover."
    )
    var rate: Int?

    @Option(help: "Leases, in the shapes of leases.")
    var leases = 10_000

    @Option(help: "Seconds that each lives.")
    var ttl: Int64 = 20

    @Option(help: "Seconds that are measured.")
    var seconds: UInt64 = 5

    @Option(help: "Seconds before that.")
    var warmUp: UInt64 = 1

    @Option(
        name: .customLong("pid"),
        help: "Process ids of the members, with commas between, to account for their CPU time.")
    var processes: String?

    @Option(
        help: ArgumentHelp(
            "Where the members serve their metrics, with commas between, to count their syncs.",
            valueName: "addresses"))
    var metrics = ""

    @Option(
        help: ArgumentHelp(
            "Run with 1, 2, 4, … calls under way, up to 'depth' on all connections, "
                + "and draw latency over throughput (SVG).",
            valueName: "file"))
    var plot: String?

    @Option(
        help: ArgumentHelp(
            "With --plot: the members of a store that speaks the other codec, for a second curve.",
            valueName: "addresses"))
    var beside = ""

    @Flag(help: "One line of JSON instead of words.")
    var json = false

    func validate() throws {
        guard let kind = Shape(rawValue: shape) else {
            let known = Shape.allCases.map(\.rawValue).joined(separator: ", ")
            throw ValidationError("'\(shape)' is no shape of load; known are \(known)")
        }
        guard let language = Language(rawValue: codec) else {
            throw ValidationError("'\(codec)' is no codec; known are martlet and etcd")
        }
        guard (language == .martlet && beside.isEmpty) || (kind != .plan && kind != .lease) else {
            throw ValidationError("for etcd there is no shape plan and no shape lease")
        }
        guard plot != nil || beside.isEmpty else { throw ValidationError("--beside needs --plot") }
        let isApart = [.watch, .lease, .failover].contains(kind)
        guard plot == nil || (rate == nil && !kind.isEachOnce && !isApart) else {
            throw ValidationError(
                "--plot needs a shape that repeats one call, as put, and no --rate")
        }
        guard metrics.isEmpty || !isApart else {
            throw ValidationError(
                "syncs are not counted in the shape \(shape); leave out --metrics")
        }
        guard (rate ?? 1) > 0 else { throw ValidationError("a rate must be above zero") }
        guard [connections, depth, keys, keySize, watchers, leases].allSatisfy({ $0 > 0 }),
            valueSize >= 0, seconds > 0
        else { throw ValidationError("numbers must be above zero") }
        guard host.contains(where: { $0 != "," }) else {
            throw ValidationError("--host names no address")
        }
        guard depth <= 16_000 else { throw ValidationError("a connection takes 16,000 calls") }
    }

    func run() throws {
        var plan = Plan()
        plan.shape = Shape(rawValue: shape)!
        plan.language = Language(rawValue: codec)!
        plan.addresses = try addresses(host)
        plan.connections = connections
        plan.depth = depth
        plan.keys = keys
        plan.keySize = keySize
        plan.valueSize = valueSize
        plan.length = .seconds(seconds)
        plan.warmUp = .seconds(warmUp)
        plan.watchers = watchers
        plan.leases = leases
        plan.ttl = ttl
        plan.rate = rate ?? (plan.shape == .failover ? 1_000 : nil)
        plan.keyring = try keyring(for: plan.language)
        let members = (processes ?? "").split(separator: ",").compactMap { Int32($0) }
        switch plan.shape {
        case .watch: return try fanOut(plan, members)
        case .lease: return try expire(plan, members)
        default: break
        }
        let ours = Subject(plan: plan, members: members, metrics: try addresses(metrics))
        guard let plot else {
            _ = try measure(ours)
            return
        }
        plan.language = plan.language == .etcd ? .martlet : .etcd
        plan.addresses = try addresses(beside)
        plan.keyring = try keyring(for: plan.language)
        try draw(plan.addresses.isEmpty ? [ours] : [ours, Subject(plan: plan)], into: plot)
    }

    /// A store, its load, and where to see what that costs it.
    private struct Subject {
        var plan: Plan
        var members: [Int32] = []
        var metrics: [Address] = []
    }

    private func measure(_ subject: Subject) throws -> Figures {
        let (plan, members) = (subject.plan, subject.members)
        let synced = try Syncs.count(at: subject.metrics)
        let load = Load(plan, on: Loop())
        var before = Usage(of: members)
        load.onMeasure = { before = Usage(of: members) }
        load.run()
        let usage = Usage(of: members).since(before)
        // A member that is gone by now does not take the other figures with it.
        let syncs = Result {
            subject.metrics.isEmpty ? nil : try Syncs.count(at: subject.metrics) - synced
        }
        let figures = Figures(load, usage, counted: !members.isEmpty, syncs: try? syncs.get())
        print(json ? figures.json : figures.words)
        _ = try syncs.get()
        if load.errors > 0, plan.shape != .failover {
            let first = load.firstError ?? ""
            throw Failure(description: "\(load.errors) calls failed, first: \(first)")
        }
        return figures
    }

    private func draw(_ subjects: [Subject], into path: String) throws {
        // Before the runs, which take a while; what is there stays until they are over.
        try write("", to: path, mode: "a")
        var curves = subjects.map { Plot.Curve(name: $0.plan.language.rawValue) }
        let most = connections * depth
        for calls in sequence(first: 1, next: { $0 < most ? min(2 * $0, most) : nil }) {
            for (place, var subject) in subjects.enumerated() {
                subject.plan.depth = (calls + connections - 1) / connections
                subject.plan.connections = calls / subject.plan.depth
                let figures = try measure(subject)
                guard figures.p50 > 0 else {
                    throw Failure(description: "no call ended in time; try more '--seconds'")
                }
                curves[place].runs.append(figures)
            }
        }
        try write(Plot(shape, curves).svg, to: path, mode: "w")
    }

    private func write(_ text: String, to path: String, mode: String) throws {
        if let file = unsafe fopen(path, mode) {
            let isWritten = unsafe fputs(text, file) >= 0
            if unsafe fclose(file) == 0, isWritten { return }
        }
        let reason = unsafe String(cString: strerror(errno))
        throw Failure(description: "cannot write '\(path)': \(reason)")
    }

    private func fanOut(_ plan: Plan, _ members: [Int32]) throws {
        let fanout = Fanout(plan, on: Loop())
        var before = Usage(of: members)
        fanout.onMeasure = { before = Usage(of: members) }
        fanout.run()
        let usage = Usage(of: members).since(before)
        if let error = fanout.firstError { throw Failure(description: error) }
        let created = fanout.allCreated.since(fanout.began)
        let told = fanout.ended.since(fanout.measured)
        print(
            Row([
                ("shape", "\"watch\""), ("watchers", "\(plan.watchers)"),
                ("created_per_second", "\(rate(plan.watchers, created))"),
                ("puts", "\(fanout.putCount)"), ("events", "\(fanout.received)"),
                ("missing", "\(fanout.expected - fanout.received)"),
                ("events_per_second", "\(rate(fanout.received, told))"),
                ("p50_ms", milliseconds(fanout.latencies.percentile(0.5))),
                ("p99_ms", milliseconds(fanout.latencies.percentile(0.99))),
                ("p999_ms", milliseconds(fanout.latencies.percentile(0.999))),
                ("max_ms", milliseconds(fanout.latencies.longest)),
                ("server_us_per_event", each(usage.members, fanout.received)),
                ("client_us_per_event", each(usage.own, fanout.received)),
                ("foreign_cores", "\(round3(usage.foreignCores(in: told)))"),
            ]).text(json: json))
    }

    private func expire(_ plan: Plan, _ members: [Int32]) throws {
        let expiry = Expiry(plan, on: Loop())
        var before = Usage(of: members)
        expiry.onMeasure = { before = Usage(of: members) }
        expiry.run()
        let usage = Usage(of: members).since(before)
        if let error = expiry.firstError { throw Failure(description: error) }
        let refreshed = expiry.allRefreshed.since(expiry.allGranted)
        print(
            Row([
                ("shape", "\"lease\""), ("leases", "\(plan.leases)"),
                (
                    "granted_per_second",
                    "\(rate(plan.leases, expiry.allGranted.since(expiry.began)))"
                ),
                ("all_kept_alive_ms", milliseconds(refreshed.nanoseconds)),
                (
                    "gone_within_ms",
                    milliseconds(expiry.allGone.since(expiry.firstGone).nanoseconds)
                ),
                ("late_ms", milliseconds(expiry.lateness.nanoseconds)),
                ("longest_status_ms", milliseconds(expiry.longestStatus.nanoseconds)),
                ("server_us_per_lease", each(usage.members, plan.leases)),
            ]).text(json: json))
    }

    private func rate(_ count: Int, _ span: Instant.Span) -> Int {
        Int(Double(count) * 1e9 / Double(max(1, span.nanoseconds)))
    }

    private func milliseconds(_ nanoseconds: UInt64) -> String {
        "\(round3(Double(nanoseconds) / 1e6))"
    }

    private func each(_ microseconds: UInt64, _ count: Int) -> String {
        "\(round3(Double(microseconds) / Double(max(1, count))))"
    }

    private func keyring(for language: Language) throws -> Keyring? {
        guard let ca else {
            guard cert == nil, key == nil else {
                throw ValidationError("--cert and --key need --ca")
            }
            return nil
        }
        do throws(PaperFault) {
            var papers: Papers?
            if let cert, let key {
                papers = try Papers(
                    chain: Certificate.all(pem: read(cert).span),
                    key: PrivateKey(pem: read(key).span))
            }
            return Keyring(
                try Context(
                    papers: papers, authorities: Certificate.all(pem: read(ca).span),
                    offering: language == .etcd ? "h2" : ALPN.name))
        } catch {
            throw ValidationError("cannot use the certificates: \(error)")
        }
    }

    /// What is in a file; nothing when it cannot be read, which is then no certificate.
    private func read(_ path: String) -> [UInt8] {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return [] }
        defer { close(file) }
        return unsafe [UInt8](unsafeUninitializedCapacity: TLS::Limits.file) { buffer, count in
            unsafe count = max(0, Glibc.read(file, buffer.baseAddress, buffer.count))
        }
    }

    private func addresses(_ text: String) throws -> [Address] {
        do {
            return try text.split(separator: ",").map { try Address(String($0)) }
        } catch {
            throw ValidationError("\(error)")
        }
    }
}

/// What was to be measured did not happen.
struct Failure: Error, CustomStringConvertible {
    let description: String
}
