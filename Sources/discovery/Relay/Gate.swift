package import Base
package import EventLoop

/// The backend chosen for a client; `backendID` is the balancer's identifier for it.
package struct Target {
    package var seat: Int
    package var address: SocketAddress

    package init(seat: Int, address: SocketAddress) {
        self.seat = seat
        self.address = address
    }
}

package enum Choice {
    case connect(Target)
    /// Somebody may take him soon.
    case wait
    /// There is nobody.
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
package struct Terms {
    /// The maximum number of concurrent clients; further ones are rejected.
    package var connections = 10_000
    /// How long a client waits for a backend to accept the connection.
    package var patience = Instant.Span.seconds(5)
    /// The idle timeout.
    package var idle = Instant.Span.seconds(3_600)
    /// The timeout for the first byte of the backend's response.
    package var answer: Instant.Span?
    /// Bytes to send before the client's data, given the source and destination addresses.
    package var preface: ((_ caller: SocketAddress, _ called: SocketAddress) -> [UInt8])?
    /// Chooses a backend for a client, excluding those already tried.
    package var choose: (_ caller: SocketAddress, _ tried: [Int]) -> Choice
    package var tell: (_ seat: Int, Outcome) -> Void

    package init(
        choose: @escaping (_ caller: SocketAddress, _ tried: [Int]) -> Choice,
        tell: @escaping (_ seat: Int, Outcome) -> Void
    ) {
        self.choose = choose
        self.tell = tell
    }
}

/// A TCP or UDP listener whose clients are proxied to backends.
package protocol Entrance: AnyObject {
    var address: Address { get }
    /// The number of TCP connections or UDP sessions.
    var count: Int { get }
    /// The number of clients rejected because of the connection limit.
    var refused: Int { get }
    /// Closes the connections to this backend after `span`.
    func end(_ seat: Int, after span: Instant.Span)
    /// Stops listening. Established TCP connections stay open.
    func close()
}

/// A TCP listener that proxies each connection to a backend.
package final class Gate: Entrance {
    let board: Switchboard
    let terms: Terms
    private var door: Door?
    private var flows: [ObjectIdentifier: Flow] = [:]
    package private(set) var refused = 0

    package init(
        on board: Switchboard, _ address: Address, _ terms: Terms
    ) throws(LoopFailure) {
        self.board = board
        self.terms = terms
        door = try Door.open(on: board.loop, address) { [weak self] in self?.enter($0) }
    }

    package var address: Address { door?.address ?? .unix("closed") }
    package var count: Int { flows.count }

    private func enter(_ socket: Int32) {
        guard flows.count < terms.connections, let caller = Socket.peer(of: socket) else {
            refused += 1
            return Socket.reset(socket)
        }
        let flow = Flow(self, socket, caller)
        flows[ObjectIdentifier(flow)] = flow
        flow.begin()
    }

    func left(_ flow: Flow) { flows[ObjectIdentifier(flow)] = nil }

    package func end(_ seat: Int, after span: Instant.Span) {
        let limit = board.loop.now + span
        for flow in flows.values where flow.seat == seat { flow.end(by: limit) }
    }

    package func close() {
        door?.close()
        door = nil
    }
}
