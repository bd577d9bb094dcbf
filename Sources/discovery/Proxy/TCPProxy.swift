package import Base
package import EventLoop

/// The backend chosen for a client; `backendID` is the balancer's identifier for it.
package struct ProxyTarget {
    package var backendID: Int
    package var address: SocketAddress

    package init(backendID: Int, address: SocketAddress) {
        self.backendID = backendID
        self.address = address
    }
}

package enum Choice {
    case connect(ProxyTarget)
    /// A backend may be free soon.
    case wait
    /// There is no backend.
    case hangUp
}

/// What became of a choice.
package enum Outcome: Equatable, Sendable {
    /// It took the connection.
    case answered
    /// It did not, or never said a word: the connection is over.
    case failed(LoopFailure.Reason)
    case ended
}

/// The limits and callbacks of a proxy listener.
package struct ProxyOptions {
    /// The maximum number of concurrent clients; further ones are rejected.
    package var connections = 10_000
    /// How long a client waits for a backend to accept the connection.
    package var connectTimeout = Instant.Span.seconds(5)
    /// The idle timeout.
    package var idle = Instant.Span.seconds(3_600)
    /// The timeout for the first byte of the backend's response.
    package var responseTimeout: Instant.Span?
    /// Bytes to send before the client's data, given the source and destination addresses.
    package var preface: ((_ caller: SocketAddress, _ called: SocketAddress) -> [UInt8])?
    /// Chooses a backend for a client, excluding those already tried.
    package var choose: (_ caller: SocketAddress, _ tried: [Int]) -> Choice
    package var report: (_ backendID: Int, Outcome) -> Void

    package init(
        choose: @escaping (_ caller: SocketAddress, _ tried: [Int]) -> Choice,
        report: @escaping (_ backendID: Int, Outcome) -> Void
    ) {
        self.choose = choose
        self.report = report
    }
}

/// A TCP or UDP listener whose clients are proxied to backends.
package protocol ProxyListener: AnyObject {
    var address: Address { get }
    /// The number of TCP connections or UDP sessions.
    var count: Int { get }
    /// The number of clients rejected because of the connection limit.
    var refused: Int { get }
    /// The number of clients so far, including those that were rejected.
    var total: Int { get }
    /// The number of clients within the limit that reached no backend.
    var unserved: Int { get }
    /// Closes the connections to this backend after `span`.
    func end(_ backendID: Int, after span: Instant.Span)
    /// Stops listening. Established TCP connections stay open.
    func close()
}

/// A TCP listener that proxies each connection to a backend.
package final class TCPProxy: ProxyListener {
    let poller: ProxyPoller
    let options: ProxyOptions
    private var acceptor: DescriptorListener?
    private var sessions: [ObjectIdentifier: TCPSession] = [:]
    package private(set) var refused = 0
    package private(set) var total = 0
    package private(set) var unserved = 0

    package init(
        on poller: ProxyPoller, _ address: Address, _ options: ProxyOptions
    ) throws(LoopFailure) {
        self.poller = poller
        self.options = options
        acceptor = try DescriptorListener.open(on: poller.loop, address) { [weak self] in
            self?.accept($0)
        }
    }

    package var address: Address { acceptor?.address ?? .unix("closed") }
    package var count: Int { sessions.count }

    private func accept(_ socket: Int32) {
        total += 1
        guard sessions.count < options.connections, let caller = Socket.peer(of: socket) else {
            refused += 1
            return Socket.reset(socket)
        }
        let session = TCPSession(self, socket, caller)
        sessions[ObjectIdentifier(session)] = session
        session.begin()
    }

    func remove(_ session: TCPSession, wasServed: Bool) {
        sessions[ObjectIdentifier(session)] = nil
        if !wasServed { unserved += 1 }
    }

    package func end(_ backendID: Int, after span: Instant.Span) {
        let limit = poller.loop.now + span
        for session in sessions.values where session.backendID == backendID {
            session.end(by: limit)
        }
    }

    package func close() {
        acceptor?.close()
        acceptor = nil
    }
}
