package import ArgumentParser
internal import Daemon
package import Roff

/// The root command of a daemon. Its subcommands are ordinary commands, and read no config file.
package protocol DaemonCommand: ParsableCommand {
    var daemon: DaemonFlags { get }
    /// The default config file is /etc/martlet/`configName`.conf.
    var configName: String { get }
    /// The default port of `/metrics` and `/health` on 127.0.0.1; nil for none.
    var metricsPort: UInt16? { get }
    static var manPage: RoffPage { get }

    /// Starts the daemon's work on `context.loop`, and calls `context.ready` now or later.
    ///
    /// A `ValidationError` exits with 2; any other error is logged and exits with 1.
    func start(_ context: DaemonContext) throws -> any Service
}

extension DaemonCommand {
    package static func main() { runMain() }

    /// For a daemon with a `main` of its own.
    package static func runMain() -> Never {
        DaemonMain.exit(as: Self.self) {
            let arguments = Array(CommandLine.arguments.dropFirst())
            var command = try parseAsRoot(arguments)
            guard let root = command as? Self else { return try command.run() }
            if let folder = root.daemon.manPages {
                return try DaemonMain.write(manPage, into: folder, program: _commandName)
            }
            try root.serve(arguments)
        }
    }

    private func serve(_ arguments: [String]) throws {
        let config = try ConfigArguments(
            for: Self.self, commandLine: arguments, file: daemon.config,
            defaultFile: "\(ConfigArguments.folder)/\(configName).conf")
        do {
            let command = config.isEmpty ? self : try Self.parse(config.arguments + arguments)
            try command.runLoop()
        } catch {
            throw config.locate(error, in: Self.self)
        }
    }

    private func runLoop() throws {
        let (level, metrics) = try daemon.parsed()
        let context = DaemonContext(program: Self._commandName, level: level)
        do {
            try context.run(metrics: metrics, defaultPort: metricsPort) { try start(context) }
        } catch let error where !(error is ValidationError || error is ExitCode) {
            context.log.error("\(error)")
            DaemonMain.leaveStatus("\(error)")
            throw ExitCode.failure
        }
    }
}

/// Why a daemon cannot start, as one line for the log.
package struct StartFailure: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
