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

    /// A message of another program, with each URL in it redacted. In the name of an image, an '@'
    /// begins the digest.
    package static func redacted(in message: String) -> String {
        message.split(separator: " ", omittingEmptySubsequences: false).map { word in
            let marks = word.ranges(of: "://").map(\.lowerBound)
            guard let start = marks.first(where: { !word[..<$0].hasSuffix("docker") }) else {
                return String(word)
            }
            let end = word.reversed().prefix { "'\".,:;)".contains($0) }.count
            let url = redacted(String(word[start...].dropLast(end)))
            return "\(word[..<start])\(url)\(word.suffix(end))"
        }.joined(separator: " ")
    }
}
