internal import Base
internal import EventLoop
internal import Glibc

/// One proxied TCP connection.
final class TCPSession: PollHandler {
    private enum Phase {
        /// → `connecting` when a backend is chosen, → `over` if there is none or on timeout.
        case selecting
        /// → `established`, → `selecting` if the connection attempt fails.
        case connecting(to: SocketAddress, until: Instant)
        /// → `over` when both directions have finished, or on an error.
        case established
        case over
    }

    private let proxy: TCPProxy
    private let client: SocketAddress
    private let clientSocket: Int32
    private var backendSocket: Int32 = -1
    private var phase = Phase.selecting
    private(set) var backendID: Int?
    private var tried: [Int] = []
    /// From the client, and to the client.
    private var inward = StreamDirection()
    private var outward = StreamDirection()
    private let connectDeadline: Instant
    private var lastMoved: Instant
    private var end = Instant.never

    init(_ proxy: TCPProxy, _ socket: Int32, _ caller: SocketAddress) {
        self.proxy = proxy
        self.client = caller
        clientSocket = socket
        lastMoved = proxy.poller.loop.now
        connectDeadline = lastMoved + proxy.options.connectTimeout
        super.init(proxy.poller)
    }

    func begin() {
        Socket.neverWaits(clientSocket)
        Socket.sendAtOnce(clientSocket)
        poller.add(self)
        selectBackend()
    }

    func end(by limit: Instant) { end = min(end, limit) }

    // MARK: Connecting to a backend

    /// Tries the backends in turn. If all fail, they are tried again on the next tick.
    private func selectBackend() {
        while true {
            switch proxy.options.choose(client, tried) {
            case .hangUp: return abort(nil)
            case .wait: return
            case .connect(let target): if connect(to: target) { return }
            }
        }
    }

    /// Returns false if the attempt failed and the next backend should be tried.
    private func connect(to target: ProxyTarget) -> Bool {
        backendID = target.backendID
        backendSocket = Socket.make(for: target.address, SOCK_STREAM)
        // Out of file descriptors: another backend would not help.
        guard backendSocket >= 0 else {
            abort(.ended)
            return true
        }
        var status = Socket.connect(backendSocket, to: target.address)
        // On loopback the handshake is complete by the second call.
        if status == -EINPROGRESS { status = Socket.connect(backendSocket, to: target.address) }
        switch status {
        case 0: establish()
        case -EALREADY, -EINPROGRESS:
            phase = .connecting(
                to: target.address, until: min(poller.loop.now + Limits.attempt, connectDeadline))
            if !poller.watch(backendSocket, for: self, end: .far) { abort(.ended) }
        default:
            failed(status)
            return false
        }
        return true
    }

    private func failed(_ status: Int32) {
        phase = .selecting
        _ = Glibc.close(backendSocket)
        backendSocket = -1
        guard let id = backendID else { return }
        tried.append(id)
        backendID = nil
        proxy.options.report(id, .failed(LoopFailure(status: status, "connect to", "it").reason))
    }

    private func establish() {
        let isWatched = if case .connecting = phase { true } else { false }
        phase = .established
        lastMoved = poller.loop.now
        if let id = backendID { proxy.options.report(id, .answered) }
        if let preface = proxy.options.preface, let called = Socket.own(clientSocket) {
            inward.begin(with: preface(client, called))
        }
        guard isWatched || poller.watch(backendSocket, for: self, end: .far),
            poller.watch(clientSocket, for: self, end: .near)
        else { return abort(.ended) }
        if proxy.options.preface != nil { resume() }
    }

    // MARK: Forwarding

    override func handle(_ event: Event, at end: End) {
        switch phase {
        case .selecting, .over: return
        case .connecting(let address, _):
            let status = Socket.connect(backendSocket, to: address)
            if status == -EALREADY || status == -EINPROGRESS { return }
            if status == 0 {
                establish()
                // A server that speaks first may have done so already, and no other event would say it.
                return handle(event, at: end)
            }
            failed(status)
            selectBackend()
        case .established:
            lastMoved = poller.loop.now
            if end == .near { inward.handle(event) } else { outward.handle(event) }
            resume()
        }
    }

    override func resume() {
        guard case .established = phase else { return }
        let there = inward.run(from: clientSocket, to: backendSocket, poller)
        let back =
            there == .isBroken ? there : outward.run(from: backendSocket, to: clientSocket, poller)
        if there == .isBroken || back == .isBroken { return abort(.ended) }
        if there == .isDone, back == .isDone { return finish() }
        if there == .hasMore || back == .hasMore { poller.reschedule(self) }
    }

    override func checkTimeouts(at now: Instant) {
        if now >= end { return abort(.ended) }
        switch phase {
        case .selecting:
            guard now < connectDeadline else { return abort(nil) }
            tried = []
            selectBackend()
        case .connecting(_, let until):
            guard now >= until else { return }
            failed(-ETIMEDOUT)
            selectBackend()
        case .established:
            let silence = now.since(lastMoved)
            if silence >= proxy.options.idle { return abort(.ended) }
            if let answer = proxy.options.responseTimeout, inward.isUsed, !outward.isUsed,
                silence >= answer
            {
                abort(.failed(.timedOut))
            }
        case .over: break
        }
    }

    // MARK: Closing

    private func finish() {
        _ = Glibc.close(clientSocket)
        _ = Glibc.close(backendSocket)
        release(.ended)
    }

    /// Resets both connections.
    private func abort(_ outcome: Outcome?) {
        if case .over = phase { return }
        Socket.reset(clientSocket)
        Socket.reset(backendSocket)
        release(outcome)
    }

    private func release(_ outcome: Outcome?) {
        let wasServed = if case .established = phase { true } else { false }
        phase = .over
        inward.close(poller)
        outward.close(poller)
        poller.remove(self)
        proxy.remove(self, wasServed: wasServed)
        if let id = backendID, let outcome { proxy.options.report(id, outcome) }
        backendID = nil
    }

    override func hangUp() { abort(.ended) }
}
