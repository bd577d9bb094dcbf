internal import ArgumentParser
internal import CommandBase

/// The help of `martlet` itself: the first screen, `help all` and `help options`.
enum Overview {
    static let columns = 80

    /// What people do, in the order of `Martlet.groups`. Capitals stand for arguments.
    static let tasks: KeyValuePairs<String, KeyValuePairs<String, String>> = [
        "Create": [
            "cluster create HOST...": "Turn Debian or Ubuntu machines into a cluster",
            "machine add HOST...": "Add machines to it",
        ],
        "Deploy": [
            "compose up": "Deploy the Compose file in this directory",
            "compose down": "Remove its services, and keep their volumes",
        ],
        "Look": [
            "ps": "List the applications and their health",
            "logs NAME": "Show the logs of one of them",
            "health": "List the problems, and what to do about each",
            "dashboard": "Open the web dashboard",
        ],
        "Update": [
            "update rollout FILE": "Update the operating system of all machines",
            "rollout": "Show, pause, resume or abort any rollout",
        ],
        "Back up": [
            "backup target set URL": "Send the backups to a bucket or a directory",
            "volume restore VOLUME": "Restore one application's data",
            "backup restore": "Restore a cluster that is lost",
        ],
    ]

    private static let (taskWidth, commandWidth) = (9, 24)

    /// The text of `martlet help WORDS`; nil if the words name no topic.
    static func topic(_ words: [String]) -> String? {
        words == ["all"] ? allCommands : words == ["options"] ? globalOptions : nil
    }

    static var firstScreen: String {
        let rows = tasks.flatMap { task, commands in
            commands.enumerated().map { index, row in
                (index == 0 ? task : "").padded(to: taskWidth) + row.key.padded(to: commandWidth)
                    + row.value
            }
        }
        return """
            USAGE: martlet COMMAND [OPTIONS]

            \(rows.joined(separator: "\n"))

            \(otherCommands)

            martlet help COMMAND   Explain a command, with examples
            martlet help all       List every command
            martlet help options   List the global options, such as --context and --json
            """
    }

    /// The names of the commands that `tasks` does not mention. The last group keeps its title.
    private static var otherCommands: String {
        let shown = Set(tasks.flatMap(\.value).map { String($0.key.prefix { $0 != " " }) })
        let names = { (groups: ArraySlice<CommandGroup>) in
            groups.flatMap(\.subcommands).map { $0._commandName }.filter { !shown.contains($0) }
                .joined(separator: ", ")
        }
        let groups = Martlet.groups
        return entry("More", names(groups.dropLast()), indent: taskWidth)
            + "\n\(groups[groups.count - 1].name): \(names(groups.suffix(1)))"
    }

    private static var allCommands: String {
        let groups = Martlet.groups.map { group in
            let rows = group.subcommands.flatMap { verbs(of: $0, []) }.map {
                entry("  " + $0.path, $0.abstract, indent: 30, columns: CommandBase.Limits.columns)
            }
            return ([group.name + ":"] + rows).joined(separator: "\n")
        }
        return (groups + ["Run 'martlet help COMMAND' for its arguments and examples."])
            .joined(separator: "\n\n")
    }

    private static func verbs(of command: any ParsableCommand.Type, _ parent: [String])
        -> [(path: String, abstract: String)]
    {
        let (configuration, path) = (command.configuration, parent + [command._commandName])
        guard configuration.shouldDisplay else { return [] }
        guard configuration.subcommands.isEmpty else {
            return configuration.subcommands.flatMap { verbs(of: $0, path) }
        }
        return [(path.joined(separator: " "), configuration.abstract)]
    }

    private static var globalOptions: String {
        let options = GlobalOptions.helpMessage(columns: columns).split(separator: "\n")
            .drop { $0 != "OPTIONS:" }.dropFirst()
        let version = entry("  --version", "Show the version.", indent: 26)
        let completion = entry(
            "  --generate-completion-script <shell>",
            "Print the completion script for bash, zsh or fish. Takes no command.", indent: 26)
        let lines = [entry("", Martlet.connectionNote, indent: 0), "", "GLOBAL OPTIONS:"]
        return (lines + options.map(String.init) + [version, completion]).joined(separator: "\n")
    }

    // MARK: Layout

    /// `label`, and beside it `text` in lines that begin at `indent`.
    private static func entry(_ label: String, _ text: String, indent: Int, columns: Int = columns)
        -> String
    {
        var lines: [String] = []
        for word in text.split(separator: " ") {
            if let last = lines.last, indent + last.count + 1 + word.count <= columns {
                lines[lines.count - 1] += " \(word)"
            } else {
                lines.append(String(word))
            }
        }
        let isLong = !label.isEmpty && label.count >= indent
        let body = lines.enumerated().map {
            ($0 == 0 && !isLong ? label : "").padded(to: indent) + $1
        }
        return ((isLong ? [label] : []) + body).joined(separator: "\n")
    }
}
