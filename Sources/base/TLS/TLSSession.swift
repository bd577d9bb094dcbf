package import Base
internal import CTLS

/// One TLS connection, without I/O.
///
/// `receive` takes network bytes and `send` takes plaintext. Both append their output to the
/// caller's buffers.
@safe package struct TLSSession: ~Copyable {
    package enum State: Equatable, Sendable {
        /// → `open` when the handshake completes, → `failed`.
        case handshaking
        /// → `closed`, → `failed`.
        case open
        /// The peer sent close_notify.
        case closed
        case failed(Failure)
    }

    package private(set) var state = State.handshaking
    private let raw: OpaquePointer
    private let buffers = BufferBIO()
    private let verifier: Verifier
    private let context: TLSContext
    private var isNew = true
    private var isShutDown = false
    private var isVerified = false

    /// The client side. Its ClientHello is appended to `out`.
    package init(clientOf expectation: ExpectedPeer, _ context: TLSContext, _ out: inout [UInt8]) {
        self.init(context, expectation)
        unsafe SSL_set_connect_state(raw)
        if !context.authorities.isEmpty {
            unsafe SSL_set_verify(raw, SSL_VERIFY_PEER, Verifier.callback)
        }
        if let host = expectation.dialledHost, !Certificate.isIPAddress(host) {
            unsafe ctls_set_server_name(raw, host)
        }
        unsafe advance(UnsafeRawBufferPointer(start: nil, count: 0), &out)
    }

    /// The server side.
    package init(serverFor expectation: ExpectedPeer, _ context: TLSContext) {
        self.init(context, expectation)
        unsafe SSL_set_accept_state(raw)
        let mode =
            context.requiresClientCertificate
            ? SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT : SSL_VERIFY_PEER
        unsafe SSL_set_verify(raw, mode, Verifier.callback)
    }

    private init(_ context: TLSContext, _ expectation: ExpectedPeer) {
        self.context = context
        verifier = Verifier(expectation, context)
        unsafe raw = SSL_new(context.raw)!
        let bio = unsafe buffers.makeBIO()
        unsafe SSL_set_bio(raw, bio, bio)
        unsafe SSL_set_ex_data(raw, 0, Unmanaged.passUnretained(verifier).toOpaque())
    }

    deinit { unsafe SSL_free(raw) }

    /// The peer's verified certificate, after the handshake; nil if a client sent none.
    package var peer: Certificate? {
        guard isVerified, let raw = unsafe SSL_get1_peer_certificate(raw) else { return nil }
        return unsafe Certificate(owning: raw)
    }

    /// Consumes all of `bytes` from the network. Decrypted data is appended to `plain`,
    /// and bytes to send to `out`.
    package mutating func receive(
        _ bytes: Bytes, plain: inout [UInt8], out: inout [UInt8]
    ) {
        guard !bytes.isEmpty, recognises(bytes) else { return }
        unsafe bytes.withUnsafeBytes { bytes in
            if state == .handshaking {
                unsafe buffers.with(bytes, &out) { handshakeThenRead(&plain) }
            } else {
                unsafe buffers.with(bytes, &out) { read(&plain) }
            }
        }
    }

    /// Encrypts `plain` into `out`. Has no effect unless the state is `open`.
    package mutating func send(_ plain: Bytes, out: inout [UInt8]) {
        guard state == .open, !isShutDown, !plain.isEmpty else { return }
        unsafe plain.withUnsafeBytes { plain in
            unsafe buffers.with(UnsafeRawBufferPointer(start: nil, count: 0), &out) {
                var written = 0
                OpenSSLErrors.clear()
                let status = unsafe SSL_write_ex(raw, plain.baseAddress, plain.count, &written)
                if status != 1 { fail(unsafe SSL_get_error(raw, status)) }
            }
        }
    }

    /// Sends close_notify, once. Nothing can be sent afterwards.
    package mutating func shutDown(_ out: inout [UInt8]) {
        guard state == .open || state == .closed, !isShutDown else { return }
        isShutDown = true
        unsafe buffers.with(UnsafeRawBufferPointer(start: nil, count: 0), &out) {
            OpenSSLErrors.clear()
            unsafe SSL_shutdown(raw)
        }
    }

    // MARK: Steps

    /// Whether the first bytes look like a TLS handshake or alert.
    private mutating func recognises(_ bytes: Bytes) -> Bool {
        guard state == .handshaking || state == .open else { return false }
        guard isNew else { return true }
        isNew = false
        let first = bytes[0]
        let second = bytes.count > 1 ? bytes[1] : nil
        if first == 0x16 || first == 0x15, second == nil || second == 3 { return true }
        let isMartlet = first == 0x4D && (second == nil || second == 1)
        let foreign = ForeignProtocol(opening: bytes).map(Failure.foreign)
        state = .failed(isMartlet ? .plainMartlet : foreign ?? .notTLS)
        return false
    }

    private mutating func advance(_ bytes: UnsafeRawBufferPointer, _ out: inout [UInt8]) {
        unsafe buffers.with(bytes, &out) { handshake() }
    }

    private mutating func handshakeThenRead(_ plain: inout [UInt8]) {
        handshake()
        if state == .open { read(&plain) }
    }

    private mutating func handshake() {
        OpenSSLErrors.clear()
        let status = unsafe SSL_do_handshake(raw)
        guard status == 1 else { return fail(unsafe SSL_get_error(raw, status)) }
        var name: UnsafePointer<UInt8>?
        var count: UInt32 = 0
        unsafe SSL_get0_alpn_selected(raw, &name, &count)
        guard count == context.alpnProtocol.utf8.count else {
            state = .failed(
                .noCommonGround(
                    "the peer uses TLS, but not '\(context.alpnProtocol)'; check the address"))
            return
        }
        state = .open
        isVerified = !context.authorities.isEmpty
    }

    /// Decrypts all complete records. Each read has room for the largest record, so OpenSSL holds
    /// no plaintext back.
    private mutating func read(_ plain: inout [UInt8]) {
        while state == .open, buffers.hasInput {
            var status: Int32 = 0
            OpenSSLErrors.clear()
            plain.append(addingCapacity: Limits.record) { span in
                unsafe span.withUnsafeMutableBufferPointer { buffer, initialized in
                    var count = 0
                    unsafe status = SSL_read_ex(
                        raw, buffer.baseAddress! + initialized, buffer.count - initialized,
                        &count)
                    initialized += count
                }
            }
            guard status != 1 else { continue }
            let error = unsafe SSL_get_error(raw, status)
            if error == SSL_ERROR_WANT_READ { return }
            return fail(error)
        }
    }

    private mutating func fail(_ error: Int32) {
        switch error {
        case SSL_ERROR_WANT_READ: break
        case SSL_ERROR_ZERO_RETURN: state = .closed
        default: state = .failed(failure())
        }
    }

    private func alert(_ number: UInt8) -> Alert {
        let alert = Alert(number: number)
        guard alert == .certificateExpired, let chain = context.certifiedKey?.chain,
            !chain.contains(where: \.hasExpired)
        else { return alert }
        return .somethingElseExpired
    }

    /// Translates OpenSSL's error.
    private func failure() -> Failure {
        let reason = ctls_reason(ERR_peek_error())
        defer { ERR_clear_error() }
        if let other = verifier.foreignProtocol { return .foreign(other) }
        switch reason {
        case SSL_R_CERTIFICATE_VERIFY_FAILED:
            return .refused(verifier.rejection ?? .other("it cannot be verified"))
        case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE: return .refused(.missing)
        case SSL_R_UNSUPPORTED_PROTOCOL, SSL_R_NO_SHARED_CIPHER, SSL_R_WRONG_SSL_VERSION:
            return .noCommonGround("the peer does not support TLS 1.3; upgrade it")
        case SSL_R_NO_APPLICATION_PROTOCOL:
            return .noCommonGround(
                "the peer uses TLS, but not '\(context.alpnProtocol)'; check the address")
        case SSL_AD_REASON_OFFSET...(SSL_AD_REASON_OFFSET + 255):
            return .refusedByThem(alert(UInt8(reason - SSL_AD_REASON_OFFSET)))
        default: return .broken(OpenSSLErrors.takeLastReason())
        }
    }
}
