internal import ArgumentParser
internal import Base
internal import Roff

/// Accepts a value joined to a short option, as getopt does: `-n50`, `-fn50`.
enum ShortOptions {
    /// `arguments` with each joined value as an argument of its own. Nothing after `--` changes.
    static func separatingValues(
        in arguments: [String], of command: any ParsableCommand.Type
    ) -> [String] {
        let own = arguments.prefix { $0 != "--" }
        guard own.contains(where: isGroup) else { return arguments }
        let takesValue = letters(of: command)
        return own.flatMap { isGroup($0) ? separate($0, takesValue) : [$0] }
            + arguments[own.endIndex...]
    }

    private static func isGroup(_ argument: String) -> Bool {
        argument.count > 2 && argument.hasPrefix("-") && !argument.hasPrefix("--")
    }

    /// Leaves alone what the parser already accepts: `-n=50`, and `-nf 50` for `-n 50 -f`.
    private static func separate(_ group: String, _ takesValue: [Character: Bool]) -> [String] {
        let rest = group.dropFirst().drop { takesValue[$0] == false }
        guard let letter = rest.first, takesValue[letter] == true else { return [group] }
        let value = rest.dropFirst()
        guard value.first != "=", !value.allSatisfy({ takesValue[$0] != nil }) else {
            return [group]
        }
        return [String(group[..<value.startIndex]), String(value)]
    }

    /// The command's short options, and whether each takes a value.
    private static func letters(of command: any ParsableCommand.Type) -> [Character: Bool] {
        var letters: [Character: Bool] = [:]
        for argument in Roff.table(command._dumpHelp())["arguments"]?.items ?? [] {
            for (kind, name) in Roff.names(argument) where kind == "short" {
                letters[Character(name)] = Roff.kind(argument) == "option"
            }
        }
        return letters
    }
}
