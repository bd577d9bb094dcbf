import Base
import Client
import DiscoveryConfig
import EventLoop
import GatewayAPI
import HTTP
import KeysAPI
import Wire

/// Routes each HTTP request through the `Authenticator` to its handler. Requests about the cluster
/// itself (health, members, statistics) are handled here.
final class Router {
    private let client: Client
    private let authenticator: Authenticator
    private let keys: V2KeysHandler
    /// Has its own cache and watches, which end when authentication is enabled.
    private let anonymousKeys: V2KeysHandler
    /// The client addresses to advertise; if empty, the request's `Host` is used.
    private let advertised: [String]
    private let tenants: AttachServer
    private let discoveryTokens: DiscoveryTokenHandler
    /// The listener number of `--registry`, which serves only discovery tokens and needs no
    /// credentials.
    static let registryListener = 1

    init(
        _ client: Client, _ authenticator: Authenticator, _ tenants: AttachServer,
        advertised: [String]
    ) {
        self.tenants = tenants
        self.advertised = advertised
        self.client = client
        self.authenticator = authenticator
        keys = V2KeysHandler(client) { authenticator.clusterID }
        anonymousKeys = V2KeysHandler(authenticator.anonymousClient) { authenticator.clusterID }
        discoveryTokens = DiscoveryTokenHandler(keys)
    }

    func serve(_ exchange: Exchange) {
        guard exchange.method != "OPTIONS" else {
            return exchange.answer(authenticator.isCrossOrigin(exchange) ? .foreign : .options)
        }
        if exchange.listenerNumber >= AttachServer.firstListener {
            // A connection that outlives its container's attachment must not get the host's access.
            guard let tenant = tenants[exchange.listenerNumber] else {
                return exchange.answer(503, [("Connection", "close"), ("Retry-After", "1")], [])
            }
            if !tenant.isUnbound { return serve(tenant, exchange) }
        }
        guard exchange.listenerNumber != Router.registryListener else {
            return serveDiscoveryTokens(exchange)
        }
        if exchange.method == "GET", let reader = authenticator.cachingClient(for: exchange),
            let reply = keys(for: reader).cachedReply(exchange.target)
        {
            return exchange.answer(reply)
        }
        let request = KeysRequest(exchange)
        guard let plan = RegistryPlan(request) else { return route(request, exchange) }
        authorizeKeys(exchange) { self.discoveryTokens.serve(plan, exchange, by: $0) }
    }

    private func route(_ request: KeysRequest, _ exchange: Exchange) {
        switch Route(request) {
        case .answer(let answer): exchange.answer(answer)
        case .keys:
            authorizeKeys(exchange) { self.keys(for: $0).serve(request, exchange, by: $0) }
        case .gateway(let path):
            serveGateway(V3Exchange(exchange, GatewayPlan(request.method, path, request.body)))
        case .version: exchange.answer(Router.version)
        case .health: health(exchange)
        case .machines:
            let machines = KeysAnswer(machines: clientAddresses(exchange))
            authorize(exchange, .cluster) { _ in exchange.answer(machines) }
        case .members(let path): members(MembersPlan(request, path: path), exchange)
        case .access(let resource): serveAuth(AuthPlan(request, resource), exchange)
        case .metrics: metrics(exchange)
        case .storeStatistics:
            authorize(exchange, .cluster) {
                $0.treeStatistics(then: exchange.words { KeysAnswer($0) })
            }
        case .selfStatistics:
            authorize(exchange, .cluster) {
                $0.status(
                    then: exchange.words {
                        KeysAnswer(self: $0, leader: $0.leaderID, now: Loop.wallClock)
                    })
            }
        case .leaderStatistics:
            authorize(exchange, .cluster) {
                $0.visibleMembers(then: exchange.words { KeysAnswer(followersIn: $0) })
            }
        }
    }

    private static let version = KeysAnswer(
        etcdVersion: GatewayPlan.etcdVersion, martletVersion: Options.version)

    private func keys(for client: Client) -> V2KeysHandler {
        client === authenticator.anonymousClient ? anonymousKeys : keys
    }

    /// A restricted container can reach only its part of the tree, `/version` and `/health`.
    private func serve(_ tenant: Tenant, _ exchange: Exchange) {
        let request = KeysRequest(exchange)
        switch Route(request) {
        case .answer(let answer): exchange.answer(answer)
        case .version: exchange.answer(Router.version)
        case .health: health(exchange)
        case .keys:
            authorizeKeys(exchange) {
                TenantKeys(tenant: tenant, line: $0).serve(request, exchange)
            }
        case .gateway: exchange.answer(.notFound)
        case .machines, .members, .access, .metrics, .storeStatistics, .selfStatistics,
            .leaderStatistics:
            keys.refuse(.notAllowed, exchange)
        }
    }

    private func serveDiscoveryTokens(_ exchange: Exchange) {
        guard let founding = RegistryPlan(KeysRequest(exchange)) else {
            return exchange.answer(.onlyRegistry)
        }
        discoveryTokens.serve(founding, exchange, by: client)
    }

    private func authorizeKeys(_ exchange: Exchange, then: @escaping (Client) -> Void) {
        authenticator.authorize(
            exchange, for: V2KeysHandler.accessLevel(exchange.method), admitsGuests: true,
            refuse: { self.keys.refuse($0, exchange) }, then: then)
    }

    /// For the v2 API outside of `/v2/keys`.
    private func authorize(
        _ exchange: Exchange, _ level: Authenticator.AccessLevel, then: @escaping (Client) -> Void
    ) {
        authenticator.authorize(
            exchange, for: level,
            refuse: { denial in
                switch denial {
                case .crossOrigin, .unavailable: self.keys.refuse(denial, exchange)
                case .notAllowed, .noCredentials, .wrongCredentials:
                    exchange.answer(.insufficientCredentials)
                }
            }, then: then)
    }

    private func serveAuth(_ plan: AuthPlan, _ http: Exchange) {
        authorize(http, plan == .status ? .cluster : .admin) { [authenticator] client in
            let exchange = V2Exchange(http: http, cluster: authenticator.clusterID)
            V2AuthHandler(exchange: exchange, client: client, authenticator: authenticator)
                .serve(plan)
        }
    }

    // MARK: The v3 gateway

    private func serveGateway(_ exchange: V3Exchange) {
        if case .authenticate(let request) = exchange.plan {
            return authenticate(request, exchange)
        }
        let clientAddresses = clientAddresses(exchange.http)
        let level: Authenticator.AccessLevel =
            switch exchange.plan.accessLevel {
            case .cluster: .cluster
            case .read: .read
            case .write: .write
            case .admin: .admin
            }
        authenticator.authorize(
            exchange.http, for: level, refuse: { exchange.refuse($0, wrong: .unknownToken) },
            then: {
                V3Handler($0, clientAddresses, self.authenticator).serve(exchange.plan, exchange)
            })
    }

    private func authenticate(_ request: AuthenticateRequest, _ exchange: V3Exchange) {
        authenticator.issueToken(
            exchange.http, UserCredentials(user: request.user, password: request.password),
            refuse: { exchange.refuse($0, wrong: .wrongPassword) },
            then: { status, token in
                guard let token else { return exchange.refuse(.accessIsOff) }
                exchange.answer(status.welcome(token))
            })
    }

    // MARK: Cluster endpoints

    /// Makes a quorum read of a path that need not exist. A worker may not read the tree, and asks
    /// whether the member has a leader instead.
    private func health(_ exchange: Exchange) {
        client.tree(TreeRequest(path: Array("/_health".utf8))) { [client] outcome in
            guard outcome.failure?.code == .notPermitted else {
                return exchange.answer(KeysAnswer(isHealthy: outcome.failure == nil))
            }
            client.status {
                exchange.answer(KeysAnswer(isHealthy: (try? $0.get())?.leaderID ?? 0 != 0))
            }
        }
    }

    /// The addresses to report as client URLs. Members do not serve HTTP; this daemon does.
    private func clientAddresses(_ exchange: Exchange) -> [String] {
        advertised.isEmpty ? [exchange.header("Host") ?? "127.0.0.1:4001"] : advertised
    }

    private func metrics(_ exchange: Exchange) {
        authorize(exchange, .read) {
            $0.metrics(then: exchange.words { KeysAnswer(metrics: $0.text) })
        }
    }

    private func members(_ plan: MembersPlan, _ http: Exchange) {
        let addresses = clientAddresses(http)
        authorize(http, http.method == "GET" ? .cluster : .admin) { [authenticator] client in
            let exchange = V2Exchange(http: http, cluster: authenticator.clusterID)
            func respond(
                about id: UInt64 = 0, _ encode: @escaping (MemberListResponse) -> KeysAnswer
            ) -> Client.Then<MemberListResponse> {
                exchange.onSuccess(
                    else: { KeysAnswer($0, member: id) }, { exchange.answer(encode($0)) })
            }
            switch plan {
            case .answer(let answer): exchange.answer(answer)
            case .list:
                client.visibleMembers(
                    then: respond { KeysAnswer(members: $0.reached(at: addresses)) })
            case .leader:
                client.visibleMembers(
                    then: respond { KeysAnswer(leaderOf: $0.reached(at: addresses)) })
            case .add(let request):
                client.addMember(request, then: respond { KeysAnswer(addedTo: $0) })
            case .update(let request):
                client.updateMember(request, then: respond(about: request.id) { _ in .done })
            case .remove(let request):
                client.removeMember(request, then: respond(about: request.id) { _ in .done })
            }
        }
    }
}

extension V3Exchange {
    /// - Parameter wrong: the error for credentials that are not accepted.
    fileprivate func refuse(_ denial: Authenticator.Denial, wrong: GatewayFault) {
        switch denial {
        case .crossOrigin: http.answer(KeysAnswer.foreign)
        case .notAllowed: refuse(.forbidden)
        case .noCredentials: refuse(.noUser)
        case .wrongCredentials: refuse(wrong)
        case .unavailable(let why): refuse(GatewayFault(.unavailable, "etcdserver: \(why)"))
        }
    }
}

extension Client {
    /// All members, or only the one that answers if this client may not list them. etcd's clients
    /// need a member's client URL to connect at all.
    func visibleMembers(then: @escaping Then<MemberListResponse>) {
        members { [self] outcome in
            guard outcome.failure?.code == .notPermitted else { return then(outcome) }
            status { outcome in
                then(
                    outcome.map { status in
                        var list = MemberListResponse(header: status.header)
                        list.members = [
                            MemberInfo(id: status.header?.memberID ?? 0, name: status.name)
                        ]
                        list.leaderID = status.leaderID
                        return list
                    })
            }
        }
    }
}

extension KeysRequest {
    fileprivate init(_ exchange: Exchange) {
        self.init(
            method: exchange.method, target: exchange.target,
            contentType: exchange.header("Content-Type"), body: exchange.body)
    }
}

extension MemberListResponse {
    func reached(at clientAddresses: [String]) -> MemberListResponse {
        var list = self
        for place in members.indices { list.members[place].clientAddresses = clientAddresses }
        return list
    }
}

extension Exchange {
    func words<Answer>(_ words: @escaping (Answer) -> KeysAnswer) -> Client.Then<Answer> {
        { outcome in
            switch outcome {
            case .success(let answer): self.answer(words(answer))
            case .failure(let failure): self.answer(KeysAnswer(failure, cluster: 0))
            }
        }
    }
}
