/// Scalars without quotes as Compose reads them: by YAML 1.2, so that `no` and `22:22` are text.
enum Scalars {
    /// Nil for null. A number is written as Compose would pass it on: `1.10` becomes `1.1`.
    static func text(ofPlain text: String) -> String? {
        switch text {
        case "", "~", "null", "Null", "NULL": return nil
        case "True", "TRUE", "False", "FALSE": return text.lowercased()
        default: break
        }
        guard let first = text.unicodeScalars.first, first.isDigit || first.isOne(of: "+-.") else {
            return text
        }
        let digits = text.unicodeScalars.filter { $0 != "_" }.string
        return integer(digits) ?? fraction(digits) ?? text
    }

    private static func integer(_ text: String) -> String? {
        let sign = text.hasPrefix("-") ? "-" : ""
        let digits = text.lowercased().dropFirst(text.hasPrefix("+") ? 1 : sign.count)
        let bases = [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8), ("", 10)]
        guard let (start, radix) = bases.first(where: { digits.hasPrefix($0.0) }) else {
            return nil
        }
        let rest = digits.dropFirst(start.count)
        guard rest.first?.isHexDigit == true, let number = UInt64(rest, radix: radix) else {
            return nil
        }
        return (number == 0 ? "" : sign) + String(number)
    }

    /// Go's shortest form, which has an exponent from a million on.
    private static func fraction(_ text: String) -> String? {
        guard text.unicodeScalars.allSatisfy({ $0.isDigit || $0.isOne(of: "+-.eE") }),
            let number = Double(text), number.isFinite
        else { return nil }
        let written = number.magnitude.description
        let sign = number.sign == .minus ? "-" : ""
        guard number.magnitude >= 1e6, !written.contains("e") else {
            return sign + (written.hasSuffix(".0") ? String(written.dropLast(2)) : written)
        }
        let power = written.prefix { $0 != "." }.count - 1
        var digits = written.filter { $0 != "." }
        while digits.hasSuffix("0") { digits.removeLast() }
        let mantissa = digits.count > 1 ? "\(digits.prefix(1)).\(digits.dropFirst())" : digits
        return "\(sign)\(mantissa)e+\(power < 10 ? "0" : "")\(power)"
    }

    /// Milliseconds, rounded up, of a duration such as `1m30s`.
    static func milliseconds(_ text: String) -> Int? {
        if text == "0" { return 0 }
        let units: [String: Double] = [
            "ns": 1e-6, "us": 1e-3, "µs": 1e-3, "ms": 1, "s": 1e3, "m": 6e4, "h": 3.6e6,
            "d": 8.64e7, "w": 6.048e8,
        ]
        var (rest, total) = (text.unicodeScalars[...], 0.0)
        repeat {
            let number = rest.take { $0.isDigit || $0 == "." }
            let unit = rest.take { !$0.isDigit && $0 != "." }
            guard let count = Double(number), let factor = units[unit] else { return nil }
            total += count * factor
        } while !rest.isEmpty
        return total < 1e12 ? Int(total.rounded(.up)) : nil
    }

    /// A size such as `512m` or `1.5GB`, in powers of 1024.
    static func bytes(_ text: String) -> Int? {
        var rest = text.lowercased().unicodeScalars[...]
        let number = rest.take { $0.isDigit || $0 == "." }
        rest = rest.drop { $0 == " " }
        let power = ["k", "m", "g", "t", "p"].firstIndex { $0 == rest.prefix(1).string }
        let ending = rest.dropFirst(power == nil ? 0 : 1).string
        guard let count = Double(number), ["", "b", "ib"].contains(ending) else { return nil }
        let size = count * Double(1 << (10 * ((power ?? -1) + 1)))
        return size < 1e18 ? Int(size) : nil
    }
}

// Compose reads code points. `String` compares whole characters, and so it would miss a separator
// that an accent follows.

typealias ScalarSlice = Substring.UnicodeScalarView

extension Unicode.Scalar {
    var isDigit: Bool { ("0"..."9").contains(self) }
    var isAlphanumeric: Bool { isDigit || ("a"..."z").contains(self) || ("A"..."Z").contains(self) }
    var isBlank: Bool { self == " " || self == "\t" }

    func isOne(of scalars: String) -> Bool { scalars.unicodeScalars.contains(self) }
}

extension Sequence<Unicode.Scalar> {
    var string: String { String(String.UnicodeScalarView(self)) }
}

extension Substring.UnicodeScalarView {
    /// Removes and returns the scalars at the start that match.
    mutating func take(while matches: (Unicode.Scalar) -> Bool) -> String {
        let start = prefix(while: matches)
        self = self[start.endIndex...]
        return start.string
    }

    /// Removes this scalar if it comes first.
    mutating func skip(_ scalar: Unicode.Scalar) -> Bool {
        guard first == scalar else { return false }
        self = dropFirst()
        return true
    }
}

extension String {
    func fields(_ separator: Unicode.Scalar, maxSplits: Int = .max) -> [String] {
        unicodeScalars.split(
            separator: separator, maxSplits: maxSplits, omittingEmptySubsequences: false
        ).map(\.string)
    }

    /// Nil unless it starts with `prefix`.
    func after(_ prefix: String) -> String? {
        utf8.starts(with: prefix.utf8)
            ? unicodeScalars.dropFirst(prefix.unicodeScalars.count).string : nil
    }

    var trimmed: String {
        var rest = unicodeScalars.drop(while: \.isBlank)
        while rest.last?.isBlank == true { rest = rest.dropLast() }
        return rest.string
    }

    /// Whether it is not empty, and has only letters, digits and these.
    func isWord(with others: String) -> Bool {
        !isEmpty && unicodeScalars.allSatisfy { $0.isAlphanumeric || $0.isOne(of: others) }
    }
}
