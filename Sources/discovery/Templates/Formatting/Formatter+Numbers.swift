/// The verbs of Go's `fmt` for integers and floats. Each returns nil for a verb of another type.
extension Formatter {
    private func sign(isNegative: Bool) -> String {
        isNegative ? "-" : plus && verb != "v" ? "+" : space ? " " : ""
    }

    func integer(_ number: Int64) -> [UInt8]? {
        let scalar = UInt32(exactly: number).flatMap { Unicode.Scalar($0) }
        let character = Array((scalar ?? "\u{FFFD}").utf8)
        switch verb {
        case "v", "d": return integer(number, radix: 10, prefix: "")
        case "b": return integer(number, radix: 2, prefix: sharp ? "0b" : "")
        case "o", "O": return integer(number, radix: 8, prefix: verb == "O" ? "0o" : "")
        case "x", "X": return integer(number, radix: 16, prefix: sharp ? "0\(verb)" : "")
        case "c": return padded(character)
        case "q": return padded(Quoting.literal(character, quote: "'", isASCIIOnly: plus))
        case "U":
            let code = UInt64(bitPattern: number)
            var text =
                "U+" + String(code, width: max(4, precision ?? 0), radix: 16, uppercase: true)
            if sharp, let scalar, Quoting.isPrintable(scalar) { text += " '\(scalar)'" }
            return padded(Array(text.utf8), allowsZeros: false)
        default: return nil
        }
    }

    private func integer(_ number: Int64, radix: Int, prefix: String) -> [UInt8] {
        guard precision != 0 || number != 0 else { return padded([], allowsZeros: false) }
        let sign = sign(isNegative: number < 0)
        let count = precision ?? (zero && !minus ? width - sign.count : 0)
        var digits = String(number.magnitude, width: count, radix: radix, uppercase: verb == "X")
        if sharp, radix == 8, !digits.hasPrefix("0") { digits = "0" + digits }
        return padded(Array((sign + prefix + digits).utf8), allowsZeros: false)
    }

    func float(_ number: Double) -> [UInt8]? {
        guard var digits = unsigned(number) else { return nil }
        if "EGX".unicodeScalars.contains(verb) { digits = digits.uppercased() }
        let sign = sign(isNegative: number.sign == .minus)
        let zeros = zero && !minus ? max(0, width - sign.count - digits.utf8.count) : 0
        return padded(Array((sign + String(repeating: "0", count: zeros) + digits).utf8))
    }

    private func unsigned(_ number: Double) -> String? {
        let decimals = precision ?? 6
        switch verb {
        case "v", "g", "G": return general(number)
        case "f", "F":
            var exact = DecimalDigits(exact: number)
            exact.round(to: exact.point + decimals)
            return exact.fixed(decimals: decimals, keepsPoint: sharp)
        case "e", "E":
            var exact = DecimalDigits(exact: number)
            exact.round(to: 1 + decimals)
            return exact.scientific(decimals: decimals, keepsPoint: sharp)
        case "b":
            let (mantissa, exponent) = number.binaryParts
            return "\(mantissa)p\(exponent < 0 ? "" : "+")\(exponent)"
        case "x", "X": return hexadecimal(number)
        default: return nil
        }
    }

    /// `%e` for large and small exponents, otherwise `%f`. Only `%#g` keeps trailing zeros.
    private func general(_ number: Double) -> String {
        var decimal = precision == nil ? DecimalDigits(shortest: number) : .init(exact: number)
        let significant = max(1, precision ?? 6)
        if precision != nil { decimal.round(to: significant) }
        let keepsZeros = sharp && verb != "v"
        let count = max(decimal.digits.count, keepsZeros ? significant : 1)
        let exponent = decimal.point - 1
        return exponent < -4 || exponent >= significant
            ? decimal.scientific(decimals: count - 1, keepsPoint: keepsZeros)
            : decimal.fixed(decimals: max(0, count - decimal.point), keepsPoint: keepsZeros)
    }

    /// As in "0x1.8p+01".
    private func hexadecimal(_ number: Double) -> String {
        var significand = number.isZero ? 0 : number.significand
        var exponent = number.isZero ? 0 : Int(number.exponent)
        if let precision, precision < 13 {
            let scale = Double(1 << (4 * precision))
            significand = (significand * scale).rounded(.toNearestOrEven) / scale
            if significand == 2 { (significand, exponent) = (1, exponent + 1) }
        }
        var fraction = String(significand.significandBitPattern, width: 13, radix: 16)
        while fraction.last == "0" { fraction.removeLast() }
        let count = precision ?? (sharp && verb == "x" ? 4 : 0)
        fraction += String(repeating: "0", count: max(0, count - fraction.count))
        return "0x\(Int(significand))\(fraction.isEmpty && !sharp ? "" : ".")\(fraction)"
            + (exponent < 0 ? "p-" : "p+") + String(abs(exponent), width: 2)
    }
}
