package import ArgumentParser
package import Balance
package import Base
internal import Daemon
package import DaemonMain
package import EventLoop
package import HostNetwork
package import ServiceRegistration

package struct Flags: ParsableArguments {
    @OptionGroup var store: StoreFlags

    @Option(
        help: ArgumentHelp(
            "Address to serve the etcd v2 and v3 HTTP APIs on. May be repeated. Default: "
                + "ports 4001 and 2379 on 127.0.0.1 and ::1.", valueName: "host:port"))
    var listen: [String] = []

    @OptionGroup var dns: DNSFlags

    @Option(
        help: ArgumentHelp(
            "Address to advertise as the client URL in member lists. May be repeated. "
                + "Default: the Host header of the request.", valueName: "host:port"))
    var advertise: [String] = []

    @Option(
        help: ArgumentHelp(
            "Access for HTTP clients without credentials: none, read-only, read-write "
                + "(keys, leases, locks and elections), full (also members, users and "
                + "maintenance) or etcd (full until authentication is enabled, then the role "
                + "'guest'). Default: read-write, or none once authentication is enabled.",
            valueName: "level"))
    var anonymous: String?

    @Option(
        help: ArgumentHelp(
            "This machine's name in the service catalog. Default: its host name.",
            valueName: "name"))
    var machine: String?

    @Option(
        help: ArgumentHelp(
            "The address at which other machines reach this machine's services. Default: "
                + "the machine's address.", valueName: "address"))
    var address: String?

    @Option(
        help: ArgumentHelp(
            "This machine's zone. Routes with 'zone-first' prefer instances in the same zone.",
            valueName: "name"))
    var zone: String?

    @Option(
        help: ArgumentHelp(
            "Unix socket on which local programs register services and report their "
                + "health. Default: /run/martlet/discovery.sock.", valueName: "path"))
    var socket: String?

    @Option(
        help: ArgumentHelp(
            "Publish healthy instances as registrator keys 'PATH/service/id', and add "
                + "the keys that others write there to the catalog. Anyone who can write there "
                + "can then redirect traffic. Default: disabled.", valueName: "path"))
    var registrator: String?

    @Option(
        help: ArgumentHelp(
            "Like --registrator, but with the SkyDNS records of this domain, for example "
                + "'cluster.local'.",
            valueName: "domain"))
    var skydns: String?

    @Option(
        help: ArgumentHelp(
            "Listen on a local address and balance its connections across a service's "
                + "instances, for example 'web=127.0.0.1:8080,policy=least-connections'. May "
                + "be repeated. Options: policy=round-robin|least-connections|consistent-hash, "
                + "zone-first, transport=tcp|udp, proxy-protocol, connections=N, "
                + "per-instance=N, connect=TIME, idle=TIME, response=TIME, drain=TIME.",
            valueName: "service=address"))
    var route: [String] = []

    @Flag(exclusivity: .chooseLast) var labelRoutes: LabelRoutesFlag?

    @Flag(
        help: ArgumentHelp(
            "Forward local connections with nftables instead of the proxy. Applies to "
                + "routes in 127.0.0.0/8 with no options other than policy (except "
                + "least-connections), transport and zone-first. The kernel does not fail "
                + "over: if an instance does not respond, the client must reconnect. Requires "
                + "CAP_NET_ADMIN."))
    var kernelRoutes = false

    @Option(
        help: ArgumentHelp(
            "Unix socket on which 'attach' passes in the sockets of containers.", valueName: "path")
    )
    var attachSocket = Options.attachSocket

    @Option(
        help: ArgumentHelp(
            "Address to serve etcd's discovery protocol on, for bootstrapping etcd "
                + "clusters. Only /new and its tokens are served there. May be repeated.",
            valueName: "host:port"))
    var registry: [String] = []

    @Option(
        help: ArgumentHelp(
            "Render the templates in this directory and keep their files up to date, "
                + "instead of serving the APIs, DNS and routes. See martlet-template(1).",
            valueName: "directory"))
    package var templates: String?

    @Flag(
        help: ArgumentHelp(
            "Set up the container network and the firewall from /etc/martlet/network.conf, "
                + "instead of serving the APIs, DNS and routes."))
    package var network = false

    @OptionGroup var networkFlags: NetworkFlags

    @Flag(
        help: ArgumentHelp(
            "Configure haproxy for the cluster's domains and order their certificates, instead of "
                + "serving the APIs, DNS and routes."))
    package var ingress = false

    package init() {}
}

/// `--label-routes`, its negation and their hidden aliases. They are one flag so that the last one
/// wins, and the command line overrides the config file whichever name each uses.
enum LabelRoutesFlag: EnumerableFlag {
    case labelRoutes, noLabelRoutes, routeWishes, noRouteWishes

    var isEnabled: Bool { self == .labelRoutes || self == .routeWishes }

    static func help(for value: LabelRoutesFlag) -> ArgumentHelp? {
        switch value {
        case .labelRoutes:
            ArgumentHelp(
                "Open the loopback route that a service requests with its Route label. This is "
                    + "the default.")
        case .noLabelRoutes: "Ignore Route labels, and open only the routes given with --route."
        case .routeWishes, .noRouteWishes: .private
        }
    }
}

/// The validated flags, with defaults applied.
package struct Options {
    package static let version = DaemonMain.version

    /// Where programs of this machine find the daemon.
    package static let socket = "/run/martlet/discovery.sock"
    /// Where `attach` finds the daemon, and how often it looks.
    package static let attachSocket = "/run/martlet/attach.sock"
    package static let attachPause = Instant.Span.milliseconds(250)
    /// How often it looks whether a container's port for names has become free.
    package static let dnsRetryInterval = Instant.Span.seconds(1)

    package var store: StoreSettings
    package var attachSocket: String
    /// Where it must be served, or, with `isUsual`, wherever it can be.
    package var listen: [Address]
    package var isUsual: Bool
    package var dns: DNSOptions
    package var network: NetworkSettings
    package var host: Host
    /// False if --address has fixed it.
    package var followsAddress: Bool
    package var socket: String
    package var legacyFormats: [LegacyRecordFormat]
    package var routes: [Frontend]
    package var hasLabelRoutes: Bool
    package var hasKernelRoutes: Bool
    package var registry: [Address]
    package var advertise: [String]
    /// Nil for what is usual.
    package var anonymous: AnonymousAccess?

    private static let usual: [Address] = [4001, 2379].flatMap { port in
        [.host("127.0.0.1", port: port), .host("::1", port: port)]
    }

    /// With the defaults of this machine.
    package init(_ flags: Flags) throws {
        let store = try flags.store.settings()
        try self.init(
            flags, store: store, hostName: ThisMachine.name, hostAddress: store.machineAddress)
    }

    init(_ flags: Flags, store: StoreSettings, hostName: String, hostAddress: String?) throws {
        self.store = store
        isUsual = flags.listen.isEmpty
        advertise = try flags.advertise.map { "\(try Address(flag: $0))" }
        if let word = flags.anonymous {
            guard let right = AnonymousAccess(rawValue: word) else {
                let rights = AnonymousAccess.allCases.map(\.rawValue).joined(
                    separator: ", ")
                throw ValidationError("invalid --anonymous '\(word)': use one of \(rights)")
            }
            anonymous = right
        }
        listen = isUsual ? Options.usual : try flags.listen.map { try Address(flag: $0) }
        dns = try DNSOptions(flags.dns)
        network = try flags.networkFlags.settings()
        socket = flags.socket ?? Options.socket
        legacyFormats =
            (flags.registrator.map { [.registrator(prefix: $0)] } ?? [])
            + (flags.skydns.map { [.skydns(domain: $0)] } ?? [])
        followsAddress = flags.address == nil
        host = Host(
            machine: flags.machine ?? hostName,
            address: flags.address ?? hostAddress ?? "127.0.0.1",
            zone: flags.zone ?? "")
        guard ServiceRegistration.isName(host.machine),
            host.zone.isEmpty || ServiceRegistration.isName(host.zone)
        else {
            throw ValidationError(
                "invalid machine name '\(host.machine)' or zone '\(host.zone)': use up to 63 "
                    + "letters, digits, '-' and '_'; set them with --machine and --zone")
        }
        attachSocket = flags.attachSocket
        routes = try flags.route.map(Options.route)
        hasLabelRoutes = flags.labelRoutes?.isEnabled ?? true
        hasKernelRoutes = flags.kernelRoutes
        registry = try flags.registry.map { try Address(flag: $0) }
    }

    private static func route(_ text: String) throws -> Frontend {
        let route: Frontend
        do throws(Frontend.Fault) {
            route = try Frontend(text)
        } catch {
            throw ValidationError("invalid --route '\(text)': \(error)")
        }
        _ = try Address(flag: route.address)
        return route
    }
}
