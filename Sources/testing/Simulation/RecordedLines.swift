import Base
import Wire

/// What stands in one line of a recorded history: a flat JSON object of whole numbers and of strings
/// without escapes.
struct RecordedLine {
    private var numbers: [String: UInt64] = [:]
    private var words: [String: String] = [:]

    init(_ text: ArraySlice<UInt8>) throws(RecordedFault) {
        var reader = Reader(rest: text)
        guard reader.take("{") else { throw RecordedFault("expected '{'") }
        while !reader.take("}") {
            if !(numbers.isEmpty && words.isEmpty), !reader.take(",") {
                throw RecordedFault("expected ','")
            }
            guard let name = reader.word(), reader.take(":") else {
                throw RecordedFault("expected a field name")
            }
            if let number = reader.number() {
                numbers[name] = number
            } else if let word = reader.word() {
                words[name] = word
            } else {
                throw RecordedFault("'\(name)' is neither an integer nor a plain string")
            }
        }
        guard reader.isAtEnd else { throw RecordedFault("trailing data after the object") }
    }

    func number(_ name: String) -> UInt64? { numbers[name] }
    func word(_ name: String) -> String? { words[name] }

    func needed(_ name: String) throws(RecordedFault) -> UInt64 {
        guard let number = numbers[name] else { throw RecordedFault("'\(name)' is missing") }
        return number
    }

    func moment(_ name: String) throws(RecordedFault) -> Moment {
        Moment(nanoseconds: try needed(name))
    }

    /// Bytes that are written as hexadecimal digits.
    func bytes(_ name: String) throws(RecordedFault) -> [UInt8] {
        guard let word = words[name] else { throw RecordedFault("'\(name)' is missing") }
        let digits = Array(word.utf8)
        guard digits.count.isMultiple(of: 2) else {
            throw RecordedFault("'\(name)' has an odd number of digits")
        }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(digits.count / 2)
        for place in stride(from: 0, to: digits.count, by: 2) {
            guard let high = RecordedLine.value(digits[place]),
                let low = RecordedLine.value(digits[place + 1])
            else { throw RecordedFault("'\(name)' is not hexadecimal") }
            bytes.append(high << 4 | low)
        }
        return bytes
    }

    private static func value(_ digit: UInt8) -> UInt8? {
        switch digit {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): digit - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): digit - UInt8(ascii: "a") + 10
        default: nil
        }
    }
}

/// Why a recorded history cannot be read.
package struct RecordedFault: Error, Equatable {
    /// One line for people.
    package var text: String

    package init(_ text: String) { self.text = text }
}

private struct Reader {
    var rest: ArraySlice<UInt8>

    var isAtEnd: Bool {
        mutating get {
            skip()
            return rest.isEmpty
        }
    }

    private mutating func skip() {
        while let first = rest.first, [0x20, 0x09, 0x0D].contains(first) { rest.removeFirst() }
    }

    mutating func take(_ sign: Unicode.Scalar) -> Bool {
        skip()
        guard rest.first == UInt8(ascii: sign) else { return false }
        rest.removeFirst()
        return true
    }

    mutating func word() -> String? {
        let start = rest
        guard take("\""), let end = rest.firstIndex(of: UInt8(ascii: "\"")) else {
            rest = start
            return nil
        }
        let bytes = rest[..<end]
        guard !bytes.contains(UInt8(ascii: "\\")) else {
            rest = start
            return nil
        }
        rest = rest[(end + 1)...]
        return String(decoding: bytes, as: UTF8.self)
    }

    mutating func number() -> UInt64? {
        skip()
        var value: UInt64?
        while let digit = rest.first, (0x30...0x39).contains(digit) {
            let (tens, over) = (value ?? 0).multipliedReportingOverflow(by: 10)
            let (sum, more) = tens.addingReportingOverflow(UInt64(digit - 0x30))
            guard !over, !more else { return nil }
            value = sum
            rest.removeFirst()
        }
        return value
    }
}
