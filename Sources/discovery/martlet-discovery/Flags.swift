import ArgumentParser
import Balance
import Base
import Daemon
import DaemonMain
import EventLoop
import Offers

struct Flags: ParsableArguments {
    @OptionGroup var store: StoreFlags

    @Option(
        help: ArgumentHelp(
            "Where the keys API is served. May be repeated. Default: port 4001 and 2379 of "
                + "127.0.0.1 and ::1.", valueName: "host:port"))
    var listen: [String] = []

    @OptionGroup var names: NamesFlags

    @Option(
        help: ArgumentHelp(
            "Where clients of the keys API are told that it is served. May be repeated. Default: where "
                + "the one who asks has asked.", valueName: "host:port"))
    var advertise: [String] = []

    @Option(
        help: ArgumentHelp(
            "What callers over HTTP may do who do not say who they are: none, read-only, read-write (keys, "
                + "leases, locks), or full (members and users too). Default: read-write, and none once "
                + "the store's access control is on.", valueName: "right"))
    var anonymous: String?

    @Option(
        help: ArgumentHelp(
            "What this machine is called in the catalog. Default: its host name.",
            valueName: "name"))
    var machine: String?

    @Option(
        help: ArgumentHelp(
            "Where other machines reach the services of this one. Default: its first address "
                + "that is not of the loopback.", valueName: "address"))
    var address: String?

    @Option(
        help: ArgumentHelp(
            "Where this machine stands: callers of the same zone may be sent here first.",
            valueName: "name"))
    var zone: String?

    @Option(
        help: ArgumentHelp(
            "Where programs of this machine may register services and say how they are. Default: "
                + "/run/martlet/discovery.sock.", valueName: "path"))
    var socket: String?

    @Option(
        help: ArgumentHelp(
            "Show services to programs that look for registrator's keys 'PATH/service/id', and take "
                + "those that others write there for services. Whoever may write there can then draw "
                + "callers to himself. Default: neither.", valueName: "path"))
    var registrator: String?

    @Option(
        help: ArgumentHelp(
            "The same with SkyDNS's records of this domain, as in 'cluster.local'.",
            valueName: "domain"))
    var skydns: String?

    @Option(
        help: ArgumentHelp(
            "Where a service is reached on this machine, and how its instances take turns, as in "
                + "'web=127.0.0.1:8080,policy=least-connections'. May be repeated. Terms: "
                + "policy=round-robin|least-connections|consistent-hash, zone-first, "
                + "transport=tcp|udp, proxy-protocol, connections=N, per-instance=N, connect=TIME, "
                + "idle=TIME, answer=TIME, drain=TIME.", valueName: "service=address"))
    var route: [String] = []

    @Flag(
        inversion: .prefixedNo,
        help: "Whether services get the loopback address that their label 'Route' asks for.")
    var routeWishes = true

    @Flag(
        help: ArgumentHelp(
            "Have the kernel (nftables) send callers of this machine on by itself, at routes of 127.0.0.0/8 "
                + "with no other terms than policy, transport and zone-first; the others are relayed. "
                + "It looks at no connection: a caller whose instance does not answer must call again. "
                + "Takes CAP_NET_ADMIN."))
    var kernelRoutes = false

    @Option(help: ArgumentHelp("Where 'attach' brings the ports of containers.", valueName: "path"))
    var attachSocket = Options.attachSocket

    @Option(
        help: ArgumentHelp(
            "Where other machines found clusters of etcd: /new and its tokens are served here, and "
                + "nothing else. May be repeated.", valueName: "host:port"))
    var registry: [String] = []

    @Option(
        help: ArgumentHelp(
            "Serve nobody, and keep the files up to date that the templates of this folder describe; "
                + "see martlet-template(1).", valueName: "folder"))
    var templates: String?
}

/// What the flags come to.
struct Options {
    static let version = DaemonMain.version

    /// Where programs of this machine find the daemon.
    static let socket = "/run/martlet/discovery.sock"
    /// Where `attach` finds the daemon, and how often it looks.
    static let attachSocket = "/run/martlet/attach.sock"
    static let attachPause = Instant.Span.milliseconds(250)
    /// How often it looks whether a container's port for names has become free.
    static let namesPause = Instant.Span.seconds(1)

    var store: StoreSettings
    var attachSocket: String
    /// Where it must be served, or, with `isUsual`, wherever it can be.
    var listen: [Address]
    var isUsual: Bool
    var names: NamesOptions
    var host: Host
    var socket: String
    var oldRecords: [OldRecord]
    var routes: [Frontend]
    var grantsRouteWishes: Bool
    var hasKernelRoutes: Bool
    var registry: [Address]
    var advertise: [String]
    /// Nil for what is usual.
    var anonymous: Doorman.Strangers?

    private static let usual: [Address] = [4001, 2379].flatMap { port in
        [.host("127.0.0.1", port: port), .host("::1", port: port)]
    }

    init(_ flags: Flags) throws {
        store = try flags.store.settings()
        isUsual = flags.listen.isEmpty
        advertise = try flags.advertise.map { "\(try Address(flag: $0))" }
        if let word = flags.anonymous {
            guard let right = Doorman.Strangers(rawValue: word) else {
                let rights = Doorman.Strangers.allCases.map(\.rawValue).joined(separator: ", ")
                throw ValidationError("--anonymous '\(word)': write one of \(rights)")
            }
            anonymous = right
        }
        listen = isUsual ? Options.usual : try flags.listen.map { try Address(flag: $0) }
        names = try NamesOptions(flags.names)
        socket = flags.socket ?? Options.socket
        oldRecords =
            (flags.registrator.map { [.registrator(prefix: $0)] } ?? [])
            + (flags.skydns.map { [.skydns(domain: $0)] } ?? [])
        host = Host(
            machine: flags.machine ?? ThisMachine.name,
            address: flags.address ?? ThisMachine.addresses.first ?? "127.0.0.1",
            zone: flags.zone ?? "")
        guard Offer.isName(host.machine), host.zone.isEmpty || Offer.isName(host.zone) else {
            throw ValidationError(
                "the machine is called '\(host.machine)', its zone '\(host.zone)': letters, digits and "
                    + "'-' are possible. Name them with --machine and --zone")
        }
        attachSocket = flags.attachSocket
        routes = try flags.route.map(Options.route)
        grantsRouteWishes = flags.routeWishes
        hasKernelRoutes = flags.kernelRoutes
        registry = try flags.registry.map { try Address(flag: $0) }
    }

    private static func route(_ text: String) throws -> Frontend {
        let route: Frontend
        do throws(Frontend.Fault) {
            route = try Frontend(text)
        } catch {
            throw ValidationError("--route '\(text)': \(error)")
        }
        _ = try Address(flag: route.address)
        return route
    }
}
