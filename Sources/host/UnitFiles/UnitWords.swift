internal import Base

/// The words of a setting, as systemd reads them; systemd.syntax(7), "Quoting".
package struct UnitWords: Sendable {
    package struct Word: Sendable {
        /// As the file has it, with quotes and escapes.
        package var spelling = ""
        /// Nil if the escapes give bytes that are not UTF-8.
        package var text: String?
        /// The first escape that means nothing. It stays in `text` as it is, as in systemd.
        package var unknownEscape: String?
    }

    package private(set) var all: [Word] = []
    /// The last word opens a quote and does not close it.
    package private(set) var hasOpenQuote = false

    private static let backslash = UInt8(ascii: "\\")
    private static let escapes = Dictionary(
        uniqueKeysWithValues: zip("abfnrtvs\\\"'".utf8, "\u{7}\u{8}\u{C}\n\r\t\u{B} \\\"'".utf8))

    /// Without `unescapes`, a backslash is an ordinary character.
    package init(_ value: String, unescapes: Bool = true) {
        var rest = Array(value.utf8)[...].drop(while: UnitWords.isBlank)
        while !rest.isEmpty {
            let word = readWord(&rest, unescapes: unescapes)
            all.append(word)
            rest = rest.drop(while: UnitWords.isBlank)
        }
    }

    /// Nil if a quote is not closed, or an escape is not valid.
    package var texts: [String]? {
        let texts = all.compactMap { $0.unknownEscape == nil ? $0.text : nil }
        return texts.count == all.count && !hasOpenQuote ? texts : nil
    }

    /// One word. systemd still expands `%` and `$` in it.
    package static func quote(_ text: String) -> String {
        let escaped = text.unicodeScalars.map { scalar -> String in
            switch scalar {
            case "\"", "\\": "\\\(scalar)"
            case "\0"..<" ": "\\x" + Hex.id(UInt64(scalar.value)).suffix(2)
            default: String(scalar)
            }
        }
        return "\"\(escaped.joined())\""
    }

    private static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 }

    private mutating func readWord(_ rest: inout ArraySlice<UInt8>, unescapes: Bool) -> Word {
        let start = rest
        var (word, bytes) = (Word(), [UInt8]())
        var quote: UInt8?
        while let byte = rest.first, quote != nil || !UnitWords.isBlank(byte) {
            rest.removeFirst()
            if byte == UnitWords.backslash, unescapes {
                bytes += UnitWords.unescape(&rest) ?? UnitWords.keepEscape(&rest, in: &word)
            } else if byte == quote {
                quote = nil
            } else if quote == nil, "\"'".utf8.contains(byte) {
                quote = byte
            } else {
                bytes.append(byte)
            }
        }
        hasOpenQuote = quote != nil
        word.spelling = String(decoding: start.dropLast(rest.count), as: UTF8.self)
        word.text = String(validating: bytes, as: UTF8.self)
        // A command line has this one more escape, for a word that would otherwise end the command.
        return unescapes && word.spelling == "\\;" ? Word(spelling: word.spelling, text: ";") : word
    }

    /// `rest` begins after the backslash.
    private static func keepEscape(_ rest: inout ArraySlice<UInt8>, in word: inout Word) -> [UInt8]
    {
        let shown = String(decoding: rest.prefix(4), as: UTF8.self).unicodeScalars.prefix(1)
        word.unknownEscape = word.unknownEscape ?? "\\" + String(Substring(shown))
        return [backslash] + (rest.popFirst().map { [$0] } ?? [])
    }

    /// `rest` begins after the backslash, and stays as it is if the escape means nothing.
    private static func unescape(_ rest: inout ArraySlice<UInt8>) -> [UInt8]? {
        guard let letter = rest.first else { return nil }
        if let byte = escapes[letter] {
            rest.removeFirst()
            return [byte]
        }
        let hexDigits: Int? = [UInt8(ascii: "x"): 2, UInt8(ascii: "u"): 4, UInt8(ascii: "U"): 8][
            letter]
        let digits = hexDigits.map { rest.dropFirst().prefix($0) } ?? rest.prefix(3)
        guard digits.count == hexDigits ?? 3, !digits.contains(UInt8(ascii: "+")),
            let code = UInt32(
                String(decoding: digits, as: UTF8.self), radix: hexDigits == nil ? 8 : 16), code > 0
        else { return nil }
        let bytes: [UInt8]? =
            digits.count < 4
            ? UInt8(exactly: code).map { [$0] }
            : Unicode.Scalar(code).map { Array(String($0).utf8) }
        if bytes != nil { rest = rest[digits.endIndex...] }
        return bytes
    }
}
