/// martlet-discovery runs on every machine. It serves the etcd v2 and v3 HTTP APIs and DNS on
/// loopback, registers and health-checks the machine's services, and balances local connections
/// across the instances of any service. With `--templates` it renders configuration files instead,
/// with `--network` it sets up the container network and the firewall (Network/), and with `--ingress`
/// it configures haproxy and orders certificates (Ingress/).
///
/// - `DiscoveryService` starts the components, and `Router` dispatches HTTP requests.
/// - Auth/ authenticates requests; EtcdV2/ and EtcdV3/ serve the two APIs.
/// - Registration/ publishes local services, and Catalog/ replicates those of the whole cluster.
/// - DNS/ and Routes/ direct clients to instances; Attach/ serves the APIs and DNS in containers.
///
/// Invariants:
/// - DNS and routes keep working from the last known catalog while the store is unavailable.
/// - It never starts or stops a unit that provides a service.
///
/// Imports: the discovery libraries, `ServiceRegistration`, `Probes`, `SystemdBus`, `HTTP`,
/// `Client`, `Wire`, `DaemonMain`, `Daemon`, `Roff`, `EventLoop`, `Base`, the argument parser, the
/// C library. Never: the store's or the scheduler's internals.
import ArgumentParser
import DaemonMain
import DiscoveryConfig
import Roff

@main
struct MartletDiscovery: DaemonCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-discovery",
        abstract: "Serve the etcd API, DNS and service routes on this machine.",
        discussion: """
            Local programs reach the store's directory tree through etcd's v2 API:
              martlet-discovery --store 127.0.0.1:2390,127.0.0.1:2391
              curl http://127.0.0.1:4001/v2/keys/greeting -XPUT -d value=hello

            The v3 API is served as JSON under /v3; gRPC clients are refused. Reads of v2 keys \
            are cached until the keys change; 'quorum=true' reads from the cluster. While the \
            store is unreachable, cached reads are served with the header 'X-Martlet-Stale: true', \
            and writes fail with 503 and Retry-After. If the store accepts requests but does not \
            respond, this takes half a second for reads and five seconds for writes.

            Clients that send a user name and password (Basic authentication) or a token from \
            /v3/auth/authenticate have that user's permissions. --anonymous sets the access of \
            all other clients. Requests that may come from a web page are rejected.

            Services and machines have DNS names such as 'web.service.martlet' and \
            'm1.node.martlet'. A unit registers a service with an [X-Service] section; see \
            UNIT OPTIONS in martlet-discovery(8).

            Exit codes: 0 clean shutdown, 1 failure to start or continue, 2 usage error.
            """,
        version: Options.version, subcommands: [Attach.self, Drain.self, DrainAlias.self])

    @OptionGroup var flags: Flags
    @OptionGroup var daemon: DaemonFlags

    var configName: String {
        if flags.ingress { return "ingress" }
        return flags.network ? "network" : flags.templates == nil ? "discovery" : "templates"
    }
    var metricsPort: UInt16? { configName == "discovery" ? 4404 : nil }
    static var manPage: RoffPage { DiscoveryManPage.page }

    func start(_ context: DaemonContext) throws -> any Service {
        let options = try Options(flags)
        if flags.ingress { return try IngressService(options, context) }
        if flags.network { return try NetworkService(options, context) }
        guard let folder = flags.templates else { return try DiscoveryService(options, context) }
        return try TemplatesService(options, folder: folder, context)
    }
}
