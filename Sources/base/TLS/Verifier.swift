internal import CTLS

/// The identity that the peer's certificate must have.
package enum ExpectedPeer: Equatable, Sendable {
    /// A server that was dialled at this DNS name or IP address.
    case host(String)
    /// The same, or any member: behind NAT, a member does not know the address that is dialled.
    case hostOrMember(String)
    /// The member of this name.
    case member(String)
    /// Any member.
    case anyMember
    /// Any certificate with a valid common name.
    case user
    /// That identity, but no worker: one may have got the address of a member that has left.
    indirect case store(ExpectedPeer)
}

extension ExpectedPeer {
    /// Checks the identity of an otherwise valid certificate.
    func rejection(to certificate: Certificate) -> CertificateRejection? {
        switch self {
        case .host(let host):
            certificate.isFor(host: host)
                ? nil : .nameMismatch(expected: "'\(host)'", found: certificate.holder)
        case .hostOrMember(let host):
            certificate.memberName != nil ? nil : ExpectedPeer.host(host).rejection(to: certificate)
        case .member(let name):
            certificate.memberName == name
                ? nil : .nameMismatch(expected: "member '\(name)'", found: certificate.holder)
        case .anyMember:
            certificate.memberName != nil
                ? nil : .nameMismatch(expected: "a member", found: certificate.holder)
        case .user: certificate.commonName == nil ? .noCommonName : nil
        case .store(let identity):
            identity.rejection(to: certificate)
                ?? certificate.workerName.map { _ in
                    .nameMismatch(expected: "a member", found: certificate.holder)
                }
        }
    }

    var dialledHost: String? {
        switch self {
        case .host(let host), .hostOrMember(let host): host
        case .store(let identity): identity.dialledHost
        case .member, .anyMember, .user: nil
        }
    }
}

/// Looks at the other side's certificate during the handshake, so that a refusal is an alert.
@safe final class Verifier {
    let expectation: ExpectedPeer
    private(set) var rejection: CertificateRejection?
    /// The protocol that the client asked for instead of ours.
    private(set) var foreignProtocol: ForeignProtocol?
    private let context: TLSContext

    init(_ expectation: ExpectedPeer, _ context: TLSContext) {
        self.expectation = expectation
        self.context = context
    }

    /// Reads ALPN before the version is negotiated, because many gRPC clients offer only TLS 1.2.
    static let clientHelloCallback:
        @convention(c) (OpaquePointer?, UnsafeMutablePointer<Int32>?, UnsafeMutableRawPointer?) ->
            Int32 = { session, _, _ in
                var bytes: UnsafePointer<UInt8>?
                var count = 0
                let alpn = UInt32(TLSEXT_TYPE_application_layer_protocol_negotiation)
                if unsafe SSL_client_hello_get0_ext(session, alpn, &bytes, &count) == 1,
                    let me = unsafe SSL_get_ex_data(session, 0)
                {
                    let offer = unsafe Array(UnsafeBufferPointer(start: bytes, count: count))
                    let verifier = unsafe Unmanaged<Verifier>.fromOpaque(me).takeUnretainedValue()
                    verifier.foreignProtocol = ForeignProtocol(alpnExtension: offer)
                }
                return SSL_CLIENT_HELLO_SUCCESS
            }

    /// OpenSSL has this verifier's conversation call it for each certificate of a chain.
    static let callback: @convention(c) (Int32, OpaquePointer?) -> Int32 = { isWell, store in
        let place = SSL_get_ex_data_X509_STORE_CTX_idx()
        guard let session = unsafe X509_STORE_CTX_get_ex_data(store, place),
            let me = unsafe SSL_get_ex_data(OpaquePointer(session), 0)
        else { return 0 }
        let verifier = unsafe Unmanaged<Verifier>.fromOpaque(me).takeUnretainedValue()
        return unsafe verifier.verify(store, isValid: isWell == 1) ? 1 : 0
    }

    private func verify(_ store: OpaquePointer?, isValid isWell: Bool) -> Bool {
        // Authorities without a list have revoked nothing.
        let isListless = unsafe X509_STORE_CTX_get_error(store) == X509_V_ERR_UNABLE_TO_GET_CRL
        guard isWell || isListless else {
            if rejection == nil {
                rejection = unsafe CertificateRejection(
                    X509_STORE_CTX_get_error(store), revocationListPath: context.revocationListPath)
            }
            return false
        }
        guard unsafe X509_STORE_CTX_get_error_depth(store) == 0,
            let raw = unsafe X509_STORE_CTX_get_current_cert(store)
        else { return true }
        unsafe X509_up_ref(raw)
        if isListless { unsafe X509_STORE_CTX_set_error(store, X509_V_OK) }
        let certificate = unsafe Certificate(owning: raw)
        rejection =
            context.denied.denies(certificate) ? .revoked : expectation.rejection(to: certificate)
        guard rejection != nil else { return true }
        let error = rejection == .revoked ? X509_V_ERR_CERT_REVOKED : X509_V_ERR_HOSTNAME_MISMATCH
        unsafe X509_STORE_CTX_set_error(store, error)
        return false
    }
}

extension CertificateRejection {
    /// From an X509_V_ERR.
    init(_ error: Int32, revocationListPath: String? = nil) {
        let list = "the revocation list" + (revocationListPath.map { " '\($0)'" } ?? "")
        switch error {
        case X509_V_ERR_CRL_HAS_EXPIRED: self = .expiredRevocationList(list)
        case X509_V_ERR_CRL_NOT_YET_VALID: self = .futureRevocationList(list)
        case X509_V_ERR_CERT_HAS_EXPIRED: self = .expired
        case X509_V_ERR_CERT_NOT_YET_VALID: self = .notYetValid
        case X509_V_ERR_CERT_REVOKED: self = .revoked
        case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT, X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN,
            X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY,
            X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE, X509_V_ERR_CERT_UNTRUSTED,
            X509_V_ERR_CERT_SIGNATURE_FAILURE:
            self = .unknownAuthority
        case X509_V_ERR_INVALID_PURPOSE: self = .wrongKeyUsage
        default: self = .other(unsafe String(cString: X509_verify_cert_error_string(Int(error))))
        }
    }
}

extension Certificate {
    /// Checks only the signature, whatever the dates and names say.
    package func isSigned(by authority: Certificate) -> Bool {
        defer { ERR_clear_error() }
        return unsafe X509_verify(raw, X509_get0_pubkey(authority.raw)) == 1
    }

    /// Verifies the certificate against `authorities`, with the intermediates `between`.
    /// Nil if it is valid.
    package func rejection(
        trusting authorities: [Certificate], intermediates between: [Certificate] = []
    ) -> CertificateRejection? {
        let store = unsafe X509_STORE_new()
        let check = unsafe X509_STORE_CTX_new()
        let others = unsafe OPENSSL_sk_new_null()
        defer {
            unsafe X509_STORE_CTX_free(check)
            unsafe X509_STORE_free(store)
            unsafe OPENSSL_sk_free(others)
        }
        for authority in authorities { unsafe X509_STORE_add_cert(store, authority.raw) }
        unsafe X509_STORE_set_flags(store, UInt(X509_V_FLAG_PARTIAL_CHAIN))
        for certificate in between {
            unsafe OPENSSL_sk_push(others, UnsafeRawPointer(certificate.raw))
        }
        unsafe X509_STORE_CTX_init(check, store, raw, others)
        let status = unsafe X509_verify_cert(check)
        defer { ERR_clear_error() }
        return status == 1 ? nil : unsafe CertificateRejection(X509_STORE_CTX_get_error(check))
    }
}
