import ArgumentParser
import DaemonMain
import Glibc
import Roff

@main
struct MartletScheduler: DaemonCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-scheduler",
        abstract: "Runs the cluster's units on this machine, and says where they run.",
        discussion: """
            One runs on each machine. All of them look after their machine's units; one of them, which the store \
            elects, also decides which machine gets what.

              martlet-scheduler --store 127.0.0.1:2390,127.0.0.1:2391 --label zone=north --label disk=ssd
              martlet unit start web.service

            It also listens on a port of its own, by which 'martlet unit journal', 'unit exec' and 'machine shell' \
            come to this machine. Who may is decided by the store. Without certificates only this machine itself is \
            heard:

              martlet-scheduler --cert-file m1.crt --key-file m1.key --ca-file ca.crt

            Units go on when this program ends, is killed or begins anew, and while the store is away.

            Exit codes: 0 stopped in order, 1 could not start or go on, 2 misused.
            """,
        version: Options.version)

    @OptionGroup var flags: Flags
    @OptionGroup var daemon: DaemonFlags

    var configName: String { "scheduler" }
    var metricsPort: UInt16? { 4405 }
    static var manPage: Page { Handbook.page }

    static func main() {
        if let code = Attendant.leave(CommandLine.arguments) { Glibc.exit(code) }
        runMain()
    }

    func start(_ context: DaemonContext) throws -> any Service {
        try SchedulerService(try Options(flags), context)
    }
}
