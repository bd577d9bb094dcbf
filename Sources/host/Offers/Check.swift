/// What is looked at to tell whether a service is well.
package enum Check: Equatable, Sendable {
    /// Nothing: it is well while its unit is up.
    case none
    /// It lets one connect.
    case tcp
    /// It answers a request: with `https` its certificate is not looked at.
    case http(HTTPLook)
    /// As a name server it knows this name.
    case dns(String)
    /// This program ends with 0.
    case exec([String])
    /// systemd's own watchdog: it ends a unit that does not report, and so there is nothing to look at.
    case watchdog
    /// The program says itself that it is well, once within `CheckInterval` at least.
    case ttl

    /// Somebody has to go and see.
    package var isLook: Bool {
        switch self {
        case .none, .watchdog: false
        case .tcp, .http, .dns, .exec, .ttl: true
        }
    }

    /// From what follows `Check=`; nil when it is none of the forms.
    package init?(_ text: String) {
        let colon = text.firstIndex(of: ":") ?? text.endIndex
        let rest = String(text[colon...].dropFirst())
        switch String(text[..<colon]) {
        case "none" where rest.isEmpty: self = .none
        case "tcp" where rest.isEmpty: self = .tcp
        case "watchdog" where rest.isEmpty: self = .watchdog
        case "ttl" where rest.isEmpty: self = .ttl
        case "http", "https":
            guard let look = HTTPLook(rest, isSecure: text.hasPrefix("https")) else { return nil }
            self = .http(look)
        case "dns" where !rest.isEmpty && rest.utf8.count <= 253 && !rest.contains(" "):
            self = .dns(rest)
        case "exec" where rest.hasPrefix("/"):
            self = .exec(rest.split(separator: " ").map(String.init))
        default: return nil
        }
    }

    /// The forms, for people.
    package static let manual: [(term: String, text: String)] = [
        ("none", "Nothing is looked at: it is well while its unit is up."),
        ("tcp", "One can connect."),
        (
            "http:/path [status] [body~text]",
            "A page is answered with this status (else one from 200 to 399), and holds this text. The "
                + "same with https:/path; the certificate is not looked at."
        ),
        ("dns:NAME", "As a name server, asked by TCP, it knows an address of this name."),
        (
            "exec:/program words",
            "The program ends with 0. It runs as martlet-discovery does, without a shell. In unit files only."
        ),
        ("watchdog", "Nothing is looked at: systemd ends a unit that misses its WatchdogSec=."),
        (
            "ttl",
            "The program says itself that it is well, at least once in each CheckInterval=. Its word counts "
                + "at once, whatever Rise= and Fall= are."
        ),
    ]

    static let forms =
        "none, tcp, http:/path [status] [body~text], https:/path …, dns:NAME, exec:/program …, "
        + "watchdog or ttl"
}

/// One request and what must come back.
package struct HTTPLook: Equatable, Sendable {
    package var isSecure: Bool
    package var path: String
    /// Nil takes all from 200 to 399.
    package var status: Int?
    /// What the body must hold.
    package var body: String?

    /// `/path`, then perhaps a status, then perhaps `body~` and the rest of the line.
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

    /// What is wrong with an answer, if anything.
    package func complaint(status found: Int, body text: [UInt8]) -> String? {
        if let status, status != found { return "it answered \(found) instead of \(status)" }
        if status == nil, !(200..<400).contains(found) { return "it answered \(found)" }
        guard let body, !HTTPLook.holds(text, Array(body.utf8)) else { return nil }
        return "its answer does not hold '\(body)'"
    }

    private static func holds(_ text: [UInt8], _ part: [UInt8]) -> Bool {
        guard !part.isEmpty else { return true }
        guard text.count >= part.count else { return false }
        return (0...text.count - part.count).contains { text[$0...].starts(with: part) }
    }
}
