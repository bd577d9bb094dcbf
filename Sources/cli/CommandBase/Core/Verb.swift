package import ArgumentParser

/// A leaf of the command tree.
package protocol Verb: ParsableCommand {
    static var examples: [Example] { get }
    static var clusterCheck: ClusterCheck.Policy { get }
    var globalOptions: GlobalOptions { get }
    func perform(_ session: CommandContext) throws(CommandError)
}

/// The aliases of a command that deletes something and has another name.
package let removalAliases = ["remove", "rm"]

/// A valid command line and its description.
package struct Example: Equatable, Sendable {
    package var what: String
    package var line: String

    package init(_ what: String, _ line: String) {
        self.what = what
        self.line = line
    }
}

extension Verb {
    package static var clusterCheck: ClusterCheck.Policy { .refuse }

    /// A command's configuration: its name, a summary, optional details, and its examples.
    /// A hidden command is an old spelling: it works, but no list has it.
    package static func entry(
        _ name: String, _ abstract: String, more: String = "", aliases: [String] = [],
        isHidden: Bool = false
    ) -> CommandConfiguration {
        let shown = examples.map { "  # \($0.what)\n  \($0.line)" }.joined(separator: "\n")
        let discussion = (more.isEmpty ? "" : more + "\n\n") + "EXAMPLES:\n" + shown
        return CommandConfiguration(
            commandName: name, abstract: abstract, discussion: discussion, shouldDisplay: !isHidden,
            aliases: aliases)
    }
}

/// The configuration of a command that only groups subcommands.
package func noun(
    _ name: String, _ abstract: String, more: String = "", _ verbs: [any ParsableCommand.Type]
) -> CommandConfiguration {
    CommandConfiguration(
        commandName: name, abstract: abstract, discussion: more, subcommands: verbs)
}
