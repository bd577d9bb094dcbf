import Base
import DNS
import Daemon
import EventLoop
import Names

/// Asks for names that are not ours, each question once however many want to know, and remembers.
final class Forwarder {
    typealias Then = ([UInt8]) -> Void

    /// Questions that are out at one time, and askers who wait for one of them; others hear that it failed.
    private static let errands = 1_000
    private static let waiting = 100

    private let loop: Loop
    private var servers: NameServers
    private var cache = UpstreamCache()
    private var errands: [[UInt8]: UpstreamQuery] = [:]

    init(on loop: Loop, _ options: DNSOptions) {
        self.loop = loop
        servers = NameServers(options)
    }

    /// `then` is called once, perhaps at once.
    func ask(_ question: Question, _ message: [UInt8], byStream: Bool, then: @escaping Then) {
        let limit = byStream ? DNS.Limits.message : question.datagram
        if let known = cache.answer(question, at: loop.now) {
            return then(question.claim(known, limit: limit))
        }
        let key = question.essence + [byStream ? 1 : 0]
        let asker = UpstreamQuery.Waiter(question: question, limit: limit, then: then)
        if let inquiry = errands[key] {
            guard inquiry.waiters.count < Forwarder.waiting else { return asker.reply(nil) }
            return inquiry.waiters.append(asker)
        }
        let servers = servers.now(at: loop.now)
        guard errands.count < Forwarder.errands, !servers.isEmpty else { return asker.reply(nil) }
        let inquiry = UpstreamQuery(on: loop, question, message, servers, byStream: byStream, asker)
        errands[key] = inquiry
        inquiry.start { [weak self] message, response in
            guard let self else { return }
            errands[key] = nil
            if let message, let response {
                cache.store(message, response, for: question, at: loop.now)
            }
        }
    }

    func close() {
        for inquiry in errands.values { inquiry.close() }
        errands = [:]
    }
}

/// One forwarded query, tried on each upstream server in turn.
private final class UpstreamQuery {
    struct Waiter {
        var question: Question
        var limit: Int
        var then: Forwarder.Then

        /// Replies to the client; with SERVFAIL if `message` is nil.
        func reply(_ message: [UInt8]?) {
            let failed = Answer(code: .failed, isAuthoritative: false)
            then(
                message.map { question.claim($0, limit: limit) }
                    ?? failed.encoded(to: question, limit: limit))
        }
    }

    /// The timeout per server, and the number of passes over the server list.
    private static let timeout = Instant.Span.milliseconds(1_500)
    private static let rounds = 2

    private let loop: Loop
    private var question: Question
    private var message: [UInt8]
    private var servers: ArraySlice<SocketAddress>
    private let byStream: Bool
    var waiters: [Waiter]
    private var then: (([UInt8]?, Response?) -> Void)?
    private var socket: Datagrams?
    private var connect: Connect?
    private var stream: Stream?
    private var timer: Timer?
    /// The last SERVFAIL or REFUSED response, returned if no server does better.
    private var lastErrorResponse: [UInt8]?

    init(
        on loop: Loop, _ question: Question, _ message: [UInt8], _ servers: [SocketAddress],
        byStream: Bool, _ asker: Waiter
    ) {
        self.loop = loop
        self.question = question
        self.message = message
        self.servers = Array(repeating: servers, count: UpstreamQuery.rounds).flatMap { $0 }[...]
        self.byStream = byStream
        waiters = [asker]
    }

    func start(_ then: @escaping ([UInt8]?, Response?) -> Void) {
        self.then = then
        timer = Timer(on: loop) { [weak self] _ in self?.tryNextServer() }
        tryNextServer()
    }

    /// Tries the next server, with a new source port and query ID to make spoofing hard.
    private func tryNextServer() {
        closeSockets()
        guard let server = servers.popFirst() else { return end(lastErrorResponse, nil) }
        question.id = UInt16(truncatingIfNeeded: Loop.seed())
        message[0] = UInt8(question.id >> 8)
        message[1] = UInt8(question.id & 255)
        timer?.start(after: UpstreamQuery.timeout)
        if byStream { return queryOverTCP(server) }
        socket = try? Datagrams.connect(on: loop, to: server, largest: DNS.Limits.datagram) {
            [weak self] answer, _, _ in self?.receive(answer)
        }
        socket?.onRefusal = { [weak self] in self?.tryNextServer() }
        socket?.send(message)
    }

    private func queryOverTCP(_ server: SocketAddress) {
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
            stream.send { $0 += [UInt8(self.message.count >> 8), UInt8(self.message.count & 255)] }
            stream.send { $0 += self.message }
            stream.resumeReading()
        }
    }

    private func receive(_ bytes: Bytes) {
        guard let response = Response(reading: bytes), question.isAnswered(by: response) else {
            return
        }
        let answer = bytes.array
        guard response.code != ResponseCode.failed.rawValue,
            response.code != ResponseCode.refused.rawValue
        else {
            lastErrorResponse = answer
            return tryNextServer()
        }
        end(answer, response)
    }

    private func end(_ answer: [UInt8]?, _ response: Response?) {
        close()
        let then = then.take()
        then?(answer, response)
        for asker in waiters { asker.reply(answer) }
        waiters = []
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
        timer = nil
    }
}

/// Whom this machine asks for names: those that it was told, or those of resolv.conf, without ourselves.
struct NameServers {
    private static let files = ["/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"]
    /// How often the files are looked at.
    private static let every = Instant.Span.seconds(2)
    private static let longest = 64 << 10

    private let given: [SocketAddress]
    private let ours: [Address]
    private var found: [SocketAddress] = []
    private var marks: [FileStamp?] = []
    private var next = Instant.zero

    init(_ options: DNSOptions) {
        given = options.upstreams
        ours = options.listen
    }

    mutating func now(at now: Instant) -> [SocketAddress] {
        guard given.isEmpty else { return given }
        guard now >= next else { return found }
        next = now + NameServers.every
        let marks = NameServers.files.map { FileStamp(of: $0) }
        guard marks != self.marks else { return found }
        self.marks = marks
        found = NameServers.files.lazy.map(servers).first { !$0.isEmpty } ?? []
        return found
    }

    private func servers(in file: String) -> [SocketAddress] {
        let text = (try? SmallFile.read(file, limit: NameServers.longest)) ?? []
        return NameResolver.servers(in: text).compactMap {
            SocketAddress(literal: "\($0)", port: 53)
        }
        .filter { !ours.contains($0.address) }
    }
}
