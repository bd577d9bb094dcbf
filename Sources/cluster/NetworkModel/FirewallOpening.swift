package import UnitFiles

/// Ports that the operator opens, such as "8080", "53/udp from 10.0.0.0/8" or "all from 192.0.2.7".
package struct FirewallOpening: Equatable, Sendable, CustomStringConvertible {
    /// Nil stands for every port and protocol.
    package let ports: PortRange?
    /// Addresses and ranges; empty for any source.
    package let sources: [String]

    package init(ports text: String, sources: [String]) throws(UnitFault) {
        ports = text.lowercased() == "all" ? nil : try PortRange(text)
        self.sources = sources
        if let invalid = sources.first(where: { AddressFamily(range: $0) == nil }) {
            throw UnitFault(
                "invalid source '\(invalid)': expected an IP address or a range such as "
                    + "'192.0.2.0/24'")
        }
        guard ports != nil || !sources.isEmpty else {
            throw UnitFault("'all' needs 'from'; to open everything, turn the firewall off")
        }
    }

    package init(_ text: String) throws(UnitFault) {
        let words = text.split { $0 == " " || $0 == "," }.map(String.init)
        guard words.count == 1 || words.count > 2 && words[1].lowercased() == "from" else {
            throw UnitFault("invalid opening '\(text)': expected 'PORT' or 'PORT from SOURCES'")
        }
        try self.init(ports: words[0], sources: Array(words.dropFirst(2)))
    }

    package var description: String {
        ([ports?.description ?? "all"] + (sources.isEmpty ? [] : ["from"] + sources))
            .joined(separator: " ")
    }
}
