import Base
import CTLS
import Daemon
import DaemonMain
import EventLoop

/// Accepts TLS connections from browsers or Omaha clients, and passes each on as a plain stream.
///
/// The library `TLS` is not used, because it speaks only the cluster's own protocol.
@safe final class HTTPSListener {
    typealias Files = (certificate: String, key: String)

    private let context: OpaquePointer
    private let files: Files
    private var listener: Listener?
    private var renewal: Timer?
    /// The oldest comes first.
    private var open: [TLSTerminator] = []

    var address: Address? { listener?.address }

    /// `accept` gets the plain stream and the client's IP address.
    init(
        on loop: Loop, _ address: Address, _ files: Files, connections: Int,
        accept: @escaping (Stream, String) -> Void
    ) throws {
        unsafe context = SSL_CTX_new(TLS_server_method())
        self.files = files
        unsafe ctls_only_1_3(context)
        guard load() else {
            for path in [files.certificate, files.key] {
                do {
                    _ = try SmallFile.read(path, limit: Limits.block)
                } catch {
                    throw StartFailure("cannot read '\(path)': \(error)")
                }
            }
            throw StartFailure(
                "cannot use the certificate '\(files.certificate)' with the key '\(files.key)'")
        }
        listener = try Listener.open(on: loop, address) { [unowned self] stream in
            if open.count >= connections { open.first(where: \.isSilent)?.close() }
            guard open.count < connections, let (near, far) = try? Stream.pair(on: loop)
            else {
                return stream.close()
            }
            let terminator = unsafe TLSTerminator(SSL_new(context), outer: stream, inner: near) {
                closed in self.open.removeAll { $0 === closed }
            }
            open.append(terminator)
            terminator.start()
            guard case .host(let host, _)? = stream.remoteAddress else { return accept(far, "") }
            accept(far, host)
        }
        renewal = Timer(on: loop) { [unowned self] _ in load() }
        renewal?.start(every: Limits.renewalInterval)
    }

    /// The connections that were accepted stay open.
    func close() { listener?.close() }

    /// Reads the files again, since machine certificates are renewed.
    @discardableResult
    private func load() -> Bool {
        defer { ERR_clear_error() }
        return unsafe SSL_CTX_use_certificate_chain_file(context, files.certificate) == 1
            && SSL_CTX_use_PrivateKey_file(context, files.key, SSL_FILETYPE_PEM) == 1
    }
}

/// One connection. The HTTP server's timeouts end it, also during the handshake.
@safe private final class TLSTerminator {
    private let session: OpaquePointer
    private let outer: Stream
    private let inner: Stream
    private var onClose: ((TLSTerminator) -> Void)?
    /// The HTTP server has not answered on it yet.
    private(set) var isSilent = true
    /// While `inner` is paused, the relay would not notice that the HTTP server has closed it.
    private var stall: Timer?
    private var buffer = [UInt8](repeating: 0, count: 16_384)

    init(
        _ session: OpaquePointer, outer: Stream, inner: Stream,
        onClose: @escaping (TLSTerminator) -> Void
    ) {
        unsafe self.session = session
        (self.outer, self.inner, self.onClose) = (outer, inner, onClose)
        unsafe SSL_set_bio(session, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()))
        unsafe SSL_set_accept_state(session)
    }

    deinit { unsafe SSL_free(session) }

    func start() {
        stall = Timer(on: outer.loop) { [unowned self] _ in if inner.isPaused { close() } }
        outer.onRead = { self.decrypt($0.array) }
        inner.onRead = { self.encrypt($0.array) }
        for stream in [outer, inner] {
            stream.onEnd = { _ in self.close() }
            stream.resumeReading()
        }
    }

    private func decrypt(_ bytes: [UInt8]) -> Int {
        unsafe BIO_write(SSL_get_rbio(session), bytes, Int32(bytes.count))
        while onClose != nil {
            let count = unsafe SSL_read(session, &buffer, Int32(buffer.count))
            guard count > 0 else {
                let isOpen = unsafe SSL_get_error(session, count) == SSL_ERROR_WANT_READ
                ERR_clear_error()
                isOpen ? flush() : close()
                break
            }
            let plain = buffer.prefix(Int(count))
            inner.send { $0 += plain }
        }
        throttle(outer, for: inner)
        return bytes.count
    }

    private func encrypt(_ bytes: [UInt8]) -> Int {
        isSilent = false
        unsafe SSL_write(session, bytes, Int32(bytes.count))
        flush()
        throttle(inner, for: outer)
        if inner.isPaused { stall?.start(after: Limits.stall) }
        return bytes.count
    }

    private func flush() {
        while case let count = unsafe BIO_read(SSL_get_wbio(session), &buffer, Int32(buffer.count)),
            count > 0
        {
            let sealed = buffer.prefix(Int(count))
            outer.send { $0 += sealed }
        }
    }

    private func throttle(_ source: Stream, for sink: Stream) {
        guard onClose != nil, sink.buffered > Limits.block else { return }
        source.pauseReading()
        sink.whenBuffered(atMost: Limits.block) {
            if self.onClose != nil { source.resumeReading() }
        }
    }

    func close() {
        guard let onClose = onClose.take() else { return }
        unsafe SSL_shutdown(session)
        ERR_clear_error()
        flush()
        stall.take()?.close()
        // A slow client needs time for the end of a package.
        outer.buffered > buffer.count ? outer.finish(within: Limits.stall) : outer.finish()
        inner.close()
        onClose(self)
    }
}
