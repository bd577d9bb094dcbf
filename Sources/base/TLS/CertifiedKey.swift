package import Base
internal import CTLS

/// Why a certificate, key or revocation list cannot be used. The description follows the file name.
package enum CertificateError: Error, Equatable, Sendable {
    case noCertificate
    case tooManyCertificates
    case badCertificate(number: Int)
    case noRevocationList
    case noKey
    case encryptedKey
    /// The key does not match the certificate.
    case keyMismatch
    /// It was rejected for this reason, such as OpenSSL finding the key too weak.
    case rejected(String)
}

extension CertificateError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .noCertificate: "no PEM certificate found"
        case .tooManyCertificates: "it has more than \(Limits.certificates) certificates"
        case .badCertificate(let number): "certificate \(number) in the file is malformed"
        case .noRevocationList: "no PEM revocation list found"
        case .noKey: "no PEM private key found"
        case .encryptedKey: "the key is encrypted; store it without a password"
        case .keyMismatch: "the key does not match the certificate"
        case .rejected(let words): words
        }
    }
}

/// A certificate with its intermediates and its private key.
package struct CertifiedKey {
    /// The leaf certificate comes first.
    package let chain: [Certificate]
    package let key: PrivateKey

    package init(chain: [Certificate], key: PrivateKey) throws(CertificateError) {
        guard let own = chain.first else { throw .noCertificate }
        let fits = unsafe X509_check_private_key(own.raw, key.raw)
        ERR_clear_error()
        guard fits == 1 else { throw .keyMismatch }
        self.chain = chain
        self.key = key
    }

    /// With the key in the PEM file that matches. A file holds two keys while its certificate is being
    /// replaced, because two files cannot change at once.
    package init(chain: [Certificate], keys pem: Bytes) throws(CertificateError) {
        let blocks = pem.array.split(separator: Array("-----BEGIN".utf8))
        for block in blocks {
            let text = Array("-----BEGIN".utf8) + block
            if let key = try? PrivateKey(pem: text.span),
                let found = try? CertifiedKey(chain: chain, key: key)
            {
                self = found
                return
            }
        }
        try self.init(chain: chain, key: try PrivateKey(pem: pem))
    }

    package var certificate: Certificate { chain[0] }
}

extension Certificate {
    /// All certificates of a PEM file, in order; at least one.
    package static func all(pem: Bytes, limit: Int = Limits.certificates) throws(CertificateError)
        -> [Certificate]
    {
        let memory = MemoryBIO(reading: pem)
        var found: [Certificate] = []
        while let raw = unsafe PEM_read_bio_X509(memory.raw, nil, nil, nil) {
            unsafe found.append(Certificate(owning: raw))
            guard found.count <= limit else { throw .tooManyCertificates }
        }
        let reason = ctls_reason(ERR_peek_last_error())
        ERR_clear_error()
        guard reason == PEM_R_NO_START_LINE || reason == 0 else {
            throw .badCertificate(number: found.count + 1)
        }
        guard !found.isEmpty else { throw .noCertificate }
        return found
    }

    package var pem: [UInt8] {
        let memory = MemoryBIO()
        unsafe PEM_write_bio_X509(memory.raw, raw)
        return memory.content
    }
}
