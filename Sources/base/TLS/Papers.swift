package import Base
internal import CTLS

/// Why a certificate, key or revocation list cannot be used. The description follows the file name.
package enum PaperFault: Error, Equatable, Sendable {
    case noCertificate
    case tooManyCertificates
    case badCertificate(number: Int)
    case noList
    case noKey
    case lockedKey
    /// The key does not match the certificate.
    case otherKey
    /// It was rejected for this reason, such as OpenSSL finding the key too weak.
    case unfit(String)
}

extension PaperFault: CustomStringConvertible {
    package var description: String {
        switch self {
        case .noCertificate: "no PEM certificate found"
        case .tooManyCertificates: "it has more than \(Limits.certificates) certificates"
        case .badCertificate(let number): "certificate \(number) in the file is malformed"
        case .noList: "no PEM revocation list found"
        case .noKey: "no PEM private key found"
        case .lockedKey: "the key is encrypted; store it without a password, with mode 0600"
        case .otherKey: "the key does not match the certificate"
        case .unfit(let words): words
        }
    }
}

/// A certificate with its intermediates and its private key.
package struct Papers {
    /// The leaf certificate comes first.
    package let chain: [Certificate]
    package let key: PrivateKey

    package init(chain: [Certificate], key: PrivateKey) throws(PaperFault) {
        guard let own = chain.first else { throw .noCertificate }
        let fits = unsafe X509_check_private_key(own.raw, key.raw)
        ERR_clear_error()
        guard fits == 1 else { throw .otherKey }
        self.chain = chain
        self.key = key
    }

    package var certificate: Certificate { chain[0] }
}

extension Certificate {
    /// All certificates of a PEM file, in order; at least one.
    package static func all(pem: Bytes) throws(PaperFault) -> [Certificate] {
        let memory = Memory(reading: pem)
        var found: [Certificate] = []
        while let raw = unsafe PEM_read_bio_X509(memory.raw, nil, nil, nil) {
            unsafe found.append(Certificate(owning: raw))
            guard found.count <= Limits.certificates else { throw .tooManyCertificates }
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
        let memory = Memory()
        unsafe PEM_write_bio_X509(memory.raw, raw)
        return memory.content
    }
}
