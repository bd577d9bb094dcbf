internal import Base
internal import CTLS
internal import TLS

/// Signs a request with AWS Signature Version 4.
///
/// libcurl can do that too, but 8.14.1, which Debian 13 has, gets a query with "%2B" wrong. A
/// continuation token may contain one.
struct BucketRequest {
    private static let algorithm = "AWS4-HMAC-SHA256"

    let method: String
    /// From `BucketLocation`, whose paths and queries are in their canonical form.
    let url: String
    /// Of the body, in hexadecimal and in Base64.
    let sha256: String
    let md5: String?

    /// Each is `name: value`. `time` counts from 1970.
    func headers(for location: BucketLocation, at time: Instant) -> [String] {
        let stamp: String = UTC.text(seconds: time.nanoseconds / 1_000_000_000).filter {
            $0 != "-" && $0 != ":"
        }
        let (host, path, query) = parts
        let sorted: [(String, String?)] = [
            ("content-md5", md5), ("host", host), ("x-amz-content-sha256", sha256),
            ("x-amz-date", stamp), ("x-amz-security-token", location.sessionToken),
        ]
        let signed: [(String, String)] = sorted.compactMap { name, value in value.map { (name, $0) }
        }
        let names = signed.map { $0.0 }.joined(separator: ";")
        let lines = signed.map { "\($0.0):\($0.1)\n" }.joined()
        let canonical = [method, path, query, lines, names, sha256].joined(separator: "\n")
        let steps = [String(stamp.prefix(8)), location.region, "s3", "aws4_request"]
        let scope = steps.joined(separator: "/")
        let text = [Self.algorithm, stamp, scope, Secret.digest(Array(canonical.utf8))].joined(
            separator: "\n")
        let signature = (steps + [text]).reduce(Array("AWS4\(location.secret)".utf8), Self.hmac)
        let authorization =
            "authorization: \(Self.algorithm) Credential=\(location.keyID)/\(scope), "
            + "SignedHeaders=\(names), Signature=\(Hex.text(signature))"
        return signed.map { "\($0.0): \($0.1)" } + [authorization]
    }

    /// The host has no default port, which a proxy might remove.
    private var parts: (host: String, path: String, query: String) {
        let rest = url.drop { $0 != "/" }.dropFirst(2)
        let (host, target) = (rest.prefix { $0 != "/" }, rest.drop { $0 != "/" })
        let port = url.hasPrefix("https:") ? ":443" : ":80"
        return (
            String(host.dropLast(host.hasSuffix(port) ? port.count : 0)),
            String(target.prefix { $0 != "?" }), String(target.drop { $0 != "?" }.dropFirst())
        )
    }

    private static func hmac(_ key: [UInt8], _ text: String) -> [UInt8] {
        var code = [UInt8](repeating: 0, count: 32)
        let isDone =
            unsafe EVP_Q_mac(
                nil, "HMAC", nil, "SHA256", nil, key, key.count, Array(text.utf8), text.utf8.count,
                &code, 32, nil) != nil
        precondition(isDone, "libcrypto has HMAC-SHA256")
        return code
    }
}
