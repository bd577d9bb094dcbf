import ArgumentParser
import Base
import Daemon
import DaemonMain
import EventLoop
import Roff

/// martlet-update: the daemon that installs signed releases into the passive root slot, and confirms
/// or reverts their trial boot. `BootSlots` makes the decisions and `Updater` performs them.
@main
struct MartletUpdate: DaemonCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-update",
        abstract:
            "Install signed releases into the passive slot, and confirm or revert their boot.",
        discussion: """
            It takes its orders from 'martlet update' and does not use the store. On a machine that \
            was not booted from the Martlet image it only reports that.
            """,
        version: DaemonMain.version)

    @Option(help: ArgumentHelp("The unix socket, for this daemon's user only.", valueName: "path"))
    var socket = Paths.socket

    @Option(
        help: ArgumentHelp(
            "The TLS port, which is open only if the machine has a certificate.",
            valueName: "host:port"))
    var listen = "0.0.0.0:\(Limits.port)"

    @Option(
        help: ArgumentHelp(
            "How long a trial boot may take to become healthy, as in '90s' or '10m'.",
            valueName: "time"))
    var bootDeadline = "5m"

    @Option(
        help: ArgumentHelp(
            "A daemon whose /health must answer 200 to confirm a trial boot. May be repeated, and "
                + "replaces the default: Martlet's daemons at their default metrics ports.",
            valueName: "name=ip:port"))
    var healthCheck: [HealthCheck] = []

    @OptionGroup var store: StoreFlags
    @OptionGroup var daemon: DaemonFlags

    var configName: String { "update" }
    var metricsPort: UInt16? { 4406 }
    static var manPage: RoffPage { ManPage.page }

    func start(_ context: DaemonContext) throws -> any Service {
        guard let deadline = Quantity.span(bootDeadline), deadline.nanoseconds > 0 else {
            throw ValidationError("--boot-deadline '\(bootDeadline)': use a duration such as '5m'")
        }
        let address = try Address(flag: listen, defaultPort: Limits.port)
        let server = try UpdateServer(socket: socket, context)
        server.listenWithTLS(on: address, store, context)
        let trial = TrialBoot.Settings(
            deadline: deadline, checks: healthCheck.isEmpty ? HealthCheck.defaults : healthCheck,
            ownFailure: server.healthFailure)
        server.updater = try BootDisk().map { try Updater($0, trial, context) }
        let summary = server.updater?.summary ?? UpdateServer.notTheImage
        context.log.info(summary)
        context.ready(server.healthFailure ?? summary)
        return server
    }
}
