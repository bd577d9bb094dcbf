internal import ArgumentParser
internal import Base
package import CommandBase
package import Roff

/// Generates man pages from the command tree: martlet(1), and one for each of its subcommands.
package enum ManPages {
    package static func pages() throws(CommandError) -> [RoffPage] {
        let root = Roff.table(Martlet._dumpHelp())
        let nouns = Roff.subcommands(of: root)
        let others = nouns.map { title(["martlet", $0["commandName"]?.text ?? ""]) }
        let globals = Set(Roff.arguments(of: root).flatMap(Roff.names).map(\.name))
        return [rootPage(root, seeAlso: others)] + nouns.map { page($0, globals: globals) }
    }

    private static func title(_ path: [String]) -> String { path.joined(separator: "-") }

    /// Every leaf command below `command`, with its path.
    private static func leaves(_ command: JSON, _ path: [String]) -> [(JSON, [String])] {
        Roff.subcommands(of: command).flatMap { child in
            let below = path + [child["commandName"]?.text ?? ""]
            let deeper = leaves(child, below)
            return deeper.isEmpty ? [(child, below)] : deeper
        }
    }

    // MARK: Pages

    private static func rootPage(_ root: JSON, seeAlso: [String]) -> RoffPage {
        var lines = head(root, ["martlet"])
        lines.append("\\fBmartlet\\fR [\\fIglobal options\\fR] \\fIsubcommand\\fR")
        lines += prose(root, heading: ".SH DESCRIPTION")
        lines +=
            [".SH COMMANDS"]
            + Roff.subcommands(of: root).flatMap { command in
                Roff.tagged(command["commandName"]?.text ?? "", command["abstract"]?.text ?? "")
            }
        lines += [".SH GLOBAL OPTIONS"] + Roff.arguments(of: root).flatMap(Roff.entry)
        lines += examples(root, heading: [".SH EXAMPLES"])
        lines += [".SH EXIT STATUS"] + exitCodes.flatMap { Roff.tagged($0.key, $0.value) }
        lines += [".SH ENVIRONMENT"] + variables.flatMap { Roff.tagged($0.key, $0.value) }
        lines += Roff.references(seeAlso.map { ($0, 1) })
        return RoffPage(name: "martlet.1", text: lines.joined(separator: "\n") + "\n")
    }

    /// The page of one subcommand of `martlet`, without the options named in `globals`.
    private static func page(_ command: JSON, globals: Set<String>) -> RoffPage {
        let path = ["martlet", command["commandName"]?.text ?? ""]
        let isGlobal = { Roff.names($0).contains { globals.contains($0.name) } }
        let options = { Roff.arguments(of: $0).filter { !isGlobal($0) }.flatMap(Roff.entry) }
        let sections = leaves(command, path)
        var lines = head(command, path)
        for (verb, words) in sections.isEmpty ? [(command, path)] : sections {
            lines += Roff.synopsis(verb, words, passing: isGlobal)
        }
        lines += prose(command, heading: ".SH DESCRIPTION")
        if !options(command).isEmpty { lines += [".SH OPTIONS"] + options(command) }
        lines += examples(command, heading: [".SH EXAMPLES"])
        if !sections.isEmpty { lines.append(".SH COMMANDS") }
        for (verb, words) in sections {
            lines.append(".SS \(Roff.escape(words.dropFirst(path.count).joined(separator: " ")))")
            lines.append(Roff.escape(verb["abstract"]?.text ?? ""))
            lines += prose(verb, heading: nil) + options(verb)
            lines += examples(verb, heading: [".PP", "Examples:", ".br"])
        }
        if path == ["martlet", "store"] { lines += EtcdEquivalents.manual(Roff.escape) }
        if path == ["martlet", "unit"] { lines += FleetEquivalents.manual(Roff.escape) }
        lines += Roff.references([("martlet", 1)])
        lines.append("for global options, environment variables and exit codes.")
        return RoffPage(name: "\(title(path)).1", text: lines.joined(separator: "\n") + "\n")
    }

    private static func head(_ command: JSON, _ path: [String]) -> [String] {
        Roff.head(
            title(path), section: 1, version: Program.version, command["abstract"]?.text ?? "")
    }

    private static let exitCodes: KeyValuePairs = [
        "0": "Success.",
        "1": "The command failed, or a health check did not pass.",
        "2": "Usage error.",
        "other": "A command that runs another program exits with that program's code.",
    ]

    private static let variables: KeyValuePairs = [
        "MARTLET_HOST": "Default for --host.",
        "MARTLET_CONFIG": "Default for --config.",
        "MARTLET_CONTEXT": "Default for --context.",
        "MARTLET_CREDENTIAL":
            "The output of 'martlet cluster credential', in place of a config file and its certificates.",
        "MARTLET_CA, MARTLET_CERT, MARTLET_KEY": "Defaults for --ca, --cert and --key.",
        "MARTLET_USER, MARTLET_PASSWORD_FILE": "Defaults for --user and --password-file.",
        "MARTLET_NAMESPACE": "Default for --namespace.",
        "NO_COLOR": "If set and not empty, disables coloured output.",
    ]

    // MARK: Text

    private static func halves(_ command: JSON) -> (prose: [Substring], examples: [Substring]) {
        let lines = (command["discussion"]?.text ?? "")
            .split(separator: "\n", omittingEmptySubsequences: false)
        guard let middle = lines.firstIndex(of: "EXAMPLES:") else { return (Array(lines), []) }
        return (Array(lines[..<middle]), Array(lines[(middle + 1)...]))
    }

    private static func prose(_ command: JSON, heading: String?) -> [String] {
        let paragraphs = halves(command).prose.filter { !$0.isEmpty }.flatMap {
            [".PP", Roff.escape(String($0))]
        }
        guard !paragraphs.isEmpty, let heading else { return paragraphs }
        return [heading] + paragraphs.dropFirst()
    }

    private static func examples(_ command: JSON, heading: [String]) -> [String] {
        let lines = halves(command).examples
        return lines.isEmpty
            ? [] : heading + [".nf"] + lines.map { Roff.escape(String($0)) } + [".fi"]
    }
}
