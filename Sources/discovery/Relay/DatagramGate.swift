package import Base
package import EventLoop
internal import Glibc

/// A UDP listener that proxies datagrams. Each source address and port is one session, which keeps
/// its backend until the idle timeout.
package final class DatagramGate: Party, Entrance {
    let terms: Terms
    private let socket: Int32
    package let address: Address
    private var callers: [SocketAddress: Conversation] = [:]
    private var isClosed = false
    package private(set) var refused = 0

    package init(
        on board: Switchboard, _ address: SocketAddress, _ terms: Terms
    ) throws(LoopFailure) {
        self.terms = terms
        let socket = Socket.make(for: address, SOCK_DGRAM)
        let status = socket < 0 ? socket : Socket.bind(socket, to: address)
        guard status == 0 else {
            if socket >= 0 { _ = Glibc.close(socket) }
            throw LoopFailure(status: status, "listen on", "\(address.address) (UDP)")
        }
        self.socket = socket
        self.address = Socket.own(socket)?.address ?? address.address
        super.init(board)
        board.add(self)
        _ = board.watch(socket, for: self, end: .near)
    }

    package var count: Int { callers.count }
    override var isConversation: Bool { false }

    override func hear(_ event: Event, at end: End) {
        if event.isReadable { goOn() }
    }

    override func goOn() {
        guard !isClosed else { return }
        for _ in 0..<Limits.datagrams {
            var count = 0
            let caller = unsafe Socket.name { address, size in
                unsafe count = recvfrom(
                    socket, board.buffer.baseAddress, Limits.datagram,
                    Int32(MSG_DONTWAIT), address, size)
                return count < 0 ? -1 : 0
            }
            guard count >= 0 else { return }
            guard let caller, let conversation = conversation(with: caller) else { continue }
            conversation.send(count)
        }
        board.comeBack(to: self)
    }

    private func conversation(with caller: SocketAddress) -> Conversation? {
        if let known = callers[caller] { return known }
        guard callers.count < terms.connections else {
            refused += 1
            return nil
        }
        guard case .connect(let target) = terms.choose(caller, []) else { return nil }
        guard let new = Conversation(self, caller, target) else {
            terms.tell(target.seat, .ended)
            return nil
        }
        callers[caller] = new
        return new
    }

    fileprivate func answer(_ caller: SocketAddress, _ count: Int) {
        unsafe Socket.withPointer(caller) { address, size in
            unsafe _ = sendto(
                socket, board.buffer.baseAddress, count, Int32(MSG_DONTWAIT), address, size
            )
        }
    }

    fileprivate func left(_ caller: SocketAddress, _ seat: Int, _ outcome: Outcome) {
        callers[caller] = nil
        terms.tell(seat, outcome)
    }

    package func end(_ seat: Int, after span: Instant.Span) {
        let limit = board.loop.now + span
        for conversation in callers.values where conversation.seat == seat {
            conversation.end = limit
        }
    }

    package func close() { hangUp() }

    override func hangUp() {
        guard !isClosed else { return }
        isClosed = true
        for conversation in Array(callers.values) { conversation.hangUp() }
        _ = Glibc.close(socket)
        board.remove(self)
    }
}

/// The datagrams between one client and its backend.
private final class Conversation: Party {
    private unowned let gate: DatagramGate
    private let caller: SocketAddress
    let seat: Int
    private let socket: Int32
    private var lastMoved: Instant
    private var hasAnswered = false
    var end = Instant.never

    init?(_ gate: DatagramGate, _ caller: SocketAddress, _ target: Target) {
        self.gate = gate
        self.caller = caller
        seat = target.seat
        lastMoved = gate.board.loop.now
        socket = Socket.make(for: target.address, SOCK_DGRAM)
        super.init(gate.board)
        guard socket >= 0 else { return nil }
        board.add(self)
        guard Socket.connect(socket, to: target.address) == 0,
            board.watch(socket, for: self, end: .far)
        else {
            _ = Glibc.close(socket)
            board.remove(self)
            return nil
        }
    }

    /// Sends the first `count` bytes of the poller's buffer to the backend.
    func send(_ count: Int) {
        lastMoved = board.loop.now
        let flags = Int32(MSG_DONTWAIT)
        let sent = unsafe Glibc.send(socket, board.buffer.baseAddress, count, flags)
        if sent < 0, errno == ECONNREFUSED { leave(.failed(.refused)) }
    }

    override func hear(_ event: Event, at end: End) {
        if event.isReadable { goOn() }
    }

    override func goOn() {
        for _ in 0..<Limits.datagrams {
            let flags = Int32(MSG_DONTWAIT)
            let count = unsafe recv(socket, board.buffer.baseAddress, Limits.datagram, flags)
            guard count >= 0 else {
                // The backend's port is closed: the next datagram selects a backend again.
                if errno == ECONNREFUSED { leave(.failed(.refused)) }
                return
            }
            lastMoved = board.loop.now
            if !hasAnswered { gate.terms.tell(seat, .answered) }
            hasAnswered = true
            gate.answer(caller, count)
        }
        board.comeBack(to: self)
    }

    override func look(at now: Instant) {
        if now >= end || now.since(lastMoved) >= gate.terms.idle { leave(.ended) }
    }

    private func leave(_ outcome: Outcome) {
        guard place >= 0 else { return }
        _ = Glibc.close(socket)
        board.remove(self)
        gate.left(caller, seat, outcome)
    }

    override func hangUp() { leave(.ended) }
}
