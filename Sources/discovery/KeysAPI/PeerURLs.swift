/// The peer URLs in a request to add or update a member.
package enum PeerURLs {
    package struct Fault: Error { package var message: String }

    /// Checks all URLs and returns the first one's `host:port`; a member has one peer address.
    package static func address(_ urls: [String]) throws(Fault) -> String {
        guard let first = try urls.map(address(of:)).first else {
            throw Fault(message: "no valid URLs given")
        }
        return first
    }

    private static func address(of url: String) throws(Fault) -> String {
        guard let scheme = ["http://", "https://"].first(where: url.hasPrefix) else {
            throw Fault(message: "URL scheme must be http, https, unix, or unixs: \(url)")
        }
        let rest = url.dropFirst(scheme.count)
        let address = rest.prefix { $0 != "/" }
        guard isHostAndPort(address) else {
            throw Fault(message: "URL address does not have the form \"host:port\": \(url)")
        }
        guard address == rest else { throw Fault(message: "URL must not contain a path: \(url)") }
        return String(address)
    }

    private static func isHostAndPort(_ address: Substring) -> Bool {
        guard let colon = address.lastIndex(of: ":") else { return false }
        let (host, port) = (address[..<colon], address[colon...].dropFirst())
        guard port.allSatisfy(\.isNumber), UInt16(port) ?? 0 > 0 else { return false }
        let isBracketed = host.hasPrefix("[") && host.hasSuffix("]")
        let name = isBracketed ? host.dropFirst().dropLast() : host
        let punctuation = isBracketed ? ":.%-_" : ".-_"
        return !name.isEmpty
            && name.allSatisfy { $0.isLetter || $0.isNumber || punctuation.contains($0) }
    }
}
