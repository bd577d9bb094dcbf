import Base
import Client
import DiscoveryConfig
import EventLoop
import HTTP
import Wire

/// Selects the store client that serves each HTTP request, so that the store decides what the
/// request may do.
///
/// - A request with credentials uses a client that is logged in as that user.
/// - By default, other requests use a client without any identity, which the store refuses from the
///   moment authentication is enabled.
/// - A fixed `--anonymous` level is checked here, and uses the daemon's own client.
final class Authenticator {
    enum AccessLevel: Comparable {
        /// The members and their status, which etcd's clients read when they connect.
        case cluster
        case read, write, admin
    }

    enum Denial {
        /// The request may come from a web page: it has an `Origin` or an untrusted `Host`.
        case crossOrigin
        /// `--anonymous` does not allow it.
        case notAllowed
        /// Authentication is enabled, and the request has no credentials.
        case noCredentials
        /// The password is wrong, or the token is unknown or has expired.
        case wrongCredentials
        case unavailable(String)
    }

    private typealias Status = Result<AuthStatusResponse, ClientFailure>

    /// The first cluster version at which all members know the anonymous login.
    private static let anonymousLoginVersion: UInt32 = 3

    let daemonClient: Client
    let anonymousClient: Client
    /// Nil unless `--anonymous` is `etcd`.
    let guest: GuestAccount?
    private let users: UserClients
    private let anonymous: AnonymousAccess?
    private var tokens = Tokens()
    /// Until then, anonymous requests use the daemon's client after a check of the status.
    private var hasAnonymousLogin = false
    private lazy var status = BatchedCall<Status> { [unowned self] in fetchStatus(then: $0) }
    private var lastStatus: AuthStatusResponse?
    private var isStoreUnavailable = false
    /// The last `Host` header that was accepted.
    private var lastAcceptedHost: String?

    /// - Parameters:
    ///   - anonymous: nil means `readWrite` until authentication is enabled, then `nothing`.
    ///   - makeClient: creates a store client that logs in.
    init(
        _ daemonClient: Client, anonymous: AnonymousAccess?, machine: String,
        makeClient: @escaping (UserCredentials) -> Client
    ) {
        self.daemonClient = daemonClient
        self.anonymous = anonymous
        anonymousClient = makeClient(UserCredentials(user: "", password: ""))
        users = UserClients(daemonClient, makeClient: makeClient)
        guest = anonymous == .etcd ? GuestAccount(daemonClient, users, machine: machine) : nil
    }

    func close() {
        users.close()
        anonymousClient.close()
    }

    /// 0 until the store has answered.
    var clusterID: UInt64 { lastStatus?.header?.clusterID ?? 0 }

    /// Calls `refuse` or `then`, now or later.
    /// - Parameter admitsGuests: whether the role `guest` applies, as it does to the v2 keys.
    func authorize(
        _ exchange: Exchange, for level: AccessLevel, admitsGuests: Bool = false,
        refuse: @escaping (Denial) -> Void, then: @escaping (Client) -> Void
    ) {
        guard !isCrossOrigin(exchange) else { return refuse(.crossOrigin) }
        anonymousClient.learn(daemonClient.addresses)
        let header = exchange.header("Authorization")
        if header == nil, let client = clientWithoutStatus(for: level) { return then(client) }
        withStatus(allowingStale: level <= .read, refuse: refuse) { [self] status in
            guard status.enabled else {
                return permits(level, isEnabled: false) ? then(openClient) : refuse(.notAllowed)
            }
            // Any user or guest may see the members, which in the store takes a permission.
            let sharesOwnClient = level == .cluster && !status.caller.isEmpty
            if sharesOwnClient, guest != nil {
                then(daemonClient)
            } else if let header {
                logIn(header, refuse: refuse) { then(sharesOwnClient ? self.daemonClient : $0) }
            } else if permits(level, isEnabled: true) {
                then(daemonClient)
            } else if let guest, admitsGuests || level == .cluster {
                guest.client { Authenticator.deliver($0, or: .noCredentials, refuse, then) }
            } else {
                refuse(.noCredentials)
            }
        }
    }

    /// The client whose cached responses may serve this read without asking the store.
    func cachingClient(for exchange: Exchange) -> Client? {
        guard exchange.header("Authorization") == nil, !isCrossOrigin(exchange) else { return nil }
        return clientWithoutStatus(for: .read)
    }

    // MARK: Anonymous requests

    /// The client for an anonymous request for keys, if it is the same whether or not authentication is on.
    private func clientWithoutStatus(for level: AccessLevel) -> Client? {
        guard lastStatus != nil, level == .read || level == .write, permits(level, isEnabled: false)
        else { return nil }
        return hasFixedLevel || (anonymous == nil && hasAnonymousLogin) ? openClient : nil
    }

    private var hasFixedLevel: Bool { anonymous != nil && anonymous != .etcd }

    /// The client for all requests while authentication is disabled.
    private var openClient: Client {
        hasAnonymousLogin && !hasFixedLevel ? anonymousClient : daemonClient
    }

    private func permits(_ level: AccessLevel, isEnabled: Bool) -> Bool {
        switch anonymous {
        case nil: !isEnabled && level < .admin
        case .etcd: !isEnabled
        case .nothing: false
        case .readOnly: level <= .read
        case .readWrite: level < .admin
        case .full: true
        }
    }

    // MARK: The authentication status

    /// - Parameter allowingStale: use the last known status while the store is unavailable, so that
    ///   cached responses can be served.
    private func withStatus(
        allowingStale: Bool, refuse: @escaping (Denial) -> Void,
        then: @escaping (AuthStatusResponse) -> Void
    ) {
        if allowingStale, isStoreUnavailable, let lastStatus, !lastStatus.enabled {
            if !status.isRunning { status.request { _ in } }
            return then(lastStatus)
        }
        status.request { [self] outcome in
            switch outcome {
            case .success(let status): then(status)
            case .failure(let failure):
                guard allowingStale, let lastStatus, !lastStatus.enabled else {
                    return refuse(.unavailable(failure.message))
                }
                then(lastStatus)
            }
        }
    }

    private func fetchStatus(then: @escaping (Status) -> Void) {
        let needsVersion = !hasAnonymousLogin && !hasFixedLevel
        let wasEnabled = lastStatus?.enabled == true
        if needsVersion, !wasEnabled { fetchVersion {} }
        daemonClient.accessStatus { [self] outcome in
            isStoreUnavailable = outcome.failure != nil
            if case .success(let status) = outcome { lastStatus = status }
            guard needsVersion, wasEnabled, lastStatus?.enabled == false else {
                return then(outcome)
            }
            // A watch on the daemon's own client would outlive the next enabling.
            fetchVersion { then(outcome) }
        }
    }

    private func fetchVersion(then: @escaping () -> Void) {
        daemonClient.status { [self] outcome in
            defer { then() }
            guard case .success(let status) = outcome else { return }
            if status.clusterVersion >= Authenticator.anonymousLoginVersion {
                hasAnonymousLogin = true
            }
        }
    }

    // MARK: Users

    private func logIn(
        _ header: String, refuse: @escaping (Denial) -> Void, then: @escaping (Client) -> Void
    ) {
        let now = daemonClient.loop.now
        guard let credentials = UserCredentials(basic: header) ?? tokens.use(header, at: now) else {
            return refuse(.wrongCredentials)
        }
        users.client(for: credentials) { [self] outcome in
            if outcome.failure?.isWrongPassword == true { tokens.revoke(header) }
            Authenticator.deliver(outcome, or: .wrongCredentials, refuse, then)
        }
    }

    /// Passes on a success. A refusal by the store becomes `denial`.
    private static func deliver<Value>(
        _ outcome: Result<Value, ClientFailure>, or denial: Denial, _ refuse: (Denial) -> Void,
        _ then: (Value) -> Void
    ) {
        switch outcome {
        case .success(let value): then(value)
        case .failure(let failure):
            let isRefusal =
                failure.isDenial || failure.isWrongPassword || failure.code == .roleNotFound
            refuse(isRefusal ? denial : .unavailable(failure.message))
        }
    }

    /// Verifies the credentials with the store. The token is nil if authentication is disabled.
    func issueToken(
        _ exchange: Exchange, _ credentials: UserCredentials, refuse: @escaping (Denial) -> Void,
        then: @escaping (AuthStatusResponse, String?) -> Void
    ) {
        guard !isCrossOrigin(exchange) else { return refuse(.crossOrigin) }
        withStatus(allowingStale: false, refuse: refuse) { [self] status in
            guard status.enabled else { return then(status, nil) }
            guard !credentials.user.isEmpty else { return refuse(.wrongCredentials) }
            verify(credentials, refuse: refuse) { [self] in
                then(status, tokens.issue(for: credentials, at: daemonClient.loop.now))
            }
        }
    }

    /// Reads the user's record, which is linearizable: a password that was changed through another
    /// member is refused even if this member is behind.
    private func verify(
        _ credentials: UserCredentials, refuse: @escaping (Denial) -> Void,
        then: @escaping () -> Void
    ) {
        users.client(for: credentials) { outcome in
            Authenticator.deliver(outcome, or: .wrongCredentials, refuse) { client in
                client.user(UserGetRequest(name: credentials.user)) {
                    Authenticator.deliver($0, or: .wrongCredentials, refuse) { _ in then() }
                }
            }
        }
    }

    // MARK: Web pages

    func isCrossOrigin(_ exchange: Exchange) -> Bool {
        let (origin, host) = (exchange.header("Origin"), exchange.header("Host"))
        if origin == nil, host == lastAcceptedHost { return false }
        guard !Authenticator.isCrossOrigin(origin, host) else { return true }
        lastAcceptedHost = host
        return false
    }

    /// Detects requests from web pages. Browsers send `Origin`, and a DNS rebinding attack uses a
    /// host name with a dot; programs use an IP address or a name without a dot.
    static func isCrossOrigin(_ origin: String?, _ host: String?) -> Bool {
        if origin != nil { return true }
        guard let host, !host.hasPrefix("[") else { return false }
        let name = host.utf8.prefix { $0 != UInt8(ascii: ":") }
        let dot = UInt8(ascii: ".")
        return name.contains(dot) && !name.allSatisfy { $0 == dot || (0x30...0x39).contains($0) }
    }
}
