package import Base
package import EventLoop
internal import TLS
package import Wire

/// Keeps one connection to one address, and makes a new one when it is lost.
package final class Dialer {
    private enum State {
        /// → `dialling` on `start`.
        case idle
        /// → `greeting` when connected, → `pausing` when not.
        case dialling(cancel: () -> Void)
        /// → `up` with their Hello, → `pausing` without.
        case greeting(Connection, slowAt: Instant)
        /// → `pausing` when it is lost.
        case up(Connection, since: Instant)
        /// → `dialling` when the pause is over.
        case pausing
        case stopped
    }

    private let loop: Loop
    package let address: Address
    private let settings: Settings
    private let security: Security?
    private let transport: any Transport
    private var backoff: Backoff
    private var state = State.idle
    private var timer: Timer?
    /// Of the failure that `onDown` last reported, until the next attempt begins.
    private(set) var obstacle: ConnectObstacle?
    /// Connected and greeted. The owner sets callbacks, all but `onReady` and `onClose`.
    package var onUp: ((Connection, Hello) -> Void)?
    /// It is lost, or an attempt failed; the words say why. Another attempt follows after a pause.
    package var onDown: ((Connection?, String) -> Void)?
    /// The handshake has taken another `Settings.handshakeWait`, and goes on.
    package var onSlow: ((String) -> Void)?

    /// With `security`, and unless `address` is a unix socket, connections are secret.
    package init(
        on loop: Loop, to address: Address, _ settings: Settings, generator: SeededGenerator,
        security: Security? = nil, transport: any Transport = DirectTransport()
    ) {
        self.transport = transport
        if case .host = address { self.security = security } else { self.security = nil }
        self.loop = loop
        self.address = address
        self.settings = settings
        backoff = Backoff(
            first: settings.firstPause, longest: settings.longestPause, generator: generator)
    }

    /// The connection, when there is one and it was greeted.
    package var connection: Connection? {
        if case .up(let connection, _) = state { connection } else { nil }
    }

    /// An attempt is under way.
    package var isTrying: Bool {
        switch state {
        case .dialling, .greeting: true
        case .idle, .up, .pausing, .stopped: false
        }
    }

    /// The other machine has accepted the connection, and the handshake is under way.
    package var isGreeting: Bool {
        if case .greeting = state { true } else { false }
    }

    /// Begins. Without effect when it has begun.
    package func start() {
        guard case .idle = state else { return }
        let timer = Timer(on: loop) { [weak self] _ in self?.beat() }
        self.timer = timer
        dial()
    }

    /// Does not wait for the end of a pause.
    package func hurry() {
        guard case .pausing = state else { return start() }
        dial()
    }

    /// Ends for good. The connection is closed; `onDown` is not called for it.
    package func stop() {
        let last = state
        state = .stopped
        timer?.close()
        switch last {
        case .dialling(let cancel): cancel()
        case .greeting(let connection, _), .up(let connection, _): connection.close()
        case .idle, .pausing, .stopped: break
        }
        onUp = nil
        onDown = nil
        onSlow = nil
    }

    private func dial() {
        timer?.stop()
        obstacle = nil
        let cancel = transport.connect(on: loop, to: address, limit: settings.connect) {
            self.connected($0)
        }
        state = .dialling(cancel: cancel)
    }

    private func connected(_ outcome: Result<EventLoop.Stream, TransportFailure>) {
        guard case .dialling = state else { return }
        switch outcome {
        case .failure(let failure):
            obstacle = failure.obstacle
            down(nil, failure.message)
        case .success(let stream): greet(Connection(stream, .caller, settings, security))
        }
    }

    private func greet(_ connection: Connection) {
        state = .greeting(connection, slowAt: nextSlowNotice)
        timer?.start(every: settings.sweep)
        connection.onReady = { connection, hello in
            self.state = .up(connection, since: self.loop.now)
            self.onUp?(connection, hello)
        }
        connection.onClose = { self.lost($0, $1) }
    }

    private func lost(_ connection: Connection, _ reason: Connection.CloseReason) {
        switch state {
        case .stopped, .idle, .pausing, .dialling: return
        case .greeting:
            // Only a TLS listener sends this code in place of its Hello.
            if security == nil, case .parted(let failure) = reason, failure.code == .unauthenticated
            {
                obstacle = .requiresTLS
            }
            switch reason {
            case .insecure(.refused), .insecure(.refusedByThem): obstacle = .untrusted
            default: break
            }
            return down(connection, "cannot connect to \(address): \(reason)")
        case .up(_, let since):
            if loop.now.since(since) >= Limits.settled { backoff.reset() }
        }
        down(connection, "lost the connection to \(address): \(reason)")
    }

    private func down(_ connection: Connection?, _ words: String) {
        state = .pausing
        timer?.start(after: backoff.pause())
        onDown?(connection, words)
    }

    private func beat() {
        switch state {
        case .pausing: dial()
        case .greeting(let connection, _), .up(let connection, _):
            connection.checkTimeouts(at: loop.now)
        case .idle, .dialling, .stopped: break
        }
        guard case .greeting(let connection, let slowAt) = state, loop.now >= slowAt else { return }
        state = .greeting(connection, slowAt: nextSlowNotice)
        onSlow?("cannot connect to \(address): \(connection.handshakeTimeout)")
    }

    private var nextSlowNotice: Instant { settings.handshakeWait.map { loop.now + $0 } ?? .never }
}
