package import UnitFiles

/// A container of this machine, as the image's OCI hook has described it. It may have ended.
///
/// The file's first line is its unit, or "-". Then come its name servers, a line
/// "link INDEX MAC ADDRESS…" for each of its links, and the lines of `UnitNetworks`.
package struct LocalContainer: Equatable, Sendable {
    package struct Link: Equatable, Sendable {
        /// That of the link's other end, on the machine. The kernel does not use it again.
        package let index: Int64
        package let mac: String
        package let addresses: [String]

        init?(_ line: String) {
            let words = line.split(separator: " ")
            guard words.count > 2, words[0] == "link", let index = Int32(words[1]), index > 0
            else { return nil }
            let octets = words[2].split(separator: ":", omittingEmptySubsequences: false)
            guard octets.count == 6,
                octets.allSatisfy({ $0.count == 2 && $0.allSatisfy { $0.isASCII && $0.isHexDigit } }
                )
            else { return nil }
            (self.index, mac) = (Int64(index), words[2].lowercased())
            addresses = words.dropFirst(3).map { String($0.prefix { $0 != "/" }) }
                .filter { AddressFamily(address: $0) != nil }
        }

        /// The IPv6 address that the kernel derives from the MAC address; RFC 4291, appendix A.
        package var linkLocalAddress: String {
            let octets = mac.split(separator: ":").compactMap { UInt16($0, radix: 16) }
            let groups = [
                (octets[0] ^ 2) << 8 | octets[1], octets[2] << 8 | 0xFF, 0xFE00 | octets[3],
                octets[4] << 8 | octets[5],
            ]
            return "fe80::" + groups.map { String($0, radix: 16) }.joined(separator: ":")
        }
    }

    package let unit: String
    package let networks: UnitNetworks
    package let nameServers: [String]
    package let links: [Link]
    /// No unit of the cluster has started it, on a host with the package.
    package let isHostsOwn: Bool

    package init?(lines: [String]) {
        guard let unit = lines.first else { return nil }
        let rest = Array(lines.dropFirst())
        self.unit = unit
        networks = UnitNetworks(lines: rest, namespace: ServiceID.namespace(of: unit))
        nameServers = rest.filter { AddressFamily(address: $0) != nil }
        links = rest.compactMap(Link.init)
        isHostsOwn = rest.contains("hosts-own")
    }
}
