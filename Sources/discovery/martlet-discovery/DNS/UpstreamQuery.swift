import Base
import DNS
import EventLoop

/// One forwarded query, tried on each upstream server in turn.
final class UpstreamQuery {
    /// What was learned about a server.
    enum Contact {
        case responded
        case failed(String, since: Instant)
    }

    private struct Attempt {
        var server: SocketAddress
        var question: Question
        var overTCP: Bool
        var start = Instant.zero
    }

    /// The timeout of one attempt.
    private static let timeout = Instant.Span.milliseconds(1_500)

    private let loop: Loop
    private let question: Question
    private var servers: ArraySlice<SocketAddress>
    private let byStream: Bool
    private let onContact: (SocketAddress, Contact) -> Void
    private var then: Forwarder.Then?
    private var attempt: Attempt?
    private var socket: Datagrams?
    private var connect: Connect?
    private var stream: Stream?
    private var timer: Timer?
    /// The last error response, such as REFUSED, which is returned if no server does better.
    private var lastError: RelayedAnswer?

    init(
        on loop: Loop, _ question: Question, _ servers: [SocketAddress], byStream: Bool,
        onContact: @escaping (SocketAddress, Contact) -> Void
    ) {
        (self.loop, self.question, self.servers) = (loop, question.forwarded, servers[...])
        (self.byStream, self.onContact) = (byStream, onContact)
    }

    func start(_ then: @escaping Forwarder.Then) {
        self.then = then
        timer = Timer(on: loop) { [weak self] _ in self?.fail("timed out") }
        tryNextServer()
    }

    private func tryNextServer() {
        guard let server = servers.popFirst() else { return end(lastError) }
        send(Attempt(server: server, question: question, overTCP: byStream))
    }

    /// A failure of the retry over TCP does not count: the server has just responded over UDP.
    private func fail(_ reason: String) {
        if let attempt, attempt.overTCP == byStream {
            onContact(attempt.server, .failed(reason, since: attempt.start))
        }
        tryNextServer()
    }

    /// Each attempt has a new source port and query ID, to make spoofing hard.
    private func send(_ next: Attempt) {
        closeSockets()
        var next = next
        (next.question.id, next.start) = (UInt16(truncatingIfNeeded: Loop.seed()), loop.now)
        attempt = next
        timer?.start(after: UpstreamQuery.timeout)
        let message = next.question.encoded
        if next.overTCP { return sendOverTCP(message, to: next.server) }
        do throws(LoopFailure) {
            socket = try Datagrams.connect(on: loop, to: next.server, largest: DNS.Limits.datagram)
            {
                [weak self] answer, _, _ in self?.receive(answer)
            }
        } catch {
            return fail("\(error.reason)")
        }
        socket?.onRefusal = { [weak self] in self?.fail("connection refused") }
        socket?.send(message)
    }

    private func sendOverTCP(_ message: [UInt8], to server: SocketAddress) {
        connect = Connect.start(on: loop, to: server.address, limit: UpstreamQuery.timeout) {
            [weak self] outcome in
            guard let self else { return }
            guard case .success(let stream) = outcome else { return tryNextServer() }
            self.stream = stream
            stream.onEnd = { [weak self] _ in self?.tryNextServer() }
            stream.onRead = { [weak self] bytes in
                guard bytes.count >= 2 else { return 0 }
                let size = Int(bytes[0]) << 8 | Int(bytes[1])
                guard bytes.count >= 2 + size else { return 0 }
                self?.receive(bytes.extracting(2..<2 + size))
                return bytes.count
            }
            stream.send { $0 += [UInt8(message.count >> 8), UInt8(message.count & 255)] + message }
            stream.resumeReading()
        }
    }

    private func receive(_ bytes: Bytes) {
        guard var attempt else { return }
        let reply = UpstreamReply(bytes, to: attempt.question)
        if reply != .unrelated { onContact(attempt.server, .responded) }
        switch reply {
        case .unrelated: break
        case .incomplete where attempt.overTCP: tryNextServer()
        case .incomplete:
            attempt.overTCP = true
            send(attempt)
        case .rejectsEDNS:
            attempt.question.extras = nil
            send(attempt)
        case .failure(let answer):
            lastError = answer ?? lastError
            tryNextServer()
        case .answer(let answer): end(answer)
        }
    }

    private func end(_ answer: RelayedAnswer?) {
        close()
        then.take()?(answer)
    }

    private func closeSockets() {
        socket?.close()
        connect?.cancel()
        stream?.close()
        (socket, connect, stream) = (nil, nil, nil)
    }

    func close() {
        closeSockets()
        timer?.close()
        (timer, attempt) = (nil, nil)
    }
}
