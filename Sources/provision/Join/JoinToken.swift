internal import Base
package import TLS

/// `martlet1.HASH.SECRET`: the SHA-256 of the CA certificate, and a secret, both hexadecimal.
package struct JoinToken: Equatable, Sendable {
    package let caHash: String
    private let secret: String

    private static let version = "martlet1"
    private static let secretBytes = 16

    /// With a new secret.
    package init(caHash: String) {
        self.caHash = caHash
        secret = Hex.text(Secret.random(count: JoinToken.secretBytes))
    }

    /// The token of the cloud-configs after a rotation. It follows from the CA's key, so that an interrupted
    /// rotation arrives at the same one.
    package init(of issuer: Issuer) {
        let digest = Secret.digest(Array("martlet join token\n".utf8) + issuer.key.pem)
        self.init(
            caHash: issuer.certificate.fingerprint,
            secret: String(digest.prefix(2 * JoinToken.secretBytes)))
    }

    private init(caHash: String, secret: String) { (self.caHash, self.secret) = (caHash, secret) }

    /// The same secret with another CA of the cluster.
    package func pinned(to caHash: String) -> JoinToken {
        JoinToken(caHash: caHash, secret: secret)
    }

    package init?(_ text: String) {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, parts[0] == JoinToken.version, parts[1].utf8.count == 64,
            parts[1].utf8.allSatisfy({ Hex.value($0) != nil }), !parts[2].isEmpty
        else { return nil }
        caHash = parts[1].lowercased()
        secret = String(parts[2])
    }

    package var text: String { withoutSecret + secret }

    var digest: String { Secret.digest(Array(secret.utf8)) }
    package var id: String { TokenRecord.id(ofDigest: digest) }
    /// What may be sent to a server that has not been verified.
    package var withoutSecret: String { "\(JoinToken.version).\(caHash)." }

    /// What is wrong with the token that a machine sent; nil if it is this one or that of `record`.
    package func mismatch(_ other: String, record: TokenRecord? = nil) -> String? {
        guard other.lowercased().hasPrefix(withoutSecret) else {
            return "the token belongs to another cluster"
        }
        let shown = Array(other.utf8.dropFirst(withoutSecret.utf8.count))
        if let record, !record.isFromConfig, record.digest == Secret.digest(shown) { return nil }
        return Secret.areEqual(shown, Array(secret.utf8)) ? nil : "the token's secret is wrong"
    }
}
