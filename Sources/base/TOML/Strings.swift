internal import Base

/// The four kinds of strings.
extension Cursor {
    /// Nil if no string starts here.
    mutating func string(allowsMultiline: Bool) throws(TOML.Fault) -> String? {
        guard let quote = ["\"", "'"].first(where: { starts(with: $0) }) else { return nil }
        let unterminated = fault("the string has no closing quote")
        let isMultiline = allowsMultiline && pop(quote + quote + quote)
        _ = pop(isMultiline ? "\n" : quote)
        var text: [UInt8] = []
        while !closes(quote.utf8.first!, isMultiline, &text) {
            guard let byte = rest.first, byte != 0x0A || isMultiline else { throw unterminated }
            guard !byte.isControl || byte == 0x0A else {
                throw fault("a string contains a control character; write it as \\uXXXX")
            }
            pop()
            text += byte == 0x5C && quote == "\"" ? try escape(isMultiline) : [byte]
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// Up to two quotes before the closing three belong to a multi-line string.
    private mutating func closes(_ quote: UInt8, _ isMultiline: Bool, _ text: inout [UInt8]) -> Bool
    {
        let count = rest.prefix(isMultiline ? 5 : 1).prefix { $0 == quote }.count
        guard count >= (isMultiline ? 3 : 1) else { return false }
        for _ in 0..<count { pop() }
        text += repeatElement(quote, count: max(0, count - 3))
        return true
    }

    private static let escapes: [(String, UInt8)] = [
        ("b", 8), ("t", 9), ("n", 10), ("f", 12), ("r", 13), ("\"", 0x22), ("\\", 0x5C),
    ]

    /// After a backslash. At the end of a line, it removes the white space that follows.
    private mutating func escape(_ isMultiline: Bool) throws(TOML.Fault) -> [UInt8] {
        for (letter, byte) in Cursor.escapes where pop(letter) { return [byte] }
        if let count = pop("u") ? 4 : pop("U") ? 8 : nil {
            let digits = (0..<count).compactMap { _ in rest.first == 0x0A ? nil : pop() }
                .compactMap(Hex.value)
            guard digits.count == count,
                let scalar = Unicode.Scalar(digits.reduce(UInt32(0)) { $0 << 4 | UInt32($1) })
            else { throw fault("expected \(count) hexadecimal digits of a Unicode scalar value") }
            return Array(scalar.utf8)
        }
        skipBlanks()
        guard isMultiline, starts(with: "\n") else {
            throw fault(
                "invalid escape sequence; write '\\\\' for a backslash, or use 'single quotes'")
        }
        pop { $0 == 0x20 || $0 == 0x09 || $0 == 0x0A }
        return []
    }
}
