internal import Base
internal import EventLoop

/// A caller's line: requests that come one after the other, each answered before the next is heard.
final class Line {
    private enum Phase {
        /// → `asks` when a request is whole, → `over` when it is none.
        case hears
        /// A request is with our people. → `hears` when it was answered, → `over` if it was the last.
        case asks
        /// He has much to read first. → `hears`, → `over` if it was the last answer
        case rests
        case over
    }

    let door: Int
    private let server: Server
    private let stream: EventLoop.Stream
    private let reader: Reader
    private var phase = Phase.hears
    private var exchange: Exchange?
    /// Whether the answer that is being told comes in chunks, which say where it ends.
    private var isChunked = false
    /// He says nothing more, and waits for his answer.
    private var isHalfClosed = false
    private var isLast = false
    /// Since when something is expected of him, and what he had to read then.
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

    /// Of the request that was asked last.
    var head: Head { reader.head }

    // MARK: Hearing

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
        // What he asks beforehand stays in the kernel until it is its turn.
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

    /// Where the next request would begin is not known: this is the last word.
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

    // MARK: Answering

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
            // What thousands are told at one time lies in memory once.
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

    // MARK: Leaving

    /// Says what there is to say, and hangs up.
    private func leave() {
        guard phase != .over else { return }
        phase = .over
        stream.finish()
        server.left(self)
    }

    /// Hangs up without another word.
    func close() {
        guard phase != .over else { return }
        phase = .over
        stream.close()
        let exchange = exchange
        self.exchange = nil
        exchange?.abandon()
        server.left(self)
    }

    /// To be called now and then: hangs up on who neither asks nor reads.
    func look(at now: Instant, patience: Instant.Span) {
        let rest = stream.buffered
        defer { unread = rest }
        // An answer that is owed to him may take its time; reading it may not.
        if rest != unread || (rest == 0 && phase == .asks) { since = now }
        guard now.since(since) >= patience else { return }
        guard phase == .hears, !server.keepsAlive else { return close() }
        refuse(408, "request timeout")
    }
}
