package import Base
package import EventLoop
internal import Glibc

/// A UDP listener that proxies datagrams. Each source address and port is one session, which keeps
/// its backend until the idle timeout.
package final class UDPProxy: PollHandler, ProxyListener {
    let options: ProxyOptions
    private let socket: Int32
    package let address: Address
    private var sessions: [SocketAddress: UDPSession] = [:]
    private var isClosed = false
    package private(set) var refused = 0
    package private(set) var total = 0
    package private(set) var unserved = 0

    package init(
        on poller: ProxyPoller, _ address: SocketAddress, _ options: ProxyOptions
    ) throws(LoopFailure) {
        self.options = options
        let socket = Socket.make(for: address, SOCK_DGRAM)
        let status = socket < 0 ? socket : Socket.bind(socket, to: address)
        guard status == 0 else {
            if socket >= 0 { _ = Glibc.close(socket) }
            throw LoopFailure(status: status, "listen on", "\(address.address) (UDP)")
        }
        self.socket = socket
        self.address = Socket.own(socket)?.address ?? address.address
        super.init(poller)
        poller.add(self)
        _ = poller.watch(socket, for: self, end: .near)
    }

    package var count: Int { sessions.count }
    override var isSession: Bool { false }

    override func handle(_ event: Event, at end: End) {
        if event.isReadable { resume() }
    }

    override func resume() {
        guard !isClosed else { return }
        for _ in 0..<Limits.datagrams {
            var count = 0
            let caller = unsafe Socket.name { address, size in
                unsafe count = recvfrom(
                    socket, poller.buffer.baseAddress, Limits.datagram,
                    Int32(MSG_DONTWAIT), address, size)
                return count < 0 ? -1 : 0
            }
            guard count >= 0 else { return }
            guard let caller, let session = self.session(with: caller) else { continue }
            session.send(count)
        }
        poller.reschedule(self)
    }

    private func session(with caller: SocketAddress) -> UDPSession? {
        if let known = sessions[caller] { return known }
        total += 1
        guard sessions.count < options.connections else {
            refused += 1
            return nil
        }
        guard case .connect(let target) = options.choose(caller, []) else {
            unserved += 1
            return nil
        }
        guard let new = UDPSession(self, caller, target) else {
            unserved += 1
            options.report(target.backendID, .ended)
            return nil
        }
        sessions[caller] = new
        return new
    }

    fileprivate func sendToClient(_ caller: SocketAddress, _ count: Int) {
        unsafe Socket.withPointer(caller) { address, size in
            unsafe _ = sendto(
                socket, poller.buffer.baseAddress, count, Int32(MSG_DONTWAIT), address, size
            )
        }
    }

    fileprivate func remove(_ caller: SocketAddress, _ backendID: Int, _ outcome: Outcome) {
        let session = sessions.removeValue(forKey: caller)
        if outcome != .ended, session?.hasAnswered == false { unserved += 1 }
        options.report(backendID, outcome)
    }

    package func end(_ backendID: Int, after span: Instant.Span) {
        let limit = poller.loop.now + span
        for session in sessions.values where session.backendID == backendID {
            session.end = limit
        }
    }

    package func close() { hangUp() }

    override func hangUp() {
        guard !isClosed else { return }
        isClosed = true
        for session in Array(sessions.values) { session.hangUp() }
        _ = Glibc.close(socket)
        poller.remove(self)
    }
}

/// The datagrams between one client and its backend.
private final class UDPSession: PollHandler {
    private unowned let proxy: UDPProxy
    private let client: SocketAddress
    let backendID: Int
    private let socket: Int32
    private var lastMoved: Instant
    private(set) var hasAnswered = false
    var end = Instant.never

    init?(_ proxy: UDPProxy, _ caller: SocketAddress, _ target: ProxyTarget) {
        self.proxy = proxy
        self.client = caller
        backendID = target.backendID
        lastMoved = proxy.poller.loop.now
        socket = Socket.make(for: target.address, SOCK_DGRAM)
        super.init(proxy.poller)
        guard socket >= 0 else { return nil }
        poller.add(self)
        guard Socket.connect(socket, to: target.address) == 0,
            poller.watch(socket, for: self, end: .far)
        else {
            _ = Glibc.close(socket)
            poller.remove(self)
            return nil
        }
    }

    /// Sends the first `count` bytes of the poller's buffer to the backend.
    func send(_ count: Int) {
        lastMoved = poller.loop.now
        let flags = Int32(MSG_DONTWAIT)
        let sent = unsafe Glibc.send(socket, poller.buffer.baseAddress, count, flags)
        if sent < 0, errno == ECONNREFUSED { close(.failed(.refused)) }
    }

    override func handle(_ event: Event, at end: End) {
        if event.isReadable { resume() }
    }

    override func resume() {
        for _ in 0..<Limits.datagrams {
            let flags = Int32(MSG_DONTWAIT)
            let count = unsafe recv(socket, poller.buffer.baseAddress, Limits.datagram, flags)
            guard count >= 0 else {
                // The backend's port is closed: the next datagram selects a backend again.
                if errno == ECONNREFUSED { close(.failed(.refused)) }
                return
            }
            lastMoved = poller.loop.now
            if !hasAnswered { proxy.options.report(backendID, .answered) }
            hasAnswered = true
            proxy.sendToClient(client, count)
        }
        poller.reschedule(self)
    }

    override func checkTimeouts(at now: Instant) {
        if now >= end || now.since(lastMoved) >= proxy.options.idle { close(.ended) }
    }

    private func close(_ outcome: Outcome) {
        guard slot >= 0 else { return }
        _ = Glibc.close(socket)
        poller.remove(self)
        proxy.remove(client, backendID, outcome)
    }

    override func hangUp() { close(.ended) }
}
