/// An IPv4 or IPv6 address. It is parsed as by inet_pton(3), and printed as by inet_ntop(3).
package struct IPAddress: Hashable, Sendable, CustomStringConvertible {
    /// Four or sixteen bytes, in network order.
    package let bytes: [UInt8]

    package init?(bytes: [UInt8]) {
        guard bytes.count == 4 || bytes.count == 16 else { return nil }
        self.bytes = bytes
    }

    /// The text has no brackets, zone or prefix length.
    package init?(_ text: String) {
        guard let bytes = Self.octets(ofIPv4: text[...]) ?? Self.octets(ofIPv6: text) else {
            return nil
        }
        self.bytes = bytes
    }

    package var isIPv4: Bool { bytes.count == 4 }

    /// What the internet does not route: RFC 1918, RFC 6598 and RFC 4193.
    package static let privateRanges = [
        "10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7",
    ]

    /// Where clouds serve a machine's user data and the keys of its role. 168.63.129.16 is Azure's
    /// WireServer.
    package static let metadataRanges = [
        "169.254.0.0/16", "168.63.129.16", "fd00:ec2::254", "fd20:ce::254", "fe80::a9fe:a9fe",
    ]

    /// Whether it is in one of `privateRanges`.
    package var isPrivate: Bool {
        guard isIPv4 else { return bytes[0] >> 1 == 0x7E }
        switch (bytes[0], bytes[1]) {
        case (10, _), (100, 64...127), (172, 16...31), (192, 168): return true
        default: return false
        }
    }

    package var isLoopback: Bool { isIPv4 ? bytes[0] == 127 : description == "::1" }

    /// "0.0.0.0" or "::", on which a program listens at all addresses.
    package var isUnspecified: Bool { bytes.allSatisfy { $0 == 0 } }

    /// The 16-bit groups, of which an IPv6 address has eight.
    private var groups: [UInt16] {
        stride(from: 0, to: bytes.count, by: 2).map {
            UInt16(bytes[$0]) << 8 | UInt16(bytes[$0 + 1])
        }
    }

    /// IPv6 has the form of RFC 5952, with an embedded IPv4 address in dotted form.
    package var description: String {
        let dotted = bytes.suffix(4).map { String($0) }.joined(separator: ".")
        guard !isIPv4 else { return dotted }
        let (groups, zeros) = (groups, longestZeros)
        if zeros == 0..<6 { return "::" + dotted }
        if zeros == 0..<5, groups[5] == 0xFFFF { return "::ffff:" + dotted }
        let parts =
            zeros.count > 1
            ? [groups[..<zeros.lowerBound], groups[zeros.upperBound...]] : [groups[...]]
        return parts.map { $0.map { String($0, radix: 16) }.joined(separator: ":") }.joined(
            separator: "::")
    }

    /// The first of the longest runs of groups that are zero.
    private var longestZeros: Range<Int> {
        var (longest, start) = (0..<0, 0)
        for (index, group) in groups.enumerated() {
            if group != 0 {
                start = index + 1
            } else if index + 1 - start > longest.count {
                longest = start..<index + 1
            }
        }
        return longest
    }

    /// Parses the dotted form. Leading zeros are refused, because other programs read them as octal.
    package static func number(ofIPv4 text: Substring) -> UInt32? {
        var (number, octet, digits, dots) = (UInt32(0), UInt32(0), 0, 0)
        for byte in text.utf8 {
            if byte == UInt8(ascii: "."), digits > 0, dots < 3 {
                (number, octet, digits, dots) = (number << 8 | octet, 0, 0, dots + 1)
                continue
            }
            guard byte >= 0x30, byte <= 0x39, digits == 0 || octet > 0 else { return nil }
            (octet, digits) = (octet * 10 + UInt32(byte - 0x30), digits + 1)
            guard octet < 256 else { return nil }
        }
        return dots == 3 && digits > 0 ? number << 8 | octet : nil
    }

    package static func octets(ofIPv4 text: Substring) -> [UInt8]? {
        guard let number = number(ofIPv4: text) else { return nil }
        return [24, 16, 8, 0].map { (shift: UInt32) in UInt8(truncatingIfNeeded: number >> shift) }
    }

    private static func octets(ofIPv6 text: String) -> [UInt8]? {
        let halves = text.split(separator: "::", omittingEmptySubsequences: false)
        guard halves.count <= 2, let last = octets(ofGroups: halves[halves.count - 1], isLast: true)
        else { return nil }
        guard halves.count == 2 else { return last.count == 16 ? last : nil }
        guard let first = octets(ofGroups: halves[0], isLast: false), first.count + last.count < 16
        else { return nil }
        return first + [UInt8](repeating: 0, count: 16 - first.count - last.count) + last
    }

    /// Only the end of an address may be in dotted form.
    private static func octets(ofGroups text: Substring, isLast: Bool) -> [UInt8]? {
        guard !text.isEmpty else { return [] }
        var groups = text.split(separator: ":", omittingEmptySubsequences: false)
        let embedded = isLast ? octets(ofIPv4: groups[groups.count - 1]) : nil
        if embedded != nil { groups.removeLast() }
        var bytes: [UInt8] = []
        for group in groups {
            guard group.utf8.count <= 4, group.utf8.allSatisfy({ Hex.value($0) != nil }),
                let number = UInt16(group, radix: 16)
            else { return nil }
            bytes += [UInt8(number >> 8), UInt8(number & 0xFF)]
        }
        return bytes + (embedded ?? [])
    }
}
