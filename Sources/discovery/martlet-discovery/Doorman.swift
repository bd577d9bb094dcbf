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
final class Doorman {
    /// What anonymous requests may do: the values of `--anonymous`.
    enum Strangers: String, CaseIterable {
        case nothing = "none"
        case readOnly = "read-only"
        /// Keys, leases, locks and elections.
        case readWrite = "read-write"
        /// Also members, users and maintenance.
        case full
    }

    enum Wish: Comparable {
        case look, change, govern
    }

    /// A user name and password.
    struct Visitor: Equatable {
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
        var who: Visitor
        var usedAt: Instant
    }

    enum Refusal {
        /// The request may come from a web page: it has an `Origin` or an untrusted `Host`.
        case foreign
        case notAllowed
        /// The token is unknown or has expired.
        case unknownToken
        /// The store has not yet reported whether authentication is enabled.
        case unavailable(String)
    }

    /// How long the store's authentication status is cached.
    private static let belief = Instant.Span.seconds(1)
    /// How long to wait for the store before using the last known status.
    private static let hesitation = Instant.Span.milliseconds(250)
    /// The maximum number of per-user clients; the least recently used one is closed.
    private static let lines = 32

    /// As in etcd, a token expires when unused for this long. At `maxTokens`, the least recently
    /// used one is dropped.
    private static let tokenLife = Instant.Span.seconds(300)
    private static let tokenCount = 1_000

    private let house: Client
    private let open: (Visitor) -> Client
    private let strangers: Strangers?
    /// Whether authentication is enabled; nil until the store has reported it.
    private var isLocked: Bool?
    private var lookedAt = Instant.zero
    private var isAway = false
    private var waiting: [(String?) -> Void] = []
    /// The last `Host` header that was accepted.
    private var familiarHost: String?
    private var tokens: [String: Token] = [:]
    private var known: [(who: Visitor, line: Client)] = []

    /// - Parameters:
    ///   - strangers: nil means `readWrite` until authentication is enabled, then `nothing`.
    ///   - open: creates a store client for a user.
    init(_ house: Client, strangers: Strangers?, open: @escaping (Visitor) -> Client) {
        self.house = house
        self.strangers = strangers
        self.open = open
    }

    func close() { for entry in known { entry.line.close() } }

    /// Calls `refuse` or `then`, immediately or once the authentication status is known.
    func admit(
        _ exchange: Exchange, for wish: Wish, refuse: @escaping (Refusal) -> Void,
        then: @escaping (Client) -> Void
    ) {
        guard !isForeign(exchange) else { return refuse(.foreign) }
        let decide = { (why: String?) in
            guard let isLocked = self.isLocked else { return refuse(.unavailable(why ?? "")) }
            if isLocked, let header = exchange.header("Authorization") {
                guard let who = Visitor(header) ?? self.owner(of: header) else {
                    return refuse(.unknownToken)
                }
                return then(self.line(of: who))
            }
            self.permits(wish, isLocked) ? then(self.house) : refuse(.notAllowed)
        }
        let isSure = house.loop.now.since(lookedAt) < Doorman.belief
        if isSure, isLocked != nil { return decide(nil) }
        if isAway, isLocked != nil {
            if waiting.isEmpty { look { _ in } }
            return decide(nil)
        }
        look(decide)
    }

    // MARK: Tokens

    /// Verifies the credentials with the store and issues a token. `refuse` gets nil for a
    /// cross-origin request.
    func greet(
        _ exchange: Exchange, _ who: Visitor, refuse: @escaping (ClientFailure?) -> Void,
        then: @escaping (AuthStatusResponse, String) -> Void
    ) {
        guard !isForeign(exchange) else { return refuse(nil) }
        house.accessStatus { [self] outcome in
            guard case .success(let status) = outcome else { return refuse(outcome.failure) }
            // With authentication disabled there is nothing to verify.
            guard status.enabled else { return then(status, "") }
            // Update the cached status, or the new token would be ignored until the next refresh.
            isLocked = true
            lookedAt = house.loop.now
            line(of: who).accessStatus { [self] outcome in
                guard case .success(let status) = outcome else { return refuse(outcome.failure) }
                let text = Hex.id(Loop.seed()) + Hex.id(Loop.seed())
                remember(text, who)
                then(status, text)
            }
        }
    }

    private func remember(_ text: String, _ who: Visitor) {
        let now = house.loop.now
        tokens = tokens.filter { now.since($0.value.usedAt) < Doorman.tokenLife }
        if tokens.count >= Doorman.tokenCount,
            let oldest = tokens.min(by: { $0.value.usedAt < $1.value.usedAt })
        {
            tokens[oldest.key] = nil
        }
        tokens[text] = Token(who: who, usedAt: now)
    }

    private func owner(of text: String) -> Visitor? {
        let now = house.loop.now
        guard let token = tokens[text], now.since(token.usedAt) < Doorman.tokenLife else {
            return nil
        }
        tokens[text]?.usedAt = now
        return token.who
    }

    /// Whether the cached status shows that any client may read.
    func letsLook(_ exchange: Exchange) -> Bool {
        isLocked == false && permits(.look, false)
            && house.loop.now.since(lookedAt) < Doorman.belief
            && !isForeign(exchange)
    }

    private func permits(_ wish: Wish, _ isLocked: Bool) -> Bool {
        switch strangers ?? (isLocked ? .nothing : .readWrite) {
        case .nothing: false
        case .readOnly: wish == .look
        case .readWrite: wish != .govern
        case .full: true
        }
    }

    private func look(_ then: @escaping (String?) -> Void) {
        waiting.append(then)
        guard waiting.count == 1 else { return }
        let patience = isLocked == nil ? Doorman.belief : Doorman.hesitation
        house.accessStatus(Patience(timeout: patience, rounds: 1)) { [weak self] outcome in
            guard let self else { return }
            isAway = outcome.failure != nil
            lookedAt = house.loop.now
            if case .success(let status) = outcome { isLocked = status.enabled }
            let told = waiting
            waiting = []
            for then in told { then(outcome.failure?.message) }
        }
    }

    private func line(of who: Visitor) -> Client {
        if let place = known.firstIndex(where: { $0.who == who }) {
            let entry = known.remove(at: place)
            known.append(entry)
            entry.line.learn(house.addresses)
            return entry.line
        }
        if known.count >= Doorman.lines { known.removeFirst().line.close() }
        let line = open(who)
        known.append((who, line))
        return line
    }

    private func isForeign(_ exchange: Exchange) -> Bool {
        let (origin, host) = (exchange.header("Origin"), exchange.header("Host"))
        if origin == nil, host == familiarHost { return false }
        guard !Doorman.isForeign(origin, host) else { return true }
        familiarHost = host
        return false
    }

    /// Detects requests from web pages. Browsers send `Origin`, and a DNS rebinding attack uses a
    /// host name with a dot; programs use an IP address or a name without a dot.
    static func isForeign(_ origin: String?, _ host: String?) -> Bool {
        if origin != nil { return true }
        guard let host, !host.hasPrefix("[") else { return false }
        let name = host.utf8.prefix { $0 != UInt8(ascii: ":") }
        let dot = UInt8(ascii: ".")
        return name.contains(dot) && !name.allSatisfy { $0 == dot || (0x30...0x39).contains($0) }
    }
}
