package import Wire

/// The CA from which certificates are ordered.
package struct AcmeDirectory: Equatable, Sendable {
    package static let letsEncrypt = "https://acme-v02.api.letsencrypt.org/directory"
    /// In place of a URL, this turns ordering off.
    package static let off = "none"

    /// The top-level domains that are reserved, or in private use (RFC 2606, 6762, 8375).
    private static let localDomains: Set<Substring> = [
        "localhost", "test", "example", "invalid", "local", "localdomain", "internal", "lan",
        "home", "corp", "arpa", "alt", "onion",
    ]
    private static let examples: Set<String> = ["example.com", "example.net", "example.org"]

    package let url: String
    private let allowsWildcards: Bool

    package init(_ settings: IngressSettings) {
        url = settings.directory.isEmpty ? AcmeDirectory.letsEncrypt : settings.directory
        allowsWildcards = !settings.dnsHook.isEmpty
    }

    /// Its staging directory counts too.
    package var isLetsEncrypt: Bool {
        url.dropFirst("https://".count).prefix { $0 != "/" }.hasSuffix(".letsencrypt.org")
    }

    /// Whether no public CA can certify the host.
    package static func isLocal(_ host: String) -> Bool {
        isPrivate(host)
            || examples.contains(host.split(separator: ".").suffix(2).joined(separator: "."))
    }

    /// Whether the name is of those that are reserved for one computer or one private network.
    package static func isPrivate(_ host: String) -> Bool {
        let labels = host.split(separator: ".")
        return labels.count < 2 || localDomains.contains(labels[labels.count - 1])
    }

    /// Why no certificate is ordered for the host; nil if one is.
    package func refusal(of host: String) -> String? {
        if url == AcmeDirectory.off { return "ordering is turned off" }
        if isLetsEncrypt, AcmeDirectory.isLocal(host) { return "no public CA certifies this name" }
        guard host.hasPrefix("*."), !allowsWildcards else { return nil }
        return "a wildcard needs a certificate of your own, or a DNS hook (--acme-dns-hook)"
    }

    /// Whether the text can be the setting. It becomes an argument of uacme.
    package static func isValid(_ text: String) -> Bool {
        text == off
            || text.hasPrefix("https://") && (9...2_048).contains(text.utf8.count)
                && text.utf8.allSatisfy { (0x21...0x7E).contains($0) }
    }

    /// Whether the text is an email address that a CA takes as a contact.
    package static func isContact(_ text: String) -> Bool {
        let halves = text.split(separator: "@", omittingEmptySubsequences: false)
        return halves.count == 2 && text.utf8.count <= 254 && !text.hasPrefix("-")
            && halves.allSatisfy { half in
                !half.isEmpty
                    && half.allSatisfy {
                        $0.isASCII && ($0.isLetter || $0.isNumber || "._+-".contains($0))
                    }
            }
    }
}
