import ArgumentParser
import Daemon
import DaemonMain
import EventLoop
import Roff

/// martlet-update-server: answers Omaha clients. `OmahaServer` makes the decisions.
@main
struct MartletUpdateServer: DaemonCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-update-server",
        abstract: "Offer releases to Omaha clients, in stages.",
        discussion: """
            Its applications, channels and groups are in the store, and are managed with \
            'martlet update-server'. Any number of servers may share them.
            """,
        version: DaemonMain.version)

    @Option(
        help: ArgumentHelp(
            "The HTTP port for clients, which are not authenticated.", valueName: "host:port"))
    var listen = "0.0.0.0:\(Limits.port)"

    @Option(
        help: ArgumentHelp(
            "The directory of the packages that have no URL of their own.", valueName: "directory"))
    var packages = "/var/lib/martlet/update-server"

    @Option(
        help: ArgumentHelp(
            "The most clients that are recorded. Further ones are answered, but not counted.",
            valueName: "count"))
    var maxMachines = 100_000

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
        let address = try Address(flag: listen, defaultPort: Limits.port)
        let settings = try store.settings()
        let mirror = StoreMirror(
            context.connect(settings, keyring: try context.keyring(settings)), context.log)
        let service = OmahaService(
            mirror, PackageFiles(folder: packages, on: context.loop), capacity: maxMachines,
            on: context.loop)
        context.ready("serving Omaha clients on \(try service.open(address))")
        return service
    }
}
