/// Percent signs and what they stand for.
package enum Escape {
    package struct Fault: Error, Equatable, CustomStringConvertible {
        package var text: [UInt8]
        package var description: String {
            "invalid URL escape \"\(String(decoding: text, as: UTF8.self))\""
        }
    }

    /// Nearly every text stands for itself, and is given back as it is.
    package static func decode(
        _ text: ArraySlice<UInt8>, plusIsBlank: Bool
    ) throws(Fault) -> ArraySlice<UInt8> {
        let first = text.firstIndex {
            $0 == UInt8(ascii: "%") || ($0 == UInt8(ascii: "+") && plusIsBlank)
        }
        guard let first else { return text }
        return try decode(text, from: first, plusIsBlank)[...]
    }

    private static func decode(
        _ text: ArraySlice<UInt8>, from first: Int, _ plusIsBlank: Bool
    ) throws(Fault) -> [UInt8] {
        var plain = Array(text[..<first])
        plain.reserveCapacity(text.count)
        var place = first
        while place < text.endIndex {
            switch text[place] {
            case UInt8(ascii: "%"):
                guard place + 2 < text.endIndex, let high = digit(text[place + 1]),
                    let low = digit(text[place + 2])
                else { throw Fault(text: Array(text[place..<min(place + 3, text.endIndex)])) }
                plain.append(high << 4 | low)
                place += 3
            case UInt8(ascii: "+") where plusIsBlank:
                plain.append(UInt8(ascii: " "))
                place += 1
            default:
                plain.append(text[place])
                place += 1
            }
        }
        return plain
    }

    private static func digit(_ byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): byte - UInt8(ascii: "A") + 10
        default: nil
        }
    }

    /// A path as Go writes it into a URL.
    package static func path(_ plain: [UInt8]) -> String {
        var text: [UInt8] = []
        for byte in plain {
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"):
                text.append(byte)
            case _ where "-_.~$&+,/:;=@".utf8.contains(byte): text.append(byte)
            default:
                text.append(UInt8(ascii: "%"))
                text.append(upper(byte >> 4))
                text.append(upper(byte & 15))
            }
        }
        return String(decoding: text, as: UTF8.self)
    }

    private static func upper(_ digit: UInt8) -> UInt8 {
        digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "A") + digit - 10
    }
}
