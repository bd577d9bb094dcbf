internal import ArgumentParser
internal import Base
internal import CommandBase

/// Finds the subcommand that a command line names, and words the error when there is none.
enum CommandLookup {
    /// A command, and the words that lead to it from `martlet`.
    struct Match {
        var command: any ParsableCommand.Type = Martlet.self
        var path = "martlet"
    }

    /// Follows the subcommand names in `arguments`. Throws if one is unknown, or if a subcommand is
    /// missing and no help was requested.
    static func check(_ arguments: [String]) throws(CommandError) -> Match {
        let words = wordPositions(in: arguments).map { arguments[$0] }
        var match = Match()
        for word in words where hasSubcommands(match.command) {
            guard let next = subcommand(word, of: match.command) else {
                throw unknown(word, after: match, in: words)
            }
            match = Match(command: next, path: "\(match.path) \(word)")
        }
        // The root command has options of its own, such as --generate-completion-script.
        guard hasSubcommands(match.command), !words.isEmpty, !isHelpRequest(arguments),
            match.command.configuration.defaultSubcommand == nil
        else {
            return match
        }
        throw missingSubcommand(match)
    }

    /// The fast path: the leaf command that the first arguments name, and the remaining arguments.
    /// The parser then need not build the whole command tree.
    static func verb(
        _ arguments: [String]
    ) -> (command: any ParsableCommand.Type, rest: [String])? {
        var command: any ParsableCommand.Type = Martlet.self
        var rest = arguments[...]
        while hasSubcommands(command) {
            guard let word = rest.first, let next = subcommand(word, of: command) else {
                return nil
            }
            command = next
            rest.removeFirst()
        }
        return (command, Array(rest))
    }

    /// The indexes of the arguments that can name a subcommand: all before `--`, except options,
    /// the values of global options, and a leading `help`.
    static func wordPositions(in arguments: [String]) -> [Int] {
        var positions: [Int] = []
        var index = arguments.first == "help" ? 1 : 0
        while index < arguments.count, arguments[index] != "--" {
            if !arguments[index].hasPrefix("-") { positions.append(index) }
            index += takesValue(arguments[index]) ? 2 : 1
        }
        return positions
    }

    /// Whether the arguments ask for help or the version.
    private static func isHelpRequest(_ arguments: [String]) -> Bool {
        let flags = ["--help", "-h", "--help-hidden", "--version", "--experimental-dump-help"]
        return arguments.first == "help" || arguments.contains(where: flags.contains)
    }

    private static func takesValue(_ option: String) -> Bool {
        GlobalOptions.namesWithValue.contains(option) || option == "--generate-man-pages"
            || option == "--generate-completion-script"
    }

    private static func hasSubcommands(_ command: any ParsableCommand.Type) -> Bool {
        !command.configuration.subcommands.isEmpty
    }

    /// The names of the subcommands that help lists.
    static func names(of command: any ParsableCommand.Type) -> [String] {
        command.configuration.subcommands.filter { $0.configuration.shouldDisplay }
            .map { $0._commandName }
    }

    static func subcommand(
        _ word: String, of command: any ParsableCommand.Type
    ) -> (any ParsableCommand.Type)? {
        command.configuration.subcommands.first {
            $0._commandName == word || $0.configuration.aliases.contains(word)
        }
    }

    // MARK: Errors

    private static func missingSubcommand(_ match: Match) -> CommandError {
        .usage("'\(match.path)' needs a subcommand: \(choices(match))")
    }

    private static func choices(_ match: Match) -> String {
        let help = match.command == Martlet.self ? "martlet help all" : "\(match.path) --help"
        return "\(names(of: match.command).joined(separator: ", ")). Try '\(help)'"
    }

    private static func unknown(
        _ word: String, after match: Match, in words: [String]
    ) -> CommandError {
        if let (command, advice) = FamiliarCommands.hint(for: words) {
            return .usage("unknown command 'martlet \(command)'. \(advice)")
        }
        let problem = "unknown command '\(match.path) \(word)'"
        let candidates = suggestions(for: word, below: match.command)
        guard !candidates.isEmpty else {
            return .usage("\(problem). Available: \(choices(match))")
        }
        let list = candidates.map { "'\(match.path) \($0)'" }.joined(separator: " or ")
        return .usage("\(problem). Did you mean \(list)?")
    }

    /// Commands of that name one level down (`put` → `store put`), or else the nearest spelling.
    private static func suggestions(
        for word: String, below command: any ParsableCommand.Type
    ) -> [String] {
        let nested = command.configuration.subcommands
            .filter { $0.configuration.shouldDisplay && names(of: $0).contains(word) }
            .map { "\($0._commandName) \(word)" }
        guard nested.isEmpty else { return nested }
        return Suggestion.nearest(to: word, among: names(of: command)).map { [$0] } ?? []
    }
}
