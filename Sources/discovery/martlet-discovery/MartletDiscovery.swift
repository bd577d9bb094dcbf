import ArgumentParser
import DaemonMain
import Roff

@main
struct MartletDiscovery: DaemonCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-discovery",
        abstract: "The cluster on the loopback of this machine.",
        discussion: """
            Programs of this machine reach the store's directory tree by etcd's keys API:
              martlet-discovery --store 127.0.0.1:2390,127.0.0.1:2391
              curl http://127.0.0.1:4001/v2/keys/greeting -XPUT -d value=hello

            The newer API is there as JSON, under /v3. Plain looks at the tree are answered from \
            memory until something changes; 'quorum=true' asks the cluster. While the store cannot be \
            reached, what is known is told with the header 'X-Martlet-Stale: true', and changes are \
            refused with 503 and Retry-After; if it takes calls and says nothing, after half a second and \
            after five.

            Callers who send a name and a password (Basic), or a token of /v3/auth/authenticate, may do what the store permits them; what \
            all others may do says --anonymous. Requests that may come from a web page are refused.

            Services and machines have names: 'web.service.martlet', 'm1.node.martlet'. Units offer \
            services by a section [X-Service]; martlet-discovery(8) has all of its settings.

            Exit codes: 0 stopped in order, 1 could not start or go on, 2 misused.
            """,
        version: Options.version, subcommands: [Attach.self, Leave.self])

    @OptionGroup var flags: Flags
    @OptionGroup var daemon: DaemonFlags

    var configName: String { flags.templates == nil ? "discovery" : "templates" }
    var metricsPort: UInt16? { flags.templates == nil ? 4404 : nil }
    static var manPage: Page { Handbook.page }

    func start(_ context: DaemonContext) throws -> any Service {
        let options = try Options(flags)
        guard let folder = flags.templates else { return try DiscoveryService(options, context) }
        return try TemplatesService(options, folder: folder, context)
    }
}
