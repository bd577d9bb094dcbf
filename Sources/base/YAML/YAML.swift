/// Parses YAML into trees whose values carry line numbers, and writes such trees.
///
/// Entry points: `YAML.documents` and `YAML.file`. The parser is libyaml, which is small,
/// mature, widely used as the reference, and packaged by Debian. It yields events; the tree is
/// built here, so that line numbers, limits and duplicate keys are under our control.
///
/// Invariants:
/// - No input can crash the program or exhaust memory: size, depth and alias expansion are bounded.
/// - A duplicate key in a map is reported, whereas most parsers silently use the last one.
/// - Output parses back to the same values: a string that looks like a number is quoted.
///
/// Imports: `CYAML`. Never: files, the meaning of a key.

/// A value and its line number.
package struct YAML: Equatable, Sendable {
    package indirect enum Content: Equatable, Sendable {
        /// Without quotes it may be a number, a truth or nothing; see `Plain`.
        case scalar(String, isPlain: Bool)
        case list([YAML])
        case map([Entry])
    }

    package struct Entry: Equatable, Sendable {
        package var key: String
        package var line: Int
        package var value: YAML

        package init(_ key: String, line: Int = 0, _ value: YAML) {
            self.key = key
            self.line = line
            self.value = value
        }
    }

    package struct Fault: Error, Equatable, Sendable, CustomStringConvertible {
        package enum Kind: Sendable { case unknownAlias, unknownTag, other }

        package var line: Int
        package var message: String
        package var kind = Kind.other

        package var description: String { "line \(line): \(message)" }
    }

    package var content: Content
    /// From 1 on; 0 for what was not read.
    package var line: Int
    /// The scalar has the tag `!!binary`: its text is base64.
    package var isBinary = false
    /// A local tag that the reader of the file has asked for, such as `!reset`.
    package var tag: String?

    package init(_ content: Content, line: Int = 0) {
        self.content = content
        self.line = line
    }

    package static func text(_ text: String) -> YAML { YAML(.scalar(text, isPlain: false)) }
    /// A number or a truth.
    package static func word(_ word: String) -> YAML { YAML(.scalar(word, isPlain: true)) }
    package static func list(_ items: [YAML]) -> YAML { YAML(.list(items)) }
    package static func map(_ entries: [Entry]) -> YAML { YAML(.map(entries)) }

    /// Nil unless it is a list.
    package var items: [YAML]? { if case .list(let items) = content { items } else { nil } }
    /// Nil unless it is a map.
    package var entries: [Entry]? { if case .map(let entries) = content { entries } else { nil } }

    package subscript(key: String) -> YAML? {
        guard case .map(let entries) = content else { return nil }
        return entries.first { $0.key == key }?.value
    }

    /// What a value without quotes is; by the rules of YAML 1.1, as Kubernetes' own tools have them.
    package enum Plain: Equatable, Sendable {
        case nothing
        case truth(Bool)
        case integer(Int)
        /// Any other number, as it was written.
        case number
        case text
    }

    /// Nil for lists and maps.
    package var plain: Plain? {
        guard case .scalar(let text, let isPlain) = content else { return nil }
        return isPlain ? Plain(text) : .text
    }

    package var isNothing: Bool { plain == .nothing }
}

extension YAML.Plain {
    package init(_ text: String) {
        switch text {
        case "", "~", "null", "Null", "NULL": self = .nothing
        case "true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON": self = .truth(true)
        case "false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF": self = .truth(false)
        default: self = YAML.Plain.number(text) ?? .text
        }
    }

    private static func number(_ text: String) -> YAML.Plain? {
        let sign = text.hasPrefix("-") ? "-" : ""
        let digits = text.drop { $0 == "-" || $0 == "+" }
        guard text.utf8.count - digits.utf8.count <= 1 else { return nil }
        // An octal number begins with a zero: modes of files are written so.
        for (start, radix) in [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8), ("", 10)]
        where digits.hasPrefix(start) && digits.utf8.count > start.utf8.count {
            let rest = digits.dropFirst(start.count)
            guard rest.first != "+", rest.first != "-" else { return nil }
            if let number = Int(sign + rest, radix: radix) { return .integer(number) }
        }
        if digits == "0" { return .integer(0) }
        if [".inf", ".Inf", ".INF", ".nan", ".NaN", ".NAN"].contains(digits) { return .number }
        return isDecimal(digits.utf8) ? .number : nil
    }

    /// "1.5", ".5", "1e3"
    private static func isDecimal(_ text: Substring.UTF8View) -> Bool {
        let halves = text.split(omittingEmptySubsequences: false) { $0 == 0x65 || $0 == 0x45 }
        guard let mantissa = halves.first, halves.count <= 2 else { return false }
        let isDigit = { (byte: UInt8) in (0x30...0x39).contains(byte) }
        let points = mantissa.count { $0 == UInt8(ascii: ".") }
        let digits = mantissa.count(where: isDigit)
        guard digits > 0, points <= 1, digits + points == mantissa.count else { return false }
        guard halves.count == 2 else { return true }
        let power =
            halves[1].first.map { "+-".utf8.contains($0) } == true
            ? halves[1].dropFirst() : halves[1]
        return !power.isEmpty && power.allSatisfy(isDigit)
    }
}
