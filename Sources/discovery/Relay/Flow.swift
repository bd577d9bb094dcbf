internal import Base
internal import EventLoop
internal import Glibc

/// One proxied TCP connection.
final class Flow: Party {
    private enum Phase {
        /// → `connecting` when a backend is chosen, → `over` if there is none or on timeout.
        case looking
        /// → `established`, → `selecting` if the connection attempt fails.
        case connecting(to: SocketAddress, until: Instant)
        /// → `over` when both directions have finished, or on an error.
        case joined
        case over
    }

    private let gate: Gate
    private let caller: SocketAddress
    private let near: Int32
    private var far: Int32 = -1
    private var phase = Phase.looking
    private(set) var seat: Int?
    private var tried: [Int] = []
    /// From the client, and to the client.
    private var inward = Lane()
    private var outward = Lane()
    private let patienceEnds: Instant
    private var lastMoved: Instant
    private var end = Instant.never

    init(_ gate: Gate, _ socket: Int32, _ caller: SocketAddress) {
        self.gate = gate
        self.caller = caller
        near = socket
        lastMoved = gate.board.loop.now
        patienceEnds = lastMoved + gate.terms.patience
        super.init(gate.board)
    }

    func begin() {
        Socket.neverWaits(near)
        Socket.sendAtOnce(near)
        board.add(self)
        seek()
    }

    func end(by limit: Instant) { end = min(end, limit) }

    // MARK: Connecting to a backend

    /// Tries the backends in turn. If all fail, they are tried again on the next tick.
    private func seek() {
        while true {
            switch gate.terms.choose(caller, tried) {
            case .hangUp: return giveUp(nil)
            case .wait: return
            case .connect(let target): if connect(to: target) { return }
            }
        }
    }

    /// Returns false if the attempt failed and the next backend should be tried.
    private func connect(to target: Target) -> Bool {
        seat = target.seat
        far = Socket.make(for: target.address, SOCK_STREAM)
        // Out of file descriptors: another backend would not help.
        guard far >= 0 else {
            giveUp(.ended)
            return true
        }
        var status = Socket.connect(far, to: target.address)
        // On loopback the handshake is complete by the second call.
        if status == -EINPROGRESS { status = Socket.connect(far, to: target.address) }
        switch status {
        case 0: join()
        case -EALREADY, -EINPROGRESS:
            phase = .connecting(
                to: target.address, until: min(board.loop.now + Limits.attempt, patienceEnds))
            if !board.watch(far, for: self, end: .far) { giveUp(.ended) }
        default:
            failed(status)
            return false
        }
        return true
    }

    private func failed(_ status: Int32) {
        phase = .looking
        _ = Glibc.close(far)
        far = -1
        guard let id = seat else { return }
        tried.append(id)
        seat = nil
        gate.terms.tell(id, .failed(LoopFailure(status: status, "connect to", "it").reason))
    }

    private func join() {
        let isWatched = if case .connecting = phase { true } else { false }
        phase = .joined
        lastMoved = board.loop.now
        if let id = seat { gate.terms.tell(id, .answered) }
        if let preface = gate.terms.preface, let called = Socket.own(near) {
            inward.begin(with: preface(caller, called))
        }
        guard isWatched || board.watch(far, for: self, end: .far),
            board.watch(near, for: self, end: .near)
        else { return giveUp(.ended) }
        if gate.terms.preface != nil { goOn() }
    }

    // MARK: Forwarding

    override func hear(_ event: Event, at end: End) {
        switch phase {
        case .looking, .over: return
        case .connecting(let address, _):
            let status = Socket.connect(far, to: address)
            if status == -EALREADY || status == -EINPROGRESS { return }
            if status == 0 { return join() }
            failed(status)
            seek()
        case .joined:
            lastMoved = board.loop.now
            if end == .near { inward.heard(event) } else { outward.heard(event) }
            goOn()
        }
    }

    override func goOn() {
        guard case .joined = phase else { return }
        let there = inward.run(from: near, to: far, board)
        let back = there == .isBroken ? there : outward.run(from: far, to: near, board)
        if there == .isBroken || back == .isBroken { return giveUp(.ended) }
        if there == .isDone, back == .isDone { return finish() }
        if there == .hasMore || back == .hasMore { board.comeBack(to: self) }
    }

    override func look(at now: Instant) {
        if now >= end { return giveUp(.ended) }
        switch phase {
        case .looking:
            guard now < patienceEnds else { return giveUp(nil) }
            tried = []
            seek()
        case .connecting(_, let until):
            guard now >= until else { return }
            failed(-ETIMEDOUT)
            seek()
        case .joined:
            let silence = now.since(lastMoved)
            if silence >= gate.terms.idle { return giveUp(.ended) }
            if let answer = gate.terms.answer, inward.isUsed, !outward.isUsed, silence >= answer {
                giveUp(.failed(.timedOut))
            }
        case .over: break
        }
    }

    // MARK: Closing

    private func finish() {
        _ = Glibc.close(near)
        _ = Glibc.close(far)
        leave(.ended)
    }

    /// Resets both connections.
    private func giveUp(_ outcome: Outcome?) {
        if case .over = phase { return }
        Socket.reset(near)
        Socket.reset(far)
        leave(outcome)
    }

    private func leave(_ outcome: Outcome?) {
        phase = .over
        inward.close(board)
        outward.close(board)
        board.remove(self)
        gate.left(self)
        if let id = seat, let outcome { gate.terms.tell(id, outcome) }
        seat = nil
    }

    override func hangUp() { giveUp(.ended) }
}
