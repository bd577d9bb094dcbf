import Base
import Client
import Scheduling
import Wire

/// Performs a core's store effects with the client.
final class StoreShell<Call: Hashable & Sendable> {
    private typealias Cancel = () -> Void

    private let client: Client
    private let send: (StoreEvent<Call>) -> Void
    private var calls: [Call: (number: Int, cancel: Cancel)] = [:]
    private var count = 0
    private var replicas: [Replica] = []
    private var keeper: LeaseKeeper?
    private var observer: ClusterObserver?

    init(_ client: Client, send: @escaping (StoreEvent<Call>) -> Void) {
        self.client = client
        self.send = send
        observer = client.onClusterChange { _ in send(.clusterChanged) }
    }

    func perform(_ effect: StoreEffect<Call>) {
        switch effect {
        case .call(let call, let request, let timeout): start(call, request, timeout.policy)
        case .cancel(let call): calls.removeValue(forKey: call)?.cancel()
        case .watch(let prefix): watch(prefix)
        case .unwatchAll: for replica in exchange(&replicas, with: []) { replica.cancel() }
        case .renew(let lease, let ttl, let since):
            keeper?.close()
            keeper = LeaseKeeper(client, lease: lease, ttl: ttl, granted: since) { [send] in
                send(.leaseLost($0))
            }
        case .stopRenewing: keeper.take()?.close()
        }
    }

    func close() {
        observer?.cancel()
        perform(.unwatchAll)
        perform(.stopRenewing)
        for call in Array(calls.keys) { perform(.cancel(call)) }
    }

    private func watch(_ prefix: [UInt8]) {
        let replica = client.replica(prefix, to: SystemKeys.end(of: prefix)) { [send] notice in
            switch notice {
            case .whole(let pairs, _): send(.update(prefix: prefix, .snapshot(pairs)))
            case .changed(let events, _): send(.update(prefix: prefix, .changes(events)))
            case .stale(let reason): send(.update(prefix: prefix, .interrupted(reason)))
            case .fresh: send(.update(prefix: prefix, .changes([])))
            }
        }
        replicas.append(replica)
    }

    private func start(_ call: Call, _ request: StoreRequest, _ policy: CallPolicy) {
        perform(.cancel(call))
        count += 1
        let cancel = submit(request, policy) { [weak self, number = count] reply in
            guard let self, calls[call]?.number == number else { return }
            calls[call] = nil
            send(.reply(call, reply))
        }
        calls[call] = (count, cancel)
    }

    private func submit(
        _ request: StoreRequest, _ policy: CallPolicy, then: @escaping (StoreReply) -> Void
    ) -> Cancel {
        func reply<Answer>(
            _ convert: @escaping (Answer) -> StoreReply = { (_: Answer) in .done }
        ) -> Client.Then<Answer> {
            { outcome in
                switch outcome {
                case .success(let answer): then(convert(answer))
                case .failure(.cancelled): break
                case .failure(let failure): then(.failed(failure.code, failure.message))
                }
            }
        }
        switch request {
        case .get(let key):
            return client.range(RangeRequest(key: key), policy, then: reply { .pairs($0.kvs) })
                .cancel
        case .getOncePermitted(let key):
            client.rangeOncePermitted(RangeRequest(key: key), then: reply { .pairs($0.kvs) })
            return {}
        case .scan(let prefix):
            var pairs: [KeyValue] = []
            let range = RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
            return client.scan(
                range, policy, onPart: { pairs += $0.kvs }, then: reply { _ in .pairs(pairs) }
            ).cancel
        case .range(let request):
            return client.range(request, policy, then: reply { .range($0) }).cancel
        case .transact(let request):
            return client.transact(request, policy, then: reply { .committed($0.succeeded) }).cancel
        case .grant(let ttl, let id):
            let request = LeaseGrantRequest(ttl: ttl, id: id)
            return client.grant(
                request, policy, then: reply { .granted(lease: $0.id, ttl: $0.ttl) }
            )
            .cancel
        case .keepAlive(let request): return client.keepAlive(request, policy, then: reply()).cancel
        case .revoke(let lease):
            return client.revoke(LeaseRevokeRequest(id: lease), policy, then: reply()).cancel
        case .campaign(let name, let lease, let value):
            let request = CampaignRequest(name: name, lease: lease, value: value)
            return client.campaign(
                request, policy, then: reply { .elected(key: $0.key, token: $0.token) }
            ).cancel
        case .lock(let name, let lease):
            return client.lock(LockRequest(name: name, lease: lease), policy, then: reply()).cancel
        case .unlock(let name, let lease):
            let key = name + Array("/\(String(lease, radix: 16))".utf8)
            return client.unlock(UnlockRequest(key: key), policy, then: reply()).cancel
        }
    }
}

extension StoreTimeout {
    fileprivate var policy: CallPolicy {
        switch self {
        case .standard: CallPolicy(mayRepeat: true)
        case .after(let span): CallPolicy(timeout: span, mayRepeat: true)
        case .never: CallPolicy(timeout: nil, rounds: nil, mayRepeat: true)
        }
    }
}
