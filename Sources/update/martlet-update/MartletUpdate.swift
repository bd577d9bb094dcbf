import ArgumentParser
import Base
import Daemon
import DaemonMain
import EventLoop
import Fetch
import Glibc
import Roff
import UpdateConfig
import UpdateEngine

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

    @OptionGroup var flags: Flags
    @OptionGroup var daemon: DaemonFlags

    var configName: String { "update" }
    var metricsPort: UInt16? { 4406 }
    static var manPage: RoffPage { ManPage.page }

    func start(_ context: DaemonContext) throws -> any Service {
        let config = try UpdateConfig(flags) {
            BootDisk.text(of: "/usr/share/zoneinfo/\($0)").hasPrefix("TZif")
        }
        // The environment may change only before any thread starts.
        if let zone = config.timeZone {
            unsafe setenv("TZ", zone, 1)
            tzset()
        }
        let source = config.source.map {
            ReleaseSource(
                kind: $0.kind, url: $0.url,
                settings: Downloader.Settings(
                    agent: context.software, timeout: config.downloadTimeout,
                    caFile: config.sourceCAFile, proxy: config.proxy))
        }
        let server = try UpdateServer(socket: flags.socket, context)
        if let boot = BootDisk() {
            let loop = context.loop
            let health = HealthRound(
                checks: flags.healthCheck.isEmpty ? HealthCheck.defaults : flags.healthCheck,
                units: flags.healthUnit, ownFailure: { [unowned server] in server.healthFailure },
                on: loop)
            do throws(UpdateError) {
                try boot.collectBIOSTries()
            } catch {
                context.log.error("cannot collect the tries that GRUB has counted: \(error)")
            }
            let disk = try DiskThread(boot, on: loop)
            let runner = AgentRunner(
                config.policy, disk,
                TransferThread(boot, source, rate: config.downloadRate, on: loop), health, on: loop,
                context.log)
            server.updater = Updater(
                disk, runner, health, deadline: config.policy.bootDeadline, context)
        }
        server.listenWithTLS(on: config.listen, flags.store, context)
        context.log.info(server.summary)
        context.ready(server.status)
        return server
    }
}
