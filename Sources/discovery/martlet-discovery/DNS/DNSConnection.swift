import Base
import DNS
import EventLoop

/// One DNS client connection over TCP (RFC 7766).
final class DNSConnection {
    /// The maximum number of concurrent connections; a further one replaces an idle one, or is closed.
    static let maxConnections = 1_000
    /// A connection without a query for this long is closed.
    private static let idleTimeout = Instant.Span.seconds(30)
    /// Bytes of unsent responses at which reading pauses until the client catches up.
    private static let maxUnsentBytes = 1 << 20

    private let stream: Stream
    private let timer: Timer
    private var unanswered = 0
    /// The client has closed its side, but still gets the answers that it waits for.
    private var isHalfClosed = false
    var onEnd: (() -> Void)?
    private var lastQuery = Loop.clock

    /// Nil while a query waits for its answer.
    var idleSince: Instant? { unanswered == 0 ? lastQuery : nil }

    init(_ stream: Stream, _ take: @escaping (Bytes, @escaping ([UInt8]) -> Void) -> Void) {
        self.stream = stream
        var end: (() -> Void)?
        timer = Timer(on: stream.loop) { _ in end?() }
        end = { [weak self] in self?.close() }
        timer.start(after: DNSConnection.idleTimeout)
        stream.onEnd = { [weak self] in self?.ended($0) }
        stream.onRead = { [weak self] bytes in self?.read(bytes, take) ?? bytes.count }
        stream.resumeReading()
    }

    private func read(
        _ bytes: Bytes, _ take: (Bytes, @escaping ([UInt8]) -> Void) -> Void
    ) -> Int {
        var used = 0
        while bytes.count - used >= 2, stream.buffered < DNSConnection.maxUnsentBytes {
            let size = Int(bytes[used]) << 8 | Int(bytes[used + 1])
            guard bytes.count - used >= 2 + size else { break }
            (unanswered, lastQuery) = (unanswered + 1, Loop.clock)
            take(bytes.extracting(used + 2..<used + 2 + size)) { [weak self] in self?.send($0) }
            used += 2 + size
        }
        if used > 0 { timer.start(after: DNSConnection.idleTimeout) }
        if stream.buffered >= DNSConnection.maxUnsentBytes { pauseUntilFlushed() }
        return used
    }

    /// An empty answer sends nothing.
    private func send(_ answer: [UInt8]) {
        unanswered -= 1
        if !answer.isEmpty {
            stream.send { $0 += [UInt8(answer.count >> 8), UInt8(answer.count & 255)] + answer }
        }
        if isHalfClosed, unanswered == 0 { close() }
    }

    private func ended(_ end: Stream.End) {
        isHalfClosed = true
        if end != .finished || unanswered == 0 { close() }
    }

    private func pauseUntilFlushed() {
        stream.pauseReading()
        stream.whenBuffered(atMost: DNSConnection.maxUnsentBytes / 2) { [weak stream] in
            stream?.resumeReading()
        }
    }

    func close() {
        timer.close()
        stream.finish(within: EventLoop::Limits.linger)
        onEnd?()
        onEnd = nil
    }
}
