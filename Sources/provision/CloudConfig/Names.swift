package import Base

/// The syntax of host names, unit names, paths and addresses.
package enum Names {
    static let networkTypes = ["network", "netdev", "link"]
    static let unitTypes = [
        "service", "socket", "timer", "path", "mount", "automount", "swap", "target", "slice",
        "device", "scope",
    ]

    /// A name by RFC 1123. The kernel, systemd, the store and discovery all accept such a name.
    package static func isHostName(_ text: String) -> Bool {
        text.utf8.count <= Limits.hostName
            && text.split(separator: ".", omittingEmptySubsequences: false).allSatisfy {
                (1...Limits.label).contains($0.utf8.count) && $0.first != "-" && $0.last != "-"
                    && consists($0, ofAlphanumericsAnd: "-")
            }
    }

    /// A host name that can identify a machine, which `localhost` cannot.
    static func isMachineName(_ text: String) -> Bool {
        isHostName(text) && short(text).lowercased() != "localhost"
    }

    /// The first label, which is systemd's `%l` and the name of the machine's store.
    package static func short(_ hostName: String) -> String {
        String(hostName.prefix { $0 != "." })
    }

    static func type(ofUnit name: String) -> String {
        name.lastIndex(of: ".").map { String(name[$0...].dropFirst()) } ?? ""
    }

    /// By systemd.unit(5). Two characters are kept for the `.d` of the drop-in directory.
    static func isUnitName(_ text: String) -> Bool {
        text.utf8.count <= Limits.fileName - 2 && text.first != "." && text.first != "@"
            && consists(text, ofAlphanumericsAnd: ":-_.\\@")
            && (unitTypes + networkTypes).contains(type(ofUnit: text))
    }

    static func isFileName(_ text: some StringProtocol) -> Bool {
        (1...Limits.fileName).contains(text.utf8.count) && text != "." && text != ".."
            && !text.utf8.contains(UInt8(ascii: "/"))
            && !text.unicodeScalars.contains(where: Diagnostic.isControl)
    }

    /// Splits at bytes, as the kernel does: a combining character does not hide a slash.
    package static func components(ofPath path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
    }

    package static func consists(_ text: some StringProtocol, ofAlphanumericsAnd others: String)
        -> Bool
    {
        text.utf8.allSatisfy { isAlphanumeric($0) || others.utf8.contains($0) }
    }

    static func isAlphanumeric(_ byte: UInt8) -> Bool {
        (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte | 0x20)
    }

    /// As useradd(8) accepts it for users and groups.
    static func isAccountName(_ text: String) -> Bool {
        (1...32).contains(text.utf8.count) && consists(text, ofAlphanumericsAnd: "-_.")
            && text.first != "-" && text.first != "." && UInt64(text) == nil
    }

    /// A value that a template engine or the reader was meant to fill in.
    static func isPlaceholder(_ text: String) -> Bool {
        ["{{", "__", "${", "<", "%", "$"].contains { text.contains($0) }
    }

    /// The host and port of `scheme://[user@]host[:port][/path]`, or of `host[:port]`.
    static func endpoint(ofURL url: String) -> (host: String, port: UInt16?)? {
        let rest = url.firstRange(of: "://").map { url[$0.upperBound...] } ?? url[...]
        let authority = rest.prefix { $0 != "/" && $0 != "?" }.split(separator: "@").last ?? ""
        let isBracketed = authority.first == "["
        let host =
            isBracketed
            ? authority.dropFirst().prefix { $0 != "]" } : authority.prefix { $0 != ":" }
        let tail = authority[host.endIndex...].dropFirst(isBracketed ? 1 : 0)
        let port = UInt16(tail.dropFirst())
        guard isAddress(String(host)) || isHostName(String(host)), tail.isEmpty || port != nil
        else { return nil }
        return (String(host), port)
    }

    static func isLoopback(_ host: String) -> Bool {
        host == "localhost" || host == "::1" || IPAddress.octets(ofIPv4: host[...])?.first == 127
    }

    /// As `systemd-escape --path` writes it.
    static func unitName(ofPath path: String) -> String {
        let bytes = components(ofPath: path).joined(separator: "/").utf8
        return bytes.enumerated().map { index, byte in
            if byte == UInt8(ascii: "/") { return "-" }
            let isPlain =
                isAlphanumeric(byte) || ":_".utf8.contains(byte) || byte == 0x2E && index > 0
            return isPlain
                ? String(Unicode.Scalar(byte))
                : "\\x" + String(byte >> 4, radix: 16) + String(byte & 15, radix: 16)
        }.joined()
    }

    /// Nil for an IPv6 address with a dotted part, which cloud-configs have never accepted.
    package static func address(_ text: String) -> IPAddress? {
        IPAddress(text).flatMap { $0.isIPv4 || !text.contains(".") ? $0 : nil }
    }

    package static func isAddress(_ text: String) -> Bool {
        address(text) != nil
    }

    static func isSameAddress(_ left: String, _ right: String) -> Bool {
        left == right || address(left).map { $0 == address(right) } == true
    }
}
