internal import Base

/// Booleans, numbers, dates and times.
enum Scalars {
    /// Nil if `word` is none of them.
    static func value(_ word: ArraySlice<UInt8>) -> TOML.Value? {
        let text = String(decoding: word, as: UTF8.self)
        switch text {
        case "true", "false": return .bool(text == "true")
        case "inf", "+inf", "-inf", "nan", "+nan", "-nan": return Double(text).map { .float($0) }
        default: return isDateTime(word) ? .dateTime(text) : number(word)
        }
    }

    private static func number(_ word: ArraySlice<UInt8>) -> TOML.Value? {
        let plain = String(decoding: word.filter { $0 != 0x5F }, as: UTF8.self)
        var rest = word
        for (prefix, radix) in [("0x", 16), ("0o", 8), ("0b", 2)]
        where word.starts(with: prefix.utf8) {
            rest.removeFirst(2)
            guard skipDigits(&rest, { Hex.value($0) != nil }), rest.isEmpty else { return nil }
            return Int64(plain.dropFirst(2), radix: radix).map { .integer($0) }
        }
        _ = skip(&rest, oneOf: "+-")
        guard skip(&rest, oneOf: "0") || skipDigits(&rest) else { return nil }
        guard !rest.isEmpty else { return Int64(plain).map { .integer($0) } }
        if skip(&rest, oneOf: "."), !skipDigits(&rest) { return nil }
        if skip(&rest, oneOf: "eE") {
            _ = skip(&rest, oneOf: "+-")
            guard skipDigits(&rest) else { return nil }
        }
        return rest.isEmpty ? Double(plain).map { .float($0) } : nil
    }

    private static func skip(_ rest: inout ArraySlice<UInt8>, oneOf characters: String) -> Bool {
        guard let first = rest.first, characters.utf8.contains(first) else { return false }
        rest.removeFirst()
        return true
    }

    /// Digits with single underscores between them.
    private static func skipDigits(
        _ rest: inout ArraySlice<UInt8>, _ isDigit: (UInt8) -> Bool = \.isDigit
    ) -> Bool {
        repeat {
            guard let first = rest.first, isDigit(first) else { return false }
            rest = rest.drop(while: isDigit)
        } while skip(&rest, oneOf: "_")
        return true
    }

    // MARK: RFC 3339

    private static func isDateTime(_ word: ArraySlice<UInt8>) -> Bool {
        var rest = word
        guard word.dropFirst(2).first != UInt8(ascii: ":") else {
            return skipTime(&rest) && rest.isEmpty
        }
        guard skipDate(&rest) else { return false }
        guard !rest.isEmpty else { return true }
        guard skip(&rest, oneOf: "Tt "), skipTime(&rest) else { return false }
        if !skip(&rest, oneOf: "Zz"), skip(&rest, oneOf: "+-") {
            guard field(&rest, 0...23) != nil, field(&rest, 0...59, after: ":") != nil else {
                return false
            }
        }
        return rest.isEmpty
    }

    private static func skipDate(_ rest: inout ArraySlice<UInt8>) -> Bool {
        guard let century = field(&rest, 0...99), let year = field(&rest, 0...99),
            let month = field(&rest, 1...12, after: "-")
        else { return false }
        let february = (year == 0 ? century : year).isMultiple(of: 4) ? 29 : 28
        let days = month == 2 ? february : [4, 6, 9, 11].contains(month) ? 30 : 31
        return field(&rest, 1...days, after: "-") != nil
    }

    private static func skipTime(_ rest: inout ArraySlice<UInt8>) -> Bool {
        guard field(&rest, 0...23) != nil, field(&rest, 0...59, after: ":") != nil,
            field(&rest, 0...60, after: ":") != nil
        else { return false }
        guard skip(&rest, oneOf: ".") else { return true }
        defer { rest = rest.drop(while: \.isDigit) }
        return rest.first?.isDigit == true
    }

    /// Two digits.
    private static func field(
        _ rest: inout ArraySlice<UInt8>, _ range: ClosedRange<Int>, after separator: String? = nil
    ) -> Int? {
        guard separator.map({ skip(&rest, oneOf: $0) }) ?? true,
            rest.prefix(2).count(where: \.isDigit) == 2
        else { return nil }
        let number = Int(rest.removeFirst() - 0x30) * 10 + Int(rest.removeFirst() - 0x30)
        return range.contains(number) ? number : nil
    }
}
