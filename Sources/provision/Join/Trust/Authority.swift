internal import Base
package import TLS

/// One of the CAs that a cluster has had.
package struct Authority: Equatable, Sendable {
    /// 1 for the cluster's first CA. It is part of the certificate's name, so that a blank machine
    /// can tell its own CA from an older one in a restored store.
    package let generation: Int64
    package let fingerprint: String
    package let pem: [UInt8]
    /// A certificate, signed by the previous CA, whose common name is `fingerprint`.
    let endorsement: [UInt8]

    private static let namePrefix = "Martlet generation "

    package init(_ certificate: Certificate, endorsement: [UInt8] = []) {
        let name = certificate.commonName ?? ""
        let number =
            name.hasPrefix(Authority.namePrefix) ? name.dropFirst(Authority.namePrefix.count) : ""
        generation = max(1, Int64(Int32(number) ?? 1))
        (fingerprint, pem) = (certificate.fingerprint, certificate.pem)
        self.endorsement = endorsement
    }

    init?(pem: [UInt8], endorsement: [UInt8]) {
        guard let certificate = try? Certificate.all(pem: pem.span).first else { return nil }
        self.init(certificate, endorsement: endorsement)
    }

    /// A new CA, which `predecessor` endorses, and its key.
    package static func make(
        generation: Int64, after predecessor: Issuer, _ validity: Issuer.Validity
    ) -> (Authority, PrivateKey) {
        let made = Issuer.makeCA(named: namePrefix + String(generation), validity)
        let endorsement = predecessor.issue(
            .client(made.certificate.fingerprint), for: made.key.publicKey, validity)
        return (Authority(made.certificate, endorsement: endorsement.pem), made.key)
    }

    package var certificate: Certificate {
        guard let certificate = try? Certificate.all(pem: pem.span).first else {
            preconditionFailure("an authority is made from a certificate")
        }
        return certificate
    }

    /// Nil if the key is another CA's.
    package func issuer(with key: PrivateKey?) -> Issuer? {
        key.flatMap { try? Issuer(certificate: certificate, key: $0) }
    }

    func isEndorsed(by predecessor: Authority) -> Bool {
        guard let proof = try? Certificate.all(pem: endorsement.span).first else { return false }
        return proof.commonName == fingerprint && proof.isSigned(by: predecessor.certificate)
    }
}

extension Issuer {
    /// With the one of these certificates that the key belongs to. There must be at least one.
    package init(among certificates: [Certificate], key: PrivateKey) throws(CertificateError) {
        let own = certificates.first { (try? CertifiedKey(chain: [$0], key: key)) != nil }
        try self.init(certificate: own ?? certificates[0], key: key)
    }
}
