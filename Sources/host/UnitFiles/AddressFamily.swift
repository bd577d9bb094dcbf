internal import Base

/// The raw value is nftables' name of the header.
package enum AddressFamily: String, CaseIterable, Sendable {
    case ipv4 = "ip"
    case ipv6 = "ip6"

    /// Fails unless the text is an IP address.
    package init?(address text: some StringProtocol) {
        if IPAddress.number(ofIPv4: Substring(text)) != nil {
            self = .ipv4
            return
        }
        let halves = String(text).split(separator: "::", omittingEmptySubsequences: false)
        let groups = halves.filter { !$0.isEmpty }.flatMap {
            $0.split(separator: ":", omittingEmptySubsequences: false)
        }
        let areHexadecimal = groups.allSatisfy { group in
            (1...4).contains(group.count) && group.allSatisfy { $0.isASCII && $0.isHexDigit }
        }
        let isComplete = halves.count == 1 ? groups.count == 8 : groups.count < 8
        guard areHexadecimal, isComplete, halves.count <= 2 else { return nil }
        self = .ipv6
    }

    /// Fails unless the text is an IP address, or a range in CIDR notation.
    package init?(range text: String) {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        self.init(address: parts[0])
        guard parts.count == 2 else { return }
        guard let length = UInt8(parts[1]), String(length) == parts[1],
            length <= (self == .ipv4 ? 32 : 128)
        else { return nil }
    }
}
