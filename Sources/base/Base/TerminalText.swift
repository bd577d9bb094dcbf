/// Makes text from users and other machines safe to print on a terminal or in a log.
package enum TerminalText {
    /// Replaces each byte of a control character, of a bidirectional override, and of invalid UTF-8
    /// by `\xNN`. With `keepingLayout`, line feeds and tabs stay.
    package static func escape(_ bytes: [UInt8], keepingLayout: Bool = false) -> String {
        var text: [UInt8] = []
        text.reserveCapacity(bytes.count)
        var offset = 0
        var (source, parser) = (bytes.makeIterator(), UTF8.ForwardParser())
        while true {
            let (length, isSafe): (Int, Bool)
            switch parser.parseScalar(from: &source) {
            case .emptyInput: return String(decoding: text, as: UTF8.self)
            case .error(let invalid): (length, isSafe) = (invalid, false)
            case .valid(let encoded):
                let scalar = UTF8.decode(encoded)
                length = encoded.count
                isSafe = !isControl(scalar) || (keepingLayout && (scalar == "\n" || scalar == "\t"))
            }
            for byte in bytes[offset..<offset + length] {
                if isSafe {
                    text.append(byte)
                } else {
                    text += ((byte < 16 ? "\\x0" : "\\x") + String(byte, radix: 16)).utf8
                }
            }
            offset += length
        }
    }

    package static func escape(_ text: String, keepingLayout: Bool = false) -> String {
        guard text.unicodeScalars.contains(where: isControl) else { return text }
        return escape(Array(text.utf8), keepingLayout: keepingLayout)
    }

    /// Whether a terminal would act on the character, or show nothing for it.
    package static func isControl(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0..<0x20, 0x7F...0x9F, 0x2028...0x202E, 0x2066...0x2069, 0xFEFF: true
        default: false
        }
    }
}
