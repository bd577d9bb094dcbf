import ArgumentParser
import Base
import Daemon
import DaemonMain
import EventLoop
import Roff
import TLS

/// martlet-update: the daemon that installs signed releases into the passive root slot, and confirms
/// or reverts their trial boot. `UpdateEngine` and `BootSlots` make the decisions.
@main
struct MartletUpdate: DaemonCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-update",
        abstract:
            "Install signed releases into the passive slot, and confirm or revert their boot.",
        discussion: """
            It takes releases from 'martlet update', from a rollout, or from --server or --source, \
            and coordinates reboots through the store. On a machine that was not booted from the \
            Martlet image it only reports that.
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

    @Option(
        help: ArgumentHelp(
            "A systemd unit that must be active to confirm a trial boot. May be repeated.",
            valueName: "unit"))
    var healthUnit: [String] = []

    @OptionGroup var automatic: UpdateFlags
    @OptionGroup var store: StoreFlags
    @OptionGroup var daemon: DaemonFlags

    var configName: String { "update" }
    var metricsPort: UInt16? { 4406 }
    static var manPage: RoffPage { ManPage.page }

    func start(_ context: DaemonContext) throws -> any Service {
        let deadline = try UpdateFlags.span(bootDeadline, "boot-deadline")
        let (policy, rate) = (try automatic.policy(), try automatic.rate())
        let source = try automatic.releaseSource(agent: context.software)
        try automatic.applyTimeZone()
        let address = try Address(flag: listen, defaultPort: Limits.port)
        let server = try UpdateServer(socket: socket, context)
        let access = server.listenWithTLS(on: address, store, context)
        if let boot = BootDisk() {
            let loop = context.loop
            let link = access.map {
                ClusterLink(
                    context.connect($0.settings, keyring: $0.keyring),
                    workerName: $0.keyring?.unitsOnlyMachine, context.log)
            }
            let health = HealthRound(
                checks: healthCheck.isEmpty ? HealthCheck.defaults : healthCheck, units: healthUnit,
                ownFailure: server.healthFailure, link: link, on: loop)
            let disk = try DiskThread(boot, on: loop)
            let port: UInt16? =
                if case .host(_, let port) = address, access?.keyring != nil { port } else { nil }
            let runner = AgentRunner(
                policy, disk, TransferThread(boot, source, rate: rate, on: loop), health, link,
                port: port, on: loop, context.log)
            server.updater = Updater(disk, runner, health, deadline: deadline, context)
        }
        let summary = server.updater?.summary ?? UpdateServer.notTheImage
        context.log.info(summary)
        context.ready(server.healthFailure ?? summary)
        return server
    }
}

extension Keyring {
    /// The machine that the certificate names, if that machine has no store member.
    fileprivate var unitsOnlyMachine: String? {
        guard let certificate = context.certifiedKey?.certificate, certificate.isForUnitsOnly else {
            return nil
        }
        return certificate.commonName.map { String($0.drop { $0 != ":" }.dropFirst()) }
    }
}
