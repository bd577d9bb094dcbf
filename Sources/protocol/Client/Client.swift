/// The store client: typed calls with failover between members.
///
/// It stays with the nearest working endpoint, and moves to the next when that one fails.
///
/// - `Endpoints` chooses the endpoint, and `RetryDecision` decides whether to retry. Both are pure
///   values.
/// - `RetriedCall` is one call with all its attempts. `Client` runs them over one `Channel` per
///   address.
/// - `LeaderCheck` leaves a member that has no leader for one that has.
/// - `WriteSession` makes writes exactly-once, so that they can be retried.
/// - `EndpointSync` updates the endpoints when the membership changes.
///   `LocalFailover` adds the other members to a client that knows only its machine's.
/// - `ClusterChanges` detects that the store was restored or replaced.
/// - `LeasedRecords` keeps this program's own keys in the store across outages.
/// - `Watch` and `Scan` resume after a failure by requesting only what is still missing.
///
/// Invariants:
/// - A write is retried only if it was certainly not executed, runs in a `WriteSession`, or is
///   declared idempotent (`CallPolicy.mayRepeat`).
/// - Every call completes once, in a later turn than it started, unless it is cancelled.
/// - There is one connection to an address at a time, and a call that gives up waiting for its
///   handshake does not close it.
/// - A watch delivers every event once and in order, across reconnections.
/// - No stream continues, and no lease is kept alive, in another cluster than it began in.
/// - All requests of one turn are sent in one write per connection.
///
/// Imports: `RPC`, `EventLoop`, `TLS`, `Wire`, `Base`. Never: daemon internals, files, terminal
/// output.
internal import Base
package import EventLoop
package import RPC
package import TLS
internal import Wire

package final class Client {
    package let loop: Loop
    let settings: RPC.Settings
    var endpoints: Endpoints
    private var generator: SeededGenerator
    private(set) var channels: [Address: Channel] = [:]
    /// The cluster that the member at each address named when it was last connected.
    private var clusters: [Address: UInt64] = [:]
    let changes = ClusterChanges()
    /// Unless it is 0, only a member of this cluster may serve the first call.
    package var firstCluster: UInt64 = 0
    private lazy var leaderCheck = LeaderCheck(self)
    private var parked: [RetriedCall] = []
    private var timer: Timer?
    private var armed = Instant.never
    private let maximumCalls: Int
    private let credentials: Credentials?
    let keyring: Keyring?
    let transport: any Transport
    private var open = 0
    private var isClosed = false
    /// Carries writes, if they are to be carried out once.
    var once: WriteSession?
    /// Called with the reason when a handshake fails over a certificate, though one has worked
    /// before and no connection is left.
    package var onLockedOut: (String) -> Void = { _ in }
    /// Called when a connection opens.
    package var onConnected: () -> Void = {}

    /// `software` is what servers log: "martlet/0.2.0". With a keyring, all but unix sockets are
    /// spoken to with TLS.
    package init(
        on loop: Loop, _ addresses: [Address], software: String, seed: UInt64 = Loop.seed(),
        maximumCalls: Int = Limits.calls, keyring: Keyring? = nil,
        credentials: Credentials? = nil, transport: (any Transport)? = nil
    ) {
        self.transport = transport ?? DirectTransport()
        self.keyring = keyring
        self.maximumCalls = maximumCalls
        self.credentials = credentials
        self.loop = loop
        generator = SeededGenerator(seed: seed, name: "client")
        endpoints = Endpoints(addresses, generator: SeededGenerator(seed: seed, name: "endpoints"))
        var settings = RPC.Settings(software: software)
        settings.connect = Limits.connect
        settings.handshakeWait = Limits.connect
        self.settings = settings
    }

    /// The most that one client takes.
    package static let maximumEndpoints = Limits.endpoints

    package var addresses: [Address] { endpoints.addresses }

    /// Where members are reached beside the addresses that this was made with: see `EndpointSync`.
    package func learn(_ addresses: [Address], fallbacks: [Address] = []) {
        endpoints.learn(addresses, fallbacks: fallbacks)
    }

    var failedLocalEndpoint: Address? { endpoints.failedLocal }

    /// Drops every connection. What is open is cancelled.
    package func close() {
        isClosed = true
        timer?.close()
        timer = nil
        for operation in parked { operation.cancel() }
        parked = []
        leaderCheck.close()
        let old = channels
        channels = [:]
        for address in old.keys.sorted(by: { $0.description < $1.description }) {
            old[address]?.close()
        }
    }

    // MARK: Tries

    func start(_ operation: RetriedCall) {
        guard enter(operation) else { return }
        if operation.isStream, operation.only == nil { changes.track(operation) }
        attempt(operation)
    }

    /// False when it cannot be taken; then it ends in the next turn.
    func enter(_ operation: RetriedCall) -> Bool {
        open += 1
        guard let failure = obstacle(to: operation) else { return true }
        loop.nextTurn { operation.end(.failure(failure), nil) }
        return false
    }

    private func obstacle(to operation: RetriedCall) -> ClientFailure? {
        if isClosed { return .cancelled }
        if open > maximumCalls { return .tooManyCalls }
        return operation.size > Wire.Limits.maximumFrame ? .tooLong(operation.size) : nil
    }

    func attempt(_ operation: RetriedCall) {
        guard !operation.isOver else { return }
        let now = loop.now
        guard now < operation.deadline else { return expire(operation) }
        if operation.notBefore > now { return park(operation, until: operation.notBefore) }
        if let address = operation.only ?? operation.target { return send(operation, to: address) }
        let choice = endpoints.choice(at: now)
        guard choice.at <= now else { return park(operation, until: choice.at) }
        guard leaderCheck.admit(operation, to: choice.address) else { return }
        send(operation, to: choice.address)
    }

    private func send(_ operation: RetriedCall, to address: Address) {
        let channel = channel(to: address)
        operation.channel = channel
        leaderCheck.sent(operation, on: channel)
        operation.call = channel.call(
            operation.method, timeout: operation.limit(at: loop.now), encode: operation.encode,
            onPart: { body in
                self.noteCluster(of: address, operation)
                operation.part(body, address)
            },
            then: { failure, body in
                operation.call = nil
                guard let failure else { return self.answered(operation, address, body.array) }
                self.failed(operation, address, AttemptFailure(failure))
            })
    }

    private func answered(_ operation: RetriedCall, _ address: Address, _ body: [UInt8]) {
        endpoints.served(address)
        leaderCheck.succeeded(operation, at: address)
        noteCluster(of: address, operation)
        operation.end(.success(body), address)
    }

    /// A call to one particular member says nothing about which cluster this client uses.
    private func noteCluster(of address: Address, _ operation: RetriedCall) {
        guard operation.only == nil, let id = clusters[address] else { return }
        changes.served(by: id, at: address)
    }

    func failed(_ operation: RetriedCall, _ address: Address, _ failure: AttemptFailure) {
        leave(operation)
        leaderCheck.failed(operation, at: address, failure)
        operation.lastFailure = failure.message
        if failure.isLostSession, let onSessionLost = operation.onSessionLost,
            onSessionLost(address)
        {
            return endpoints.served(address)
        }
        if failure.isDenial, operation.only == nil, endpoints.isFallback(address) {
            // The local member may know this client by its unix socket, which the others cannot.
            let reason = "cannot connect to \(address): \(failure.message)"
            return tryElsewhere(operation, address, .notSent(reason), nil)
        }
        switch RetryDecision(to: failure, of: operation.kind) {
        case .giveUp(let mayHaveHappened):
            if failure.isStoreResponse {
                endpoints.served(address)
                noteCluster(of: address, operation)
            }
            giveUp(operation, address, failure, mayHaveHappened)
        case .tryElsewhere(let pause):
            tryElsewhere(operation, address, failure, pause)
        case .follow(let text):
            guard operation.only == nil, operation.hops < Limits.hops,
                let leader = try? Address(text),
                leader != address
            else { return tryElsewhere(operation, address, failure, nil) }
            operation.hops += 1
            operation.target = leader
            operation.onRetry?(failure)
            attempt(operation)
        }
    }

    private func giveUp(
        _ operation: RetriedCall, _ address: Address, _ failure: AttemptFailure,
        _ mayHaveHappened: Bool
    ) {
        switch failure {
        case .refused(let error): operation.end(.failure(.refused(error, by: address)), address)
        case .badAnswer(let why): operation.end(.failure(.badAnswer(address, why)), address)
        case .expired:
            operation.isInDoubt = operation.isInDoubt || mayHaveHappened
            expire(operation)
        case .lost(let why), .notSent(let why, _), .notProcessed(let why):
            operation.end(.failure(.lost(address, why)), address)
        }
    }

    private func tryElsewhere(
        _ operation: RetriedCall, _ address: Address, _ failure: AttemptFailure,
        _ pause: Instant.Span?
    ) {
        let now = loop.now
        endpoints.failed(address, failure.message, pause: pause, at: now)
        operation.isInDoubt = operation.isInDoubt || failure.mayHaveExecuted
        operation.hops = 0
        if operation.only != nil || operation.target != nil {
            operation.notBefore =
                now + (pause ?? Endpoints.pause(after: operation.pauses, &generator))
            operation.pauses += 1
            operation.target = nil
        }
        if case .notSent(let why, let obstacle) = failure,
            isUnreachable(operation, .init(address, why, obstacle))
        {
            return
        }
        operation.onRetry?(failure)
        attempt(operation)
    }

    /// Whether every endpoint was tried as often as the retry policy allows.
    private func isUnreachable(_ operation: RetriedCall, _ last: ClientFailure.Unreached) -> Bool {
        let (address, why) = (last.address, last.why)
        operation.unreached.removeAll { $0.address == address }
        operation.unreached.append(last)
        operation.unreachedCount += 1
        // A member that is only slow is not unreachable: the call's timeout ends the wait for it.
        if channels[address]?.isGreeting == true, operation.mayOutwaitHandshake {
            operation.unreachedCount = 0
        }
        let count = operation.only == nil ? endpoints.addresses.count : 1
        guard let rounds = operation.rounds, operation.unreachedCount >= rounds * count else {
            return false
        }
        let failure =
            operation.isInDoubt
            ? ClientFailure.lost(address, why) : .unreachable(inOrder(operation.unreached))
        operation.end(.failure(failure), nil)
        return true
    }

    /// As the endpoints are asked; a leader that was pointed at comes last.
    private func inOrder(
        _ unreached: [ClientFailure.Unreached]
    ) -> [ClientFailure.Unreached] {
        let known = addresses.compactMap { address in unreached.first { $0.address == address } }
        return known + unreached.filter { !addresses.contains($0.address) }
    }

    private func expire(_ operation: RetriedCall) {
        let span = operation.policy.timeout ?? loop.now.since(operation.started)
        operation.end(
            .failure(
                .timedOut(
                    span, because: operation.lastFailure,
                    mayHaveHappened: operation.isInDoubt && operation.kind != .read)),
            nil)
    }

    // MARK: Waiting for the next try

    private func park(_ operation: RetriedCall, until instant: Instant) {
        operation.notBefore = min(instant, operation.deadline)
        parked.append(operation)
        arm(at: operation.notBefore)
    }

    /// One timer for all, set for the first of them.
    private func arm(at instant: Instant) {
        guard instant < armed, !isClosed else { return }
        armed = instant
        let timer = timer ?? Timer(on: loop) { [weak self] _ in self?.unpark() }
        self.timer = timer
        timer.start(at: instant)
    }

    private func unpark() {
        let now = loop.now
        let due = parked.filter { $0.notBefore <= now }
        parked.removeAll { $0.notBefore <= now || $0.isOver }
        armed = .never
        if let first = parked.map(\.notBefore).min() { arm(at: first) }
        for operation in due { attempt(operation) }
    }

    /// Called when a call has completed or was cancelled.
    func left(_ operation: RetriedCall) {
        open -= 1
        changes.forget(operation)
        operation.onCompletion?()
        operation.onCompletion = nil
        leave(operation)
    }

    // MARK: Connections

    func channel(to address: Address) -> Channel {
        if let channel = channels[address] { return channel }
        let seed = generator.next()
        var settings = settings
        if changes.clusterID == nil { settings.hello.clusterID = firstCluster }
        let channel = Channel(
            on: loop, to: address, settings,
            generator: SeededGenerator(seed: seed, name: "channel"),
            keyring: keyring, transport: transport, isStore: true)
        channels[address] = channel
        channel.initialCall = credentials?.initialCall
        channel.onUp = { [weak self] in
            self?.clusters[address] = $0.clusterID
            self?.onConnected()
        }
        channel.onDown = { [weak self, unowned channel] in self?.down(channel, $0) }
        return channel
    }

    /// The channel is out of use: new calls get a new one, when `endpoints` says so. What was sent
    /// on it may still be answered, after a goodbye.
    func down(_ channel: Channel, _ why: String) {
        guard channels[channel.address] === channel else { return }
        channels[channel.address] = nil
        endpoints.failed(channel.address, why, at: loop.now)
        closeWhenEmpty(channel)
        if channel.obstacle == .untrusted, !clusters.isEmpty,
            !channels.values.contains(where: \.isUp)
        {
            onLockedOut(why)
        }
    }

    private func leave(_ operation: RetriedCall) {
        guard let channel = operation.channel else { return }
        operation.channel = nil
        leaderCheck.ended(operation, on: channel)
        if channels[channel.address] !== channel { closeWhenEmpty(channel) }
    }

    func closeWhenEmpty(_ channel: Channel) {
        loop.nextTurn { if channel.openCalls == 0 { channel.close() } }
    }
}

extension AttemptFailure {
    init(_ failure: CallFailure) {
        switch failure.cause {
        case .deadline:
            self = failure.mayHaveRun ? .expired(failure.message) : .notSent(failure.message)
        case .disconnected:
            self =
                failure.mayHaveRun
                ? .lost(failure.message) : .notSent(failure.message, failure.obstacle)
        case .notSent: self = .notSent(failure.message)
        case .answered where !failure.mayHaveRun && failure.code == .shuttingDown:
            self = .notProcessed(failure.message)
        case .answered:
            self = .refused(
                WireError(
                    code: failure.code, message: failure.message, leaderID: failure.leaderID,
                    leaderAddress: failure.leaderAddress,
                    retryAfterMs: failure.retryAfterMilliseconds, revision: failure.revision,
                    sizeLimit: failure.sizeLimit))
        }
    }

    /// Human-readable.
    package var message: String {
        switch self {
        case .refused(let error): error.message
        case .notSent(let why, _), .notProcessed(let why), .lost(let why), .expired(let why),
            .badAnswer(let why):
            why
        }
    }

    /// The store responded, so the member is working.
    var isStoreResponse: Bool {
        if case .refused = self { true } else { false }
    }

    /// The store does not let this client make the call.
    var isDenial: Bool {
        guard case .refused(let error) = self else { return false }
        return error.code == .unauthenticated || error.code == .notPermitted
    }

    /// The write's session has expired.
    var isLostSession: Bool {
        if case .refused(let error) = self { error.code == .sessionNotFound } else { false }
    }

    /// A write that failed this way may have been executed.
    var mayHaveExecuted: Bool {
        RetryDecision(to: self, of: .write) == .giveUp(mayHaveHappened: true)
    }
}
