import Base
import Scheduling
import Simulation
import Wire

/// Performs a core's store effects on the model of the store.
final class SimulatedCalls<Call: Hashable & Sendable> {
    private let process: Process
    private let send: (StoreEvent<Call>) -> Void
    /// The number of each open call.
    private var calls: [Call: Int] = [:]
    private var count = 0
    private var replicas: [SimulatedReplica] = []
    private var keeper: SimulatedLeaseKeeper?

    init(_ process: Process, send: @escaping (StoreEvent<Call>) -> Void) {
        self.process = process
        self.send = send
        process.onClusterChange { send(.clusterChanged) }
    }

    func perform(_ effect: StoreEffect<Call>) {
        switch effect {
        case .call(let call, let request, let timeout):
            count += 1
            calls[call] = count
            submit(call, count, request, timeout)
        case .cancel(let call): calls[call] = nil
        case .watch(let prefix):
            replicas.append(
                SimulatedReplica(process, prefix) { [send] in send(.update(prefix: prefix, $0)) })
        case .unwatchAll: for replica in exchange(&replicas, with: []) { replica.cancel() }
        case .renew(let lease, let ttl, let since):
            keeper?.close()
            keeper = SimulatedLeaseKeeper(
                process, lease: lease, seconds: UInt64(ttl), granted: since
            ) {
                [send] in send(.leaseLost("the lease was not renewed"))
            }
        case .stopRenewing: keeper.take()?.close()
        }
    }

    /// A cancelled call is not retried, but an attempt that is under way may still be executed.
    private func submit(
        _ call: Call, _ number: Int, _ request: StoreRequest, _ timeout: StoreTimeout
    ) {
        let world = process.world
        let isOpen = { [self] in calls[call] == number }
        let skipsLocks = world.scenario.injectedBug == .noClaims
        process.ask(for: timeout.span, while: isOpen) { store -> StoreReply? in
            // The store removes a cancelled waiter from the queue, before the client's next request.
            guard isOpen() || !request.waits else { return nil }
            return skipsLocks && request.isLock ? .done : store.execute(request, at: world.now)
        } then: { [self] answer in
            guard isOpen() else { return }
            guard let reply = answer ?? .failed(nil, "no response from the store") else {
                return process.after(Limits.queuePoll) { [self] in
                    if isOpen() { submit(call, number, request, timeout) }
                }
            }
            calls[call] = nil
            send(.reply(call, reply))
        }
    }
}

extension StoreRequest {
    fileprivate var isLock: Bool { if case .lock = self { true } else { false } }
    fileprivate var waits: Bool { if case .campaign = self { true } else { isLock } }
}

extension StoreTimeout {
    fileprivate var span: Instant.Span {
        switch self {
        case .standard: Limits.callTimeout
        case .after(let span): span
        case .never: .seconds(1_000_000)
        }
    }
}

extension SimulatedStore {
    /// Nil: the caller waits in the queue of a lock or an election.
    fileprivate mutating func execute(_ request: StoreRequest, at now: Moment) -> StoreReply? {
        let noLease = StoreReply.failed(.leaseNotFound, "the lease does not exist")
        switch request {
        case .get(let key), .getOncePermitted(let key): return .pairs(get(key))
        case .scan(let prefix): return .pairs(range(prefix))
        case .range(let request): return .range(respond(to: request))
        case .transact(let request): return .committed(transact(request))
        case .grant(let ttl, let id):
            let lease = grant(seconds: UInt64(ttl), id: id == 0 ? nil : id, at: now)
            return lease.map { .granted(lease: $0, ttl: ttl) } ?? .failed(.leaseExists, "it exists")
        case .keepAlive(let request): if !renew(request.id, at: now) { return noLease }
        case .revoke(let lease): revoke(lease)
        case .campaign(let name, let lease, _):
            guard let place = enqueue(for: name, lease) else { return noLease }
            return place.isFirst ? .elected(key: name, token: place.token) : nil
        case .lock(let name, let lease):
            guard let place = enqueue(for: name, lease) else { return noLease }
            return place.isFirst ? .done : nil
        case .unlock(let name, let lease): leave(name, lease)
        }
        return .done
    }

    /// The scheduler asks only for one key or for a prefix.
    private func respond(to request: RangeRequest) -> RangeResponse {
        let pairs = request.rangeEnd.isEmpty ? get(request.key) : range(request.key)
        let limit = request.countOnly ? 0 : request.limit == 0 ? pairs.count : Int(request.limit)
        return RangeResponse(
            header: ResponseHeader(revision: revision), kvs: Array(pairs.prefix(limit)),
            count: Int64(pairs.count))
    }
}
