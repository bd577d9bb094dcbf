internal import Base
internal import EventLoop

/// One client connection. Requests are handled in order, each answered before the next is read.
final class HTTPConnection {
    private enum Phase {
        /// → `reading` if the first bytes may be HTTP/1, → `refusingHTTP2` or `closed` if not.
        case detecting
        /// → `closed` when the first request has arrived.
        case refusingHTTP2
        /// → `handling` when a request is complete, → `closed` if it is malformed.
        case reading
        /// The handler has the request. → `reading` when it is answered, → `closed` if it was the
        /// last.
        case handling
        /// Waits for the client to read buffered output. → `reading`, → `closed` after the last
        /// response.
        case flushing
        case closed
    }

    let listenerNumber: Int
    /// When it was accepted; nil once a whole request has come.
    private(set) var silentSince: Instant?
    private let server: Server
    private let stream: EventLoop.Stream
    private let parser: RequestParser
    private var phase = Phase.detecting
    private var exchange: Exchange?
    /// Whether the streamed response uses chunked encoding.
    private var isChunked = false
    /// Whether the streamed response can end without closing the connection.
    private var isDelimited = false
    /// The client has shut down its side and waits for the response.
    private var isHalfClosed = false
    private var isLast = false
    /// When the connection last made progress, and the unsent bytes at the last check.
    private var since: Instant
    private var unread = 0

    init(_ server: Server, _ stream: EventLoop.Stream, listenerNumber door: Int) {
        self.server = server
        self.stream = stream
        self.listenerNumber = door
        parser = RequestParser(server.limits)
        since = stream.loop.now
        silentSince = Loop.clock
        stream.onRead = { [unowned self] in self.read($0) }
        stream.onEnd = { [unowned self] in self.ended($0) }
        stream.resumeReading()
    }

    /// The head of the latest request.
    var head: RequestHead { parser.head }

    // MARK: Reading

    private func read(_ bytes: Bytes) -> Int {
        if phase == .detecting { detectProtocol(bytes) }
        if phase == .refusingHTTP2 { refuseHTTP2(bytes) }
        guard phase != .detecting, phase != .refusingHTTP2 else { return 0 }
        var used = 0
        while phase == .reading, used < bytes.count {
            if parser.isFresh { since = stream.loop.now }
            let (count, verdict) = parser.read(bytes.extracting(used...))
            used += count
            switch verdict {
            case .incomplete:
                if parser.expectsContinue { stream.send { $0 += HTTPConnection.continueResponse } }
            case .complete: dispatch()
            case .refused(let refusal): reject(refusal.status, refusal.message)
            }
        }
        guard phase != .closed else { return bytes.count }
        // Pipelined requests stay in the kernel until this one is answered.
        if used < bytes.count { stream.pauseReading() }
        return used
    }

    private func detectProtocol(_ bytes: Bytes) {
        let preface = HTTP2Refusal.preface
        let start = bytes.extracting(first: preface.count).array
        let tlsHandshake: UInt8 = 0x16
        if start == preface {
            server.onForeignProtocol?(.http2)
            phase = .refusingHTTP2
            stream.send { $0 += HTTP2Refusal.settings }
        } else if start.first == tlsHandshake {
            server.onForeignProtocol?(.tls)
            reject(400, "this port serves HTTP without TLS")
        } else if !preface.starts(with: start) {
            phase = .reading
        }
    }

    private func refuseHTTP2(_ bytes: Bytes) {
        if let response = HTTP2Refusal.response(to: bytes.array, message: server.grpcRefusal) {
            stream.send { $0 += response }
            finish()
        } else if bytes.count > server.limits.head {
            close()
        }
    }

    /// No request is being handled or answered.
    private var isIdle: Bool { [.detecting, .refusingHTTP2, .reading].contains(phase) }

    /// Whether closing now would lose a request. A watch, which waits indefinitely, does not count.
    var hasRequestInFlight: Bool {
        switch phase {
        case .detecting, .flushing: true
        case .reading: !parser.isFresh
        case .handling: exchange?.left == nil
        case .refusingHTTP2, .closed: false
        }
    }

    private static let continueResponse = Array("HTTP/1.1 100 Continue\r\n\r\n".utf8)

    private func dispatch() {
        let exchange = Exchange(self, parser.method, parser.head.target, parser.takeBody())
        self.exchange = exchange
        (phase, silentSince) = (.handling, nil)
        guard parser.excess == 0 else {
            return exchange.answer(413, [], Array("\(parser.tooLong)\n".utf8))
        }
        server.handler(exchange)
    }

    /// Sends an error and closes, because the start of the next request is unknown.
    private func reject(_ status: Int, _ words: String) {
        let body = Array("\(words)\n".utf8)
        let headers = [("Content-Type", "text/plain; charset=utf-8"), ("Connection", "close")]
        stream.send { out in
            Reply.writeHead(status, headers, length: body.count, to: &out)
            out += self.server.date
            out += Reply.lineEnd
            out += body
        }
        finish()
    }

    private func ended(_ end: EventLoop.Stream.End) {
        guard case .finished = end, exchange?.left == nil else { return close() }
        isHalfClosed = true
        if isIdle { finishWhenSent() }
    }

    // MARK: Responding

    private var keepsAlive: Bool { parser.keepsAlive && server.keepsAlive && !isHalfClosed }

    func write(
        _ status: Int, _ headers: [(String, String)], _ body: [UInt8], to method: String
    ) {
        stream.send { out in
            Reply.writeHead(status, headers, length: body.count, to: &out)
            self.endHead(&out)
            if method != "HEAD" { out += body }
        }
        answered()
    }

    func write(_ reply: Reply, to method: String) {
        stream.send { out in
            out += reply.head
            self.endHead(&out)
            if method != "HEAD" { out += reply.body }
        }
        answered()
    }

    private func endHead(_ out: inout [UInt8]) {
        out += server.date
        if !keepsAlive {
            out += "Connection: close\r\n".utf8
        } else if !parser.isHTTP11 {
            out += "Connection: keep-alive\r\n".utf8
        }
        out += Reply.lineEnd
    }

    func begin(_ status: Int, _ headers: [(String, String)], length: Int?) {
        isChunked = parser.isHTTP11 && length == nil
        isDelimited = isChunked || length != nil
        stream.send { out in
            Reply.writeHead(status, headers, length: length, to: &out)
            if self.isChunked { out += "Transfer-Encoding: chunked\r\n".utf8 }
            self.endHead(&out)
        }
    }

    func send(_ part: BodyChunk, to method: String) {
        let bytes = method == "HEAD" ? [] : isChunked ? part.chunk : part.plain
        if !bytes.isEmpty {
            // Shares the buffer, so that a chunk sent to many clients is stored once.
            stream.send { out in if out.isEmpty { out = bytes } else { out += bytes } }
        }
        if part.isLast {
            answered(isDelimited: isDelimited)
        } else if stream.buffered > Limits.unsent {
            close()
        }
    }

    func whenDrained(_ body: @escaping () -> Void) {
        guard stream.buffered > Limits.unread else { return body() }
        stream.whenBuffered(atMost: Limits.unread, then: body)
    }

    private func answered(isDelimited: Bool = true) {
        exchange = nil
        guard phase == .handling else { return }
        since = stream.loop.now
        isLast = !keepsAlive || !isDelimited
        guard stream.buffered > Limits.unread else { return readNext() }
        phase = .flushing
        stream.whenBuffered(atMost: Limits.unread) { [weak self] in self?.flushed() }
    }

    private func flushed() {
        if phase == .flushing { readNext() }
    }

    private func readNext() {
        guard !isLast else { return finishWhenSent() }
        phase = .reading
        if stream.isPaused { stream.resumeReading() }
    }

    // MARK: Closing

    /// Until then, the connection counts against the server's limit, and its timeout runs.
    private func finishWhenSent() {
        guard stream.buffered > 0 else { return finish() }
        phase = .flushing
        stream.whenBuffered(atMost: 0) { [weak self] in self?.finish() }
    }

    /// Gives the client a moment to read the output, and closes.
    private func finish() {
        guard phase != .closed else { return }
        phase = .closed
        stream.finish(within: EventLoop::Limits.linger)
        server.remove(self)
    }

    /// Closes immediately.
    func close() {
        guard phase != .closed else { return }
        phase = .closed
        stream.close()
        let exchange = exchange
        self.exchange = nil
        exchange?.abandon()
        server.remove(self)
    }

    /// Called periodically. Closes the connection if the client neither sends nor reads.
    func checkTimeout(at now: Instant, timeout: Instant.Span) {
        let rest = stream.buffered
        defer { unread = rest }
        // The timeout does not run while the handler works or the client is reading.
        if rest != unread || (rest == 0 && phase == .handling) { since = now }
        guard now.since(since) >= timeout else { return }
        guard isIdle, !server.keepsAlive else { return close() }
        reject(408, "request timeout")
    }
}
