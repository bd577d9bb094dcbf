/// The decimal digits of a finite number's magnitude: 0.DIGITS times ten to the power of `point`.
struct DecimalDigits {
    /// Values from 0 to 9, without leading or trailing zeros; empty for zero.
    private(set) var digits: [UInt8]
    private(set) var point: Int

    /// The fewest digits that identify the number.
    init(shortest number: Double) {
        let parts = number.magnitude.description.split(separator: "e")
        let whole = parts[0].prefix { $0 != "." }
        digits = parts[0].utf8.filter(\.isDigit).map { $0 - 0x30 }
        point = whole.count + (parts.count > 1 ? Int(parts[1])! : 0)
        trim()
    }

    /// All digits, so that rounding sees the binary value and not an approximation.
    init(exact number: Double) {
        let (mantissa, exponent) = number.binaryParts
        var reversed = String(mantissa).utf8.reversed().map { $0 - 0x30 }
        // Dividing by two is multiplying by five and moving the point.
        for done in stride(from: 0, to: abs(exponent), by: 20) {
            let factor = (0..<min(20, abs(exponent) - done)).reduce(UInt64(1)) { product, _ in
                product * (exponent < 0 ? 5 : 2)
            }
            DecimalDigits.multiply(&reversed, by: factor)
        }
        digits = reversed.reversed()
        point = digits.count + min(0, exponent)
        trim()
    }

    private static func multiply(_ reversed: inout [UInt8], by factor: UInt64) {
        var (carry, place) = (UInt64(0), 0)
        while place < reversed.count || carry > 0 {
            if place == reversed.count { reversed.append(0) }
            carry += UInt64(reversed[place]) * factor
            reversed[place] = UInt8(carry % 10)
            carry /= 10
            place += 1
        }
    }

    private mutating func trim() {
        let leading = digits.prefix { $0 == 0 }.count
        digits.removeFirst(leading)
        while digits.last == 0 { digits.removeLast() }
        point = digits.isEmpty ? 1 : point - leading
    }

    /// Keeps `count` digits. A tie goes to the even digit.
    mutating func round(to count: Int) {
        guard count < digits.count else { return }
        let isTie = count >= 0 && digits[count] == 5 && count == digits.count - 1
        let roundsUp = isTie ? self[count - 1] % 2 == 1 : self[count] >= 5
        digits = Array(digits.prefix(max(0, count)))
        if roundsUp {
            while digits.last == 9 { digits.removeLast() }
            if digits.isEmpty { point += 1 }
            digits.append((digits.popLast() ?? 0) + 1)
        }
        trim()
    }

    private subscript(place: Int) -> UInt8 { digits.indices.contains(place) ? digits[place] : 0 }

    private func text(_ places: Range<Int>) -> String { places.map { self[$0] + 0x30 }.text }

    /// As in "123.45".
    func fixed(decimals: Int, keepsPoint: Bool) -> String {
        (point > 0 ? text(0..<point) : "0") + (decimals > 0 || keepsPoint ? "." : "")
            + text(point..<point + decimals)
    }

    /// As in "1.2345e+02".
    func scientific(decimals: Int, keepsPoint: Bool) -> String {
        text(0..<1) + (decimals > 0 || keepsPoint ? "." : "") + text(1..<1 + decimals)
            + (point < 1 ? "e-" : "e+") + String(abs(point - 1), width: 2)
    }
}

extension Double {
    /// The magnitude is the mantissa times two to the power of the exponent.
    var binaryParts: (mantissa: UInt64, exponent: Int) {
        let implicitBit: UInt64 = exponentBitPattern == 0 ? 0 : 1 << 52
        return (significandBitPattern | implicitBit, max(1, Int(exponentBitPattern)) - 1_075)
    }
}
