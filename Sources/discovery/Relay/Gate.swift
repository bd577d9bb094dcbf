package import Base
package import EventLoop

/// Who a caller is connected to; `seat` is the chooser's name for it.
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

/// What a gate asks and tells, and its limits.
package struct Terms {
    /// Callers at a time; one more is hung up on.
    package var connections = 10_000
    /// How long a caller waits for somebody who takes him.
    package var patience = Instant.Span.seconds(5)
    /// How long both sides may be silent.
    package var idle = Instant.Span.seconds(3_600)
    /// How long the first byte of an answer may take.
    package var answer: Instant.Span?
    /// What goes before the caller's first byte: from whom, to where he called.
    package var preface: ((_ caller: SocketAddress, _ called: SocketAddress) -> [UInt8])?
    /// Whom a caller is connected to, besides those that were tried.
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

/// An address where callers come in.
package protocol Entrance: AnyObject {
    var address: Address { get }
    /// Connections and remembered callers.
    var count: Int { get }
    /// Callers that were hung up on because there were too many.
    var refused: Int { get }
    /// Connections with this one go on for `span` at most.
    func end(_ seat: Int, after span: Instant.Span)
    /// Nobody comes in any more; who is connected stays so.
    func close()
}

/// A TCP address where callers come in.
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
