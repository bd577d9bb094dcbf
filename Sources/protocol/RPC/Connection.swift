package import Base
package import EventLoop
package import TLS
package import Wire

/// One stream with a session on it, of either side.
///
/// The owner sets the callbacks that it needs before the first turn is over. A connection keeps
/// itself alive until `onClose`, which is called once, and is the last thing that is heard of it.
package final class Connection {
    package enum CloseReason: Equatable, Sendable {
        /// We wanted it.
        case closed
        /// The other side ended it without a word.
        case finished
        /// The network did.
        case failed(LoopFailure)
        /// They broke a rule, or we did not agree.
        case fault(ProtocolState.Failure)
        /// They say that we did.
        case parted(ProtocolState.Failure)
        /// No Hello came in time.
        case noHello
        /// No answer to a ping came in time.
        case silent
        /// They read too slowly or never.
        case slow
        /// TLS: they are not who they should be, or we are not, or it is not spoken there.
        case insecure(TLS::Failure)
        /// No TLS handshake was done in time.
        case noHandshake
        /// They closed during the TLS handshake.
        case cutShort
    }

    package let stream: EventLoop.Stream
    package private(set) var session: ProtocolState
    package private(set) var isClosed = false
    /// Both Hellos were said.
    package var onReady: ((Connection, Hello) -> Void)?
    /// Callee: each REQUEST. Caller: each STREAM, RESPONSE and ERROR of its calls.
    package var onFrame: ((Connection, FrameHeader, Bytes) -> Void)?
    /// The caller no longer wants this call. It is still to be ended, by ERROR CANCELLED or else.
    package var onCancel: ((Connection, UInt32) -> Void)?
    /// So many more bytes of STREAM may go out: on this call, or (0) on the connection. With 0 bytes:
    /// what was held up because too much was unsent may go on.
    package var onCredit: ((Connection, UInt32, Int) -> Void)?
    /// Too much is unsent; `onCredit` tells when that is over.
    package var onHeldUp: ((Connection) -> Void)?
    package var onGoaway: ((Connection, Goaway) -> Void)?
    /// A stall has begun or, with false, ended; see `Settings.longestStall`.
    package var onStall: ((Bool) -> Void)?
    package var onClose: ((Connection, CloseReason) -> Void)?
    /// TLS: who is on the other side is known now.
    var onSecure: ((Connection) -> Void)?
    /// Where its server keeps it.
    var slot = 0
    /// When it was made; nil once the peer has said HELLO.
    private(set) var silentSince: Instant? = Loop.clock
    /// Who is there, as far as that is proven; known when `onReady` is called.
    package private(set) var peer = Peer.unknown
    /// What they have shown.
    package private(set) var certificate: Certificate?
    private let tls: TLSLayer?
    private let handshakeLimiter: HandshakeLimiter?
    /// The TLS handshake is not done yet.
    private(set) var isSecuring: Bool
    var isHandshaking: Bool { isSecuring && !isClosed }
    /// Too much is unsent.
    package private(set) var isHeldUp = false
    /// Whoever asks and does not read the answers is not read from. A caller always reads: what he has
    /// not sent yet are his own questions, and the other side may wait for him to take its answers.
    private var isDeaf: Bool { isHeldUp && session.side == .callee }
    private var isDraining = false
    private var hasBegunHandshake = false
    /// What `onStall` was last told.
    private var wasStalled = false

    package convenience init(
        _ stream: EventLoop.Stream, _ side: ProtocolState.Side, _ settings: Settings,
        _ security: Security? = nil
    ) {
        self.init(stream, side, settings, security, handshakeLimiter: nil)
    }

    init(
        _ stream: EventLoop.Stream, _ side: ProtocolState.Side, _ settings: Settings,
        _ security: Security?, handshakeLimiter: HandshakeLimiter?
    ) {
        self.stream = stream
        self.handshakeLimiter = handshakeLimiter
        session = ProtocolState(side, settings, at: stream.loop.now)
        tls = security.map { TLSLayer(stream, side, $0) }
        isSecuring = tls != nil
        if let user = stream.credentials?.user { peer = .unix(uid: user) }
        stream.onRead = tls == nil ? { self.read($0) } : { self.unseal($0) }
        stream.onEnd = { self.ended($0) }
        stream.send { out in
            let start = out.beginFrame()
            settings.hello.encode(into: &out)
            out.endFrame(at: start, type: .hello)
        }
        stream.resumeReading()
    }

    /// Who is there, for people.
    package var peerName: String { stream.peer }

    /// Unsent bytes.
    package var buffered: Int { stream.buffered }

    package var isReady: Bool { session.phase == .open && !isClosed }

    // MARK: Input

    private func unseal(_ bytes: Bytes) -> Int {
        guard let tls else { return bytes.count }
        if isSecuring, let handshakeLimiter {
            queueHandshakeStep(bytes.array, tls, handshakeLimiter)
        } else {
            decrypt(bytes, tls)
        }
        return bytes.count
    }

    private func queueHandshakeStep(_ bytes: [UInt8], _ tls: TLSLayer, _ limiter: HandshakeLimiter)
    {
        let isFirst = !hasBegunHandshake
        hasBegunHandshake = true
        session.recordHandshake()
        stream.pauseReading()
        limiter.perform(isFirst: isFirst) { [self] in
            guard !isClosed else { return }
            // A client that has left after its ClientHello is not worth a signature.
            if isFirst, bytes.first == Connection.handshakeRecord, stream.tcpStatus == .closed {
                return close(.cutShort)
            }
            stream.resumeReading()
            decrypt(bytes.span, tls)
        }
    }

    /// The first byte of a TLS handshake (RFC 8446, 5.1).
    private static let handshakeRecord: UInt8 = 0x16

    private func decrypt(_ bytes: Bytes, _ tls: TLSLayer) {
        session.recordInput(at: stream.loop.now)
        tls.receive(bytes)
        if isSecuring, tls.state == .open || tls.hasInput { secured(tls) }
        deliver()
        guard !isClosed else { return }
        switch tls.state {
        case .handshaking: break
        case .open: checkOutput()
        case .closed: close(.finished)
        case .failed(let failure): insecure(failure)
        }
    }

    private func secured(_ tls: TLSLayer) {
        isSecuring = false
        certificate = tls.certificate
        if let name = certificate?.commonName { peer = .certificate(name: name) }
        onSecure?(self)
    }

    private func deliver() {
        guard let tls, tls.hasInput, !isClosed, !isDeaf else { return }
        tls.deliver { self.read($0) }
    }

    private func insecure(_ failure: TLS::Failure) {
        if failure == .plainMartlet, session.side == .callee {
            stream.sendSealed { out in
                let start = out.beginFrame()
                WireError(code: .unauthenticated, message: Connection.wantsTLS)
                    .encode(into: &out)
                out.endFrame(at: start, type: .error)
            }
        }
        close(.insecure(failure))
    }

    private static let wantsTLS =
        "this address requires TLS; set the CA (--ca or MARTLET_CA; members: --peer-ca-file) "
        + "and, if required, a client certificate"
    private static let wantsNoTLS =
        "this address does not use TLS; connect without certificates, or start the member "
        + "with them"

    private func read(_ bytes: Bytes) -> Int {
        session.prefetch()
        session.recordInput(at: stream.loop.now)
        let limit = Int(session.settings.hello.maximumFrame)
        var used = 0
        while used < bytes.count, !isClosed, !isDeaf {
            let rest = bytes.extracting(used...)
            do throws(FrameFault) {
                guard let (header, body) = try FrameReader.next(in: rest, limit: limit) else {
                    break
                }
                used += body.upperBound
                take(header, rest.extracting(body))
            } catch {
                part(session.fault(error.code, wrongProtocol(rest) ?? error.message))
                return bytes.count
            }
        }
        return used
    }

    /// The advice for a peer whose first bytes are of a protocol that we recognise.
    private func wrongProtocol(_ bytes: Bytes) -> String? {
        guard session.phase == .opening else { return nil }
        if tls == nil, bytes.count > 1, bytes[0] == Connection.handshakeRecord, bytes[1] == 3 {
            return Connection.wantsNoTLS
        }
        return ForeignProtocol(opening: bytes)?.description
    }

    @inline(__always)
    private func take(_ header: FrameHeader, _ body: Bytes) {
        let verdict = session.receive(header, body)
        switch verdict {
        case .request, .answer, .part:
            onFrame?(self, header, body)
            if isDraining { endDrain() }
        default: takeRare(verdict, header, body)
        }
    }

    private func takeRare(_ verdict: ProtocolState.Action, _ header: FrameHeader, _ body: Bytes) {
        switch verdict {
        case .request, .answer, .part, .ignored: break
        case .ready:
            silentSince = nil
            onReady?(self, session.peer)
        case .refused(let code): refuse(header, code)
        case .cancelled: onCancel?(self, header.stream)
        case .credit: onCredit?(self, header.stream, session.given)
        case .echo:
            write(.ping, flags: .ack) { $0.append(body) }
        case .goaway: tookGoaway()
        case .peerError: close(.parted(session.failure!))
        case .fault: part(verdict)
        }
    }

    private func tookGoaway() {
        // Before any Hello it is the whole conversation: we are not wanted.
        if session.phase == .opening, let goaway = session.goaway {
            return close(.parted(.init(code: goaway.code, message: goaway.message)))
        }
        onGoaway?(self, session.goaway!)
    }

    private func refuse(_ header: FrameHeader, _ code: ErrorCode) {
        let message =
            switch code {
            case .unknownMethod: "unknown method \(header.method.rawValue)"
            case .deadlineExceeded: "a deadline of 0 has already passed"
            default:
                "\(session.openCalls) requests of \(session.openBytes) bytes are in flight on this "
                    + "connection; wait for some to finish"
            }
        let retryAfter = code == .overloaded ? Limits.retryAfter : 0
        write(.error, stream: header.stream, method: header.method) {
            WireError(code: code, message: message, retryAfterMs: retryAfter).encode(into: &$0)
        }
        checkOutput()
    }

    /// Says why, and closes when it has been said.
    private func part(_ verdict: ProtocolState.Action) {
        guard let failure = session.failure else { return }
        if failure.code == .unknownFeature {
            write(.goaway) {
                Goaway(
                    code: failure.code, message: failure.message, lastStream: session.lastCall
                ).encode(into: &$0)
            }
        } else {
            write(.error) {
                WireError(code: failure.code, message: failure.message).encode(into: &$0)
            }
        }
        close(.fault(failure))
    }

    private func ended(_ end: EventLoop.Stream.End) {
        switch end {
        case .finished: close(isSecuring ? .cutShort : .finished)
        case .failed(let failure): close(.failed(failure))
        }
    }

    /// Parts from one who was greeted but is not wanted.
    package func refuse(_ code: ErrorCode, _ message: String) {
        guard !isClosed else { return }
        part(session.fault(code, message))
    }

    // MARK: Output

    /// Several calls are about to be answered.
    package func prefetch() { session.prefetch() }

    /// Adds a frame to what leaves at the end of this turn. RESPONSE and ERROR end their call.
    ///
    /// False when it does not go: the connection is closed, the call is not open, the credit does
    /// not suffice, or the body is longer than the other side takes (an answer is then replaced by
    /// ERROR FRAME_TOO_LARGE). `encode` must not touch the connection.
    @discardableResult
    package func send(
        _ type: FrameType, flags: FrameFlags = FrameFlags(), stream number: UInt32, method: Method,
        deadline: UInt32 = 0, _ encode: (inout [UInt8]) -> Void
    ) -> Bool {
        guard admits(type, number) else { return false }
        var length = 0
        var fits = true
        stream.send { out in
            let start = out.beginFrame()
            encode(&out)
            length = out.count - start - FrameHeader.size
            fits = length <= session.longestBody
            if fits, type == .stream { fits = session.spend(length, on: number) }
            if fits {
                out.endFrame(
                    at: start, type: type, flags: flags, stream: number, method: method,
                    deadline: deadline)
            } else {
                out.removeLast(out.count - start)
            }
        }
        if !fits, type == .response { tooLong(length, number, method) }
        checkOutput()
        if isDraining { endDrain() }
        return fits
    }

    /// The same with a body that is there already.
    @discardableResult
    package func send(
        _ type: FrameType, flags: FrameFlags = FrameFlags(), stream number: UInt32, method: Method,
        deadline: UInt32 = 0, body: Bytes
    ) -> Bool {
        if type == .response, body.count <= session.longestBody {
            return answer(number, method, body)
        }
        return send(type, flags: flags, stream: number, method: method, deadline: deadline) {
            $0.append(body)
        }
    }

    /// Whether a frame may leave. What ends a call does so once.
    private func admits(_ type: FrameType, _ number: UInt32) -> Bool {
        guard !isClosed, session.phase == .open else { return false }
        let isEnd = session.side == .callee && (type == .response || type == .error)
        return !isEnd || session.close(number)
    }

    private func answer(_ number: UInt32, _ method: Method, _ body: Bytes) -> Bool {
        guard admits(.response, number) else { return false }
        write(.response, number, method, body)
        if isDraining { endDrain() }
        return true
    }

    private func write(_ type: FrameType, _ number: UInt32, _ method: Method, _ body: Bytes) {
        if body.count < Limits.longBody {
            stream.send { $0.appendFrame(type: type, stream: number, method: method, body: body) }
        } else {
            var head: [UInt8] = []
            head.appendHead(type: type, stream: number, method: method, of: body)
            stream.send(head.span, body)
        }
        checkOutput()
    }

    /// The same for a part of an answer that goes on, by an owner who keeps the accounts of credit
    /// himself: a member that many watch sends little else.
    package func sendPaid(_ number: UInt32, _ method: Method, _ body: Bytes) {
        guard !isClosed, session.phase == .open, body.count <= session.longestBody else { return }
        write(.stream, number, method, body)
    }

    /// Ends a call with an error.
    @discardableResult
    package func fail(_ number: UInt32, _ method: Method, _ error: WireError) -> Bool {
        send(.error, stream: number, method: method) { error.encode(into: &$0) }
    }

    private func tooLong(_ length: Int, _ number: UInt32, _ method: Method) {
        let message =
            "the response has \(length) bytes, over the client's limit of \(session.longestBody); "
            + "request less at a time"
        write(.error, stream: number, method: method) {
            WireError(code: .frameTooLarge, message: message).encode(into: &$0)
        }
    }

    /// A frame that no rule stands against.
    private func write(
        _ type: FrameType, flags: FrameFlags = FrameFlags(), stream number: UInt32 = 0,
        method: Method = .none, _ encode: (inout [UInt8]) -> Void
    ) {
        guard !isClosed else { return }
        stream.send { out in
            let start = out.beginFrame()
            encode(&out)
            out.endFrame(at: start, type: type, flags: flags, stream: number, method: method)
        }
    }

    /// STREAM bytes that may be sent on this call now. 0 while too much is unsent; `onCredit`
    /// (with 0) tells when that is over.
    package func creditLeft(_ number: UInt32) -> Int {
        isHeldUp ? 0 : session.creditLeft(number)
    }

    @inline(__always)
    private func checkOutput() {
        if stream.buffered > session.settings.pauseOutput { holdUp() }
    }

    private func holdUp() {
        guard stream.buffered <= session.settings.maximumOutput else { return close(.slow) }
        guard !isHeldUp else { return }
        isHeldUp = true
        if isDeaf { stream.pauseReading() }
        stream.whenBuffered(atMost: session.settings.resumeOutput) { self.goOn() }
        onHeldUp?(self)
    }

    private func goOn() {
        guard !isClosed else { return }
        isHeldUp = false
        stream.resumeReading()
        if tls?.hasInput == true { stream.loop.nextTurn { self.deliver() } }
        onCredit?(self, 0, 0)
    }

    // MARK: The caller's side

    /// Opens a call; its number, or nil when this connection takes no more or the body is too long.
    package func open(
        _ method: Method, oneWay: Bool = false, deadline: UInt32 = FrameHeader.noDeadline,
        _ encode: (inout [UInt8]) -> Void
    ) -> UInt32? {
        guard !isClosed, let number = session.open(method, oneWay: oneWay) else { return nil }
        let flags = oneWay ? FrameFlags.oneWay : FrameFlags()
        if send(
            .request, flags: flags, stream: number, method: method, deadline: deadline, encode)
        {
            return number
        }
        _ = session.close(number)
        return nil
    }

    /// The owner no longer wants this call. The callee still ends it.
    package func cancel(_ number: UInt32) {
        guard !isClosed, let method = session.method(of: number) else { return }
        write(.cancel, stream: number, method: method) { _ in }
    }

    /// The owner is done with so many STREAM bytes of a call: gives credit back when it is time.
    package func consumed(_ count: Int, on number: UInt32) {
        guard !isClosed, count > 0 else { return }
        let due = session.consume(count, on: number)
        if due.call > 0, let method = session.method(of: number) {
            write(.credit, stream: number, method: method) {
                Credit(bytes: UInt32(due.call)).encode(into: &$0)
            }
        }
        if due.connection > 0 {
            write(.credit) { Credit(bytes: UInt32(due.connection)).encode(into: &$0) }
        }
    }

    // MARK: Time and end

    /// To be called now and then: asks whether the other side is still there, and still accepted.
    package func checkTimeouts(at now: Instant) {
        guard !isClosed else { return }
        if let certificate, let objection = tls?.newObjection(to: certificate) {
            return reject(objection)
        }
        switch session.checkTimeouts(at: now, isDelivering: { stream.tcpStatus == .delivering }) {
        case .nothing: break
        case .ping: write(.ping) { $0.append(little: now.nanoseconds) }
        case .handshakeTimeout: close(handshakeTimeout)
        case .silence: close(isDeaf ? .slow : .silent)
        }
        guard session.isStalled != wasStalled else { return }
        wasStalled.toggle()
        onStall?(wasStalled)
    }

    /// What is missing while the connection is not ready.
    var handshakeTimeout: CloseReason { isSecuring ? .noHandshake : .noHello }

    private func reject(_ objection: CertificateRejection) {
        guard session.side == .callee else { return close(.insecure(.refused(objection))) }
        refuse(
            .unauthenticated,
            objection == .revoked
                ? "your certificate was revoked" : "the CA of your certificate was replaced")
    }

    /// Says goodbye: no new calls; closes when those that are open have ended.
    package func drain(_ code: ErrorCode = .shuttingDown, _ message: String = "shutting down") {
        guard !isClosed, !session.hasSentGoaway else { return }
        let goaway = session.goAway(code, message)
        write(.goaway) { goaway.encode(into: &$0) }
        isDraining = true
        endDrain()
    }

    private func endDrain() {
        guard session.openCalls == 0, !isClosed else { return }
        stream.loop.nextTurn { self.close(.closed) }
    }

    /// Writes out what was sent and closes.
    package func close() { close(.closed) }

    func close(_ reason: CloseReason) {
        guard !isClosed else { return }
        isClosed = true
        tls?.shutDown()
        switch reason {
        case .closed, .fault, .finished, .noHello, .insecure:
            stream.finish(within: EventLoop::Limits.linger)
        case .failed, .parted, .silent, .slow, .noHandshake, .cutShort: stream.close()
        }
        let told = onClose
        onReady = nil
        onFrame = nil
        onCancel = nil
        onCredit = nil
        onHeldUp = nil
        onGoaway = nil
        onStall = nil
        onSecure = nil
        onClose = nil
        told?(self, reason)
    }
}

extension Connection.CloseReason: CustomStringConvertible {
    package var description: String {
        switch self {
        case .closed: "closed locally"
        case .finished: "closed by the peer"
        case .failed(let failure): failure.description
        case .fault(let failure): failure.message
        case .parted(let failure): "the peer reports: \(failure.message)"
        case .noHello: "timed out waiting for HELLO"
        case .silent: "ping timed out"
        case .slow: "the peer is not reading its responses"
        case .insecure(let failure): failure.description
        case .noHandshake: "the TLS handshake timed out; check that the peer uses TLS"
        case .cutShort:
            "closed by the peer during the TLS handshake; see the peer's log"
        }
    }
}
