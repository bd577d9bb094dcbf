/// Why a peer's certificate was rejected.
package enum CertificateRejection: Equatable, Sendable {
    case expired
    case notYetValid
    /// Its CA has revoked it.
    case revoked
    /// Our own revocation list, described here, has expired.
    case expiredRevocationList(String)
    /// Our own revocation list, described here, is not valid yet.
    case futureRevocationList(String)
    /// It is not signed by a trusted CA.
    case unknownAuthority
    /// It is for another name than expected.
    case nameMismatch(expected: String, found: String)
    /// The peer sent none.
    case missing
    /// Its extended key usage is wrong: client instead of server, or the reverse.
    case wrongKeyUsage
    /// It has no common name that is a valid user name.
    case noCommonName
    /// OpenSSL's message.
    case other(String)
}

/// Why a conversation came to nothing; one case per way to react.
package enum Failure: Error, Equatable, Sendable {
    /// We do not accept them.
    case refused(CertificateRejection)
    /// They do not accept us: an alert of RFC 8446, 6.2.
    case refusedByThem(Alert)
    /// They speak Martlet's protocol, but in plain text.
    case plainMartlet
    /// What they say is not TLS at all.
    case notTLS
    /// The client speaks HTTP or gRPC, with or without TLS.
    case foreign(ForeignProtocol)
    /// They speak TLS, but no version or no protocol that we do.
    case noCommonGround(String)
    /// They broke the rules of TLS, or somebody changed what they said.
    case broken(String)
}

/// Why the other side ended the conversation.
package enum Alert: Equatable, Sendable {
    case certificateRequired
    case certificateExpired
    /// The alert says "expired", but our certificate is valid. TLS has no alert for revocation lists.
    case somethingElseExpired
    case certificateRevoked
    case unknownAuthority
    case badCertificate
    case noCommonVersion
    case noCommonProtocol
    case other(UInt8)

    init(number: UInt8) {
        switch number {
        case 116: self = .certificateRequired
        case 44: self = .certificateRevoked
        case 45: self = .certificateExpired
        case 48: self = .unknownAuthority
        case 42, 43, 46: self = .badCertificate
        case 70: self = .noCommonVersion
        case 120: self = .noCommonProtocol
        default: self = .other(number)
        }
    }
}

extension CertificateRejection: CustomStringConvertible {
    /// A clause about the peer, for use after a colon.
    package var description: String {
        switch self {
        case .expired: "its certificate has expired; renew it with 'martlet cert'"
        case .notYetValid:
            "its certificate is not valid yet; compare the clocks of both machines"
        case .revoked: "its certificate was revoked"
        case .expiredRevocationList(let list):
            "\(list) has expired, so no certificate of its CA is accepted; install a current list"
        case .futureRevocationList(let list):
            "\(list) is not valid yet, so no certificate of its CA is accepted; check the clock"
        case .unknownAuthority: "its certificate is signed by an unknown CA"
        case .nameMismatch(let expected, let found):
            "its certificate is for \(found), not for \(expected)"
        case .missing: "it sent no client certificate, and one is required"
        case .wrongKeyUsage:
            "its certificate has the wrong key usage (client instead of server, or the reverse)"
        case .noCommonName: "its certificate has no common name that is a valid user name"
        case .other(let words): "its certificate was rejected: \(words)"
        }
    }
}

extension Failure: CustomStringConvertible {
    package var description: String {
        switch self {
        case .refused(let objection): objection.description
        case .refusedByThem(let alert): alert.description
        case .plainMartlet:
            "the peer does not use TLS; enable TLS on both sides or on neither"
        case .notTLS: "the peer sent data that is not TLS; check the address"
        case .foreign(let other): other.description
        case .noCommonGround(let words): words
        case .broken(let words): "TLS error: \(words)"
        }
    }
}

extension Alert: CustomStringConvertible {
    package var description: String {
        switch self {
        case .certificateRequired:
            "the peer requires a client certificate, and none was sent"
        case .certificateExpired: "the peer reports that our certificate has expired"
        case .somethingElseExpired:
            "the peer reports an expiry, but our certificate is valid: the peer's revocation list "
                + "(crl-file) or CA certificate has expired, or a clock is wrong; see the peer's log"
        case .certificateRevoked: "the peer reports that our certificate was revoked"
        case .unknownAuthority:
            "the peer does not trust the CA of our certificate"
        case .badCertificate: "the peer rejected our certificate"
        case .noCommonVersion: "the peer does not support TLS 1.3"
        case .noCommonProtocol:
            "the peer uses TLS, but not Martlet's protocol; check the address"
        case .other(let number): "the peer sent TLS alert \(number)"
        }
    }
}
