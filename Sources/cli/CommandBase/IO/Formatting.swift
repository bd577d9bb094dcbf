internal import Base

/// Formats bytes, counts, sizes and durations for display.
package enum Formatting {
    /// Escapes bytes for one field of a tab-separated line: backslashes, control characters and
    /// invalid UTF-8 become `\n`, `\r`, `\t`, `\\` or `\xNN`.
    package static func line(_ bytes: [UInt8]) -> String {
        var line = ""
        var rest = bytes[...]
        while let first = rest.first {
            if let (scalar, width) = scalar(at: rest) {
                line += escaped(scalar)
                rest = rest.dropFirst(width)
            } else {
                line += hex(first)
                rest = rest.dropFirst()
            }
        }
        return line
    }

    /// Bytes for a message: escaped, quoted, and truncated after 60 bytes.
    package static func quoted(_ bytes: [UInt8]) -> String {
        let longest = 60
        guard bytes.count > longest else { return "'\(line(bytes))'" }
        return "'\(line(Array(bytes.prefix(longest))))…'"
    }

    private static func hex(_ byte: UInt8) -> String {
        let digits = [0x5C, 0x78, Hex.digit(byte >> 4), Hex.digit(byte & 15)]
        return String(decoding: digits, as: UTF8.self)
    }

    private static func scalar(at bytes: ArraySlice<UInt8>) -> (Unicode.Scalar, Int)? {
        for width in 1...4 where width <= bytes.count {
            let piece = bytes.prefix(width)
            guard let text = String(validating: piece, as: UTF8.self) else { continue }
            return text.unicodeScalars.first.map { ($0, width) }
        }
        return nil
    }

    private static func escaped(_ scalar: Unicode.Scalar) -> String {
        switch scalar {
        case "\n": return "\\n"
        case "\t": return "\\t"
        case "\r": return "\\r"
        case "\\": return "\\\\"
        default:
            switch scalar.properties.generalCategory {
            case .control, .format, .lineSeparator, .paragraphSeparator:
                return String(scalar).utf8.map(hex).joined()
            default: return String(scalar)
            }
        }
    }

    /// 1234567 → "1,234,567". For quantities only: a flag does not accept a grouped revision or id.
    package static func count(_ number: Int64) -> String {
        let digits = Array(String(number.magnitude).utf8)
        var text = number < 0 ? "-" : ""
        for (index, digit) in digits.enumerated() {
            if index > 0, (digits.count - index) % 3 == 0 { text += "," }
            text.unicodeScalars.append(Unicode.Scalar(digit))
        }
        return text
    }

    package static func count(_ number: Int) -> String { count(Int64(number)) }

    /// "1 key", "2 keys"
    package static func count(_ number: Int64, _ noun: String) -> String {
        "\(count(number)) \(noun)\(number == 1 ? "" : "s")"
    }

    package static func count(_ number: Int, _ noun: String) -> String {
        count(Int64(number), noun)
    }

    /// 12,345,678 bytes → "12.3 MB"
    package static func size(_ bytes: Int64) -> String {
        let units = ["kB", "MB", "GB", "TB", "PB", "EB"]
        guard bytes >= 1000 else { return "\(max(0, bytes)) B" }
        var tenths = bytes / 100
        var unit = 0
        while tenths >= 10_000, unit < units.count - 1 {
            tenths /= 1000
            unit += 1
        }
        let whole = tenths / 10
        return whole >= 100
            ? "\(whole) \(units[unit])" : "\(whole).\(tenths % 10) \(units[unit])"
    }

    /// 3,725 seconds → "1 h 2 min"
    package static func time(seconds: Int64) -> String {
        switch seconds {
        case ..<60: "\(max(0, seconds)) s"
        case ..<3600: "\(seconds / 60) min \(seconds % 60) s"
        case ..<86_400: "\(seconds / 3600) h \(seconds / 60 % 60) min"
        default: "\(seconds / 86_400) d \(seconds / 3600 % 24) h"
        }
    }

    /// "'a.service', 'b.service'"
    package static func names(_ names: [some CustomStringConvertible]) -> String {
        names.map { "'\($0)'" }.joined(separator: ", ")
    }

    /// A message of ArgumentParser in our style: one line, with a lower-case start and no period.
    package static func oneLineMessage(_ message: String) -> String {
        let line = message.split(separator: "\n").map { part in
            String(part.drop { $0 == " " })
        }.joined(separator: " ")
        return line.prefix(1).lowercased() + line.dropFirst().dropLast(line.hasSuffix(".") ? 1 : 0)
    }
}

extension String {
    /// Text from another machine, with control characters escaped.
    package var printable: String { Formatting.line(Array(utf8)) }

    /// Spaces fill it up to `width`. A longer text stays as it is.
    package func padded(to width: Int) -> String {
        self + String(repeating: " ", count: max(0, width - count))
    }
}
