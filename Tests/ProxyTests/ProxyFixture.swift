import Base
import EventLoop
import Proxy
import Testing

/// Backends, a proxy and clients on one event loop.
final class ProxyFixture {
    let loop = Loop()
    let poller: ProxyPoller
    var targets: [SocketAddress] = []
    var outcomes: [String] = []
    private var next = 0

    init() throws { poller = try ProxyPoller(on: loop) }

    deinit {
        loop.stop()
        loop.run()
        #expect(loop.openHandles == 0)
    }

    /// Round robin, excluding the backends that were tried.
    var options: ProxyOptions {
        ProxyOptions(
            choose: { [weak self] _, tried in
                guard let self, !self.targets.isEmpty else { return .hangUp }
                let free = targets.indices.filter { !tried.contains($0) }
                guard !free.isEmpty else { return .wait }
                next += 1
                let backend = free[next % free.count]
                return .connect(ProxyTarget(backendID: backend, address: targets[backend]))
            },
            report: { [weak self] backend, outcome in self?.outcomes.append("\(backend) \(outcome)")
            })
    }

    func proxy(_ terms: ProxyOptions) throws -> TCPProxy {
        try TCPProxy(on: poller, .host("127.0.0.1", port: 0), terms)
    }

    /// Adds a backend that runs `body` for each connection.
    @discardableResult
    func serve(_ body: @escaping (EventLoop.Stream) -> Void) throws -> Listener {
        let listener = try Listener.open(on: loop, .host("127.0.0.1", port: 0), onStream: body)
        targets.append(Self.literal(listener.address))
        return listener
    }

    static func literal(_ address: Address) -> SocketAddress {
        guard case .host(let host, let port) = address else { fatalError("\(address)") }
        return SocketAddress(literal: host, port: port)!
    }

    /// An address with no listener.
    func unusedAddress() throws -> SocketAddress {
        let listener = try Listener.open(on: loop, .host("127.0.0.1", port: 0)) { _ in }
        listener.close()
        return Self.literal(listener.address)
    }

    func call(_ address: Address, _ text: String = "") -> TCPPeer {
        let caller = TCPPeer()
        Connect.start(on: loop, to: address) { outcome in
            switch outcome {
            case .failure(let failure): caller.end = .failed(failure)
            case .success(let stream):
                caller.listen(to: stream)
                if !text.isEmpty { stream.send(Array(text.utf8).span) }
            }
        }
        return caller
    }

    func turn(_ location: SourceLocation = #_sourceLocation, until condition: () -> Bool) {
        let held = loop.run(for: .seconds(10), until: condition)
        #expect(held, "it did not happen: \(outcomes)", sourceLocation: location)
    }
}

final class TCPPeer {
    var stream: EventLoop.Stream?
    var bytes: [UInt8] = []
    var end: EventLoop.Stream.End?
    var text: String { String(decoding: bytes, as: UTF8.self) }

    func listen(to stream: EventLoop.Stream) {
        self.stream = stream
        stream.onRead = {
            self.bytes.append($0)
            return $0.count
        }
        stream.onEnd = { self.end = $0 }
        stream.resumeReading()
    }
}
