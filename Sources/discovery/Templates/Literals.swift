/// Go's number literals and escape sequences.
enum Literals {
    /// An integer or a floating-point number; nil if it is neither, or out of range.
    static func number(_ text: ArraySlice<UInt8>) -> Value? {
        var rest = ArraySlice(text.text.lowercased().utf8)
        let sign = rest.pop("-") ? "-" : rest.pop("+") ? "+" : ""
        guard !rest.text.contains("__"), rest.first != 0x5F, rest.last != 0x5F else { return nil }
        let digits = rest.filter { $0 != 0x5F }.text
        let radix = ["0x": 16, "0o": 8, "0b": 2][digits.prefix(2)]
        if digits.contains(where: { $0 == "." || $0 == (radix == 16 ? "p" : "e") }) {
            return Double(sign + digits).flatMap { $0.isFinite ? .float($0) : nil }
        }
        let integer =
            radix.map { Int64(sign + digits.dropFirst(2), radix: $0) }
            ?? Int64(sign + digits, radix: digits.hasPrefix("0") ? 8 : 10)
        return integer.map { .number($0) }
    }

    /// The control characters that have a letter, as in `\n`.
    static let controls: [(letter: Unicode.Scalar, byte: UInt8)] = [
        ("a", 7), ("b", 8), ("t", 9), ("n", 10), ("v", 11), ("f", 12), ("r", 13),
    ]

    /// Reads the sequence after a backslash; nil if it is invalid.
    static func escape(_ rest: inout ArraySlice<UInt8>, quote: Unicode.Scalar) -> [UInt8]? {
        if let control = controls.first(where: { rest.pop($0.letter) }) { return [control.byte] }
        if let same = [quote, "\\"].first(where: { rest.pop($0) }) { return Array(same.utf8) }
        if let count = rest.pop("u") ? 4 : rest.pop("U") ? 8 : nil {
            return code(&rest, count, radix: 16).flatMap { Unicode.Scalar($0) }.map {
                Array($0.utf8)
            }
        }
        let byte = rest.pop("x") ? code(&rest, 2, radix: 16) : code(&rest, 3, radix: 8)
        return byte.flatMap { UInt8(exactly: $0) }.map { [$0] }
    }

    private static func code(_ rest: inout ArraySlice<UInt8>, _ count: Int, radix: Int) -> UInt32? {
        guard rest.count >= count, rest.first! >= 0x30 else { return nil }
        defer { rest.removeFirst(count) }
        return UInt32(rest.prefix(count).text, radix: radix)
    }
}
