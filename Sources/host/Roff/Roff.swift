/// Generates man pages from ArgumentParser's description of a program, so that a page lists the
/// same options with the same text as `--help`. Hidden options and subcommands are left out.
///
/// - `Roff` reads that description (the JSON of `_dumpHelp()`) and formats its parts in man(7).
/// - `RoffPage` is a finished man page, and can write itself to a directory.
/// - `RoffPage.init(daemon:)` builds a daemon's page; each `ManPageSection` adds a section of free text.
///
/// Imports: `Base`, the C library. Never: ArgumentParser, or knowledge of what an option means.
package import Base

package enum Roff {
    /// The root command in the output of `_dumpHelp()`.
    package static func table(_ dump: String) -> JSON {
        guard let json = try? JSON(parsing: Array(dump.utf8)), let root = json["command"] else {
            preconditionFailure("ArgumentParser's help dump is not valid JSON")
        }
        return root
    }

    package static func subcommands(of command: JSON) -> [JSON] {
        (command["subcommands"]?.items ?? []).filter {
            $0["commandName"]?.text != "help" && $0["shouldDisplay"] != .bool(false)
        }
    }

    package static func head(
        _ name: String, section: Int, version: String, _ abstract: String
    ) -> [String] {
        let plain = abstract.hasSuffix(".") ? String(abstract.dropLast()) : abstract
        let words = plain.prefix(1).lowercased() + plain.dropFirst()
        return [
            ".TH \(name.uppercased()) \(section) \"\" \"martlet \(version)\" \"Martlet\"",
            ".SH NAME",
            "\(escape(name)) \\- \(escape(words))",
            ".SH SYNOPSIS",
        ]
    }

    // MARK: Options

    package static func arguments(of command: JSON) -> [JSON] {
        (command["arguments"]?.items ?? []).filter { $0["shouldDisplay"] != .bool(false) }
    }

    package static func kind(_ argument: JSON) -> String { argument["kind"]?.text ?? "" }
    package static func value(_ argument: JSON) -> String { argument["valueName"]?.text ?? "" }

    package static func names(_ argument: JSON) -> [(kind: String, name: String)] {
        (argument["names"]?.items ?? []).map { ($0["kind"]?.text ?? "", $0["name"]?.text ?? "") }
    }

    /// The synopsis of a command, without the arguments for which `passing` is true.
    package static func synopsis(
        _ command: JSON, _ path: [String], passing: (JSON) -> Bool = { _ in false }
    ) -> [String] {
        var words = ["\\fB\(escape(path.joined(separator: " ")))\\fR"]
        let own = arguments(of: command).filter { !passing($0) }
        if own.contains(where: { kind($0) != "positional" }) {
            words.append("[\\fIoptions\\fR]")
        }
        for argument in own where kind(argument) == "positional" {
            var name = "\\fI\(escape(value(argument)))\\fR"
            if argument["isRepeating"]?.isTrue == true { name += "..." }
            if argument["parsingStrategy"]?.text == "postTerminator" { name = "\\-\\- \(name)" }
            words.append(argument["isOptional"]?.isTrue == true ? "[\(name)]" : name)
        }
        return [".br", words.joined(separator: " ")]
    }

    package static func entry(_ argument: JSON) -> [String] {
        var spelling = names(argument).map { name in
            "\\fB\(escape((name.kind == "short" ? "-" : "--") + name.name))\\fR"
        }.joined(separator: ", ")
        if kind(argument) != "flag" {
            let value = "\\fI\(escape(value(argument)))\\fR"
            spelling += spelling.isEmpty ? value : " \(value)"
        }
        var text = argument["abstract"]?.text ?? ""
        let values = (argument["allValues"]?.items ?? []).compactMap(\.text)
        if !values.isEmpty { text += " Values: \(values.joined(separator: ", "))." }
        if let fallback = argument["defaultValue"]?.text { text += " Default: \(fallback)." }
        return [".TP", spelling, escape(text)]
    }

    /// A tagged paragraph: `term` in bold, with `text` indented below it.
    package static func tagged(_ term: String, _ text: String) -> [String] {
        [".TP", "\\fB\(escape(term))\\fR", escape(text)]
    }

    // MARK: Text

    /// Escapes `text` so that roff reads none of it as a request or an escape sequence.
    package static func escape(_ text: String) -> String {
        var escaped = ""
        for letter in text {
            switch letter {
            case "\\": escaped += "\\e"
            case "-": escaped += "\\-"
            case "…": escaped += "..."
            default: escaped.append(letter)
            }
        }
        if escaped.hasPrefix(".") || escaped.hasPrefix("'") { escaped = "\\&" + escaped }
        return escaped
    }

    package static func references(_ pages: [(name: String, section: Int)]) -> [String] {
        let words = pages.map { "\\fB\(escape($0.name))\\fR(\($0.section))" }
        return [".SH SEE ALSO", words.joined(separator: ", ")]
    }
}
