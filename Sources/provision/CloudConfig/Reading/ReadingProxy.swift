internal import Base
internal import YAML

/// Reads `martlet.proxy`, for Martlet's programs, podman and login shells. Its URLs may hold a password.
extension Reader {
    /// This machine, the cluster's names, and the platforms' metadata services.
    private static let directHosts = [
        "localhost", "127.0.0.1", "::1", ".martlet", "169.254.169.254", "fd00:ec2::254",
        "168.63.129.16", "metadata.google.internal",
    ]
    /// The file is not sourced, because a password may have characters that a shell expands.
    private static let profile = """
        if [ -r \(Paths.proxy) ]; then
            while read -r martlet_line; do export "$martlet_line"; done <\(Paths.proxy)
            unset martlet_line
        fi
        """

    mutating func readProxy(_ value: YAML) {
        let values = section(value, "martlet.proxy", keys: ["http", "https", "no_proxy"])
        var variables: [String] = []
        for key in ["http", "https"] {
            guard let item = values[key], let url = proxyURL(item, key) else { continue }
            if !Reader.isWebURL(url) { error(item.line, "'\(key)' must be an http or https URL") }
            variables.append("\(key)_proxy=\(url)")
        }
        variables.append("no_proxy=" + exceptions(values["no_proxy"]))
        guard
            variables.allSatisfy({ $0.utf8.allSatisfy { $0 > 0x20 && !"\"'\\".utf8.contains($0) } })
        else {
            return error(value.line, "'martlet.proxy' cannot have quotes or backslashes; use %XX")
        }
        generateProxyFiles(variables, line: value.line)
    }

    /// libcurl knows no wildcard, but takes a leading dot in its place.
    private mutating func exceptions(_ value: YAML?) -> String {
        let domains = (daemonSettings[.discovery]?.values ?? []).filter {
            $0.key.hasSuffix("-domain") && Names.isHostName($0.value)
        }
        let all = texts(value, "no_proxy") + Reader.directHosts + domains.map { "." + $0.value }
        return all.joined(separator: ",").replacing(" ", with: "").replacing("*.", with: ".")
    }

    private mutating func generateProxyFiles(_ variables: [String], line: Int) {
        let mode: UInt32 = variables.contains { $0.contains("@") } ? 0o600 : 0o644
        generate(
            Paths.proxy, variables, mode: mode, line: line, daemon: ConfiguredDaemon.update.unit)
        let list = variables.map { "\"\($0)\"" }.joined(separator: ", ")
        generate(
            "/etc/containers/containers.conf.d/50-proxy.conf",
            ["[containers]", "http_proxy = false", "[engine]", "env = [\(list)]"], mode: mode,
            line: line)
        generate("/etc/profile.d/martlet-proxy.sh", [Reader.profile], line: line)
    }

    /// A daemon's own proxy, which may have any scheme that libcurl knows, or none.
    mutating func daemonProxy(_ value: YAML) -> String? {
        guard let url = proxyURL(value, "proxy") else { return nil }
        if !url.isEmpty, Names.endpoint(ofURL: url) == nil {
            warning(value.line, "the host or the port in 'proxy' is not valid")
        }
        return url
    }

    /// Adds the escapes that the user and password lack. A proxy has no path, so they end at the last '@'.
    private mutating func proxyURL(_ value: YAML, _ key: String) -> String? {
        guard let url = oneLine(value, key) else { return nil }
        let start = url.firstRange(of: "://")?.upperBound ?? url.startIndex
        guard let end = url[start...].lastIndex(of: "@") else { return url }
        let login = Reader.escaped(login: Array(url[start..<end].utf8))
        if login != url[start..<end] {
            warning(
                value.line,
                "the password in '\(key)' lacks escapes, which are added; in a URL, write '#' as %23, "
                    + "'/' as %2F, '?' as %3F, '@' as %40 and '%' as %25")
        }
        return "\(url[..<start])\(login)\(url[end...])"
    }

    /// By RFC 3986, section 3.2.1.
    private static func escaped(login bytes: [UInt8]) -> String {
        bytes.enumerated().map { index, byte -> String in
            let digits = bytes.dropFirst(index + 1).prefix(2).compactMap(Hex.value)
            let isEscape = byte == UInt8(ascii: "%") && digits.count == 2
            return isEscape || Names.isAlphanumeric(byte) || "-._~!$&()*+,;=:".utf8.contains(byte)
                ? String(Unicode.Scalar(byte)) : "%" + Hex.text([byte]).uppercased()
        }.joined()
    }
}
