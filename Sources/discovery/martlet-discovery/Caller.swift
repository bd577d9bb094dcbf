import Base
import DNS
import EventLoop

/// One DNS client connection over TCP (RFC 7766).
final class Caller {
    /// The maximum number of concurrent connections; further ones are closed.
    static let most = 1_000
    /// A connection without a query for this long is closed.
    private static let patience = Instant.Span.seconds(30)
    /// Bytes of unsent responses at which reading pauses until the client catches up.
    private static let unread = 1 << 20

    private let stream: Stream
    private let timer: Timer
    var onEnd: (() -> Void)?

    init(_ stream: Stream, _ take: @escaping (Bytes, @escaping ([UInt8]) -> Void) -> Void) {
        self.stream = stream
        var end: (() -> Void)?
        timer = Timer(on: stream.loop) { _ in end?() }
        end = { [weak self] in self?.close() }
        timer.start(after: Caller.patience)
        stream.onEnd = { _ in end?() }
        stream.onRead = { [weak self] bytes in self?.read(bytes, take) ?? bytes.count }
        stream.resumeReading()
    }

    private func read(
        _ bytes: Bytes, _ take: (Bytes, @escaping ([UInt8]) -> Void) -> Void
    ) -> Int {
        var used = 0
        while bytes.count - used >= 2, stream.buffered < Caller.unread {
            let size = Int(bytes[used]) << 8 | Int(bytes[used + 1])
            guard bytes.count - used >= 2 + size else { break }
            take(bytes.extracting(used + 2..<used + 2 + size)) { [weak stream] answer in
                stream?.send {
                    $0 += [UInt8(answer.count >> 8), UInt8(answer.count & 255)] + answer
                }
            }
            used += 2 + size
        }
        if used > 0 { timer.start(after: Caller.patience) }
        if stream.buffered >= Caller.unread { rest() }
        return used
    }

    private func rest() {
        stream.pauseReading()
        stream.whenBuffered(atMost: Caller.unread / 2) { [weak stream] in stream?.resumeReading() }
    }

    func close() {
        timer.close()
        stream.finish()
        onEnd?()
        onEnd = nil
    }
}
