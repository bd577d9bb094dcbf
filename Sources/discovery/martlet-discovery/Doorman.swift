import Base
import Client
import EventLoop
import HTTP
import Wire

/// Who may do what over HTTP, and by whose line to the store.
///
/// A caller with a name and a password is served by a line of his own, on which the store knows him and
/// judges by itself. All others are strangers, and share the daemon's line, which may do everything:
/// so what a stranger may do is decided here.
final class Doorman {
    /// What callers without a name may do.
    enum Strangers: String, CaseIterable {
        case nothing = "none"
        case readOnly = "read-only"
        /// Keys, leases, locks and elections.
        case readWrite = "read-write"
        /// Members, users and upkeep too.
        case full
    }

    enum Wish: Comparable {
        case look, change, govern
    }

    /// A caller who says who it is.
    struct Visitor: Equatable {
        var user: String
        var password: String

        /// - Parameter header: `Authorization`, of the kind Basic (RFC 7617).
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

    /// What a caller shows who has said once who it is.
    private struct Token {
        var who: Visitor
        var usedAt: Instant
    }

    enum Refusal {
        /// The request comes from a web page, or was led here by a name that is not ours.
        case foreign
        case notAllowed
        /// What it shows is no token, or was not used for too long.
        case unknownToken
        /// Nobody knows whether the store asks for names.
        case unavailable(String)
    }

    /// How long it is believed that the store asks for names, or does not.
    private static let belief = Instant.Span.seconds(1)
    /// How long the store may be silent until what was true last is believed.
    private static let hesitation = Instant.Span.milliseconds(250)
    /// Lines of callers with a name; of more, the one that was used least recently is closed.
    private static let lines = 32

    /// A token that is not used for so long is forgotten, as etcd does it; and so is the oldest of too many.
    private static let tokenLife = Instant.Span.seconds(300)
    private static let tokenCount = 1_000

    private let house: Client
    private let open: (Visitor) -> Client
    private let strangers: Strangers?
    /// Whether access control is on.
    private var isLocked: Bool?
    private var lookedAt = Instant.zero
    private var isAway = false
    private var waiting: [(String?) -> Void] = []
    /// What we were called last, and may be called.
    private var familiarHost: String?
    private var tokens: [String: Token] = [:]
    private var known: [(who: Visitor, line: Client)] = []

    /// - Parameters:
    ///   - strangers: nil is `readWrite` until access control is on, then `nothing`.
    ///   - open: makes a line for a caller with a name.
    init(_ house: Client, strangers: Strangers?, open: @escaping (Visitor) -> Client) {
        self.house = house
        self.strangers = strangers
        self.open = open
    }

    func close() { for entry in known { entry.line.close() } }

    /// Calls one of the two, at once or when the store has said whether it asks for names.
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

    /// Gives a token to a caller whom the store knows; with the store's answer to him.
    func greet(
        _ exchange: Exchange, _ who: Visitor, refuse: @escaping (ClientFailure?) -> Void,
        then: @escaping (AuthStatusResponse, String) -> Void
    ) {
        guard !isForeign(exchange) else { return refuse(nil) }
        house.accessStatus { [self] outcome in
            guard case .success(let status) = outcome else { return refuse(outcome.failure) }
            // Without access control nobody is known, and nobody asked.
            guard status.enabled else { return then(status, "") }
            // Or the token would not be looked at until it is looked up again.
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

    /// Whether it is known already that a look is permitted to whoever asks.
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

    /// Browsers say from which page a request comes. A page can also call us by a name of its own that
    /// it has pointed at this machine; programs say an address, or a name without a dot.
    static func isForeign(_ origin: String?, _ host: String?) -> Bool {
        if origin != nil { return true }
        guard let host, !host.hasPrefix("[") else { return false }
        let name = host.utf8.prefix { $0 != UInt8(ascii: ":") }
        let dot = UInt8(ascii: ".")
        return name.contains(dot) && !name.allSatisfy { $0 == dot || (0x30...0x39).contains($0) }
    }
}
