import Base
import EventLoop
import RPC
import TLS

/// As much of HTTP/2 (RFC 9113) as a gRPC client needs that knows its server: no negotiation, headers
/// that are always the same, and answers whose headers nobody has to read. A unary call that went well
/// has a message in its answer, one that failed has none.
final class HTTP2 {
    /// What goes to and fro on one stream.
    private struct Exchange {
        /// Bytes that we may still send on it.
        var room: Int
        /// Bytes that have come, and were not given back to its window.
        var received = 0
        /// What has come of the next message; nil where nobody reads them.
        var message: [UInt8]?
    }

    /// A message that is waiting for the flow-control window.
    private struct PendingMessage {
        let stream: UInt32
        let bytes: [UInt8]
        var from = 0
        let isLast: Bool
    }

    private enum Kind: UInt8 {
        case data, headers, priority, reset, settings, promise, ping, goAway, window, continuation
    }

    private static let endStream: UInt8 = 1
    private static let acknowledged: UInt8 = 1
    private static let endHeaders: UInt8 = 4
    private static let frame = 9
    /// RFC 9113, 6.5.2 and 6.9.2: what holds until the other side says otherwise.
    private static let longestFrame = 16_384
    private static let window = 65_535
    private static let largestWindow = Int(Int32.max)

    private let stream: Stream
    private let line: TLSLayer?
    private var exchanges: [UInt32: Exchange] = [:]
    private var next: UInt32 = 1
    private var room = window
    private var firstRoom = window
    private var received = 0
    private var waiting: [PendingMessage] = []
    private(set) var isReady = false

    var onReady: () -> Void = {}
    /// A message, without its length; only of streams that are read.
    var onMessage: (UInt32, Bytes) -> Void = { _, _ in }
    /// A stream has ended, and whether a message had come.
    var onEnd: (UInt32, Bool) -> Void = { _, _ in }
    var onLost: (String) -> Void = { _ in }

    init(_ stream: Stream, _ security: Security?) {
        self.stream = stream
        line = security.map { TLSLayer(stream, .caller, $0) }
        stream.onRead = { [unowned self] in receive($0) }
        stream.onEnd = { [unowned self] _ in onLost("the server closed the connection") }
        stream.send { out in
            out += Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)
            HTTP2.head(.settings, 0, length: 6, to: &out)
            out += [0, 4]
            HTTP2.append(UInt32(HTTP2.largestWindow), to: &out)
            HTTP2.grow(0, by: HTTP2.largestWindow - HTTP2.window, to: &out)
        }
        stream.resumeReading()
    }

    func close() { stream.close() }

    // MARK: Out

    /// Opens a stream with headers that are made already. `isRead`: its messages are wanted.
    func open(_ headers: [UInt8], isRead: Bool = false) -> UInt32 {
        let number = next
        next += 2
        exchanges[number] = Exchange(room: firstRoom, message: isRead ? [] : nil)
        stream.send { out in
            HTTP2.head(
                .headers, number, flags: HTTP2.endHeaders, length: headers.count, to: &out)
            out += headers
        }
        return number
    }

    /// A gRPC message: one byte that says it is not compressed, its length, and itself.
    func send(_ message: [UInt8], on number: UInt32, isLast: Bool) {
        var bytes: [UInt8] = [0]
        bytes.reserveCapacity(5 + message.count)
        HTTP2.append(UInt32(message.count), to: &bytes)
        bytes += message
        waiting.append(PendingMessage(stream: number, bytes: bytes, isLast: isLast))
        if waiting.count == 1 { sendWaiting() }
    }

    private func sendWaiting() {
        var done = 0
        while done < waiting.count, sendAll(&waiting[done]) { done += 1 }
        waiting.removeFirst(done)
    }

    /// False when there is no room for all of it.
    private func sendAll(_ parcel: inout PendingMessage) -> Bool {
        while parcel.from < parcel.bytes.count {
            guard let own = exchanges[parcel.stream]?.room else { return true }
            let left = parcel.bytes.count - parcel.from
            let count = min(left, room, own, HTTP2.longestFrame)
            guard count > 0 else { return false }
            let part = parcel.bytes[parcel.from..<(parcel.from + count)]
            let isLast = parcel.isLast && count == left
            stream.send { out in
                HTTP2.head(
                    .data, parcel.stream, flags: isLast ? HTTP2.endStream : 0, length: count,
                    to: &out)
                out += part
            }
            parcel.from += count
            room -= count
            exchanges[parcel.stream]!.room -= count
        }
        return true
    }

    // MARK: In

    private func receive(_ bytes: Bytes) -> Int {
        guard let line else { return read(bytes) }
        line.receive(bytes)
        line.deliver(read)
        if case .failed(let failure) = line.state { onLost("\(failure)") }
        return bytes.count
    }

    private func read(_ bytes: Bytes) -> Int {
        var used = 0
        while bytes.count - used >= HTTP2.frame {
            let length = Int(bytes[used]) << 16 | Int(bytes[used + 1]) << 8 | Int(bytes[used + 2])
            let end = used + HTTP2.frame + length
            guard bytes.count >= end else { break }
            let stream = HTTP2.word(bytes, at: used + 5) & 0x7FFF_FFFF
            if let kind = Kind(rawValue: bytes[used + 3]) {
                let body = bytes.extracting((used + HTTP2.frame)..<end)
                took(kind, flags: bytes[used + 4], stream, body)
            }
            used = end
        }
        return used
    }

    private func took(_ kind: Kind, flags: UInt8, _ number: UInt32, _ body: Bytes) {
        switch kind {
        case .data:
            take(body, on: number)
            if flags & HTTP2.endStream != 0 { end(number) }
        case .headers: if flags & HTTP2.endStream != 0 { end(number) }
        case .reset: end(number)
        case .settings: if flags & HTTP2.acknowledged == 0 { agree(body) }
        case .ping:
            guard flags & HTTP2.acknowledged == 0 else { return }
            stream.send { out in
                HTTP2.head(.ping, 0, flags: HTTP2.acknowledged, length: body.count, to: &out)
                out.append(body)
            }
        case .goAway: onLost("the server sent GOAWAY")
        case .window:
            let more = Int(HTTP2.word(body, at: 0) & 0x7FFF_FFFF)
            if number == 0 { room += more } else { exchanges[number]?.room += more }
            sendWaiting()
        case .priority, .promise, .continuation: break
        }
    }

    private func agree(_ settings: Bytes) {
        for place in stride(from: 0, to: settings.count - 5, by: 6)
        where settings[place] == 0 && settings[place + 1] == 4 {
            let size = Int(HTTP2.word(settings, at: place + 2))
            for number in exchanges.keys { exchanges[number]!.room += size - firstRoom }
            firstRoom = size
        }
        stream.send { HTTP2.head(.settings, 0, flags: HTTP2.acknowledged, length: 0, to: &$0) }
        guard !isReady else { return sendWaiting() }
        isReady = true
        onReady()
    }

    private func take(_ body: Bytes, on number: UInt32) {
        received += body.count
        if received > HTTP2.largestWindow / 2 {
            stream.send { HTTP2.grow(0, by: received, to: &$0) }
            received = 0
        }
        guard exchanges[number] != nil else { return }
        exchanges[number]!.received += body.count
        guard exchanges[number]!.message != nil else { return }
        if exchanges[number]!.received > HTTP2.largestWindow / 2 {
            stream.send { HTTP2.grow(number, by: exchanges[number]!.received, to: &$0) }
            exchanges[number]!.received = 0
        }
        exchanges[number]!.message!.append(body)
        tellMessages(of: number)
    }

    private func tellMessages(of number: UInt32) {
        var used = 0
        while let message = exchanges[number]?.message, message.count >= used + 5 {
            let end = used + 5 + Int(HTTP2.word(message.span, at: used + 1))
            guard message.count >= end else { break }
            onMessage(number, message.span.extracting((used + 5)..<end))
            used = end
        }
        exchanges[number]?.message?.removeFirst(used)
    }

    private func end(_ number: UInt32) {
        guard let exchange = exchanges.removeValue(forKey: number) else { return }
        onEnd(number, exchange.received > 0)
    }

    // MARK: Bytes

    private static func head(
        _ kind: Kind, _ stream: UInt32, flags: UInt8 = 0, length: Int, to out: inout [UInt8]
    ) {
        out.append(UInt8(truncatingIfNeeded: length >> 16))
        out.append(UInt8(truncatingIfNeeded: length >> 8))
        out.append(UInt8(truncatingIfNeeded: length))
        out.append(kind.rawValue)
        out.append(flags)
        append(stream, to: &out)
    }

    private static func grow(_ stream: UInt32, by count: Int, to out: inout [UInt8]) {
        head(.window, stream, length: 4, to: &out)
        append(UInt32(count), to: &out)
    }

    private static func append(_ word: UInt32, to out: inout [UInt8]) {
        out.append(little: word.byteSwapped)
    }

    private static func word(_ bytes: Bytes, at place: Int) -> UInt32 {
        bytes.little(UInt32.self, at: place).byteSwapped
    }
}
