package import Base
package import EventLoop
internal import TLS
internal import Wire

/// Accepts connections on its listeners, and checks them for timeouts and revoked certificates.
package final class Server {
    private let loop: Loop
    package let settings: Settings
    /// A connection came: the owner sets its callbacks, all but `onClose`. No frame was read yet.
    package var onConnection: ((Connection) -> Void)?
    /// A connection is gone. Nothing more is heard of its calls.
    package var onClose: ((Connection, Connection.CloseReason) -> Void)?
    /// Called when a listener fails to accept a connection.
    package var onFailure: ((LoopFailure) -> Void)?
    /// With it, connections by TCP are secret. Those that are there stay as they are.
    package var security: Security?
    package private(set) var listeners: [Listener] = []
    private var connections: [Connection] = []
    private var pendingHandshakes = PendingHandshakes()
    private let handshakeLimiter: HandshakeLimiter
    private let sweeper: Timer
    private var isDraining = false
    private var drained: (() -> Void)?
    private var drainTimer: Timer?

    package init(on loop: Loop, _ settings: Settings) {
        self.loop = loop
        self.settings = settings
        handshakeLimiter = HandshakeLimiter(on: loop)
        let owner = WeakOwner()
        sweeper = Timer(on: loop) { _ in owner.server?.sweep() }
        owner.server = self
    }

    private final class WeakOwner { weak var server: Server? }

    package var count: Int { connections.count }
    /// Connections that have not yet shown who they are.
    package var handshakes: Int { pendingHandshakes.count }

    /// Listens on `address`.
    @discardableResult
    package func listen(
        on address: Address, access: Listener.Access = .init()
    ) throws(LoopFailure) -> Listener {
        let listener = try Listener.open(on: loop, address, access: access) { self.take($0) }
        return add(listener)
    }

    /// Listens on a socket that is already bound: socket activation.
    @discardableResult
    package func adopt(
        descriptor: Int32, _ kind: EventLoop.Stream.Kind
    ) throws(LoopFailure) -> Listener {
        add(try Listener.adopt(on: loop, descriptor: descriptor, kind) { self.take($0) })
    }

    private func add(_ listener: Listener) -> Listener {
        listener.onFailure = { self.onFailure?($0) }
        listeners.append(listener)
        return listener
    }

    private func take(_ stream: EventLoop.Stream) {
        guard !isDraining else { return stream.close() }
        let connection = Connection(
            stream, .callee, settings, stream.kind == .tcp ? security : nil,
            handshakeLimiter: handshakeLimiter)
        if connections.count >= settings.connections { dropOldestSilent() }
        guard connections.count < settings.connections else {
            return connection.drain(
                .overloaded, "too many connections; the limit is \(settings.connections)")
        }
        connection.slot = connections.count
        connections.append(connection)
        if connections.count == 1 { sweeper.start(every: settings.sweep) }
        onConnection?(connection)
        connection.onClose = { self.drop($0, $1) }
        if connection.isSecuring { admit(connection) }
    }

    /// `admit` limits only the connections that are in a TLS handshake. Others may just never say HELLO.
    private func dropOldestSilent() {
        let oldest = connections.lazy.filter { $0.silentSince != nil }
            .min { $0.silentSince! < $1.silentSince! }
        if let oldest { oldest.close(oldest.handshakeTimeout) }
    }

    private func admit(_ connection: Connection) {
        connection.onSecure = { [weak self] _ in self?.pendingHandshakes.removeOne() }
        let limit = min(settings.handshakes, max(1, settings.connections / 2))
        pendingHandshakes.add(connection, limit: limit)?.close(.noHandshake)
    }

    private func drop(_ connection: Connection, _ reason: Connection.CloseReason) {
        let last = connections.removeLast()
        if last !== connection {
            connections[connection.slot] = last
            last.slot = connection.slot
        }
        if connection.isSecuring { pendingHandshakes.removeOne() }
        if connections.isEmpty { sweeper.stop() }
        onClose?(connection, reason)
        if isDraining, connections.isEmpty { endDrain() }
    }

    private func sweep() {
        let now = loop.now
        security?.keyring.refresh()
        // From the end, so that one that goes makes way without being skipped over.
        for index in connections.indices.reversed() where index < connections.count {
            connections[index].checkTimeouts(at: now)
        }
    }

    /// Closes the listeners, sends GOAWAY on every connection, and calls `then` when all
    /// calls have ended or `span` has passed. Calls still open then fail with
    /// SHUTTING_DOWN.
    package func drain(within span: Instant.Span, then: @escaping () -> Void) {
        guard !isDraining else { return }
        isDraining = true
        drained = then
        for listener in listeners { listener.close() }
        for connection in connections { connection.drain() }
        let timer = Timer(on: loop) { _ in self.cutShort() }
        timer.start(after: span)
        drainTimer = timer
        if connections.isEmpty { loop.nextTurn { self.endDrain() } }
    }

    private func cutShort() {
        for connection in connections {
            for number in connection.session.openNumbers {
                connection.fail(
                    number, connection.session.method(of: number) ?? .none,
                    WireError(code: .shuttingDown, message: "shutting down; try another member"))
            }
            connection.close()
        }
    }

    private func endDrain() {
        guard let then = drained.take() else { return }
        drainTimer?.close()
        sweeper.close()
        then()
    }

    /// Closes the listeners and all connections immediately.
    package func close() {
        isDraining = true
        for listener in listeners { listener.close() }
        for connection in connections.reversed() { connection.close() }
        sweeper.close()
    }
}
