/// The order of deb-version(7).
package struct DebianVersion: Comparable, Sendable {
    /// The epoch, the upstream version and the revision.
    private let parts: [[UInt8]]

    package init(_ text: String) {
        let bytes = Array(text.utf8)
        let colon = bytes.firstIndex(of: UInt8(ascii: ":"))
        let rest = bytes[(colon.map { $0 + 1 } ?? 0)...]
        let dash = rest.lastIndex(of: UInt8(ascii: "-")) ?? rest.endIndex
        parts = [bytes[..<(colon ?? 0)], rest[..<dash], rest[dash...].dropFirst()].map(Array.init)
    }

    package static func == (left: Self, right: Self) -> Bool { left.order(right) == 0 }
    package static func < (left: Self, right: Self) -> Bool { left.order(right) < 0 }

    private func order(_ other: Self) -> Int {
        zip(parts, other.parts).lazy.map { Self.order($0[...], $1[...]) }.first { $0 != 0 } ?? 0
    }

    private static func order(_ left: ArraySlice<UInt8>, _ right: ArraySlice<UInt8>) -> Int {
        var (left, right) = (left, right)
        while !left.isEmpty || !right.isEmpty {
            while [left.first, right.first].contains(where: { $0.map(isDigit) == false }) {
                let difference = weight(left.first) - weight(right.first)
                guard difference == 0 else { return difference }
                (left, right) = (left.dropFirst(), right.dropFirst())
            }
            let (one, other) = (takeNumber(&left), takeNumber(&right))
            if one.count != other.count { return one.count - other.count }
            if one != other { return one.lexicographicallyPrecedes(other) ? -1 : 1 }
        }
        return 0
    }

    private static func isDigit(_ byte: UInt8) -> Bool { (48...57).contains(byte) }

    /// A tilde comes before the end of the text, and letters come before other characters.
    private static func weight(_ byte: UInt8?) -> Int {
        guard let byte, !isDigit(byte) else { return 0 }
        if byte == UInt8(ascii: "~") { return -1 }
        return (97...122).contains(byte | 32) ? Int(byte) : Int(byte) + 256
    }

    private static func takeNumber(_ text: inout ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let digits = text.prefix(while: isDigit)
        text = text.dropFirst(digits.count)
        return digits.drop { $0 == UInt8(ascii: "0") }
    }
}
