/// A health check: the value of `Check=`.
package enum Check: Equatable, Sendable {
    /// No check: healthy while the unit is active.
    case none
    /// A TCP connection succeeds.
    case tcp
    /// An HTTP request gets the expected response. With `https` the certificate is not verified.
    case http(HTTPCheck)
    /// The service is a DNS server that resolves this name.
    case dns(String)
    /// This program exits with 0.
    case exec([String])
    /// No probe: systemd stops a unit that misses its watchdog.
    case watchdog
    /// The program reports that it is healthy at least once per `CheckInterval`.
    case ttl
    /// The container's own health check passes.
    case container

    /// Whether the check needs periodic probes.
    package var needsProbe: Bool {
        switch self {
        case .none, .watchdog: false
        case .tcp, .http, .dns, .exec, .ttl, .container: true
        }
    }

    var needsPort: Bool {
        switch self {
        case .tcp, .http, .dns: true
        case .none, .watchdog, .exec, .ttl, .container: false
        }
    }

    /// Parses the value of `Check=`; nil if it is invalid.
    package init?(_ text: String) {
        let colon = text.firstIndex(of: ":") ?? text.endIndex
        let rest = String(text[colon...].dropFirst())
        switch String(text[..<colon]) {
        case "none" where rest.isEmpty: self = .none
        case "tcp" where rest.isEmpty: self = .tcp
        case "watchdog" where rest.isEmpty: self = .watchdog
        case "ttl" where rest.isEmpty: self = .ttl
        case "container" where text == "container": self = .container
        case "http", "https":
            guard let request = HTTPCheck(rest, isSecure: text.hasPrefix("https")) else {
                return nil
            }
            self = .http(request)
        case "dns" where !rest.isEmpty && rest.utf8.count <= 253 && !rest.contains(" "):
            self = .dns(rest)
        case "exec" where rest.hasPrefix("/"):
            self = .exec(rest.split(separator: " ").map(String.init))
        default: return nil
        }
    }

    /// The check types, for the man page.
    package static let manual: [(term: String, text: String)] = [
        ("none", "No check. The instance is healthy while its unit is active."),
        ("tcp", "Passes if a TCP connection succeeds."),
        (
            "http:/path [status] [body~text]",
            "Passes if a GET request returns this status (default: 200 to 399) and the "
                + "body contains this text. Use https:/path for TLS; the certificate is not "
                + "verified."
        ),
        ("dns:NAME", "Passes if the instance answers an A query for this name over TCP."),
        (
            "exec:/program [arguments]",
            "Passes if the program exits with 0. It runs as martlet-discovery's user, "
                + "without a shell. Allowed only in unit files."
        ),
        (
            "container",
            "Healthy while the HealthCmd= of a Quadlet file passes, or else the HEALTHCHECK of its "
                + "image, with the interval, timeout and retries of that check. A container that "
                + "has neither is healthy while it runs."
        ),
        ("watchdog", "No probe. systemd stops a unit that misses its WatchdogSec=."),
        (
            "ttl",
            "The program must report that it is healthy at least once per "
                + "CheckInterval=, with PUT /units/UNIT/healthy. Each report takes effect at "
                + "once, regardless of Rise= and Fall=."
        ),
    ]

    static let forms =
        "none, tcp, http:/path [status] [body~text], https:/path …, dns:NAME, exec:/program …, "
        + "container, watchdog or ttl"
}

/// An HTTP health check: the request and the expected response.
package struct HTTPCheck: Equatable, Sendable {
    package var isSecure: Bool
    package var path: String
    /// Nil accepts 200 to 399.
    package var status: Int?
    /// Text that the body must contain.
    package var body: String?

    /// Parses `/path [status] [body~text]`, where the text is the rest of the line.
    init?(_ text: String, isSecure: Bool) {
        let words = text.split(separator: " ", maxSplits: 1).map(String.init)
        guard let path = words.first, path.hasPrefix("/") else { return nil }
        self.isSecure = isSecure
        self.path = path
        var rest = words.count > 1 ? words[1] : ""
        if let first = rest.split(separator: " ").first, let number = Int(first) {
            guard (100...599).contains(number) else { return nil }
            status = number
            rest = String(rest.dropFirst(first.count).drop { $0 == " " })
        }
        guard rest.isEmpty || rest.hasPrefix("body~") else { return nil }
        body = rest.isEmpty ? nil : String(rest.dropFirst(5))
    }

    /// Why the response fails the check; nil if it passes.
    package func failure(status found: Int, body text: [UInt8]) -> String? {
        if let status, status != found { return "HTTP status \(found), expected \(status)" }
        if status == nil, !(200..<400).contains(found) { return "HTTP status \(found)" }
        guard let body, !HTTPCheck.contains(text, Array(body.utf8)) else { return nil }
        return "the response body does not contain '\(body)'"
    }

    private static func contains(_ text: [UInt8], _ part: [UInt8]) -> Bool {
        guard !part.isEmpty else { return true }
        guard text.count >= part.count else { return false }
        return (0...text.count - part.count).contains { text[$0...].starts(with: part) }
    }
}
