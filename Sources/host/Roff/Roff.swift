/// Manual pages, set from the table that the argument parser has of a program.
///
/// Picture a printer who is sent the very list that the house is run by: a setting that is on it stands in
/// the book, with the same words as in `--help`, and one that is not cannot.
///
/// - `Roff` sets parts of a table in the language of man(7); it is given the parser's own description.
/// - `Page` is a finished one, and goes into a folder.
/// - `Page.init(daemon:)` makes that of a daemon, with chapters for what no table holds.
///
/// Imports: `Base`. Never: the argument parser, what a setting means.
package import Base

package enum Roff {
    /// From `_dumpHelp()`.
    package static func table(_ dump: String) -> JSON {
        guard let json = try? JSON(parsing: Array(dump.utf8)), let root = json["command"] else {
            preconditionFailure("the parser's description of its own table cannot be read")
        }
        return root
    }

    package static func subcommands(of command: JSON) -> [JSON] {
        (command["subcommands"]?.items ?? []).filter { $0["commandName"]?.text != "help" }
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

    /// How a command is written, without what `passing` takes for granted.
    package static func synopsis(
        _ command: JSON, _ path: [String], passing: (JSON) -> Bool = { _ in false }
    ) -> [String] {
        var words = ["\\fB\(escape(path.joined(separator: " ")))\\fR"]
        let own = arguments(of: command).filter { !passing($0) }
        if own.contains(where: { kind($0) != "positional" }) {
            words.append("[\\fIoptions\\fR]")
        }
        for argument in own where kind(argument) == "positional" {
            let name = "\\fI\(escape(value(argument)))\\fR"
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
        if let fallback = argument["defaultValue"]?.text { text += " Else \(fallback)." }
        return [".TP", spelling, escape(text)]
    }

    // MARK: Text

    /// So that nothing in it is taken for a request of roff.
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
