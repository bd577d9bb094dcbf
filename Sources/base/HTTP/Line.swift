internal import Base
internal import EventLoop

/// One client connection. Requests are handled in order, each answered before the next is read.
final class Line {
    private enum Phase {
        /// → `asks` when a request is complete, → `over` if it is malformed.
        case hears
        /// The handler has the request. → `hears` when it is answered, → `over` if it was the
        /// last.
        case asks
        /// Waits for the client to read buffered output. → `hears`, → `over` after the last
        /// response.
        case rests
        case over
    }

    let door: Int
    private let server: Server
    private let stream: EventLoop.Stream
    private let reader: Reader
    private var phase = Phase.hears
    private var exchange: Exchange?
    /// Whether the streamed response uses chunked encoding.
    private var isChunked = false
    /// The client has shut down its side and waits for the response.
    private var isHalfClosed = false
    private var isLast = false
    /// When the connection last made progress, and the unsent bytes at the last check.
    private var since: Instant
    private var unread = 0

    init(_ server: Server, _ stream: EventLoop.Stream, door: Int) {
        self.server = server
        self.stream = stream
        self.door = door
        reader = Reader(server.limits)
        since = stream.loop.now
        stream.onRead = { [unowned self] in self.read($0) }
        stream.onEnd = { [unowned self] in self.ended($0) }
        stream.resumeReading()
    }

    /// The head of the latest request.
    var head: Head { reader.head }

    // MARK: Reading

    private func read(_ bytes: Bytes) -> Int {
        var used = 0
        while phase == .hears, used < bytes.count {
            if reader.isFresh { since = stream.loop.now }
            let (count, verdict) = reader.read(bytes.extracting(used...))
            used += count
            switch verdict {
            case .incomplete: if reader.isWaitedFor { stream.send { $0 += Line.proceed } }
            case .complete: ask()
            case .refused(let refusal): refuse(refusal.status, refusal.words)
            }
        }
        guard phase != .over else { return bytes.count }
        // Pipelined requests stay in the kernel until this one is answered.
        if used < bytes.count { stream.pauseReading() }
        return used
    }

    private static let proceed = Array("HTTP/1.1 100 Continue\r\n\r\n".utf8)

    private func ask() {
        let exchange = Exchange(self, reader.method, reader.head.target, reader.takeBody())
        self.exchange = exchange
        phase = .asks
        guard reader.excess == 0 else {
            return exchange.answer(413, [], Array("\(reader.tooLong)\n".utf8))
        }
        server.handler(exchange)
    }

    /// Sends an error and closes, because the start of the next request is unknown.
    private func refuse(_ status: Int, _ words: String) {
        let body = Array("\(words)\n".utf8)
        let headers = [("Content-Type", "text/plain; charset=utf-8"), ("Connection", "close")]
        stream.send { out in
            Reply.writeHead(status, headers, length: body.count, to: &out)
            out += self.server.date
            out += Reply.lineEnd
            out += body
        }
        leave()
    }

    private func ended(_ end: EventLoop.Stream.End) {
        guard case .finished = end, exchange?.left == nil else { return close() }
        isHalfClosed = true
        if phase == .hears { leave() }
    }

    // MARK: Responding

    private var keepsAlive: Bool { reader.keepsAlive && server.keepsAlive && !isHalfClosed }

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
        } else if !reader.isModern {
            out += "Connection: keep-alive\r\n".utf8
        }
        out += Reply.lineEnd
    }

    func begin(_ status: Int, _ headers: [(String, String)]) {
        isChunked = reader.isModern
        stream.send { out in
            Reply.writeHead(status, headers, length: nil, to: &out)
            if self.isChunked { out += "Transfer-Encoding: chunked\r\n".utf8 }
            self.endHead(&out)
        }
    }

    func send(_ part: Part, to method: String) {
        let bytes = method == "HEAD" ? [] : isChunked ? part.chunk : part.plain
        if !bytes.isEmpty {
            // Shares the buffer, so that a chunk sent to many clients is stored once.
            stream.send { out in if out.isEmpty { out = bytes } else { out += bytes } }
        }
        if part.isLast {
            answered(isDelimited: isChunked)
        } else if stream.buffered > Limits.unsent {
            close()
        }
    }

    private func answered(isDelimited: Bool = true) {
        exchange = nil
        guard phase == .asks else { return }
        since = stream.loop.now
        isLast = !keepsAlive || !isDelimited
        guard stream.buffered > Limits.unread else { return goOn() }
        phase = .rests
        stream.whenBuffered(atMost: Limits.unread) { [weak self] in self?.rested() }
    }

    private func rested() {
        if phase == .rests { goOn() }
    }

    private func goOn() {
        guard !isLast else { return leave() }
        phase = .hears
        if stream.isPaused { stream.resumeReading() }
    }

    // MARK: Closing

    /// Flushes the output and closes.
    private func leave() {
        guard phase != .over else { return }
        phase = .over
        stream.finish()
        server.left(self)
    }

    /// Closes immediately.
    func close() {
        guard phase != .over else { return }
        phase = .over
        stream.close()
        let exchange = exchange
        self.exchange = nil
        exchange?.abandon()
        server.left(self)
    }

    /// Called periodically. Closes the connection if the client neither sends nor reads.
    func look(at now: Instant, patience: Instant.Span) {
        let rest = stream.buffered
        defer { unread = rest }
        // The timeout does not run while the handler works or the client is reading.
        if rest != unread || (rest == 0 && phase == .asks) { since = now }
        guard now.since(since) >= patience else { return }
        guard phase == .hears, !server.keepsAlive else { return close() }
        refuse(408, "request timeout")
    }
}
