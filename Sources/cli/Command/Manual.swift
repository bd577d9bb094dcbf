internal import ArgumentParser
internal import Base
package import Roff

/// Manual pages, made from the same table as everything else: `martlet(1)`, and one for each noun.
package enum Manual {
    package static func pages() throws(Complaint) -> [Page] {
        let root = Roff.table(Martlet._dumpHelp())
        let nouns = Roff.subcommands(of: root)
        let others = nouns.map { title(["martlet", $0["commandName"]?.text ?? ""]) }
        let first = page(root, ["martlet"], sections: [], seeAlso: others)
        return [first]
            + nouns.map { noun in
                let path = ["martlet", noun["commandName"]?.text ?? ""]
                return page(noun, path, sections: leaves(noun, path), seeAlso: ["martlet"])
            }
    }

    private static func title(_ path: [String]) -> String { path.joined(separator: "-") }

    /// Every verb below a noun, with its full sentence.
    private static func leaves(_ command: JSON, _ path: [String]) -> [(JSON, [String])] {
        Roff.subcommands(of: command).flatMap { child in
            let below = path + [child["commandName"]?.text ?? ""]
            let deeper = leaves(child, below)
            return deeper.isEmpty ? [(child, below)] : deeper
        }
    }

    // MARK: A page

    private static func page(
        _ command: JSON, _ path: [String], sections: [(JSON, [String])], seeAlso: [String]
    ) -> Page {
        let name = title(path)
        let abstract = command["abstract"]?.text ?? ""
        var lines = Roff.head(name, section: 1, version: Command.version, abstract)
        lines += sections.isEmpty ? synopsis(command, path) : sections.flatMap(synopsis)
        lines += prose(command, heading: ".SH DESCRIPTION")
        if sections.isEmpty { lines += options(command, ".SH OPTIONS") }
        lines += examples(command, heading: [".SH EXAMPLES"])
        if !sections.isEmpty { lines.append(".SH VERBS") }
        for (verb, words) in sections {
            lines.append(".SS \(Roff.escape(words.dropFirst(path.count).joined(separator: " ")))")
            lines.append(Roff.escape(verb["abstract"]?.text ?? ""))
            lines += prose(verb, heading: nil)
            lines += options(verb, nil)
            lines += examples(verb, heading: [".PP", "Examples:", ".br"])
        }
        if path == ["martlet", "store"] { lines += EtcdVerbs.manual(Roff.escape) }
        if path == ["martlet", "unit"] { lines += FleetVerbs.manual(Roff.escape) }
        lines += common(command, sections)
        lines += Roff.references(seeAlso.map { ($0, 1) })
        return Page(name: "\(name).1", text: lines.joined(separator: "\n") + "\n")
    }

    private static func synopsis(_ command: JSON, _ path: [String]) -> [String] {
        let isNoun = !Roff.subcommands(of: command).isEmpty
        return Roff.synopsis(command, path, passing: isCommon).map {
            isNoun && $0 != ".br" ? "\($0) \\fInoun\\fR" : $0
        }
    }

    private static func common(_ command: JSON, _ sections: [(JSON, [String])]) -> [String] {
        let source = sections.first?.0 ?? command
        var lines = [".SH COMMON OPTIONS"]
        for argument in Roff.arguments(of: source) where isCommon(argument) {
            lines += Roff.entry(argument)
        }
        lines += [
            ".SH EXIT STATUS", ".TP", "0", "It is done, or all is well.", ".TP", "1",
            "It failed; standard error says why.", ".TP", "2", "It was asked wrongly.",
            ".SH ENVIRONMENT", ".TP", "\\fBMARTLET_CONFIG\\fR",
            "The config file, as with \\fB\\-\\-config\\fR.", ".TP", "\\fBMARTLET_HOST\\fR",
            "Where the cluster is, as with \\fB\\-\\-host\\fR.", ".TP",
            "\\fBMARTLET_CA\\fR, \\fBMARTLET_CERT\\fR, \\fBMARTLET_KEY\\fR",
            "Files for TLS, as with \\fB\\-\\-ca\\fR, \\fB\\-\\-cert\\fR and "
                + "\\fB\\-\\-key\\fR.", ".TP", "\\fBMARTLET_NAMESPACE\\fR",
            "Whose units are meant, as with \\fB\\-\\-namespace\\fR.", ".TP", "\\fBNO_COLOR\\fR",
            "When it is set, nothing is coloured.",
        ]
        return lines
    }

    // MARK: Options

    private static let commonNames = [
        "host", "ca", "cert", "key", "timeout", "namespace", "json", "help", "version",
    ]

    private static func isCommon(_ argument: JSON) -> Bool {
        Roff.names(argument).contains { commonNames.contains($0.name) }
    }

    private static func options(_ command: JSON, _ heading: String?) -> [String] {
        let own = Roff.arguments(of: command).filter { !isCommon($0) }
        guard !own.isEmpty else { return [] }
        return (heading.map { [$0] } ?? []) + own.flatMap(Roff.entry)
    }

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
