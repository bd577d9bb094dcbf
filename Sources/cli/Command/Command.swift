/// The command tree of the `martlet` client.
///
/// One ArgumentParser tree, rooted at `Martlet`, defines parsing, help, shell completions and man
/// pages. Its verbs are in the targets named `…Commands`, which compile in parallel. Only
/// those that span them are here: `status`, `health`, `rollout`, and the verbs in Setup, which bring
/// machines into a cluster over SSH and take them out of it.
///
/// - `run` is the entry point. It takes the arguments, environment and terminal as parameters, so
///   tests run the whole program in their own process.
/// - Every command accepts the global options (`GlobalOptions`); only `help options` lists them.
/// - `Overview` is the first screen of help, and `ShellCompletion` answers the shells' scripts.
/// - `CommandLookup` reports unknown subcommands, and `FamiliarCommands` maps those of etcdctl,
///   fleetctl and kubectl to ours.
/// - `RemoteHost` runs services/takeover/host.sh on a machine, and `HostSurvey` checks machines with it.
/// - `InstallationRun` performs an `Installation`, and `RetirementRun` a `Retirement`.
/// - `Founding` sets up the first members of a cluster, and `Growth` further machines.
///
/// Imports: `CommandBase`, `ClusterQueries`, the targets of commands, the daemons' `…Config` targets,
/// `ActiveRollouts`, `Takeover`, `Membership`, `Daemon`, `Roff`, ArgumentParser.
/// Never: `RPC`, `Store`, `Raft`, a daemon's executable target.
internal import ArgumentParser
package import CommandBase
internal import ComposeCommands
internal import Daemon
package import EventLoop

package enum Command {
    /// Runs a command line and returns its exit code.
    package static func run(
        _ arguments: [String], _ terminal: Terminal, environment: [String: String],
        on loop: Loop = Loop()
    ) -> Int32 {
        if let answer = ShellCompletion.answer(arguments, environment: environment, on: loop) {
            terminal.print(answer)
            terminal.flush()
            return 0
        }
        do throws(CommandError) {
            guard let verb = try parse(arguments, terminal, environment: environment) else {
                terminal.flush()
                return 0
            }
            let session = CommandContext(
                terminal, verb.globalOptions, environment: environment, daemonParsers: .all,
                on: loop)
            defer { session.close() }
            session.verbName = type(of: verb).configuration.commandName ?? ""
            session.clusterCheck = type(of: verb).clusterCheck
            try DeployerCommands(session: session, environment: environment).perform(verb)
            try session.finish()
            return terminal.isAborted ? 1 : 0
        } catch {
            terminal.flush()
            terminal.eraseBar()
            guard !terminal.isAborted else { return 1 }
            if error.hasMessage { terminal.printError("martlet: \(error.message)") }
            return error.exitCode
        }
    }

    /// The command to run. Nil if the request was for help, the version, completions or man pages,
    /// which this function has then written.
    static func parse(
        _ typed: [String], _ terminal: Terminal, environment: [String: String] = [:]
    ) throws(CommandError) -> (any Verb)? {
        if typed.first == "help",
            let topic = Overview.topic(CommandLookup.wordPositions(in: typed).map { typed[$0] })
        {
            terminal.print(topic)
            return nil
        }
        var arguments = FamiliarCommands.replacingSynonym(in: typed)
        if let first = CommandLookup.wordPositions(in: arguments).first,
            arguments[first] == "compose"
        {
            arguments = ComposeArguments.movingOptionsAfterVerb(
                in: arguments, at: first, hasPassword: environment["MARTLET_PASSWORD_FILE"] != nil)
        }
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
            let message = Formatting.oneLineMessage(Martlet.message(for: error))
            let quoted = message.split(separator: "'").map(String.init)
            if quoted.count > 1, quoted[0] == "unknown option ",
                let advice = FamiliarCommands.hint(forOption: quoted[1], of: path)
            {
                throw .usage("unknown option '\(quoted[1])'. \(advice)")
            }
            let hasSuggestion = message.contains("Did you mean")
            throw .usage(hasSuggestion ? message : "\(message). Try '\(path) --help'")
        }
        terminal.print(Martlet.fullMessage(for: error, columns: CommandBase.Limits.columns))
    }
}
