internal import Base

/// An IPv4 address as a number, for the arithmetic of ranges. `IPAddress` parses it.
package struct IPv4Address: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let number: UInt32

    package init(number: UInt32) { self.number = number }

    package init?(_ text: some StringProtocol) {
        guard let number = IPAddress.number(ofIPv4: Substring(text)) else { return nil }
        self.number = number
    }

    package var description: String {
        "\(number >> 24).\(number >> 16 & 255).\(number >> 8 & 255).\(number & 255)"
    }

    package var isLoopback: Bool { number >> 24 == 127 }

    package static func < (left: Self, right: Self) -> Bool { left.number < right.number }
}

package struct AddressRange: Hashable, Sendable, CustomStringConvertible {
    package let first: IPv4Address
    package let prefixLength: Int

    /// The range of this length that contains the address.
    package init(_ address: IPv4Address, prefixLength: Int) {
        first = IPv4Address(number: address.number & ~(UInt32.max >> prefixLength))
        self.prefixLength = prefixLength
    }

    package init?(_ text: String) {
        guard let slash = text.utf8.firstIndex(of: UInt8(ascii: "/")),
            let address = IPv4Address(text[..<slash]),
            let length = UInt8(text[slash...].dropFirst()), length <= 32
        else { return nil }
        self.init(address, prefixLength: Int(length))
    }

    package var description: String { "\(first)/\(prefixLength)" }
    package var count: Int { 1 << (32 - prefixLength) }

    package subscript(offset: UInt32) -> IPv4Address { IPv4Address(number: first.number + offset) }

    package func contains(_ address: IPv4Address) -> Bool {
        AddressRange(address, prefixLength: prefixLength) == self
    }

    package func overlaps(_ other: AddressRange) -> Bool {
        contains(other.first) || other.contains(first)
    }
}

/// The cluster's range begins with the services' addresses, so that widening it changes none of them.
extension AddressRange {
    /// Fails for a text that cannot be the range of a cluster; `clusterRangeSyntax` says what can.
    package init?(clusterRange text: String) {
        guard let range = AddressRange(text), range.description == text,
            NetworkLimits.prefixLengths.contains(range.prefixLength), !range.first.isLoopback,
            (1..<224).contains(range.first.number >> 24),
            !range.overlaps(AddressRange("169.254.0.0/16")!)
        else { return nil }
        self = range
    }

    package static let clusterRangeSyntax =
        "the first address of a unicast IPv4 range and a prefix length from 8 to 22, such as "
        + "'\(NetworkLimits.defaultRange)'"

    package var serviceRange: AddressRange {
        AddressRange(first, prefixLength: prefixLength <= 18 ? 20 : 24)
    }

    package var subnetCount: Int { (count - serviceRange.count) / 256 }

    package func subnet(_ index: Int) -> AddressRange {
        AddressRange(self[UInt32(serviceRange.count + index * 256)], prefixLength: 24)
    }

    package func hasSubnet(_ subnet: AddressRange) -> Bool {
        subnet.prefixLength == 24 && contains(subnet.first) && !serviceRange.contains(subnet.first)
    }

    /// A machine's own address in its subnet.
    package var gateway: IPv4Address { self[1] }

    /// Each subnet has its own podman network and bridge, so containers survive a change of the subnet.
    package var podmanNetwork: String { "martlet-\(first)" }
    package var bridge: String { "podman-" + String(first.number >> 8, radix: 16) }
}
