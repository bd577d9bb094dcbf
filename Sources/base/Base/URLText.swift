/// How a URL appears in messages.
package enum URLText {
    /// The URL without its user, password, query and fragment. Signed URLs carry their secret in
    /// the query.
    package static func redacted(_ url: String) -> String {
        let start = url.firstRange(of: "://")?.upperBound ?? url.startIndex
        let (scheme, rest) = (url[..<start], url[start...])
        let plain = rest.prefix { $0 != "?" && $0 != "#" }
        // An '@' after a '?' or '#' may end a password that lacks its escapes.
        if rest[plain.endIndex...].contains("@") { return scheme + "..." }
        guard let at = plain.lastIndex(of: "@") else { return String(scheme + plain) }
        return String(scheme + plain[at...].dropFirst())
    }
}
