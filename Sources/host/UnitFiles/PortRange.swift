/// One port or a range of ports with their protocol, as in "80", "53/udp" or "6000-6010/tcp".
package struct PortRange: Hashable, Sendable, CustomStringConvertible {
    package let numbers: ClosedRange<UInt16>
    package let isUDP: Bool

    package init(_ port: UInt16, isUDP: Bool = false) {
        (numbers, self.isUDP) = (port...port, isUDP)
    }

    package init(_ text: String) throws(UnitFault) {
        let parts = text.lowercased()
            .split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        let ends = parts[0].split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
        guard let first = UInt16(ends[0]), let last = UInt16(ends[ends.count - 1]), first > 0,
            first <= last, parts.count == 1 || ["tcp", "udp"].contains(parts[1])
        else {
            throw UnitFault(
                "invalid port '\(text)': expected a number from 1 to 65535 or a range, optionally "
                    + "with '/tcp' or '/udp'")
        }
        (numbers, isUDP) = (first...last, parts.last == "udp")
    }

    package var transport: String { isUDP ? "udp" : "tcp" }

    /// Without the protocol.
    package var span: String {
        "\(numbers.lowerBound)" + (numbers.count > 1 ? "-\(numbers.upperBound)" : "")
    }

    package var description: String { "\(span)/\(transport)" }

    package func covers(_ other: PortRange) -> Bool {
        isUDP == other.isUDP && other.numbers.clamped(to: numbers) == other.numbers
    }

    package func overlaps(_ other: PortRange) -> Bool {
        isUDP == other.isUDP && numbers.overlaps(other.numbers)
    }
}
