import Base
import Client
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
    /// The client addresses to advertise; if empty, the request's `Host` is used.
    private let advertised: [String]
    private let auth = V2AuthHandler()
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
        keys = V2KeysHandler(client)
        discoveryTokens = DiscoveryTokenHandler(keys)
    }

    func serve(_ exchange: Exchange) {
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
        if exchange.method == "GET", let reply = keys.cachedReply(exchange.target),
            authenticator.allowsAnonymousRead(exchange)
        {
            return exchange.answer(reply)
        }
        guard !GatewayPlan.serves(exchange.target) else { return serveGateway(exchange) }
        let request = KeysRequest(exchange)
        if let founding = RegistryPlan(request) {
            return authorize(exchange, V2KeysHandler.accessLevel(request.method)) {
                self.discoveryTokens.serve(founding, exchange, by: $0)
            }
        }
        switch Route(request) {
        case .answer(let answer): exchange.answer(answer)
        case .keys:
            authorize(exchange, V2KeysHandler.accessLevel(request.method)) {
                self.keys.serve(request, exchange, by: $0)
            }
        case .version: exchange.answer(KeysAnswer(version: Options.version))
        case .health: health(exchange)
        case .machines:
            let clientAddresses = clientAddresses(exchange)
            authorize(exchange, .read) { _ in exchange.answer(KeysAnswer(machines: clientAddresses))
            }
        case .members(let path): members(MembersPlan(request, path: path), exchange)
        case .access(let path):
            authorize(exchange, .admin) {
                self.auth.serve(AuthPlan(request, path: path), exchange, by: $0)
            }
        case .metrics: metrics(exchange)
        case .storeStatistics:
            authorize(exchange, .read) {
                $0.treeStatistics(then: exchange.words { KeysAnswer($0) })
            }
        case .selfStatistics:
            authorize(exchange, .read) {
                $0.status(
                    then: exchange.words {
                        KeysAnswer(self: $0, leader: $0.leaderID, now: Loop.wallClock)
                    })
            }
        case .leaderStatistics: list(exchange) { KeysAnswer(followersIn: $0) }
        }
    }

    /// A restricted container can reach only its part of the tree, `/version` and `/health`.
    private func serve(_ tenant: Tenant, _ exchange: Exchange) {
        let request = KeysRequest(exchange)
        switch Route(request) {
        case .answer(let answer): exchange.answer(answer)
        case .version: exchange.answer(KeysAnswer(version: Options.version))
        case .health: health(exchange)
        case .keys:
            authorize(exchange, V2KeysHandler.accessLevel(request.method)) {
                TenantKeys(tenant: tenant, line: $0).serve(request, exchange)
            }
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

    private func authorize(
        _ exchange: Exchange, _ wish: Authenticator.AccessLevel, then: @escaping (Client) -> Void
    ) {
        authenticator.authorize(
            exchange, for: wish, refuse: { self.keys.refuse($0, exchange) }, then: then)
    }

    private func serveGateway(_ exchange: Exchange) {
        let plan = GatewayPlan(exchange.method, exchange.target, exchange.body)
        if case .authenticate(let request) = plan { return authenticate(request, exchange) }
        let clientAddresses = clientAddresses(exchange)
        let wish: Authenticator.AccessLevel =
            switch plan.accessLevel {
            case .read: .read
            case .write: .write
            case .admin: .admin
            }
        authenticator.authorize(
            exchange, for: wish,
            refuse: { refusal in
                switch refusal {
                case .crossOrigin: exchange.answer(KeysAnswer.foreign)
                case .notAllowed: exchange.refuse(.forbidden)
                case .unknownToken: exchange.refuse(.unknownToken)
                case .unavailable(let why):
                    exchange.refuse(GatewayFault(.unavailable, "etcdserver: \(why)"))
                }
            },
            then: { V3Handler($0, clientAddresses).serve(plan, exchange) })
    }

    private func authenticate(_ request: AuthenticateRequest, _ exchange: Exchange) {
        authenticator.issueToken(
            exchange, .init(user: request.user, password: request.password),
            refuse: { failure in
                guard let failure else { return exchange.answer(KeysAnswer.foreign) }
                let isUnknown = failure.code == .unauthenticated || failure.code == .notPermitted
                exchange.refuse(isUnknown ? .wrongPassword : GatewayFault(failure))
            },
            then: { status, token in
                guard status.enabled else { return exchange.refuse(.accessIsOff) }
                exchange.answer(GatewayAnswer(status.welcome(token)))
            })
    }

    // MARK: Cluster endpoints

    private func health(_ exchange: Exchange) {
        client.tree(TreeRequest(path: [UInt8(ascii: "/")])) { outcome in
            exchange.answer(KeysAnswer(isHealthy: outcome.failure == nil))
        }
    }

    private func list(_ exchange: Exchange, _ words: @escaping (MemberListResponse) -> KeysAnswer) {
        let clientAddresses = clientAddresses(exchange)
        authorize(exchange, .read) {
            $0.members(then: exchange.words { words($0.reached(at: clientAddresses)) })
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

    private func members(_ plan: MembersPlan, _ exchange: Exchange) {
        switch plan {
        case .answer(let answer): exchange.answer(answer)
        case .list: list(exchange) { KeysAnswer(members: $0) }
        case .leader: list(exchange) { KeysAnswer(leaderOf: $0) }
        case .add(let request):
            authorize(exchange, .admin) {
                $0.addMember(request, then: exchange.changed(0) { KeysAnswer(addedTo: $0) })
            }
        case .update(let request):
            authorize(exchange, .admin) {
                $0.updateMember(request, then: exchange.changed(request.id) { _ in .done })
            }
        case .remove(let request):
            authorize(exchange, .admin) {
                $0.removeMember(request, then: exchange.changed(request.id) { _ in .done })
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
            case .failure(let failure):
                self.answer(KeysAnswer(unavailable: failure.message, cluster: 0))
            }
        }
    }

    /// Responds with the result of a change to the member `id`.
    fileprivate func changed(
        _ id: UInt64, _ words: @escaping (MemberListResponse) -> KeysAnswer
    ) -> Client.Then<MemberListResponse> {
        { outcome in
            guard case .failure(.refused(let error, _)) = outcome else {
                return self.words(words)(outcome)
            }
            self.answer(KeysAnswer(error, member: id))
        }
    }
}
