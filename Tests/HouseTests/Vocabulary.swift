/// Identifiers use the field's terms, and none of the words of a dialect that the code once had.
enum VocabularyRule {
    /// Each word with what to write instead. A word is also found with any ending.
    static let words = [
        ("patien", "timeout, deadline or policy"), ("impatien", "timeout, deadline or policy"),
        ("wish", "desired state or spec"), ("seat", "assignment, slot or suffrage"),
        ("desk", "server"), ("book", "state or table"), ("notebook", "state or table"),
    ]

    /// Names that proto/ or a flag has released, each with the files that may use it; none for all.
    static let released: [String: [String]] = [
        "patienceMs": [], "routeWishes": ["Flags.swift"], "noRouteWishes": ["Flags.swift"],
        "UnitWish": ["Wire.swift"], "noSeat": ["MessageConversion.swift"],
        "seat": ["MessageConversion.swift", "MemberReplacement.swift", "MembershipChanges.swift"],
    ]

    /// How a word can appear in camel case. Few files have any, and only those are split.
    private static let spellings = words.flatMap { word, _ in
        [word, word.prefix(1).uppercased() + word.dropFirst(), word.uppercased()]
    }

    static func violations(_ files: [SourceFile]) -> [String] {
        files.filter { $0.isSwift && !$0.text.hasPrefix("// Made by proto/generate") }
            .flatMap { file in
                let lines = spellings.flatMap { file.lines(of: file.code, with: $0) }
                let named = [(number: 1, text: file.name[...])] + lines
                return Set(named.flatMap { violations(in: $0, of: file) }).sorted()
            }
    }

    private static func violations(in line: (number: Int, text: Substring), of file: SourceFile)
        -> [String]
    {
        line.text.split { !$0.isLetter }.compactMap { name in
            if let files = released[String(name)], files.isEmpty || files.contains(file.name) {
                return nil
            }
            let parts = parts(of: name)
            return words.first { word, _ in parts.contains { $0.hasPrefix(word) } }.map {
                file.violation(line.number, "'\(name)' is not a standard term; use \($0.1)")
            }
        }
    }

    /// The words of a name in camel case, in lower case.
    private static func parts(of name: Substring) -> [String] {
        var (parts, wasUpper) = ([""], false)
        for letter in name {
            if letter.isUppercase, !wasUpper { parts.append("") }
            if letter.isLowercase, wasUpper, parts[parts.count - 1].count > 1 {
                // The last capital of "HTTPServer" begins the next word.
                parts.append(String(parts[parts.count - 1].removeLast()))
            }
            parts[parts.count - 1] += letter.lowercased()
            wasUpper = letter.isUppercase
        }
        return parts
    }
}
