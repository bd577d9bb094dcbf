import ArgumentParser
import Client
import Daemon
import DaemonMain
import EventLoop
import Roff
import TLS
import Tunnels

/// martlet-update-server: answers Omaha clients, and serves the dashboard. `OmahaServer` and `Dashboard`
/// make the decisions.
@main
struct MartletUpdateServer: DaemonCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-update-server",
        abstract: "Serve the dashboard, and offer releases to Omaha clients in stages.",
        discussion: """
            Its applications, channels and groups are in the store, and are managed with \
            'martlet update-server'. Any number of servers may share them.
            """,
        version: DaemonMain.version)

    @Option(
        help: ArgumentHelp(
            "The HTTP port for clients, which are not authenticated; or 'none'. Default: "
                + "0.0.0.0:\(Limits.port), or [::]:\(Limits.port) in an IPv6 cluster.",
            valueName: "host:port"))
    var listen: String?

    @Option(
        help: ArgumentHelp(
            "An HTTPS port with the same routes, such as 0.0.0.0:\(Limits.httpsPort).",
            valueName: "host:port"))
    var listenHttps = "none"

    @Option(
        help: ArgumentHelp(
            "The certificate of --listen-https. Default: that of --cert-file.", valueName: "file"))
    var httpsCertFile: String?

    @Option(help: ArgumentHelp("The key of --https-cert-file.", valueName: "file"))
    var httpsKeyFile: String?

    @Option(
        help: ArgumentHelp(
            "The directory of the packages that have no URL of their own.", valueName: "directory"))
    var packages = "/var/lib/martlet/update-server"

    @Option(
        help: ArgumentHelp(
            "The most clients that are recorded. Further ones are answered, but not counted.",
            valueName: "count"))
    var maxMachines = 100_000

    @Option(
        help: ArgumentHelp(
            "The dashboard's port, or 'none'. Beyond the loopback it uses TLS. Default: 127.0.0.1:\(Limits.dashboardPort).",
            valueName: "host:port"))
    var dashboard: String?

    @Option(
        help: ArgumentHelp(
            "The dashboard's TLS certificate. Default: that of --cert-file.", valueName: "file"))
    var dashboardCertFile: String?

    @Option(help: ArgumentHelp("The key of --dashboard-cert-file.", valueName: "file"))
    var dashboardKeyFile: String?

    @OptionGroup var store: StoreFlags
    @OptionGroup var daemon: DaemonFlags

    var configName: String { "update-server" }
    var metricsPort: UInt16? { 4408 }

    static var manPage: RoffPage {
        let routes = ManPageSection(
            "Routes",
            terms: [
                ("POST /v1/update", "Omaha 3 requests, of 64 KiB at most."),
                (
                    "GET /packages/NAME",
                    "A package of an application, from the directory of --packages."
                ),
            ])
        return RoffPage(
            daemon: _dumpHelp(), version: DaemonMain.version, [routes],
            seeAlso: [("martlet-update-server", 1), ("martlet-update", 8)])
    }

    func start(_ context: DaemonContext) throws -> any Service {
        let settings = try store.settings()
        let listen = listen ?? Address.host(settings.wildcard, port: Limits.port).description
        let address = listen == "none" ? nil : try Address(flag: listen, defaultPort: Limits.port)
        let keyring = try context.keyring(settings)
        let client = context.connect(
            settings, keyring: keyring, transport: transport(context, settings, keyring))
        let mirror = StoreMirror(client, context.log)
        let service = OmahaService(
            mirror, PackageFiles(folder: packages, on: context.loop), capacity: maxMachines,
            on: context.loop)
        var served = try address.map { ["Omaha clients on \(try service.open($0))"] } ?? []
        if let (address, files) = try https(settings) {
            served.append(
                "Omaha clients on https://\(try service.openHTTPS(address, files, on: context.loop))"
            )
        }
        do {
            service.dashboard = try startDashboard(context, settings, keyring, client, mirror)
        } catch let failure as LoopFailure where dashboard == nil && !served.isEmpty {
            // Another server on this machine may have the default port.
            context.log.warning("not serving the dashboard: \(failure)")
        }
        if let url = service.dashboard?.url {
            served.append("the dashboard on \(url)")
            context.log.info("serving the dashboard on \(url)")
        }
        context.ready("serving " + served.joined(separator: " and "))
        return service
    }

    private func https(_ settings: StoreSettings) throws -> (Address, HTTPSListener.Files)? {
        let given = try Self.files(httpsCertFile, httpsKeyFile, of: "https")
        guard listenHttps != "none" else {
            if given != nil { throw ValidationError("--https-cert-file needs --listen-https") }
            return nil
        }
        guard let files = given ?? settings.certificates.map({ ($0.certificate, $0.key) }) else {
            throw ValidationError(
                "--listen-https needs a certificate: set --https-cert-file and --https-key-file")
        }
        return (try Address(flag: listenHttps, defaultPort: Limits.httpsPort), files)
    }

    private static func files(_ certificate: String?, _ key: String?, of flag: String) throws
        -> HTTPSListener.Files?
    {
        if let certificate, let key { return (certificate, key) }
        guard certificate == nil, key == nil else {
            throw ValidationError("--\(flag)-cert-file and --\(flag)-key-file must be set together")
        }
        return nil
    }

    /// `martlet dashboard` runs this program on a workstation, with the user's certificate.
    private func transport(
        _ context: DaemonContext, _ settings: StoreSettings, _ keyring: Keyring?
    ) -> RelayTransport? {
        RelayTransport(endpoints: settings.endpoints, keyring: keyring, software: context.software)
    }

    private func startDashboard(
        _ context: DaemonContext, _ settings: StoreSettings, _ keyring: Keyring?, _ client: Client,
        _ mirror: StoreMirror
    ) throws -> DashboardServer? {
        guard dashboard != "none" else { return nil }
        let address = try Address(flag: dashboard ?? "127.0.0.1", defaultPort: Limits.dashboardPort)
        let own: HTTPSListener.Files? =
            address.isLoopback ? nil : settings.certificates.map { ($0.certificate, $0.key) }
        let certificates =
            try Self.files(dashboardCertFile, dashboardKeyFile, of: "dashboard") ?? own
        guard address.isLoopback || certificates != nil else {
            throw ValidationError(
                "--dashboard beyond the loopback needs TLS: set --dashboard-cert-file and --dashboard-key-file"
            )
        }
        let server = try DashboardServer(at: address, certificates: certificates, client)
        let host = settings.machineAddress ?? ThisMachine.name
        server.announce(at: host)
        context.followAddress(settings, from: host) { [weak server] in server?.announce(at: $0) }
        let connect = {
            Client(
                on: context.loop, client.addresses, software: context.software, keyring: keyring,
                credentials: $0, transport: transport(context, settings, keyring))
        }
        server.api = DashboardAPI(
            DashboardMirror(client, mirror), Sessions(client, connect: connect),
            DashboardOperations(client, connect: connect),
            Uploads(folder: packages), on: context.loop)
        return server
    }
}
