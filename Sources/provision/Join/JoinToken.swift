internal import Base
package import TLS

/// `martlet1.HASH.SECRET`: the SHA-256 of the CA certificate, and a secret.
///
/// The secret is random, and the store has its digest. Or it is `END-SCOPE-SIGNATURE`, made with the
/// CA's key, so that it works before there is a store: SCOPE is `one` machine or `any`.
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

    /// The token of the folder's cloud-configs. It follows from the CA, so that an interrupted rotation
    /// arrives at the same one.
    package init(of issuer: Issuer) {
        let made = issuer.certificate.notBefore + Join.clockSkew
        self.init(signedBy: issuer, for: nil, until: made + Limits.folderTokenLife)
    }

    /// For one machine, which has an hour to join.
    package init(for machine: String, signedBy issuer: Issuer, at now: Int64) {
        self.init(signedBy: issuer, for: machine, until: now + Limits.machineTokenLife)
    }

    private init(signedBy issuer: Issuer, for machine: String?, until end: Int64) {
        let claim = "martlet join token\n\(end)\n\(machine ?? "")\n"
        let signature = Secret.digest(Array(claim.utf8) + issuer.key.pem)
        self.init(
            caHash: issuer.certificate.fingerprint,
            secret:
                "\(end)-\(machine == nil ? "any" : "one")-\(signature.prefix(2 * JoinToken.secretBytes))"
        )
    }

    /// In seconds since 1970. Nil unless it is signed.
    package var end: Int64? {
        let parts = secret.split(separator: "-")
        return parts.count == 3 ? Int64(parts[0]) : nil
    }

    package var isForOneMachine: Bool { end != nil && secret.contains("-one-") }

    func isSigned(by issuer: Issuer, for machine: String) -> Bool {
        guard let end else { return false }
        let own = JoinToken(signedBy: issuer, for: isForOneMachine ? machine : nil, until: end)
        return Secret.areEqual(Array(own.secret.utf8), Array(secret.utf8))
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
