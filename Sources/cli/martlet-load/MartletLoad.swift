/// A load generator for the store and for etcd.
///
/// It measures throughput, latency and CPU time per operation. `Load` runs the request workloads,
/// `Fanout` the watch workload and `Expiry` the lease workload. Each connection is a `LoadClient`, for
/// the native protocol or for etcd's gRPC API.
///
/// `LoadRun` finds the store with the CLI's code, and removes the keys afterwards. The load itself does
/// not go through `Client`, which would retry and fail over.
///
/// Imports: `CommandBase`, `Client`, `Daemon`, `RPC`, `Wire`, `TLS`, `Omaha`, `ReleaseBundle`, `Fetch`,
/// `EventLoop`, `Base`, `CLinux`, ArgumentParser, Glibc. Never: `Store`.
import ArgumentParser
import Base
import CommandBase
import EventLoop
import Glibc

@main
struct MartletLoad: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-load",
        abstract: "Benchmark a store: measure throughput, latency and CPU time per operation.",
        discussion: """
            It finds the cluster and its credentials as 'martlet' does. Each connection keeps --depth \
            requests in flight, and the connections are spread over the hosts.

            Its keys begin with 'martlet-load/'. A workload that reads writes them first. They are \
            deleted at the end, also after Ctrl-C; their revisions remain until the next compaction.

              martlet-load put --connections 64 --depth 16
              martlet-load get --context staging --connections 16
              martlet-load fill --host unix:m1.sock --keys 1000000 --depth 256
              martlet-load watch --watchers 10000 --connections 10 --rate 20
              martlet-load failover --host m1:2390,m2:2390,m3:2390 --connections 3
              martlet-load lease --leases 1000000 --ttl 30
              martlet-load put --codec etcd --host 127.0.0.1:2379 --connections 64
              martlet-load mixed --connections 10 --rate 20000
              martlet-load put --connections 64 --depth 16 --plot put.svg --compare 127.0.0.1:2379
              martlet-load omaha --machines 10000
            """)

    @Argument(
        help: ArgumentHelp(
            "One of: put, get, get-serializable, range (1,000 keys), txn, mixed (nine gets per put), "
                + "fill (put each key once), plan (transactions of 4,096 assignments), failover (puts that "
                + "tolerate member failures), lease-grant (grant each lease once), lease-keepalive, watch, "
                + "lease (mass expiry), omaha (clients of the update server at --host).",
            valueName: "workload"
        )
    )
    var shape = "put"

    @Option(help: "For omaha: the number of machines.")
    var machines = 1_000

    @Option(help: "For omaha: their group.")
    var group = "stable"

    @Option(help: "Protocol: martlet, or etcd (gRPC).")
    var codec = "martlet"

    @Option(help: "Number of connections.")
    var connections = 1

    @Option(help: "Requests in flight per connection.")
    var depth = 1

    @Option(help: "Number of distinct keys.")
    var keys = 10_000

    @Option(help: "Key size in bytes.")
    var keySize = 32

    @Option(help: "Value size in bytes.")
    var valueSize = 256

    @Option(help: "Number of watches on one key, for the watch workload.")
    var watchers = 1_000

    @Option(
        help:
            "Requests per second, regardless of latency. Default: unlimited, or 1000 for failover."
    )
    var rate: Int?

    @Option(help: "Number of leases, for the lease workloads.")
    var leases = 10_000

    @Option(help: "Lease TTL in seconds.")
    var ttl: Int64 = 20

    @Option(help: "Duration of the measurement in seconds.")
    var seconds: UInt64 = 5

    @Option(help: "Duration of the warm-up in seconds.")
    var warmUp: UInt64 = 1

    @Option(
        name: .customLong("pid"),
        help: "Comma-separated process ids of the members, to measure their CPU time.")
    var processes: String?

    @Option(
        help: ArgumentHelp(
            "Comma-separated metrics addresses of the members, to count their WAL fsyncs.",
            valueName: "addresses"))
    var metrics = ""

    @Option(
        help: ArgumentHelp(
            "Run with 1, 2, 4, … requests in flight, up to --depth on every connection, "
                + "and plot latency against throughput as SVG.",
            valueName: "file"))
    var plot: String?

    @Option(
        help: ArgumentHelp(
            "With --plot, add a curve for the store at these addresses, using the other codec.",
            valueName: "addresses"))
    var compare: String?

    @Option(name: .customLong("beside"), help: .private)
    var compareAlias: String?

    private var otherHosts: String { compare ?? compareAlias ?? "" }

    @Flag(
        help: ArgumentHelp(
            "For a store that holds nothing else: use keys of digits alone, and neither write them "
                + "first nor delete them. 'fill --keep' prepares them for later runs."))
    var keep = false

    @OptionGroup var globalOptions: GlobalOptions

    private var json: Bool { globalOptions.json }

    func validate() throws {
        guard (1...1_000_000).contains(machines) else {
            throw ValidationError("invalid --machines: expected 1 to 1000000")
        }
        guard shape != "omaha" else { return }
        guard let kind = LoadWorkload(rawValue: shape) else {
            let known = LoadWorkload.allCases.map(\.rawValue).joined(separator: ", ")
            throw ValidationError("unknown workload '\(shape)'; valid workloads: \(known)")
        }
        guard let codec = LoadCodec(rawValue: codec) else {
            throw ValidationError("unknown codec '\(codec)'; use 'martlet' or 'etcd'")
        }
        guard (codec == .martlet && otherHosts.isEmpty) || (kind != .plan && kind != .lease)
        else {
            throw ValidationError("the 'plan' and 'lease' workloads are not available for etcd")
        }
        guard plot != nil || otherHosts.isEmpty else {
            throw ValidationError("--compare needs --plot")
        }
        let isApart = [.watch, .lease, .failover].contains(kind)
        guard plot == nil || (rate == nil && !kind.isEachOnce && !isApart) else {
            throw ValidationError(
                "--plot needs a workload that repeats a request, such as 'put', and no --rate")
        }
        guard metrics.isEmpty || !isApart else {
            throw ValidationError(
                "the '\(shape)' workload does not count fsyncs; omit --metrics")
        }
        guard (rate ?? 1) > 0 else { throw ValidationError("--rate must be at least 1") }
        guard [connections, depth, keys, keySize, watchers, leases].allSatisfy({ $0 > 0 }),
            valueSize >= 0, seconds > 0
        else {
            throw ValidationError(
                "--connections, --depth, --keys, --key-size, --watchers, --leases and --seconds "
                    + "must be at least 1, and --value-size at least 0")
        }
        guard codec == .martlet || globalOptions.host != nil else {
            throw ValidationError("--codec etcd needs etcd's address in --host")
        }
        let leastKeySize = LoadRun.prefix(seed: 0).count + "\(max(keys, Load.planLength))".count
        guard keep || keySize >= leastKeySize else {
            throw ValidationError(
                "--key-size must be at least \(leastKeySize), to hold this run's prefix and the "
                    + "key's number. Shorter keys need --keep")
        }
        guard depth <= 16_000 else { throw ValidationError("--depth must be at most 16000") }
    }

    func run() throws {
        guard shape != "omaha" else {
            let host = globalOptions.host ?? "127.0.0.1"
            let server = host.contains(":") ? host : host + ":2388"
            return try OmahaLoad(
                url: "http://\(server)/v1/update", machines: machines, group: group
            ).run()
        }
        let run = LoadRun(globalOptions, keepsKeys: keep)
        let outcome = Result { try perform(run) }
        var failures = run.removeKeys()
        if run.isInterrupted {
            failures.insert("interrupted", at: 0)
        } else if case .failure(let error) = outcome {
            let command = error as? CommandError
            if error is ValidationError { throw error }
            if let command, command.kind == .usage { throw ValidationError(command.message) }
            failures.insert(command?.message ?? "\(error)", at: 0)
        }
        guard failures.isEmpty else { throw Failure(description: failures.joined(separator: "; ")) }
    }

    /// Without a store.
    private var plan: Plan {
        var plan = Plan()
        plan.shape = LoadWorkload(rawValue: shape)!
        plan.codec = LoadCodec(rawValue: codec)!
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
        return plan
    }

    private func perform(_ run: LoadRun) throws {
        let members = (processes ?? "").split(separator: ",").compactMap { Int32($0) }
        let counters = try addresses(metrics)
        let ours = Subject(plan: try run.connect(plan), members: members, metrics: counters)
        switch plan.shape {
        case .watch: return try fanOut(ours.plan, members, on: run.loop)
        case .lease: return try expire(ours.plan, members, on: run.loop)
        default: break
        }
        var subjects = [ours]
        if !otherHosts.isEmpty {
            var other = plan
            other.codec = plan.codec == .etcd ? .martlet : .etcd
            subjects.append(Subject(plan: try run.connect(other, hosts: otherHosts)))
        }
        for subject in subjects where plan.shape.readsKeys && !keep {
            try fill(subject.plan, on: run.loop)
        }
        guard let plot else {
            _ = try measure(ours, on: run.loop)
            return
        }
        try draw(subjects, into: plot, on: run.loop)
    }

    private func fill(_ plan: Plan, on loop: Loop) throws {
        var plan = plan
        (plan.shape, plan.connections, plan.depth, plan.rate) = (.fill, 1, 256, nil)
        let load = Load(plan, on: loop)
        try load.run()
        if let error = load.firstError {
            throw Failure(description: "cannot write the keys to read: \(error)")
        }
    }

    /// A store, its load, and where to see what that costs it.
    private struct Subject {
        var plan: Plan
        var members: [Int32] = []
        var metrics: [Address] = []
    }

    private func measure(_ subject: Subject, on loop: Loop) throws -> Figures {
        let (plan, members) = (subject.plan, subject.members)
        let synced = try Syncs.count(at: subject.metrics)
        let load = Load(plan, on: loop)
        var before = Usage(of: members)
        load.onMeasure = { before = Usage(of: members) }
        try load.run()
        let usage = Usage(of: members).since(before)
        // A member that is gone by now does not take the other figures with it.
        let syncs = Result {
            subject.metrics.isEmpty ? nil : try Syncs.count(at: subject.metrics) - synced
        }
        let figures = Figures(load, usage, counted: !members.isEmpty, syncs: try? syncs.get())
        print(json ? figures.json : figures.words)
        fflush(nil)
        _ = try syncs.get()
        if load.errors > 0, plan.shape != .failover {
            let first = load.firstError ?? ""
            throw Failure(description: "failed requests: \(load.errors); first error: \(first)")
        }
        return figures
    }

    private func draw(_ subjects: [Subject], into path: String, on loop: Loop) throws {
        // Before the runs, which take a while; what is there stays until they are over.
        try write("", to: path, mode: "a")
        var curves = subjects.map { Plot.Curve(name: $0.plan.codec.rawValue) }
        let most = connections * depth
        for calls in sequence(first: 1, next: { $0 < most ? min(2 * $0, most) : nil }) {
            for (place, var subject) in subjects.enumerated() {
                subject.plan.depth = (calls + connections - 1) / connections
                subject.plan.connections = calls / subject.plan.depth
                let figures = try measure(subject, on: loop)
                guard figures.p50 > 0 else {
                    throw Failure(description: "no request completed in time; increase --seconds")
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

    private func fanOut(_ plan: Plan, _ members: [Int32], on loop: Loop) throws {
        let fanout = Fanout(plan, on: loop)
        var before = Usage(of: members)
        fanout.onMeasure = { before = Usage(of: members) }
        try fanout.run()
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

    private func expire(_ plan: Plan, _ members: [Int32], on loop: Loop) throws {
        let expiry = Expiry(plan, on: loop)
        var before = Usage(of: members)
        expiry.onMeasure = { before = Usage(of: members) }
        try expiry.run()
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
