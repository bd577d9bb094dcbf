internal import Base
internal import Glibc

/// A man page: its file name, such as "martlet-store.1", and its roff source.
package struct RoffPage: Equatable, Sendable {
    package var name: String
    package var text: String

    package init(name: String, text: String) {
        self.name = name
        self.text = text
    }

    /// Writes the page to the directory `folder`. Returns an error message on failure.
    package func write(into folder: String) -> String? {
        let path = "\(folder)/\(name)"
        guard let file = unsafe fopen(path, "we") else { return RoffPage.reason(path) }
        let bytes = Array(text.utf8)
        let count = unsafe fwrite(bytes, 1, bytes.count, file)
        return unsafe fclose(file) == 0 && count == bytes.count ? nil : RoffPage.reason(path)
    }

    private static func reason(_ path: String) -> String {
        let text = unsafe String(cString: strerror(errno))
        return "cannot write '\(path)': \(text.prefix(1).lowercased() + text.dropFirst())"
    }
}

/// An extra section of a daemon's man page: paragraphs, tagged paragraphs, then an example.
package struct ManPageSection: Sendable {
    package var title: String
    package var prose: [String]
    package var terms: [(term: String, text: String)]
    package var example: String

    package init(
        _ title: String, _ prose: [String] = [], terms: [(term: String, text: String)] = [],
        example: String = ""
    ) {
        self.title = title
        self.prose = prose
        self.terms = terms
        self.example = example
    }

    fileprivate var lines: [String] {
        var lines = [".SH \(title.uppercased())"]
        for (index, paragraph) in prose.enumerated() {
            if index > 0 { lines.append(".PP") }
            lines.append(Roff.escape(paragraph))
        }
        for entry in terms { lines += Roff.tagged(entry.term, entry.text) }
        guard !example.isEmpty else { return lines }
        lines.append(".PP")
        return lines + RoffPage.verbatim(example.split(separator: "\n"))
    }
}

extension RoffPage {
    /// - Parameter dump: `_dumpHelp()` of the program. Each line of its discussion is a paragraph,
    ///   indented lines are examples, and a line that starts with 'Exit codes: ' becomes the section
    ///   EXIT STATUS.
    package init(
        daemon dump: String, version: String, _ chapters: [ManPageSection],
        seeAlso: [(name: String, section: Int)]
    ) {
        let table = Roff.table(dump)
        let name = table["commandName"]?.text ?? ""
        let others = Roff.subcommands(of: table)
        var lines = Roff.head(name, section: 8, version: version, table["abstract"]?.text ?? "")
        lines += Roff.synopsis(table, [name])
        for other in others {
            lines += Roff.synopsis(other, [name, other["commandName"]?.text ?? ""])
        }
        lines += [".SH DESCRIPTION"] + RoffPage.discussion(of: table)
        lines += [".SH OPTIONS"] + Roff.arguments(of: table).flatMap(Roff.entry)
        for other in others {
            let title = other["commandName"]?.text ?? ""
            lines += [
                ".SH \(title.uppercased())", Roff.escape(other["abstract"]?.text ?? ""), ".PP",
            ]
            lines += RoffPage.discussion(of: other) + Roff.arguments(of: other).flatMap(Roff.entry)
        }
        lines += chapters.flatMap(\.lines)
        let codes = RoffPage.paragraphs(of: table).first { $0.hasPrefix(RoffPage.codes) }
        if let codes {
            lines += [
                ".SH EXIT STATUS", Roff.escape(String(codes.dropFirst(RoffPage.codes.count))),
            ]
        }
        lines += Roff.references(seeAlso)
        self.init(name: "\(name).8", text: lines.joined(separator: "\n") + "\n")
    }

    private static let codes = "Exit codes: "

    private static func paragraphs(of command: JSON) -> [Substring] {
        (command["discussion"]?.text ?? "").split(separator: "\n")
    }

    private static func discussion(of command: JSON) -> [String] {
        var lines: [String] = []
        var rest = paragraphs(of: command).filter { !$0.hasPrefix(codes) }[...]
        while let first = rest.first {
            let example = rest.prefix { $0.hasPrefix("  ") }
            if !lines.isEmpty { lines.append(".PP") }
            lines += example.isEmpty ? [Roff.escape(String(first))] : verbatim(Array(example))
            rest = rest.dropFirst(max(1, example.count))
        }
        return lines
    }

    fileprivate static func verbatim(_ lines: [Substring]) -> [String] {
        [".nf"] + lines.map { Roff.escape(String($0)) } + [".fi"]
    }
}
