import ArgumentParser
import Daemon
import Glibc
import Roff

@main
struct MartletScheduler: ParsableCommand {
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

    @Option(
        name: .customLong("generate-man-pages"),
        help: ArgumentHelp("Write the manual into this folder.", visibility: .hidden))
    var manPages: String?

    static func main() {
        if let code = Attendant.leave(CommandLine.arguments) { Glibc.exit(code) }
        do {
            var command = try parseAsRoot()
            try command.run()
        } catch {
            // Asking for help is no misuse.
            let code = exitCode(for: error)
            let message = fullMessage(for: error)
            if !message.isEmpty { print(message, to: code == .success ? 1 : 2) }
            Glibc.exit(code == .success ? 0 : code == .failure ? 1 : 2)
        }
    }

    func run() throws {
        if let folder = manPages {
            guard let reason = Handbook.page.write(into: folder) else { return }
            Log(program: "martlet-scheduler", level: .info).error(reason)
            throw ExitCode(1)
        }
        let life = Life(try Options(flags))
        let code = withExtendedLifetime(life) { life.run() }
        if code != 0 { throw ExitCode(code) }
    }

    private static func print(_ text: String, to descriptor: Int32) {
        let bytes = Array((text + "\n").utf8)
        unsafe bytes.withUnsafeBytes { unsafe _ = write(descriptor, $0.baseAddress, $0.count) }
    }
}
