internal import Base

/// A prefix in an S3 bucket, its server, and the credentials for it.
package struct BucketLocation: Equatable, Sendable {
    package static let scheme = "s3://"

    package let bucket: String
    /// Empty, or ending in a slash. It needs no percent-encoding.
    package let prefix: String
    /// Such as "https://s3.example.com:9000"; nil for Amazon S3.
    package let endpoint: String?
    package let region: String
    let keyID: String
    let secret: String
    let sessionToken: String?
    /// The only CAs to trust; nil for the system's.
    package var authorityPEM: String?

    init(_ address: String, variable: (String) -> String?) throws(StorageFailure) {
        let parts = address.utf8.dropFirst(Self.scheme.utf8.count)
            .split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
        guard let bucket = parts.first, parts.allSatisfy(Self.isName) else {
            throw StorageFailure(
                "expected s3://BUCKET[/PREFIX] of letters, digits, '.', '_' and '-'")
        }
        self.bucket = bucket
        prefix = parts.dropFirst().map { $0 + "/" }.joined()
        endpoint = try (variable("AWS_ENDPOINT_URL_S3") ?? variable("AWS_ENDPOINT_URL"))
            .map(Self.endpoint)
        region = variable("AWS_REGION") ?? variable("AWS_DEFAULT_REGION") ?? "us-east-1"
        guard Self.isName(region) else {
            throw StorageFailure("the region must be a name such as 'eu-west-1'")
        }
        guard let keyID = try Self.credential("AWS_ACCESS_KEY_ID", variable),
            let secret = try Self.credential("AWS_SECRET_ACCESS_KEY", variable)
        else { throw StorageFailure("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY") }
        (self.keyID, self.secret) = (keyID, secret)
        sessionToken = try Self.credential("AWS_SESSION_TOKEN", variable)
    }

    private static func isName(_ text: String) -> Bool {
        consists(text, ofAlphanumericsAnd: "._-") && text != "." && text != ".."
    }

    private static func consists(_ text: String, ofAlphanumericsAnd others: String) -> Bool {
        (1...Limits.settingBytes).contains(text.utf8.count)
            && text.utf8.allSatisfy { $0.isAlphanumeric || others.utf8.contains($0) }
    }

    private static func endpoint(_ text: String) throws(StorageFailure) -> String {
        let url = text.hasSuffix("/") ? String(text.dropLast()) : text
        guard let scheme = ["https://", "http://"].first(where: url.hasPrefix),
            consists(String(url.dropFirst(scheme.count)), ofAlphanumericsAnd: "._-:[]")
        else {
            throw StorageFailure(
                "the endpoint must be http(s)://HOST[:PORT], without a user or a path")
        }
        return url
    }

    /// A credential goes into a header, so it must be one line.
    private static func credential(_ name: String, _ variable: (String) -> String?)
        throws(StorageFailure) -> String?
    {
        guard let value = variable(name) else { return nil }
        guard (1...Limits.settingBytes).contains(value.utf8.count),
            value.utf8.allSatisfy({ (0x20..<0x7F).contains($0) })
        else { throw StorageFailure("\(name) must be one line of ASCII") }
        return value
    }

    package var address: String { Self.scheme + "\(bucket)/\(prefix)".dropLast() }

    package var usesTLS: Bool { endpoint?.hasPrefix("http://") != true }

    /// Whether the credentials expire by themselves.
    package var isTemporary: Bool { sessionToken != nil }

    /// The variables that give these settings.
    package var variables: [(name: String, value: String)] {
        let all = [
            ("AWS_ENDPOINT_URL", endpoint), ("AWS_REGION", region), ("AWS_ACCESS_KEY_ID", keyID),
            ("AWS_SECRET_ACCESS_KEY", secret), ("AWS_SESSION_TOKEN", sessionToken),
        ]
        return all.compactMap { name, value in value.map { (name, $0) } }
    }

    /// Amazon wants the bucket in the host name, unless a dot in it would break the certificate's
    /// wildcard. Other servers all take it in the path.
    package func url(of name: String) -> String {
        let key = name.isEmpty ? "" : prefix + name
        if let endpoint { return "\(endpoint)/\(bucket)/\(key)" }
        let host = "s3.\(region).amazonaws.com"
        return bucket.contains(".")
            ? "https://\(host)/\(bucket)/\(key)" : "https://\(bucket).\(host)/\(key)"
    }

    /// The parameters are sorted and encoded as the signature requires.
    package func listingURL(prefix: String, from cursor: BucketListing.Cursor) -> String {
        let query = "list-type=2&prefix=\(Self.encoded(self.prefix + prefix))"
        return switch cursor {
        case .start: "\(url(of: ""))?\(query)"
        case .token(let token): "\(url(of: ""))?continuation-token=\(Self.encoded(token))&\(query)"
        case .after(let key): "\(url(of: ""))?\(query)&start-after=\(Self.encoded(key))"
        }
    }

    private static func encoded(_ text: String) -> String {
        text.utf8.map { byte in
            byte.isAlphanumeric || "._-~".utf8.contains(byte)
                ? String(Unicode.Scalar(byte)) : "%" + Hex.text([byte]).uppercased()
        }.joined()
    }
}

extension UInt8 {
    var isAlphanumeric: Bool {
        (0x30...0x39).contains(self) || (0x61...0x7A).contains(self | 0x20)
    }
}
