/// A load generator for the store and for etcd.
///
/// It measures throughput, latency and CPU time per operation. `Load` runs the request workloads,
/// `Fanout` the watch workload and `Expiry` the lease workload. Each connection is a `LoadClient`, for
/// the native protocol or for etcd's gRPC API.
///
/// Imports: `RPC`, `Wire`, `TLS`, `Omaha`, `ReleaseBundle`, `Fetch`, `EventLoop`, `Base`, `CLinux`, ArgumentParser, Glibc. Never:
/// `Store`, or the `Client` library.
import ArgumentParser
import Base
import EventLoop
import Glibc
import TLS

@main
struct MartletLoad: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-load",
        abstract: "Benchmark a store: measure throughput, latency and CPU time per operation.",
        discussion: """
            Each connection keeps --depth requests in flight. Connections are spread over the hosts.

              martlet-load put --host 127.0.0.1:2390 --connections 64 --depth 16
              martlet-load fill --host unix:m1.sock --keys 1000000 --depth 256
              martlet-load watch --watchers 10000 --connections 10 --rate 20
              martlet-load failover --host m1:2390,m2:2390,m3:2390 --connections 3
              martlet-load lease --leases 1000000 --ttl 30
              martlet-load put --codec etcd --host 127.0.0.1:2379 --connections 64
              martlet-load mixed --connections 10 --rate 20000
              martlet-load put --connections 64 --depth 16 --plot put.svg --compare 127.0.0.1:2379
              martlet-load put --ca ca.crt --cert client-a.crt --key client-a.key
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

    @Option(
        help: ArgumentHelp(
            "Comma-separated member addresses, as host:port or unix:/path.",
            valueName: "addresses"))
    var host = "127.0.0.1:2390"

    @Option(help: ArgumentHelp("Use TLS and trust this CA certificate (PEM).", valueName: "file"))
    var ca: String?

    @Option(help: ArgumentHelp("Client certificate (PEM). Requires --ca.", valueName: "file"))
    var cert: String?

    @Option(help: ArgumentHelp("Private key of the client certificate (PEM).", valueName: "file"))
    var key: String?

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

    @Flag(help: "Print each result as one line of JSON.")
    var json = false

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
        guard host.contains(where: { $0 != "," }) else {
            throw ValidationError("--host needs at least one address")
        }
        guard depth <= 16_000 else { throw ValidationError("--depth must be at most 16000") }
    }

    func run() throws {
        guard shape != "omaha" else {
            // The default is the store's port.
            let server =
                host == "127.0.0.1:2390"
                ? "127.0.0.1:2388" : host.contains(":") ? host : host + ":2388"
            return try OmahaLoad(
                url: "http://\(server)/v1/update", machines: machines, group: group
            ).run()
        }
        var plan = Plan()
        plan.shape = LoadWorkload(rawValue: shape)!
        plan.codec = LoadCodec(rawValue: codec)!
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
        plan.keyring = try keyring(for: plan.codec)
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
        plan.codec = plan.codec == .etcd ? .martlet : .etcd
        plan.addresses = try addresses(otherHosts)
        plan.keyring = try keyring(for: plan.codec)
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
            throw Failure(description: "failed requests: \(load.errors); first error: \(first)")
        }
        return figures
    }

    private func draw(_ subjects: [Subject], into path: String) throws {
        // Before the runs, which take a while; what is there stays until they are over.
        try write("", to: path, mode: "a")
        var curves = subjects.map { Plot.Curve(name: $0.plan.codec.rawValue) }
        let most = connections * depth
        for calls in sequence(first: 1, next: { $0 < most ? min(2 * $0, most) : nil }) {
            for (place, var subject) in subjects.enumerated() {
                subject.plan.depth = (calls + connections - 1) / connections
                subject.plan.connections = calls / subject.plan.depth
                let figures = try measure(subject)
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

    private func keyring(for codec: LoadCodec) throws -> Keyring? {
        guard let ca else {
            guard cert == nil, key == nil else {
                throw ValidationError("--cert and --key need --ca")
            }
            return nil
        }
        do throws(CertificateError) {
            var papers: CertifiedKey?
            if let cert, let key {
                papers = try CertifiedKey(
                    chain: Certificate.all(pem: read(cert).span),
                    key: PrivateKey(pem: read(key).span))
            }
            return Keyring(
                try TLSContext(
                    certifiedKey: papers, authorities: Certificate.all(pem: read(ca).span),
                    offering: codec == .etcd ? "h2" : ALPN.name))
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
