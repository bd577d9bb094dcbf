/// The store daemon: runs one member of the cluster.
///
/// `Store` makes every decision, and this program does its I/O. `MemberConfig` parses the configuration,
/// `MemberDaemon` handles startup, listeners, logging and shutdown, `MemberStorage` recovers the data directory,
/// and `Shell` passes events to the store and performs its effects.
///
/// Invariants:
/// - Only the event loop's thread accesses the store. Checkpoints, snapshots, scrubbing and password
///   hashing run on worker threads and report back as events. So do WAL writes, except that the loop
///   does a single write itself while load is low and the disk is fast.
/// - A write that fails for lack of space is retried; any other failed WAL or checkpoint write stops
///   the member.
/// - Exit code 4 means that a restart cannot help.

import ArgumentParser
import DaemonMain
import Glibc
import MemberConfig

@main
struct MartletStore: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-store",
        abstract: "Run a member of Martlet's replicated key-value store.",
        discussion: """
            Run a single-member cluster:
              martlet-store --data ./m1 --listen-unix ./m1.sock

            Run one of three members on the same host:
              martlet-store --name m1 --data ./m1 --listen 127.0.0.1:2390 \\
                --peer-listen 127.0.0.1:2380 --initial-cluster \\
                m1=127.0.0.1:2380/127.0.0.1:2390,m2=127.0.0.1:2381/127.0.0.1:2391,m3=…

            Join an existing cluster through any member:
              martlet-store --name m4 --data ./m4 --peer-listen 127.0.0.1:2383 \\
                --listen 127.0.0.1:2393 --join 127.0.0.1:2390

            Use TLS for clients and peers (certificates are reloaded on change or SIGHUP):
              martlet cert ca ./pki && martlet cert member m1 --dir ./pki --address 10.0.0.1
              martlet-store --name m1 --cert-file ./pki/member-m1.crt --ca-file ./pki/ca.crt \\
                --key-file ./pki/member-m1.key --listen 10.0.0.1:2390 --peer-listen 10.0.0.1:2380

            Exit codes: 0 clean shutdown, 1 startup or runtime failure, 2 usage error, 4 do not \
            restart (the member was removed, lost its data, or runs a version that is too old).
            """,
        version: Options.version)

    @OptionGroup var flags: Flags

    @Option(
        name: .customLong("generate-man-pages"),
        help: ArgumentHelp("Write the man page to this directory.", visibility: .hidden))
    var manPages: String?

    static func main() {
        DaemonMain.exit(as: Self.self) {
            var command = try parseAsRoot()
            try command.run()
        }
    }

    func run() throws {
        // A file that may grow no further is a full disk, and no reason to die.
        signal(SIGXFSZ, SIG_IGN)
        if let folder = manPages {
            return try DaemonMain.write(StoreManPage.page, into: folder, program: "martlet-store")
        }
        let options = try Options(flags)
        let daemon = MemberDaemon(options)
        let code = withExtendedLifetime(daemon) { daemon.run() }
        if code != 0 { throw ExitCode(code) }
    }
}
