/// Escapes strings as Go does for source code, HTML, JavaScript and URLs.
enum Quoting {
    /// Letters, marks, numbers, punctuation, symbols and the ASCII space.
    static func isPrintable(_ scalar: Unicode.Scalar) -> Bool {
        guard !scalar.isASCII else { return scalar.value >= 0x20 && scalar.value < 0x7F }
        switch scalar.properties.generalCategory {
        case .control, .format, .surrogate, .privateUse, .unassigned, .spaceSeparator,
            .lineSeparator, .paragraphSeparator:
            return false
        default: return true
        }
    }

    /// A Go string or character literal.
    static func literal(_ text: [UInt8], quote: Unicode.Scalar, isASCIIOnly: Bool) -> [UInt8] {
        var quoted = Array(quote.utf8)
        for rune in Runes(text[...]) {
            if rune.scalar == quote || rune.scalar == "\\" { quoted.append(0x5C) }
            if let scalar = rune.scalar, isPrintable(scalar), scalar.isASCII || !isASCIIOnly {
                quoted += rune.bytes
            } else {
                quoted += escapeSequence(rune).utf8
            }
        }
        return quoted + quote.utf8
    }

    private static func escapeSequence(_ rune: Runes.Rune) -> String {
        let byte = rune.bytes.first!
        if let control = Literals.controls.first(where: { $0.byte == byte }) {
            return "\\\(control.letter)"
        }
        guard let value = rune.scalar?.value, value >= 0x80 else {
            return "\\x" + String(byte, width: 2, radix: 16)
        }
        return value < 0x10000
            ? "\\u" + String(value, width: 4, radix: 16)
            : "\\U" + String(value, width: 8, radix: 16)
    }

    static func fitsBackquotes(_ text: [UInt8]) -> Bool {
        Runes(text[...]).allSatisfy { rune in
            guard let scalar = rune.scalar else { return false }
            return scalar == "\t" || scalar >= " " && !["`", "\u{7F}", "\u{FEFF}"].contains(scalar)
        }
    }

    static func html(_ text: [UInt8]) -> [UInt8] {
        replacing(text) { scalar in
            switch scalar {
            case "\"": "&#34;"
            case "'": "&#39;"
            case "&": "&amp;"
            case "<": "&lt;"
            case ">": "&gt;"
            case "\0": "\u{FFFD}"
            default: nil
            }
        }
    }

    static func javaScript(_ text: [UInt8]) -> [UInt8] {
        replacing(text) { scalar in
            switch scalar {
            case "\\", "'", "\"": "\\\(scalar)"
            case "\u{7F}": nil
            case _ where isPrintable(scalar) && !"<>&=".unicodeScalars.contains(scalar): nil
            default: "\\u" + String(scalar.value, width: 4, radix: 16, uppercase: true)
            }
        }
    }

    static func urlQuery(_ text: [UInt8]) -> [UInt8] {
        text.flatMap { byte -> [UInt8] in
            let isLetter = (0x61...0x7A).contains(byte | 0x20)
            if isLetter || byte.isDigit || "-_.~".utf8.contains(byte) { return [byte] }
            let escaped = "%" + String(byte, width: 2, radix: 16, uppercase: true)
            return Array((byte == 0x20 ? "+" : escaped).utf8)
        }
    }

    private static func replacing(
        _ text: [UInt8], _ replacement: (Unicode.Scalar) -> String?
    ) -> [UInt8] {
        Runes(text[...]).flatMap { rune in
            rune.scalar.flatMap(replacement).map { ArraySlice($0.utf8) } ?? rune.bytes
        }
    }
}
