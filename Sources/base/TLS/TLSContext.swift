internal import CTLS

/// The configuration that TLS connections share: our certificate and key, and the trusted CAs.
@safe package final class TLSContext {
    let raw: OpaquePointer
    package let certifiedKey: CertifiedKey?
    package let authorities: [Certificate]
    package let revoked: [RevocationList]
    package let denied: DenyList
    let requiresClientCertificate: Bool
    let alpnProtocol: String

    /// - Parameters:
    ///   - papers: our certificate and key. A client may have none if the server allows it.
    ///   - authorities: the CAs that verify the peer; at least one.
    ///   - revoked: their revocation lists.
    ///   - denied: further certificates to refuse.
    ///   - wantsClientCertificate: whether a server requires a client certificate. One that is
    ///     presented is always verified.
    ///   - offer: the ALPN protocol that a client offers (RFC 7301). A server accepts only ours.
    package init(
        certifiedKey papers: CertifiedKey?, authorities: [Certificate],
        revoked: [RevocationList] = [], denied: DenyList = DenyList(),
        requiresClientCertificate wantsClientCertificate: Bool = true,
        offering offer: String = ALPN.name
    ) throws(CertificateError) {
        guard !authorities.isEmpty else { throw .noCertificate }
        unsafe raw = SSL_CTX_new(TLS_method())!
        self.certifiedKey = papers
        self.authorities = authorities
        self.revoked = revoked
        self.denied = denied
        self.requiresClientCertificate = wantsClientCertificate
        self.alpnProtocol = offer
        setRules()
        try trust()
        if let papers { try use(papers) }
    }

    /// A client that accepts any server: only for fetching a CA certificate whose hash is known. Nothing
    /// secret may be sent with it, and no answer trusted.
    package static func unverified() -> TLSContext { TLSContext() }

    private init() {
        unsafe raw = SSL_CTX_new(TLS_client_method())!
        certifiedKey = nil
        authorities = []
        revoked = []
        denied = DenyList()
        requiresClientCertificate = true
        alpnProtocol = ALPN.name
        setRules()
    }

    /// Whether the certificate is on one of the revocation lists, or on the deny list.
    package func revokes(_ certificate: Certificate) -> Bool {
        revoked.contains { $0.revokes(certificate) } || denied.denies(certificate)
    }

    /// Why a connection that an earlier context accepted with this certificate has to end.
    package func objection(toConnected certificate: Certificate) -> CertificateRejection? {
        if revokes(certificate) { return .revoked }
        guard let reissued = denied.reissued, !reissued.contains(certificate.holderID ?? ""),
            !authorities.contains(where: certificate.isSigned)
        else { return nil }
        return .unknownAuthority
    }

    var revocationListPath: String? { revoked.first?.path }

    deinit { unsafe SSL_CTX_free(raw) }

    private func setRules() {
        unsafe ctls_only_1_3(raw)
        // AES-128 is the fastest of the three, and sufficient.
        unsafe SSL_CTX_set_ciphersuites(
            raw,
            "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256")
        unsafe ctls_set_groups(raw, "X25519:P-256")
        unsafe SSL_CTX_set_num_tickets(raw, 0)
        // No tickets; and 10,000 idle connections should not hold 34 KiB each.
        unsafe ctls_set_options(raw)
        unsafe SSL_CTX_set_verify_depth(raw, Int32(Limits.chain))
        let offers = [UInt8(alpnProtocol.utf8.count)] + alpnProtocol.utf8
        unsafe SSL_CTX_set_alpn_protos(raw, offers, UInt32(offers.count))
        unsafe SSL_CTX_set_alpn_select_cb(raw, TLSContext.choose, nil)
        unsafe SSL_CTX_set_client_hello_cb(raw, Verifier.clientHelloCallback, nil)
    }

    /// The ALPN callback: selects our protocol, or fails.
    private static let choose:
        @convention(c) (
            OpaquePointer?, UnsafeMutablePointer<UnsafePointer<UInt8>?>?,
            UnsafeMutablePointer<UInt8>?, UnsafePointer<UInt8>?, UInt32, UnsafeMutableRawPointer?
        ) -> Int32 = { _, chosen, count, offered, length, _ in
            var place = 0
            while place < Int(length) {
                let size = Int(unsafe offered![place])
                guard place + 1 + size <= Int(length) else { break }
                let name = unsafe UnsafeBufferPointer(start: offered! + place + 1, count: size)
                if unsafe name.elementsEqual(ALPN.name.utf8) {
                    unsafe chosen!.pointee = name.baseAddress
                    unsafe count!.pointee = UInt8(size)
                    return SSL_TLSEXT_ERR_OK
                }
                place += 1 + size
            }
            return SSL_TLSEXT_ERR_ALERT_FATAL
        }

    private func trust() throws(CertificateError) {
        let store = unsafe SSL_CTX_get_cert_store(raw)
        for (place, authority) in authorities.enumerated() {
            guard unsafe X509_STORE_add_cert(store, authority.raw) == 1 else {
                ERR_clear_error()
                throw .badCertificate(number: place + 1)
            }
        }
        // Every listed CA is a trust anchor, also an intermediate one without its root.
        unsafe X509_STORE_set_flags(store, UInt(X509_V_FLAG_PARTIAL_CHAIN))
        guard !revoked.isEmpty else { return }
        for list in revoked {
            guard list.isOf(authorities), unsafe X509_STORE_add_crl(store, list.raw) == 1 else {
                throw .rejected("the revocation list is not signed by a trusted CA")
            }
        }
        unsafe X509_STORE_set_flags(store, UInt(X509_V_FLAG_CRL_CHECK))
    }

    private func use(_ papers: CertifiedKey) throws(CertificateError) {
        guard unsafe SSL_CTX_use_certificate(raw, papers.certificate.raw) == 1,
            unsafe SSL_CTX_use_PrivateKey(raw, papers.key.raw) == 1
        else { throw .rejected(OpenSSLErrors.takeLastReason()) }
        // Without a chain, OpenSSL builds and verifies one from the CAs in every handshake, and the
        // peer has to parse it. Only an intermediate CA is of any use there.
        if authorities.allSatisfy({ unsafe X509_check_issued($0.raw, $0.raw) == X509_V_OK }) {
            unsafe ctls_no_auto_chain(raw)
        }
        for certificate in papers.chain.dropFirst() {
            guard unsafe ctls_add_chain(raw, certificate.raw) == 1 else {
                throw .rejected(OpenSSLErrors.takeLastReason())
            }
        }
    }
}

/// Holds the current `TLSContext`. New connections use it, and open ones end if it has an objection.
package final class Keyring {
    package var context: TLSContext
    /// Replaces `context` if its files have changed. It is called before each handshake, so a file
    /// applies from the moment that it is written.
    package var refresh: () -> Void = {}
    /// A buffer for whoever reads next.
    private var spare: [UInt8] = []

    package init(_ context: TLSContext) { self.context = context }

    package func takeBuffer() -> [UInt8] {
        var taken: [UInt8] = []
        swap(&taken, &spare)
        return taken
    }

    package func giveBack(_ buffer: consuming [UInt8]) {
        guard buffer.capacity <= Limits.spareBuffer, buffer.capacity > spare.capacity else {
            return
        }
        buffer.removeAll(keepingCapacity: true)
        spare = buffer
    }
}

/// OpenSSL's error queue.
enum OpenSSLErrors {
    /// Clears the queue before a call. It checks first, because clearing walks the whole queue even
    /// if it is empty.
    static func clear() {
        if ERR_peek_error() != 0 { ERR_clear_error() }
    }

    /// Returns the reason of the last error, and clears the queue.
    static func takeLastReason() -> String {
        defer { ERR_clear_error() }
        guard let words = unsafe ERR_reason_error_string(ERR_peek_last_error()) else {
            return "unknown OpenSSL error"
        }
        return unsafe String(cString: words)
    }
}
