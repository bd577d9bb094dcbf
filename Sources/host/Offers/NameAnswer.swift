/// Just enough of DNS to see whether a name server knows a name (RFC 1035, by TCP).
package struct NameAnswer: Equatable, Sendable {
    private let code: UInt8
    private let count: Int

    /// Nil while the answer is not whole.
    package init?(_ bytes: [UInt8]) {
        guard bytes.count >= 2 else { return nil }
        let length = Int(bytes[0]) << 8 | Int(bytes[1])
        guard bytes.count >= 2 + length else { return nil }
        // A shorter one has no head: it is no answer at all, "format error".
        code = length >= 12 ? bytes[5] & 0x0F : 1
        count = length >= 12 ? Int(bytes[8]) << 8 | Int(bytes[9]) : 0
    }

    /// Asks for the addresses of `name`.
    package static func question(_ name: String) -> [UInt8] {
        var message: [UInt8] = [0x4D, 0x4C, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0]
        for label in name.split(separator: ".") {
            message.append(UInt8(truncatingIfNeeded: min(label.utf8.count, 63)))
            message += label.utf8.prefix(63)
        }
        message += [0, 0, 1, 0, 1]
        return [UInt8(message.count >> 8), UInt8(message.count & 0xFF)] + message
    }

    package func complaint(_ name: String) -> String? {
        guard code == 0 else { return "asked for '\(name)' it answered with error \(code)" }
        return count > 0 ? nil : "it does not know '\(name)'"
    }
}
