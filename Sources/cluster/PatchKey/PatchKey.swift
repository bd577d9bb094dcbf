/// The key with which the cluster signs its own releases.
///
/// It follows from the CA's key, so it is stored nowhere, only a member's root can make it, and a
/// rotation of the CA replaces it. A machine trusts it for as long as it trusts the CA that has
/// endorsed it, whoever has written the record.
///
/// Imports: `ReleaseBundle`, `TLS`, `Wire`. Never: files, the store.
package import ReleaseBundle
package import TLS
package import Wire

package struct PatchKey {
    package let signingKey: SigningKey
    private let issuer: Issuer

    package init(_ issuer: Issuer) {
        signingKey = SigningKey(derivedFrom: Array("Martlet release key 1\n".utf8) + issuer.key.pem)
        self.issuer = issuer
    }

    /// A certificate that names the public key. Nobody has its private half.
    package var endorsement: [UInt8] {
        let (from, to) = (issuer.certificate.notBefore, issuer.certificate.notAfter)
        let name = Self.name(of: signingKey.publicKey)
        return issuer.issue(
            .client(name), for: PrivateKey.make().publicKey, Issuer.Validity(from: from, to: to)
        ).pem
    }

    /// The record's key, if one of these CAs has endorsed it.
    package static func trusted(in record: PatchRecord, by authorities: [Certificate])
        -> ReleaseKey?
    {
        guard let key = ReleaseKey(pem: record.key),
            let proof = try? Certificate.all(pem: record.endorsement.span).first,
            proof.commonName == name(of: key), authorities.contains(where: proof.isSigned)
        else { return nil }
        return key
    }

    /// A common name has at most 64 bytes.
    private static func name(of key: ReleaseKey) -> String {
        "release key \(key.digest.prefix(48))"
    }
}
