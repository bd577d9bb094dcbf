internal import ArgumentParser
internal import Base
internal import CommandBase
internal import ComposeCommands
internal import Roff

/// A command line that ends at the cursor, read against the command table.
struct PartialLine {
    private(set) var command: any ParsableCommand.Type = Martlet.self
    /// The names of the commands after `martlet`, without aliases.
    private(set) var path: [String] = []
    /// The word at the cursor, which may be empty.
    let current: String
    /// The options that have a value, by their long names.
    private(set) var values: [(name: String, value: String)] = []
    /// The option whose value `current` is.
    private(set) var openOption: JSON?
    /// The command's arguments, as `Roff` reads them.
    private(set) var arguments: [JSON] = []
    /// The line begins with `martlet help`.
    let isHelp: Bool
    private var positionals = 0
    /// A word is no command, or the rest belongs to another program.
    private(set) var isLost = false

    /// `home` replaces the `~` of a path.
    init(_ line: String, home: String?) {
        var words = Self.words(line)
        current = words.removeLast()
        isHelp = words.dropFirst().first == "help"
        let typed = words.dropFirst(isHelp ? 2 : 1).map { word in
            word.hasPrefix("~/") ? (home ?? "~") + word.dropFirst() : word
        }
        arguments = Self.arguments(of: command, at: path)
        for word in FamiliarCommands.replacingSynonym(in: typed) where !isLost { take(word) }
    }

    /// The argument that `current` is, if it is no option and no value of one.
    var positional: JSON? {
        let all = arguments.filter { Roff.kind($0) == "positional" }
        if positionals < all.count { return all[positionals] }
        return all.last.flatMap { $0["isRepeating"] == .bool(true) ? $0 : nil }
    }

    func option(_ spelling: String) -> JSON? {
        let find = { (name: String) in arguments.first { $0.spellings.contains(name) } }
        // `ComposeArguments` reads -f as --file wherever it has no other meaning.
        return find(spelling)
            ?? (spelling == "-f" && path.first == "compose" ? find("--file") : nil)
    }

    private mutating func take(_ word: String) {
        if let option = openOption.take() {
            values.append((option.label, word))
        } else if word == "--" {
            isLost = true
        } else if word.hasPrefix("-") {
            takeOption(word)
        } else if command.configuration.subcommands.isEmpty {
            positionals += 1
        } else if let next = CommandLookup.subcommand(word, of: command) {
            (command, path) = (next, path + [next._commandName])
            arguments = Self.arguments(of: command, at: path)
        } else {
            isLost = true
        }
    }

    private mutating func takeOption(_ word: String) {
        let name = String(word.prefix { $0 != "=" })
        guard let option = option(name), Roff.kind(option) == "option" else { return }
        if name == word {
            openOption = option
        } else {
            values.append((option.label, String(word.dropFirst(name.count + 1))))
        }
    }

    /// Describing a noun would describe all of its verbs, which takes long.
    static func arguments(of command: any ParsableCommand.Type, at path: [String]) -> [JSON] {
        let own: [any ParsableArguments.Type] =
            command.configuration.subcommands.isEmpty
            ? [command]
            : path == ["compose"]
                ? [ComposeOptions.self, GlobalOptions.self] : [GlobalOptions.self]
        return own.flatMap { Roff.table($0._dumpHelp())["arguments"]?.items ?? [] }
    }

    /// Splits at blanks, and removes quotes. Nothing is expanded. The last word may be empty.
    private static func words(_ line: String) -> [String] {
        var (words, word) = ([String](), String?.none)
        var (quote, isEscaped) = (Character?.none, false)
        for letter in line {
            if isEscaped {
                (word, isEscaped) = ((word ?? "") + String(letter), false)
            } else if letter == "\\", quote != "'" {
                isEscaped = true
            } else if letter == quote || quote == nil && "'\"".contains(letter) {
                (word, quote) = (word ?? "", quote == nil ? letter : nil)
            } else if quote == nil, letter.isWhitespace {
                if let done = word.take() { words.append(done) }
            } else {
                word = (word ?? "") + String(letter)
            }
        }
        return words + [word ?? ""]
    }
}

/// An argument in ArgumentParser's description of a command.
extension JSON {
    var spellings: [String] { Roff.names(self).map { ($0.kind == "long" ? "--" : "-") + $0.name } }

    /// Such as "--machine" or "<name>".
    var label: String {
        spellings.first { $0.hasPrefix("--") } ?? spellings.first ?? "<\(Roff.value(self))>"
    }
}
