package import Base
internal import CCurl

extension URLText {
    /// A message of another program, with each http or https URL in it redacted.
    package static func redacted(in message: String) -> String {
        message.split(separator: " ", omittingEmptySubsequences: false).map { word in
            let starts = ["http://", "https://"].compactMap { word.firstRange(of: $0)?.lowerBound }
            guard let start = starts.min() else { return String(word) }
            let end = word.reversed().prefix { "'\".,:;)".contains($0) }.count
            let url = redacted(String(word[start...].dropLast(end)))
            return "\(word[..<start])\(url)\(word.suffix(end))"
        }.joined(separator: " ")
    }
}

extension CURLcode {
    /// Why a request has failed, from libcurl's error buffer.
    func message(_ buffer: [UInt8]) -> String {
        let detail = String(decoding: buffer.prefix { $0 != 0 }, as: UTF8.self)
        // libcurl quotes such a proxy with its password.
        guard !detail.hasPrefix("Unsupported proxy") else {
            return "the proxy's URL is not valid; in a password, write '#' as %23 and '/' as %2F"
        }
        return detail.isEmpty
            ? unsafe String(cString: ccurl_words(self)) : URLText.redacted(in: detail)
    }
}
