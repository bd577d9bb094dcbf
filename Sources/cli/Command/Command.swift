/// The implementation of the `martlet` command-line client.
///
/// One ArgumentParser command tree, rooted at `Martlet`, defines parsing, help, shell completions
/// and man pages. A leaf of the tree is a `Verb`: its arguments are properties, and `perform` does
/// the work through a `CommandContext`, which holds the `Client` and the `Terminal`.
///
/// - `run` is the entry point. It takes the arguments, environment and terminal as parameters, so
///   tests run the whole program in their own process.
/// - Results go to standard output, as text or with `--json` as JSON. Diagnostics, prompts and
///   progress bars go to standard error.
/// - Exit codes: 0 success, 1 failure, 2 usage error. A command that runs another program exits
///   with that program's code.
/// - Destructive commands prompt for confirmation unless `--yes` is given.
/// - Every command accepts the global options (`GlobalOptions`); only the root's help lists them.
/// - `CommandLookup` reports unknown subcommands, and `FamiliarCommands` maps those of etcdctl,
///   fleetctl and kubectl to ours.
///
/// Imports: `Client`, `Wire`, `EventLoop`, `TLS`, `Base`, `Daemon`, `Roff`, ArgumentParser, the C
/// library, and the libraries whose data or files the commands handle (see Package.swift).
/// Never: `RPC`, `Store`, `Raft`, a daemon's executable target.
internal import ArgumentParser
internal import Base
package import EventLoop

package enum Command {
    package static let version = "0.2.0"
    /// The default socket of the store member on this machine.
    package static let socket = "/run/martlet/store.sock"

    /// Runs a command line and returns its exit code.
    package static func run(
        _ arguments: [String], _ terminal: Terminal, environment: [String: String],
        on loop: Loop = Loop()
    ) -> Int32 {
        do throws(CommandError) {
            guard let verb = try parse(arguments, terminal) else {
                terminal.flush()
                return 0
            }
            let session = CommandContext(
                terminal, verb.globalOptions, environment: environment, on: loop)
            defer { session.close() }
            session.verbName = type(of: verb).configuration.commandName ?? ""
            try verb.perform(session)
            try session.finish()
            return 0
        } catch {
            terminal.flush()
            terminal.eraseBar()
            if error.hasMessage { terminal.printError("martlet: \(error.message)") }
            return error.exitCode
        }
    }

    /// The command to run. Nil if the request was for help, the version, completions or man pages,
    /// which this function has then written.
    static func parse(
        _ typed: [String], _ terminal: Terminal
    ) throws(CommandError) -> (any Verb)? {
        let arguments = FamiliarCommands.replacingSynonym(in: typed)
        if let (verb, rest) = CommandLookup.verb(arguments),
            let parsed = try? verb.parseAsRoot(rest) as? any Verb
        {
            return parsed
        }
        let match = try CommandLookup.check(arguments)
        let parsed: any ParsableCommand
        do {
            parsed = try Martlet.parseAsRoot(
                ShortOptions.separatingValues(in: arguments, of: match.command))
        } catch {
            try answer(error, match.path, terminal)
            return nil
        }
        switch parsed {
        case let verb as any Verb: return verb
        case let root as Martlet: try root.perform(terminal)
        default:
            // The parser returns its own command for `help` and `--help`.
            let includeHidden = arguments.contains("--help-hidden")
            terminal.print(HelpText.render(match.command, includeHidden: includeHidden))
        }
        return nil
    }

    /// The parser throws the version and completion scripts too: prints those, and turns anything
    /// else into a usage error.
    private static func answer(
        _ error: any Error, _ path: String, _ terminal: Terminal
    ) throws(CommandError) {
        guard Martlet.exitCode(for: error) == .success else {
            let message = CommandLookup.oneLineMessage(Martlet.message(for: error))
            let quoted = message.split(separator: "'").map(String.init)
            if quoted.count > 1, quoted[0] == "unknown option ",
                let advice = FamiliarCommands.hint(forOption: quoted[1], of: path)
            {
                throw .usage("unknown option '\(quoted[1])'. \(advice)")
            }
            let hasSuggestion = message.contains("Did you mean")
            throw .usage(hasSuggestion ? message : "\(message). Try '\(path) --help'")
        }
        terminal.print(Martlet.fullMessage(for: error, columns: Limits.columns))
    }
}
