import Base
import Client
import EventLoop
import GatewayAPI
import HTTP
import Wire

/// Serves etcd's v3 JSON gateway: makes the store call in a `GatewayPlan` and encodes the response.
final class V3Handler {
    /// The TTL in seconds of the lease created for a lock request without one, as in etcd.
    private static let leaseSeconds: Int64 = 60

    private let client: Client

    /// The addresses to report as the members' client URLs.
    private let clientAddresses: [String]

    private let authenticator: Authenticator

    /// - Parameter client: the store client that the authenticator has selected.
    init(_ client: Client, _ clientAddresses: [String], _ authenticator: Authenticator) {
        self.authenticator = authenticator
        self.client = client
        self.clientAddresses = clientAddresses
    }

    func serve(_ plan: GatewayPlan, _ exchange: V3Exchange) {
        switch plan {
        case .answer(let answer): exchange.answer(answer)
        case .range(let request): range(request, exchange)
        case .put(let request): client.put(request, then: exchange.respond())
        case .delete(let request): client.delete(request, then: exchange.respond())
        case .transact(let request): client.transact(request, then: exchange.respond())
        case .compact(let request):
            client.compact(request, then: exchange.respond { .header($0.header) })
        case .watch(let orders): GatewayWatches(client, exchange).run(orders)
        case .grant, .revoke, .keepAlive, .timeToLive, .leases: lease(plan, exchange)
        case .lock, .unlock, .campaign, .proclaim, .resign, .leader, .observe:
            coordinate(plan, exchange)
        case .members, .addMember, .removeMember, .updateMember, .promoteMember:
            members(plan, exchange)
        case .status, .alarms, .clearAlarm, .hash, .moveLeader: maintain(plan, exchange)
        case .accessStatus, .enableAccess, .authenticate, .users, .user, .addUser, .deleteUser,
            .setPassword, .grantRole, .revokeRole, .roles, .role, .addRole, .deleteRole,
            .grantPermission, .revokePermission:
            V3AuthHandler(exchange: exchange, client: client, authenticator: authenticator).serve()
        }
    }

    /// A range may exceed one frame, so it is read in parts.
    private func range(_ request: RangeRequest, _ exchange: V3Exchange) {
        guard !request.rangeEnd.isEmpty, !request.countOnly else {
            _ = client.range(request, then: exchange.respond())
            return
        }
        var found: [KeyValue] = []
        var size = 0
        var scan: Scan?
        scan = client.scan(
            request,
            onPart: { part in
                found += part.kvs
                size += part.kvs.reduce(0) { $0 + $1.key.count + $1.value.count }
                guard size > Limits.range else { return }
                scan?.cancel()
                exchange.refuse(GatewayFault(.resourceExhausted, Limits.rangeWords))
            },
            then: exchange.respond { last in
                var answer = last
                answer.kvs = found
                return answer.json
            })
    }

    // MARK: Leases

    private func lease(_ plan: GatewayPlan, _ exchange: V3Exchange) {
        switch plan {
        case .grant(let request): client.grant(request, then: exchange.respond())
        case .revoke(let request):
            ifUserLease(request.id, exchange) {
                self.client.revoke(request, then: exchange.respond { .header($0.header) })
            }
        case .keepAlive(let requests): keepAlive(requests[...], exchange)
        case .timeToLive(let request):
            client.timeToLive(request) { outcome in
                guard case .failure(let failure) = outcome, failure.code == .leaseNotFound else {
                    return exchange.respond()(outcome)
                }
                self.client.header {
                    let gone = LeaseTimeToLiveResponse(header: $0, id: request.id, ttl: -1)
                    exchange.answer(gone.json)
                }
            }
        default: leases(after: LeaseListResponse(), exchange)
        }
    }

    /// Calls `then` unless the lease holds system keys. Revoking or renewing such a lease would
    /// remove a machine's services or keep them alive.
    private func ifUserLease(_ lease: Int64, _ exchange: V3Exchange, _ then: @escaping () -> Void) {
        client.timeToLive(LeaseTimeToLiveRequest(id: lease, keys: true)) { outcome in
            switch outcome {
            case .success(let answer) where answer.isSystem: exchange.refuse(.forbidden)
            case .success: then()
            case .failure(let failure): exchange.fail(failure)
            }
        }
    }

    private func keepAlive(_ requests: ArraySlice<LeaseKeepAliveRequest>, _ exchange: V3Exchange) {
        guard let request = requests.first else { return exchange.http.end() }
        client.timeToLive(LeaseTimeToLiveRequest(id: request.id, keys: true)) { [client] outcome in
            switch outcome {
            case .success(let lease) where lease.isSystem: exchange.refuse(.forbidden)
            case .success:
                client.keepAlive(request) { self.sendKeepAliveResult($0, requests, exchange) }
            case .failure(let failure):
                self.sendKeepAliveResult(.failure(failure), requests, exchange)
            }
        }
    }

    /// An expired lease is reported without a TTL.
    private func sendKeepAliveResult(
        _ outcome: Result<LeaseKeepAliveResponse, ClientFailure>,
        _ requests: ArraySlice<LeaseKeepAliveRequest>, _ exchange: V3Exchange
    ) {
        let send = { (response: LeaseKeepAliveResponse) in
            exchange.send(response.json)
            self.keepAlive(requests.dropFirst(), exchange)
        }
        guard outcome.failure?.code == .leaseNotFound, let id = requests.first?.id else {
            return exchange.onSuccess(send)(outcome)
        }
        client.header { send(LeaseKeepAliveResponse(header: $0, id: id)) }
    }

    private func leases(after known: LeaseListResponse, _ exchange: V3Exchange) {
        client.leases(LeaseListRequest(after: known.ids.last ?? 0)) { outcome in
            guard case .success(var answer) = outcome else { return exchange.respond()(outcome) }
            answer.ids = known.ids + answer.ids
            guard answer.more else { return exchange.answer(answer.json) }
            self.leases(after: answer, exchange)
        }
    }

    // MARK: Locks and elections

    private func coordinate(_ plan: GatewayPlan, _ exchange: V3Exchange) {
        switch plan {
        case .lock(var request):
            withLease(request.lease, exchange) { lease, policy, over in
                request.lease = lease
                return self.client.lock(request, policy) {
                    over()
                    exchange.respond()($0)
                }
            }
        case .campaign(var request):
            withLease(request.lease, exchange) { lease, policy, over in
                request.lease = lease
                return self.client.campaign(request, policy) {
                    over()
                    exchange.respond { $0.json(for: request) }($0)
                }
            }
        case .unlock(let request):
            client.delete(request, then: exchange.respond { .header($0.header) })
        case .proclaim(let request):
            client.proclaim(request, then: exchange.respond { .header($0.header) })
        case .resign(let request):
            client.resign(request) { outcome in
                // Resigning succeeds if the caller is no longer the leader.
                guard outcome.failure?.code == .notHeld else {
                    return exchange.respond { .header($0.header) }(outcome)
                }
                self.client.header { exchange.answer(.header($0)) }
            }
        case .leader(let request):
            client.electionLeader(request) { outcome in
                guard case .success(let answer) = outcome, answer.leader == nil else {
                    return exchange.respond()(outcome)
                }
                exchange.refuse(GatewayFault(.unknown, "election: no leader"))
            }
        case .observe(let request): observe(request, exchange)
        default: break
        }
    }

    /// Runs `wait` with the given lease or, for lease 0, with a new one that is kept alive until
    /// `wait` calls its completion closure or the client disconnects.
    private func withLease(
        _ lease: Int64, _ exchange: V3Exchange,
        _ wait: @escaping (Int64, CallPolicy, @escaping () -> Void) -> RetriedCall
    ) {
        var errand: RetriedCall?
        var keeper: LeaseKeeper?
        var isGone = false
        exchange.http.onDisconnect {
            isGone = true
            keeper?.close()
            errand?.cancel()
        }
        let policy = CallPolicy(timeout: nil)
        guard lease == 0 else {
            errand = wait(lease, policy, {})
            return
        }
        let asked = client.loop.now
        client.grant(LeaseGrantRequest(ttl: V3Handler.leaseSeconds)) { [client] outcome in
            guard case .success(let granted) = outcome else { return exchange.respond()(outcome) }
            guard !isGone else { return }
            keeper = LeaseKeeper(
                client, lease: granted.id, ttl: granted.ttl, granted: asked, onLost: { _ in })
            errand = wait(granted.id, policy) { keeper?.close() }
        }
    }

    private func observe(_ request: ElectionObserveRequest, _ exchange: V3Exchange) {
        exchange.begin()
        let errand = client.observe(
            request,
            onAnswer: { answer in
                if answer.leader != nil { exchange.send(answer.json) }
            },
            then: exchange.fail)
        exchange.http.onDisconnect { errand.cancel() }
    }

    // MARK: Members and maintenance

    private func members(_ plan: GatewayPlan, _ exchange: V3Exchange) {
        let then: Client.Then<MemberListResponse> = exchange.respond { [clientAddresses] in
            $0.reached(at: clientAddresses).json
        }
        switch plan {
        case .addMember(let request): client.addMember(request, then: then)
        case .removeMember(let request): client.removeMember(request, then: then)
        case .updateMember(let request): client.updateMember(request, then: then)
        case .promoteMember(let request): promote(request, exchange, then: then)
        default: client.visibleMembers(then: then)
        }
    }

    /// The store ignores the promotion of a voter; etcd refuses it.
    private func promote(
        _ request: MemberPromoteRequest, _ exchange: V3Exchange,
        then: @escaping Client.Then<MemberListResponse>
    ) {
        client.members { [client] outcome in
            let member = (try? outcome.get())?.members.first { $0.id == request.id }
            guard member?.learner != false else {
                return exchange.refuse(.unmet("can only promote a learner member"))
            }
            client.promoteMember(request, then: then)
        }
    }

    private func maintain(_ plan: GatewayPlan, _ exchange: V3Exchange) {
        switch plan {
        case .alarms: client.alarms(then: exchange.respond())
        case .clearAlarm(let kind, let member):
            client.clearAlarm(kind, member, then: exchange.respond())
        case .hash: client.digest(DigestRequest(), of: nil, then: exchange.respond())
        case .moveLeader(let request):
            client.moveLeader(request, then: exchange.respond { _ in .message() })
        default: client.status(then: exchange.respond())
        }
    }

}

/// The sizes of this program.
enum Limits {
    /// Bytes of keys and values in one answer over HTTP.
    static let range = 64 << 20
    /// Bytes of a request body: a value of 1 MiB may take three times that in a form.
    static let body = 4 << 20
    static let rangeWords =
        "etcdserver: the range is larger than \(range >> 20) MiB; request fewer keys "
        + "with 'limit'"
}

extension Result {
    var failure: Failure? {
        if case .failure(let failure) = self { failure } else { nil }
    }
}
