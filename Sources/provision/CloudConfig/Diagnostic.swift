internal import Base

/// An error, a warning or a note about one line of a cloud-config.
package struct Diagnostic: Hashable, Sendable, Error, CustomStringConvertible {
    package enum Kind: String, Sendable { case error, warning, note }

    /// From 1; 0 when it concerns the machine and no line.
    package var line: Int
    package var kind: Kind
    package var message: String
    /// A key was ignored that resembles a known one.
    package internal(set) var isMisspelledKey = false

    package init(_ kind: Kind, line: Int = 0, _ message: String) {
        self.line = line
        self.kind = kind
        self.message = Diagnostic.printable(message)
    }

    package var description: String {
        (line == 0 ? "" : "line \(line): ") + "\(kind.rawValue): \(message)"
    }

    /// `text` with control characters escaped, so that it is one harmless line on a terminal.
    package static func printable(_ text: String) -> String {
        text.unicodeScalars.map { isControl($0) ? $0.escaped(asASCII: true) : String($0) }.joined()
    }

    static func isControl(_ scalar: Unicode.Scalar) -> Bool {
        scalar.value < 0x20 || (0x7F..<0xA0).contains(scalar.value)
            || (0x2028...0x202E).contains(scalar.value)
    }
}

/// A value as a diagnostic shows it.
package func quoted(_ value: String) -> String {
    let text = value.contains("://") ? URLText.redacted(value) : value
    let shown = text.unicodeScalars.prefix(Limits.quotedValue)
    return "'\(Substring(shown))\(shown.endIndex < text.endIndex ? "…" : "")'"
}
