package import UnitFiles

/// One item of `Domain=`: "shop.example.com", "example.com/api" or "*.example.com". A port of
/// `IngressPort=` is claimed and reported in the same way, as the host "2222/tcp".
///
/// It holds only characters that mean nothing to haproxy, a shell or a file system, apart from the
/// slashes of the path and the star of a wildcard.
package struct ServiceDomain: Hashable, Comparable, Sendable, CustomStringConvertible {
    package struct Invalid: Error, Equatable, Sendable, CustomStringConvertible {
        package let description: String
    }

    /// In lower case, without a trailing dot.
    package let host: String
    /// Without a trailing slash; empty for the whole host.
    package let path: String

    /// The domains of one service.
    package static let limit = 100
    private static let longestHost = 240
    private static let longestPath = 255

    package init(_ text: String) throws(Invalid) {
        guard text.utf8.allSatisfy({ $0 < 0x80 }) else {
            throw Invalid(
                description: "write an international name in its ASCII form, which has 'xn--'")
        }
        guard !text.utf8.contains(UInt8(ascii: ":")) else {
            throw Invalid(description: "write it without a scheme and without a port")
        }
        let name = text.prefix { $0 != "/" }
        let rest = text.dropFirst(name.count)
        host = name.dropLast(name.hasSuffix(".") ? 1 : 0).lowercased()
        path = String(rest.dropLast(rest.hasSuffix("/") ? 1 : 0))
        if let fault = hostFault ?? pathFault { throw Invalid(description: fault) }
    }

    /// Nil unless the text is a host in the form that `host` has.
    package init?(host text: String) {
        guard let domain = try? ServiceDomain(text), domain.host == text else { return nil }
        self = domain
    }

    package init(port: PortRange) { (host, path) = (port.description, "") }

    /// Nil unless the host is that of a port.
    package static func port(of host: String) -> PortRange? {
        guard host.utf8.contains(UInt8(ascii: "/")), let port = try? PortRange(host) else {
            return nil
        }
        return port.numbers.count == 1 && port.description == host ? port : nil
    }

    package var port: PortRange? { ServiceDomain.port(of: host) }

    /// For messages: "the domain 'a.test'" or "the port 2222/tcp".
    package static func title(of name: String) -> String {
        port(of: name) == nil ? "the domain '\(name)'" : "the port \(name)"
    }

    package var description: String { host + path }

    /// A wildcard stands for exactly one label, as in certificates.
    package var isWildcard: Bool { host.hasPrefix("*.") }

    /// The wildcard that matches the host; nil for a wildcard and for a single label.
    package static func wildcard(of host: String) -> String? {
        guard !host.hasPrefix("*."), let dot = host.firstIndex(of: ".") else { return nil }
        return "*" + host[dot...]
    }

    package static func < (left: ServiceDomain, right: ServiceDomain) -> Bool {
        (left.host, left.path) < (right.host, right.path)
    }

    private var hostFault: String? {
        let labels = host.dropFirst(isWildcard ? 2 : 0).utf8
            .split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        let dash = UInt8(ascii: "-")
        let areValid = labels.allSatisfy { label in
            (1...63).contains(label.count) && label.first != dash && label.last != dash
                && label.allSatisfy { ServiceDomain.isAlphanumeric($0) || $0 == dash }
        }
        guard areValid, host.utf8.count <= ServiceDomain.longestHost else {
            return "a host has up to \(ServiceDomain.longestHost) letters, digits, '-' and '.', "
                + "and may begin with '*.'"
        }
        if labels.last?.allSatisfy({ (0x30...0x39).contains($0) }) == true {
            return "it must be a name, not an IP address"
        }
        return isWildcard && labels.count < 2 ? "a wildcard needs two labels after '*.'" : nil
    }

    private var pathFault: String? {
        let segments = path.utf8.split(
            separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        let areValid = segments.dropFirst().allSatisfy { segment in
            !segment.allSatisfy { $0 == UInt8(ascii: ".") }
                && segment.allSatisfy {
                    ServiceDomain.isAlphanumeric($0) || "-._~".utf8.contains($0)
                }
        }
        guard !areValid || path.utf8.count > ServiceDomain.longestPath else { return nil }
        return "a path has up to \(ServiceDomain.longestPath) letters, digits and '-._~/', and no "
            + "empty, '.' or '..' segment"
    }

    private static func isAlphanumeric(_ byte: UInt8) -> Bool {
        (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte | 0x20)
    }
}
