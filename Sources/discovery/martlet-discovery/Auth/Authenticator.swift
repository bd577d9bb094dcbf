import Base
import Client
import EventLoop
import HTTP
import Wire

/// Authenticates and authorizes HTTP requests, and selects the store client that serves each.
///
/// While authentication is enabled, a request with credentials uses a client logged in as that
/// user, so the store enforces the user's permissions. Anonymous requests share the daemon's own
/// client, which has full access, so they are authorized here.
final class Authenticator {
    /// What anonymous requests may do: the values of `--anonymous`.
    enum AnonymousAccess: String, CaseIterable {
        case nothing = "none"
        case readOnly = "read-only"
        /// Keys, leases, locks and elections.
        case readWrite = "read-write"
        /// Also members, users and maintenance.
        case full
    }

    enum AccessLevel: Comparable {
        case read, write, admin
    }

    /// A user name and password.
    struct Credentials: Equatable {
        var user: String
        var password: String

        /// - Parameter header: the `Authorization` header, with the Basic scheme (RFC 7617).
        init?(_ header: String?) {
            guard let header, header.prefix(6).lowercased() == "basic ",
                let bytes = Base64.decode(String(header.dropFirst(6).drop { $0 == " " })),
                let colon = bytes.firstIndex(of: UInt8(ascii: ":")), colon > 0
            else { return nil }
            user = String(decoding: bytes[..<colon], as: UTF8.self)
            password = String(decoding: bytes[(colon + 1)...], as: UTF8.self)
        }

        init(user: String, password: String) {
            self.user = user
            self.password = password
        }
    }

    /// The state of a token issued by `/v3/auth/authenticate`.
    private struct Token {
        var credentials: Credentials
        var usedAt: Instant
    }

    enum Denial {
        /// The request may come from a web page: it has an `Origin` or an untrusted `Host`.
        case crossOrigin
        case notAllowed
        /// The token is unknown or has expired.
        case unknownToken
        /// The store has not yet reported whether authentication is enabled.
        case unavailable(String)
    }

    /// How long the store's authentication status is cached.
    private static let statusTTL = Instant.Span.seconds(1)
    /// How long to wait for the store before using the last known status.
    private static let statusTimeout = Instant.Span.milliseconds(250)
    /// The maximum number of per-user clients; the least recently used one is closed.
    private static let maxUserClients = 32

    /// As in etcd, a token expires when unused for this long. At `maxTokens`, the least recently
    /// used one is dropped.
    private static let tokenTTL = Instant.Span.seconds(300)
    private static let maxTokens = 1_000

    private let daemonClient: Client
    private let makeClient: (Credentials) -> Client
    private let anonymous: AnonymousAccess?
    /// Whether authentication is enabled; nil until the store has reported it.
    private var isAuthEnabled: Bool?
    private var statusCheckedAt = Instant.zero
    private var isStoreUnavailable = false
    private var waiting: [(String?) -> Void] = []
    /// The last `Host` header that was accepted.
    private var lastAcceptedHost: String?
    private var tokens: [String: Token] = [:]
    private var userClients: [(who: Credentials, line: Client)] = []

    /// - Parameters:
    ///   - strangers: nil means `readWrite` until authentication is enabled, then `nothing`.
    ///   - open: creates a store client for a user.
    init(
        _ house: Client, anonymous strangers: AnonymousAccess?,
        makeClient open: @escaping (Credentials) -> Client
    ) {
        self.daemonClient = house
        self.anonymous = strangers
        self.makeClient = open
    }

    func close() { for entry in userClients { entry.line.close() } }

    /// Calls `refuse` or `then`, immediately or once the authentication status is known.
    func authorize(
        _ exchange: Exchange, for wish: AccessLevel, refuse: @escaping (Denial) -> Void,
        then: @escaping (Client) -> Void
    ) {
        guard !isCrossOrigin(exchange) else { return refuse(.crossOrigin) }
        let decide = { (why: String?) in
            guard let isLocked = self.isAuthEnabled else { return refuse(.unavailable(why ?? "")) }
            if isLocked, let header = exchange.header("Authorization") {
                guard let who = Credentials(header) ?? self.credentials(of: header) else {
                    return refuse(.unknownToken)
                }
                return then(self.client(of: who))
            }
            self.permits(wish, isLocked) ? then(self.daemonClient) : refuse(.notAllowed)
        }
        let isSure = daemonClient.loop.now.since(statusCheckedAt) < Authenticator.statusTTL
        if isSure, isAuthEnabled != nil { return decide(nil) }
        if isStoreUnavailable, isAuthEnabled != nil {
            if waiting.isEmpty { refreshStatus { _ in } }
            return decide(nil)
        }
        refreshStatus(decide)
    }

    // MARK: Tokens

    /// Verifies the credentials with the store and issues a token. `refuse` gets nil for a
    /// cross-origin request.
    func issueToken(
        _ exchange: Exchange, _ who: Credentials, refuse: @escaping (ClientFailure?) -> Void,
        then: @escaping (AuthStatusResponse, String) -> Void
    ) {
        guard !isCrossOrigin(exchange) else { return refuse(nil) }
        daemonClient.accessStatus { [self] outcome in
            guard case .success(let status) = outcome else { return refuse(outcome.failure) }
            // With authentication disabled there is nothing to verify.
            guard status.enabled else { return then(status, "") }
            // Update the cached status, or the new token would be ignored until the next refresh.
            isAuthEnabled = true
            statusCheckedAt = daemonClient.loop.now
            client(of: who).accessStatus { [self] outcome in
                guard case .success(let status) = outcome else { return refuse(outcome.failure) }
                let text = Hex.id(Loop.seed()) + Hex.id(Loop.seed())
                storeToken(text, who)
                then(status, text)
            }
        }
    }

    private func storeToken(_ text: String, _ who: Credentials) {
        let now = daemonClient.loop.now
        tokens = tokens.filter { now.since($0.value.usedAt) < Authenticator.tokenTTL }
        if tokens.count >= Authenticator.maxTokens,
            let oldest = tokens.min(by: { $0.value.usedAt < $1.value.usedAt })
        {
            tokens[oldest.key] = nil
        }
        tokens[text] = Token(credentials: who, usedAt: now)
    }

    private func credentials(of text: String) -> Credentials? {
        let now = daemonClient.loop.now
        guard let token = tokens[text], now.since(token.usedAt) < Authenticator.tokenTTL else {
            return nil
        }
        tokens[text]?.usedAt = now
        return token.credentials
    }

    /// Whether the cached status shows that any client may read.
    func allowsAnonymousRead(_ exchange: Exchange) -> Bool {
        isAuthEnabled == false && permits(.read, false)
            && daemonClient.loop.now.since(statusCheckedAt) < Authenticator.statusTTL
            && !isCrossOrigin(exchange)
    }

    private func permits(_ wish: AccessLevel, _ isLocked: Bool) -> Bool {
        switch anonymous ?? (isLocked ? .nothing : .readWrite) {
        case .nothing: false
        case .readOnly: wish == .read
        case .readWrite: wish != .admin
        case .full: true
        }
    }

    private func refreshStatus(_ then: @escaping (String?) -> Void) {
        waiting.append(then)
        guard waiting.count == 1 else { return }
        let patience = isAuthEnabled == nil ? Authenticator.statusTTL : Authenticator.statusTimeout
        daemonClient.accessStatus(CallPolicy(timeout: patience, rounds: 1)) { [weak self] outcome in
            guard let self else { return }
            isStoreUnavailable = outcome.failure != nil
            statusCheckedAt = daemonClient.loop.now
            if case .success(let status) = outcome { isAuthEnabled = status.enabled }
            let told = waiting
            waiting = []
            for then in told { then(outcome.failure?.message) }
        }
    }

    private func client(of who: Credentials) -> Client {
        if let place = userClients.firstIndex(where: { $0.who == who }) {
            let entry = userClients.remove(at: place)
            userClients.append(entry)
            entry.line.learn(daemonClient.addresses)
            return entry.line
        }
        if userClients.count >= Authenticator.maxUserClients {
            userClients.removeFirst().line.close()
        }
        let line = makeClient(who)
        userClients.append((who, line))
        return line
    }

    private func isCrossOrigin(_ exchange: Exchange) -> Bool {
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
