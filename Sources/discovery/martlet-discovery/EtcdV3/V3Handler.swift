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

    /// - Parameter client: the authenticated user's store client, or the daemon's.
    init(_ client: Client, _ clientAddresses: [String]) {
        self.client = client
        self.clientAddresses = clientAddresses
    }

    func serve(_ plan: GatewayPlan, _ exchange: Exchange) {
        switch plan {
        case .answer(let answer): exchange.answer(answer)
        case .range(let request): range(request, exchange)
        case .put(let request): client.put(request, then: exchange.tell())
        case .delete(let request): client.delete(request, then: exchange.tell())
        case .transact(let request): client.transact(request, then: exchange.tell())
        case .compact(let request):
            client.compact(request, then: exchange.tell { .header($0.header) })
        case .watch(let orders): GatewayWatches(client, exchange).take(orders)
        case .grant, .revoke, .keepAlive, .timeToLive, .leases: lease(plan, exchange)
        case .lock, .unlock, .campaign, .proclaim, .resign, .leader, .observe:
            coordinate(plan, exchange)
        case .members, .addMember, .removeMember, .updateMember, .promoteMember:
            members(plan, exchange)
        case .status, .alarms, .clearAlarm, .hash, .moveLeader: maintain(plan, exchange)
        case .accessStatus, .enableAccess, .authenticate, .users, .user, .addUser, .deleteUser,
            .setPassword, .grantRole, .revokeRole:
            users(plan, exchange)
        case .roles, .role, .addRole, .deleteRole, .grantPermission, .revokePermission:
            roles(plan, exchange)
        }
    }

    /// A range may exceed one frame, so it is read in parts.
    private func range(_ request: RangeRequest, _ exchange: Exchange) {
        guard !request.rangeEnd.isEmpty, !request.countOnly else {
            _ = client.range(request, then: exchange.tell())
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
            then: exchange.tell { last in
                var answer = last
                answer.kvs = found
                return answer.json
            })
    }

    // MARK: Leases

    private func lease(_ plan: GatewayPlan, _ exchange: Exchange) {
        switch plan {
        case .grant(let request): client.grant(request, then: exchange.tell())
        case .revoke(let request):
            ifUserLease(request.id, exchange) {
                self.client.revoke(request, then: exchange.tell { .header($0.header) })
            }
        case .keepAlive(let requests):
            exchange.begin(200, [("Content-Type", "application/json")])
            keepAlive(requests[...], exchange)
        case .timeToLive(let request):
            client.timeToLive(request) { outcome in
                guard case .failure(let failure) = outcome, failure.code == .leaseNotFound else {
                    return exchange.tell()(outcome)
                }
                self.header {
                    let gone = LeaseTimeToLiveResponse(header: $0, id: request.id, ttl: -1)
                    exchange.answer(GatewayAnswer(gone.json))
                }
            }
        default: leases(after: LeaseListResponse(), exchange)
        }
    }

    /// Calls `then` unless the lease holds system keys. Revoking or renewing such a lease would
    /// remove a machine's services or keep them alive.
    private func ifUserLease(_ lease: Int64, _ exchange: Exchange, _ then: @escaping () -> Void) {
        client.timeToLive(LeaseTimeToLiveRequest(id: lease, keys: true)) { outcome in
            switch outcome {
            case .success(let answer) where answer.isSystem: exchange.refuse(.forbidden)
            case .success: then()
            case .failure(let failure): exchange.refuse(GatewayFault(failure))
            }
        }
    }

    private func keepAlive(_ requests: ArraySlice<LeaseKeepAliveRequest>, _ exchange: Exchange) {
        guard let request = requests.first else { return exchange.end() }
        client.timeToLive(LeaseTimeToLiveRequest(id: request.id, keys: true)) { [client] outcome in
            guard case .success(let answer) = outcome, !answer.isSystem else {
                return self.sendKeepAliveResult(
                    .failure(outcome.failure ?? .cancelled), requests, exchange)
            }
            client.keepAlive(request) { self.sendKeepAliveResult($0, requests, exchange) }
        }
    }

    /// An expired lease is reported without a TTL.
    private func sendKeepAliveResult(
        _ outcome: Result<LeaseKeepAliveResponse, ClientFailure>,
        _ requests: ArraySlice<LeaseKeepAliveRequest>, _ exchange: Exchange
    ) {
        switch outcome {
        case .success(let answer): exchange.send(GatewayAnswer.line(answer.json))
        case .failure(let failure) where failure.code == .leaseNotFound:
            return header {
                let gone = LeaseKeepAliveResponse(header: $0, id: requests.first!.id)
                exchange.send(GatewayAnswer.line(gone.json))
                self.keepAlive(requests.dropFirst(), exchange)
            }
        case .failure(let failure):
            let fault = failure == .cancelled ? GatewayFault.forbidden : GatewayFault(failure)
            exchange.send(GatewayAnswer.line(fault))
            return exchange.end()
        }
        keepAlive(requests.dropFirst(), exchange)
    }

    /// Fetches a response header, for responses that are built here and not by the store.
    private func header(_ then: @escaping (ResponseHeader?) -> Void) {
        client.range(RangeRequest(key: SystemKeys.users, countOnly: true)) {
            then((try? $0.get())?.header)
        }
    }

    private func leases(after known: LeaseListResponse, _ exchange: Exchange) {
        client.leases(LeaseListRequest(after: known.ids.last ?? 0)) { outcome in
            guard case .success(var answer) = outcome else { return exchange.tell()(outcome) }
            answer.ids = known.ids + answer.ids
            guard answer.more else { return exchange.answer(GatewayAnswer(answer.json)) }
            self.leases(after: answer, exchange)
        }
    }

    // MARK: Locks and elections

    private func coordinate(_ plan: GatewayPlan, _ exchange: Exchange) {
        switch plan {
        case .lock(var request):
            withLease(request.lease, exchange) { lease, patience, over in
                request.lease = lease
                return self.client.lock(request, patience) {
                    over()
                    exchange.tell()($0)
                }
            }
        case .campaign(var request):
            withLease(request.lease, exchange) { lease, patience, over in
                request.lease = lease
                return self.client.campaign(request, patience) {
                    over()
                    exchange.tell { $0.json(for: request) }($0)
                }
            }
        case .unlock(let request):
            client.delete(request, then: exchange.tell { .header($0.header) })
        case .proclaim(let request):
            client.proclaim(request, then: exchange.tell { .header($0.header) })
        case .resign(let request):
            client.resign(request) { outcome in
                // Resigning succeeds if the caller is no longer the leader.
                guard outcome.failure?.code == .notHeld else {
                    return exchange.tell { .header($0.header) }(outcome)
                }
                exchange.answer(GatewayAnswer(.header(nil)))
            }
        case .leader(let request):
            client.electionLeader(request) { outcome in
                guard case .success(let answer) = outcome, answer.leader == nil else {
                    return exchange.tell()(outcome)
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
        _ lease: Int64, _ exchange: Exchange,
        _ wait: @escaping (Int64, CallPolicy, @escaping () -> Void) -> RetriedCall
    ) {
        var errand: RetriedCall?
        var keeper: LeaseKeeper?
        var isGone = false
        exchange.onDisconnect {
            isGone = true
            keeper?.close()
            errand?.cancel()
        }
        let patience = CallPolicy(timeout: nil)
        guard lease == 0 else {
            errand = wait(lease, patience, {})
            return
        }
        let asked = client.loop.now
        client.grant(LeaseGrantRequest(ttl: V3Handler.leaseSeconds)) { [client] outcome in
            guard case .success(let granted) = outcome else { return exchange.tell()(outcome) }
            guard !isGone else { return }
            keeper = LeaseKeeper(
                client, lease: granted.id, ttl: granted.ttl, granted: asked, onLost: { _ in })
            errand = wait(granted.id, patience) { keeper?.close() }
        }
    }

    private func observe(_ request: ElectionObserveRequest, _ exchange: Exchange) {
        exchange.begin(200, [("Content-Type", "application/json")])
        let errand = client.observe(
            request,
            onAnswer: { answer in
                if answer.leader != nil { exchange.send(GatewayAnswer.line(answer.json)) }
            },
            then: { failure in
                exchange.send(GatewayAnswer.line(GatewayFault(failure)))
                exchange.end()
            })
        exchange.onDisconnect { errand.cancel() }
    }

    // MARK: Members and maintenance

    private func members(_ plan: GatewayPlan, _ exchange: Exchange) {
        let then: Client.Then<MemberListResponse> = exchange.tell { [clientAddresses] in
            $0.reached(at: clientAddresses).json
        }
        switch plan {
        case .addMember(let request): client.addMember(request, then: then)
        case .removeMember(let request): client.removeMember(request, then: then)
        case .updateMember(let request): client.updateMember(request, then: then)
        case .promoteMember(let request): client.promoteMember(request, then: then)
        default: client.members(then: then)
        }
    }

    private func maintain(_ plan: GatewayPlan, _ exchange: Exchange) {
        switch plan {
        case .alarms: client.alarms(then: exchange.tell())
        case .clearAlarm(let kind, let member):
            client.clearAlarm(kind, member, then: exchange.tell())
        case .hash: client.digest(DigestRequest(), of: nil, then: exchange.tell())
        case .moveLeader(let request):
            client.moveLeader(request, then: exchange.tell { .header($0.header) })
        default: client.status(then: exchange.tell())
        }
    }

    // MARK: Users and roles

    private func users(_ plan: GatewayPlan, _ exchange: Exchange) {
        switch plan {
        case .enableAccess(let isOn):
            client.enableAccess(isOn, then: exchange.tell { .header($0.header) })
        case .users: client.users(then: exchange.tell())
        case .user(let request): client.user(request, then: exchange.tell())
        case .addUser(let request):
            client.addUser(request, then: exchange.tell { .header($0.header) })
        case .deleteUser(let request):
            client.deleteUser(request, then: exchange.tell { .header($0.header) })
        case .setPassword(let request):
            client.setPassword(request, then: exchange.tell { .header($0.header) })
        case .grantRole(let request):
            client.grantRole(request, then: exchange.tell { .header($0.header) })
        case .revokeRole(let request):
            client.revokeRole(request, then: exchange.tell { .header($0.header) })
        default: client.accessStatus(then: exchange.tell())
        }
    }

    private func roles(_ plan: GatewayPlan, _ exchange: Exchange) {
        switch plan {
        case .role(let request): client.role(request, then: exchange.tell())
        case .addRole(let request):
            client.addRole(request, then: exchange.tell { .header($0.header) })
        case .deleteRole(let request):
            client.deleteRole(request, then: exchange.tell { .header($0.header) })
        case .grantPermission(let request):
            client.grantPermission(request, then: exchange.tell { .header($0.header) })
        case .revokePermission(let request):
            client.revokePermission(request, then: exchange.tell { .header($0.header) })
        default: client.roles(then: exchange.tell())
        }
    }
}

/// The sizes of this program.
enum Limits {
    /// Bytes of keys and values in one answer over HTTP.
    static let range = 64 << 20
    static let rangeWords =
        "etcdserver: the range is larger than \(range >> 20) MiB; request fewer keys "
        + "with 'limit'"
}

extension Result {
    var failure: Failure? {
        if case .failure(let failure) = self { failure } else { nil }
    }
}

extension GatewayFault {
    init(_ failure: ClientFailure) {
        switch failure {
        case .refused(let error, _): self.init(error)
        case .timedOut: self.init(.unavailable, "etcdserver: request timed out")
        default: self.init(.unavailable, "etcdserver: \(failure.message)")
        }
    }
}

extension Exchange {
    func answer(_ answer: GatewayAnswer) {
        var headers = [("Content-Type", answer.contentType)]
        if let seconds = answer.retryAfter { headers.append(("Retry-After", "\(seconds)")) }
        self.answer(answer.status, headers, answer.body)
    }

    func refuse(_ fault: GatewayFault) { answer(GatewayAnswer(fault)) }

    /// Responds with the call's result or error.
    func tell<Answer: GatewayMessage>() -> Client.Then<Answer> { tell(\.json) }

    func tell<Answer>(_ words: @escaping (Answer) -> JSON) -> Client.Then<Answer> {
        { outcome in
            switch outcome {
            case .success(let answer): self.answer(GatewayAnswer(words(answer)))
            case .failure(let failure): self.refuse(GatewayFault(failure))
            }
        }
    }
}
