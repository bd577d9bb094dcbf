/// The minimal DNS encoding and decoding for `Check=dns` (RFC 1035, over TCP).
package struct DNSCheckResponse: Equatable, Sendable {
    private let code: UInt8
    private let count: Int

    /// Nil while the response is incomplete.
    package init?(_ bytes: [UInt8]) {
        guard bytes.count >= 2 else { return nil }
        let length = Int(bytes[0]) << 8 | Int(bytes[1])
        guard bytes.count >= 2 + length else { return nil }
        // A message shorter than a header counts as FORMERR.
        code = length >= 12 ? bytes[5] & 0x0F : 1
        count = length >= 12 ? Int(bytes[8]) << 8 | Int(bytes[9]) : 0
    }

    /// An A query for `name`, with its length prefix.
    package static func query(_ name: String) -> [UInt8] {
        var message: [UInt8] = [0x4D, 0x4C, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0]
        for label in name.split(separator: ".") {
            message.append(UInt8(truncatingIfNeeded: min(label.utf8.count, 63)))
            message += label.utf8.prefix(63)
        }
        message += [0, 0, 1, 0, 1]
        return [UInt8(message.count >> 8), UInt8(message.count & 0xFF)] + message
    }

    package func failure(_ name: String) -> String? {
        guard code == 0 else {
            return "the DNS query for '\(name)' failed with response code \(code)"
        }
        return count > 0 ? nil : "the DNS response has no records for '\(name)'"
    }
}
