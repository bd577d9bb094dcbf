import ArgumentParser
import Daemon
import Glibc
import Roff

@main
struct MartletDiscovery: ParsableCommand {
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

    @Option(
        name: .customLong("generate-man-pages"),
        help: ArgumentHelp("Write the manual into this folder.", visibility: .hidden))
    var manPages: String?

    static func main() {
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
            Log(program: "martlet-discovery", level: .info).error(reason)
            throw ExitCode(1)
        }
        let options = try Options(flags)
        let code: Int32
        if let folder = flags.templates {
            let life = TemplatesLife(options, folder: folder)
            code = withExtendedLifetime(life) { life.run() }
        } else {
            let life = Life(options)
            code = withExtendedLifetime(life) { life.run() }
        }
        if code != 0 { throw ExitCode(code) }
    }

    private static func print(_ text: String, to descriptor: Int32) {
        let bytes = Array((text + "\n").utf8)
        unsafe bytes.withUnsafeBytes { unsafe _ = write(descriptor, $0.baseAddress, $0.count) }
    }
}
