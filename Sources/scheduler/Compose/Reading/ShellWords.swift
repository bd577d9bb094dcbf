/// Splits a command that is given as one string, as Compose does: with quotes, but without a shell.
struct ShellWords {
    private(set) var words: [String] = []
    /// The operator, such as `&` or `>`, at which the command ended early.
    private(set) var cutAt: Unicode.Scalar?

    /// Nil if a quote is not closed, or a backslash is last.
    init?(_ text: String) {
        var rest = text.unicodeScalars[...]
        var word: String?
        while cutAt == nil, let scalar = rest.popFirst() {
            switch scalar {
            case " ", "\t", "\n", "\r":
                if let whole = word.take() { words.append(whole) }
            case ";", "&", "|", "<", ">":
                // The number in `2>` belongs to the operator.
                if scalar == ">", word?.unicodeScalars.first?.isDigit == true { word = nil }
                cutAt = scalar
            default:
                guard let part = ShellWords.part(from: scalar, &rest) else { return nil }
                if word == nil { word = part } else { word?.append(part) }
            }
        }
        if let word { words.append(word) }
    }

    private static func part(from first: Unicode.Scalar, _ rest: inout ScalarSlice) -> String? {
        switch first {
        case "\\": return rest.popFirst().map { String($0) }
        case "'":
            let text = rest.take { $0 != "'" }
            return rest.skip("'") ? text : nil
        case "\"": return text(upTo: "\"", &rest)
        case "`": return text(upTo: "`", &rest).map { "`\($0)`" }
        case "$" where rest.skip("("): return text(upTo: ")", &rest).map { "$(\($0))" }
        default: return String(first)
        }
    }

    private static func text(upTo end: Unicode.Scalar, _ rest: inout ScalarSlice) -> String? {
        var text = ""
        while let scalar = rest.popFirst() {
            if scalar == end { return text }
            guard let meant = scalar == "\\" ? rest.popFirst() : scalar else { return nil }
            text.unicodeScalars.append(meant)
        }
        return nil
    }
}
