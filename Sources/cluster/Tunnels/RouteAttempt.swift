internal import Base
internal import EventLoop
internal import RPC

/// Performs a `RouteRace`. It keeps itself alive until it has ended or is cancelled.
final class RouteAttempt {
    typealias Outcome = Result<EventLoop.Stream, TransportFailure>

    private var race: RouteRace
    private let target: Address
    private let transport: RelayTransport
    private let loop: Loop
    private var then: ((Outcome) -> Void)?
    private var direct: Connect?
    private var tunnels: [Address: Tunnel] = [:]
    private var timers: [Timer] = []

    init(
        _ race: RouteRace, to target: Address, _ transport: RelayTransport, on loop: Loop,
        then: @escaping (Outcome) -> Void
    ) {
        self.race = race
        self.target = target
        self.transport = transport
        self.loop = loop
        self.then = then
    }

    func start(limit: Instant.Span, relaysAtOnce: Bool) {
        let deadline = loop.now + limit
        let stagger = Timer(on: loop) { _ in self.handle(.silence) }
        let expiry = Timer(on: loop) { _ in self.handle(.deadline) }
        timers = [stagger, expiry]
        stagger.start(every: Limits.stagger)
        direct = Connect.start(on: loop, to: target, limit: limit) { outcome in
            switch outcome {
            case .success(let stream): self.succeed(stream, through: nil)
            case .failure(let failure):
                // Each address of a name has the whole limit, so the deadline applies only now.
                expiry.start(at: deadline)
                self.handle(.directFailed(failure.reason))
            }
        }
        if relaysAtOnce { handle(.silence) }
    }

    func cancel() {
        then = nil
        direct.take()?.cancel()
        for timer in timers { timer.close() }
        for tunnel in tunnels.values { tunnel.close() }
        (timers, tunnels) = ([], [:])
    }

    private func handle(_ event: RouteRace.Event) {
        guard then != nil, let effect = race.step(event) else { return }
        switch effect {
        case .tryRelay(let relay): open(through: relay)
        case .fail(let reason):
            end(.failure(TransportFailure("cannot connect to \(target): \(reason)")))
        }
    }

    private func open(through relay: Address) {
        let channel = transport.channel(to: relay, on: loop)
        tunnels[relay] = Tunnel(to: target, over: channel, on: loop) { outcome in
            self.tunnels[relay] = nil
            switch outcome {
            case .success(let stream): self.succeed(stream, through: relay)
            case .failure(let failure): self.handle(.relayFailed(relay, failure))
            }
        }
    }

    private func succeed(_ stream: EventLoop.Stream, through relay: Address?) {
        transport.connected(through: relay)
        end(.success(stream))
    }

    private func end(_ outcome: Outcome) {
        let then = then
        cancel()
        then?(outcome)
    }
}
