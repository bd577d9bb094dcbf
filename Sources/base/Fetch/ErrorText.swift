internal import Base
internal import CCurl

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
