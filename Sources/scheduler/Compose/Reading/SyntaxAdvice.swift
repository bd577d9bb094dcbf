/// Names the usual causes of invalid YAML in a file that was typed or pasted, which libyaml does
/// not.
enum SyntaxAdvice {
    /// An addition to the message about an error in `line`; empty if no cause is known.
    static func advice(for text: String, line: Int) -> String {
        let lines = text.fields("\n").prefix(line)
        let last = lines.last ?? ""
        if last.unicodeScalars.prefix(while: \.isBlank).contains("\t") {
            return "; indent with spaces, not with tabs"
        }
        if last.hasPrefix("```") { return "; remove the Markdown fence" }
        // The parser notices such a space only in a later line.
        guard let index = lines.lastIndex(where: { $0.unicodeScalars.contains("\u{A0}") }) else {
            return ""
        }
        return "; line \(index + 1) has a no-break space (U+00A0), which may be the cause"
    }
}
