internal import Base
internal import Wire

/// Keeps passwords and queries out of the messages about transfers. libcurl's texts may quote a URL.
package enum TransferMessage {
    private static let advice =
        "In a password, write '#' as %23, '/' as %2F, '?' as %3F and '@' as %40"

    /// The message for a transfer from `url` that failed, perhaps through one of `proxies`.
    package static func failure(_ reason: String, url: String, proxies: [String]) -> String {
        let namesPassword = ([url] + proxies).compactMap(doubtfulHost).contains { host in
            reason.split(separator: " ").contains { $0.prefix { $0 != ":" } == host }
        }
        let text =
            namesPassword ? "cannot reach the host or its proxy. \(advice)" : redacted(reason)
        return "\(URLText.redacted(url)): \(text)"
    }

    static func redacted(_ text: String) -> String {
        // A malformed proxy is quoted whole. It may have spaces and quotes, and lack a scheme.
        if let quote = text.firstRange(of: "Unsupported proxy") {
            let start = redacted(String(text[..<quote.lowerBound]))
            return "\(start)the proxy's URL is invalid. \(advice)"
        }
        return URLText.redacted(in: text)
    }

    /// What libcurl takes for the host, if that may be a part of credentials that lack their escapes.
    private static func doubtfulHost(_ url: String) -> Substring? {
        let rest = url[(url.firstRange(of: "://")?.upperBound ?? url.startIndex)...]
        let authority = rest.prefix { !"/?#".contains($0) }
        guard authority.contains(":"), rest[authority.endIndex...].contains("@") else { return nil }
        return authority.split(separator: "@").last?.prefix { $0 != ":" }
    }
}

extension UpdateJournal {
    /// Earlier releases wrote queries and the passwords of proxies into their messages.
    mutating func redact() {
        for index in history.indices {
            history[index].text = TransferMessage.redacted(history[index].text)
        }
        if let reason = failure?.reason { failure?.reason = TransferMessage.redacted(reason) }
    }
}
