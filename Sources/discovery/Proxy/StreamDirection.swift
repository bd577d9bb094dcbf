internal import EventLoop
internal import Glibc

/// One direction of a proxied connection: its buffered data and its shutdown state.
struct StreamDirection {
    enum Progress: Equatable {
        /// Blocked until the next event.
        case blocked
        /// More data is ready, but other connections run first.
        case hasMore
        /// All data was delivered and the write side was shut down.
        case isDone
        case isBroken
    }

    /// Bytes not yet written to the destination.
    private var pending: ArraySlice<UInt8> = []
    private var pipe: Pipe?
    private var mayRead = false
    /// The source has closed, so no further event will come: read until EOF.
    private var readsToTheEnd = false
    private var hasEnded = false
    private(set) var isDone = false
    /// Whether any data was read.
    private(set) var isUsed = false

    /// Queues bytes to be sent before any other data.
    mutating func begin(with bytes: [UInt8]) { pending = bytes[...] }

    mutating func handle(_ event: Event) {
        guard event.isReadable else { return }
        mayRead = true
        if event.hasEnded { readsToTheEnd = true }
    }

    /// Forwards data until either side would block.
    mutating func run(from source: Int32, to target: Int32, _ board: ProxyPoller) -> Progress {
        guard !isDone else { return .isDone }
        for _ in 0..<Limits.moves {
            if let pace = deliver(to: target, board) { return pace }
            if hasEnded {
                isDone = true
                return shutdown(target, Int32(SHUT_WR)) == 0 ? .isDone : .isBroken
            }
            guard mayRead else { return .blocked }
            let status = pipe == nil ? copy(source, target, board) : pipe!.fill(from: source)
            if let pace = handleRead(status, board) { return pace }
        }
        return .hasMore
    }

    /// Writes buffered data; nil once all of it is written.
    private mutating func deliver(to target: Int32, _ board: ProxyPoller) -> Progress? {
        while pipe.map({ $0.held > 0 }) ?? false {
            let count = pipe!.drain(to: target)
            if count == -EAGAIN { return .blocked }
            if count <= 0, count != -EINTR { return .isBroken }
        }
        while !pending.isEmpty {
            let count = unsafe pending.withUnsafeBytes {
                unsafe StreamDirection.send(target, $0.baseAddress, $0.count)
            }
            if count == -EAGAIN { return .blocked }
            if count < 0, count != -EINTR { return .isBroken }
            pending = pending.dropFirst(max(0, count))
        }
        return nil
    }

    /// Returns the number of bytes read, 0 at EOF, or a negative errno.
    private mutating func copy(_ source: Int32, _ target: Int32, _ board: ProxyPoller) -> Int {
        let count = unsafe recv(
            source, board.buffer.baseAddress, Limits.copy, Int32(MSG_DONTWAIT))
        guard count > 0 else { return count < 0 ? -Int(errno) : 0 }
        var sent = unsafe StreamDirection.send(target, board.buffer.baseAddress, count)
        if sent == -EAGAIN || sent == -EINTR { sent = 0 }
        guard sent >= 0 else { return sent }
        if sent < count { unsafe pending = Array(board.buffer[sent..<count])[...] }
        if count == Limits.copy {
            pipe = board.takePipe()
        } else if !readsToTheEnd {
            mayRead = false
        }
        return count
    }

    private static func send(
        _ target: Int32, _ bytes: UnsafeRawPointer?, _ count: Int
    ) -> Int {
        let flags = Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL)
        let sent = unsafe Glibc.send(target, bytes, count, flags)
        return sent < 0 ? -Int(errno) : sent
    }

    private mutating func handleRead(_ status: Int, _ board: ProxyPoller) -> Progress? {
        switch status {
        case 1...: isUsed = true
        case 0: hasEnded = true
        case -Int(EAGAIN):
            mayRead = false
            releasePipe(board)
            return .blocked
        case -Int(EINTR): break
        default: return .isBroken
        }
        return nil
    }

    private mutating func releasePipe(_ board: ProxyPoller) {
        guard let pipe, pipe.held == 0 else { return }
        board.releasePipe(pipe)
        self.pipe = nil
    }

    /// Releases the buffer and the pipe.
    mutating func close(_ board: ProxyPoller) {
        if let pipe { pipe.held == 0 ? board.releasePipe(pipe) : pipe.close() }
        pipe = nil
        pending = []
    }
}
