import ArgumentParser
import DaemonMain
import Glibc
import Roff
import SchedulerConfig
import VolumeFiles

/// martlet-scheduler places the cluster's units on machines and runs them through systemd.
///
/// `SchedulerService` starts these parts:
/// - Agent/: `AgentShell` runs the units that are assigned to this machine.
/// - Leader/: `DispatcherShell` campaigns and, while it leads, writes the assignments.
///   `LeaderLoopShell` runs the other controllers.
/// - Exec/: `MachineServer` serves logs, exec sessions, tunnels and the machine's status.
/// - Logs/: `JournalKeeper` gives each unit its own space in the journal.
/// - Volumes/: `VolumeShell` runs the tasks that copy volumes, as `VolumeHelper`.
/// - FleetAPI/: `FleetAPIServer` serves fleet's HTTP API.
///
/// The shells perform the effects of the cores in `Scheduling` and `Leading`. The same binary also runs
/// as the supervisor and the helper of an exec session; see `ExecSupervisor`.
///
/// Invariants:
/// - Units are children of systemd. They keep running when this process exits or the store is
///   unreachable, except those with `Exclusive=`, which `Fence` stops.
/// - Every write of the leader is conditional on its election key, so a deposed leader changes
///   nothing.
@main
struct MartletScheduler: DaemonCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-scheduler",
        abstract: "Schedule the cluster's units and run them on this machine.",
        discussion: """
            Run one martlet-scheduler on every machine. Each acts as the agent that runs its \
            machine's units through systemd. One of them is also elected leader, through the \
            store, assigns units to machines, and posts problems to the webhook. Workers are \
            never elected.

              martlet-scheduler --store 127.0.0.1:2390,127.0.0.1:2391 --label zone=north --label disk=ssd
              martlet unit start web.service

            The daemon listens on its own port for 'martlet unit journal', 'martlet unit exec' and \
            'martlet machine shell'. The store authorizes each request. Without certificates, the \
            port is on the loopback address by default. To accept remote clients:

              martlet-scheduler --cert-file m1.crt --key-file m1.key --ca-file ca.crt

            Units keep running when the daemon stops, crashes or restarts, and while the store is \
            unreachable. The exception is a unit with Exclusive=yes, which is stopped if its lock \
            is not renewed for 9 seconds. While the daemon stays down, martlet-stand-in.service stops \
            the units that the leader moves to other machines.

            Exit codes: 0 after a clean shutdown, 1 on failure, 2 on a usage error.
            """,
        version: Options.version)

    @OptionGroup var flags: Flags
    @OptionGroup var daemon: DaemonFlags
    @Flag(help: ArgumentHelp("Only stop the units that move away.", visibility: .private))
    var standIn = false

    var configName: String { "scheduler" }
    var metricsPort: UInt16? { standIn ? nil : 4405 }
    static var manPage: RoffPage { SchedulerManPage.page }

    static func main() {
        if let code = ExecSupervisor.runIfRequested(CommandLine.arguments) { Glibc.exit(code) }
        if let code = JournalHelper.runIfRequested(CommandLine.arguments) { Glibc.exit(code) }
        if let code = JournalKeeper.runIfRequested(CommandLine.arguments) { Glibc.exit(code) }
        if let code = QuotaHelper.runIfRequested(CommandLine.arguments) { Glibc.exit(code) }
        if let code = VolumeHelper.runIfRequested(CommandLine.arguments) { Glibc.exit(code) }
        if let code = MountHelper.runIfRequested(CommandLine.arguments) { Glibc.exit(code) }
        runMain()
    }

    func start(_ context: DaemonContext) throws -> any Service {
        if standIn { return try StandInService(try Options(flags), context) }
        return try SchedulerService(try Options(flags), context)
    }
}
