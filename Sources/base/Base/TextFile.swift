/// Decodes the text files that users write, as editors on any system save them.
///
/// Every reader of such a file calls this first, and then sees only UTF-8 with line feeds.
package enum TextFile {
    /// Why a file is not text. The caller adds the file's name.
    package enum Fault: Error, Equatable, Sendable, CustomStringConvertible {
        case notUTF8(line: Int, byte: UInt8)
        case nulByte(line: Int)
        case invalidUTF16
        case utf32

        package var description: String {
            switch self {
            case .notUTF8(let line, let byte):
                "line \(line) is not valid UTF-8 (byte 0x\(String(byte, radix: 16))); "
                    + "save the file as UTF-8"
            case .nulByte(let line):
                "line \(line) has a NUL byte: the file is binary, or UTF-16 without a byte order "
                    + "mark; save it as UTF-8"
            case .invalidUTF16: "the file is not valid UTF-16; save it as UTF-8"
            case .utf32: "the file is UTF-32; save it as UTF-8"
            }
        }
    }

    /// The file's text as valid UTF-8, without a byte order mark and with LF line ends.
    package static func decode(_ bytes: [UInt8]) throws(Fault) -> [UInt8] {
        let text = normalizingLineEnds(try removingByteOrderMark(bytes))
        try validate(text)
        return text
    }

    package static func string(_ bytes: [UInt8]) throws(Fault) -> String {
        String(decoding: try decode(bytes), as: UTF8.self)
    }

    /// Removes a byte order mark, and converts the UTF-16 that it announces to UTF-8. All other
    /// bytes stay, for formats that have their own rules for line ends or allow any byte.
    package static func removingByteOrderMark(_ bytes: [UInt8]) throws(Fault) -> [UInt8] {
        if bytes.starts(with: [0xEF, 0xBB, 0xBF]) { return Array(bytes.dropFirst(3)) }
        if bytes.starts(with: [0xFF, 0xFE, 0, 0]) || bytes.starts(with: [0, 0, 0xFE, 0xFF]) {
            throw .utf32
        }
        if bytes.starts(with: [0xFF, 0xFE]) { return try fromUTF16(bytes, highByte: 1) }
        if bytes.starts(with: [0xFE, 0xFF]) { return try fromUTF16(bytes, highByte: 0) }
        return bytes
    }

    /// Whether a stream that starts with these bytes must be converted as a whole before its lines
    /// can be found.
    package static func isUTF16(_ start: some Sequence<UInt8>) -> Bool {
        let mark = Array(start.prefix(2))
        return mark == [0xFF, 0xFE] || mark == [0xFE, 0xFF]
    }

    /// Replaces each CR LF, and each CR on its own, by LF.
    package static func normalizingLineEnds(_ bytes: [UInt8]) -> [UInt8] {
        guard bytes.contains(carriageReturn) else { return bytes }
        var text: [UInt8] = []
        text.reserveCapacity(bytes.count)
        var previous: UInt8 = 0
        for byte in bytes {
            if byte == carriageReturn {
                text.append(lineFeed)
            } else if byte != lineFeed || previous != carriageReturn {
                text.append(byte)
            }
            previous = byte
        }
        return text
    }

    private static let lineFeed = UInt8(ascii: "\n")
    private static let carriageReturn = UInt8(ascii: "\r")

    private static func validate(_ text: [UInt8]) throws(Fault) {
        var (line, offset) = (1, 0)
        var (bytes, parser) = (text.makeIterator(), UTF8.ForwardParser())
        while true {
            switch parser.parseScalar(from: &bytes) {
            case .emptyInput: return
            case .error: throw .notUTF8(line: line, byte: text[offset])
            case .valid(let scalar):
                if text[offset] == 0 { throw .nulByte(line: line) }
                if text[offset] == lineFeed { line += 1 }
                offset += scalar.count
            }
        }
    }

    private static func fromUTF16(_ bytes: [UInt8], highByte: Int) throws(Fault) -> [UInt8] {
        guard bytes.count.isMultiple(of: 2) else { throw .invalidUTF16 }
        let units = stride(from: 2, to: bytes.count, by: 2).map {
            UInt16(bytes[$0 + highByte]) << 8 | UInt16(bytes[$0 + 1 - highByte])
        }
        guard let text = String(validating: units, as: UTF16.self) else { throw .invalidUTF16 }
        return Array(text.utf8)
    }
}
