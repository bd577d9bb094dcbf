package import Base
package import EventLoop
internal import Glibc

/// Serves HTTP requests on any number of listeners.
package final class Server {
    let loop: Loop
    let handler: (Exchange) -> Void
    let limits: RequestLimits
    let keepsAlive: Bool
    private let connections: Int
    private let timeout: Instant.Span
    private var listeners: [(door: DescriptorListener, number: Int)] = []
    /// The remaining connection capacity by listener number, for listeners with a limit.
    private var remainingCapacity: [Int: Int] = [:]
    private var openConnections: [ObjectIdentifier: HTTPConnection] = [:]
    /// Closes idle connections.
    private var timer: Timer?
    private var drainTimer: Timer?
    private var isClosed = false
    /// Called for each connection that is refused because of its protocol.
    package var onForeignProtocol: ((ForeignProtocol) -> Void)?
    /// The error message for gRPC clients: up to 254 printable ASCII characters other than '%'.
    package var grpcRefusal = "this port serves HTTP/1.1, not gRPC"

    /// `handler` is called with each complete request, and answers it now or later. If
    /// `keepsAlive` is false, a connection carries one request, and gets 408 if that does
    /// not arrive in time.
    package init(
        on loop: Loop, connections: Int = Limits.connections,
        timeout: Instant.Span = Limits.timeout, limits: RequestLimits = RequestLimits(),
        keepsAlive: Bool = true, handler: @escaping (Exchange) -> Void
    ) {
        self.loop = loop
        self.handler = handler
        self.limits = limits
        self.keepsAlive = keepsAlive
        self.connections = connections
        self.timeout = timeout
        timer = Timer(on: loop) { [weak self] _ in self?.checkTimeouts() }
        loop.onStop { [weak self] in self?.close() }
    }

    /// The number of open connections.
    package var connectionCount: Int { openConnections.count }

    // MARK: Listeners

    /// Listens on `address`. Its exchanges carry `number`.
    /// - Parameter access: who may connect to a unix socket; by default only this user.
    @discardableResult
    package func open(
        _ address: Address, number: Int = 0, for access: Listener.Access? = nil
    ) throws(LoopFailure) -> Address {
        let kind: EventLoop.Stream.Kind = if case .unix = address { .unix } else { .tcp }
        let door = try DescriptorListener.open(on: loop, address, for: access) { [weak self] in
            self?.enter($0, kind, number)
        }
        listeners.append((door, number))
        return door.address
    }

    /// Listens on a socket that is already bound.
    /// - Parameter limit: the maximum of open connections on all listeners with this number.
    ///   A further one replaces one that has sent no request, or is closed.
    @discardableResult
    package func adopt(
        descriptor: Int32, number: Int = 0, limit: Int? = nil
    ) throws(LoopFailure) -> Address {
        let door = try DescriptorListener.adopt(on: loop, descriptor: descriptor) { [weak self] in
            self?.enter($0, .tcp, number)
        }
        listeners.append((door, number))
        if let limit, remainingCapacity[number] == nil { remainingCapacity[number] = limit }
        return door.address
    }

    /// Closes the listeners with this number. Their connections stay open.
    package func close(listeners number: Int) {
        for entry in listeners where entry.number == number { entry.door.close() }
        listeners.removeAll { $0.number == number }
        remainingCapacity[number] = nil
    }

    private func enter(_ socket: Int32, _ kind: EventLoop.Stream.Kind, _ number: Int) {
        guard !isClosed, makeRoom(on: number),
            let stream = try? EventLoop.Stream(adopting: socket, kind, on: loop, peer: "a client")
        else {
            _ = Glibc.close(socket)
            return
        }
        add(stream, number)
    }

    /// Serves a connection that another listener accepted, or closes it if too many are open.
    package func accept(_ stream: EventLoop.Stream) { accept(stream, number: 0) }

    package func accept(_ stream: EventLoop.Stream, number: Int) {
        guard !isClosed, makeRoom(on: number) else { return stream.close() }
        add(stream, number)
    }

    /// At a limit, closes the oldest connection that has sent no whole request. False if none has.
    private func makeRoom(on number: Int) -> Bool {
        let isListenerFull = remainingCapacity[number] == 0
        guard isListenerFull || openConnections.count >= connections else { return true }
        let oldest = openConnections.values.lazy
            .filter { $0.silentSince != nil && (!isListenerFull || $0.listenerNumber == number) }
            .min { $0.silentSince! < $1.silentSince! }
        oldest?.close()
        return oldest != nil
    }

    private func add(_ stream: EventLoop.Stream, _ number: Int) {
        remainingCapacity[number]? -= 1
        let line = HTTPConnection(self, stream, listenerNumber: number)
        openConnections[ObjectIdentifier(line)] = line
        if timer?.isActive == false { timer?.start(after: interval) }
    }

    func remove(_ line: HTTPConnection) {
        if openConnections.removeValue(forKey: ObjectIdentifier(line)) != nil {
            remainingCapacity[line.listenerNumber]? += 1
        }
    }

    /// Stops accepting connections, and calls `done` when the requests in flight are answered, or
    /// after `limit`.
    package func drain(within limit: Instant.Span, then done: @escaping () -> Void) {
        for entry in listeners { entry.door.close() }
        listeners = []
        let deadline = loop.now + limit
        drainTimer = Timer(on: loop) { [weak self, loop] timer in
            let isBusy = self?.openConnections.values.contains(where: \.hasRequestInFlight) ?? false
            guard !isBusy || loop.now >= deadline else { return }
            timer.close()
            done()
        }
        drainTimer?.start(every: Limits.drainInterval)
    }

    /// Closes all listeners and connections.
    package func close() {
        guard !isClosed else { return }
        isClosed = true
        for entry in listeners { entry.door.close() }
        listeners = []
        for line in Array(openConnections.values) { line.close() }
        timer?.close()
        drainTimer?.close()
    }

    // MARK: Time

    private var interval: Instant.Span { Instant.Span(nanoseconds: timeout.nanoseconds / 4) }

    /// Runs periodically while there are connections.
    private func checkTimeouts() {
        for line in Array(openConnections.values) {
            line.checkTimeout(at: loop.now, timeout: timeout)
        }
        if !openConnections.isEmpty { timer?.start(after: interval) }
    }

    /// The Date header, cached for a second.
    var date: [UInt8] {
        if loop.now >= dateEnds { renewDate() }
        return dateLine
    }

    private var dateLine: [UInt8] = []
    private var dateEnds = Instant.zero

    private func renewDate() {
        let now = Loop.wallClock.nanoseconds
        var seconds = time_t(now / 1_000_000_000)
        var parts = unsafe tm()
        unsafe gmtime_r(&seconds, &parts)
        unsafe dateLine = withUnsafeTemporaryAllocation(of: CChar.self, capacity: 64) { text in
            let count = unsafe strftime(
                text.baseAddress, text.count, "Date: %a, %d %b %Y %H:%M:%S GMT\r\n", &parts)
            return unsafe text[..<count].map { UInt8(bitPattern: $0) }
        }
        dateEnds = loop.now + Instant.Span(nanoseconds: 1_000_000_000 - now % 1_000_000_000)
    }
}
