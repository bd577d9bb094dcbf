import Base
import Client
import EventLoop

/// The tokens issued by `/v3/auth/authenticate`. A token stands for a name and password, which the
/// store checks on each use.
struct Tokens {
    /// As in etcd, a token expires when unused for this long.
    private static let timeToLive = Instant.Span.seconds(300)
    /// At this number, the least recently used token is dropped.
    private static let maxTokens = 1_000

    private var tokens: [String: (credentials: UserCredentials, usedAt: Instant)] = [:]

    mutating func issue(for credentials: UserCredentials, at now: Instant) -> String {
        tokens = tokens.filter { now.since($0.value.usedAt) < Tokens.timeToLive }
        if tokens.count >= Tokens.maxTokens,
            let oldest = tokens.min(by: { $0.value.usedAt < $1.value.usedAt })
        {
            revoke(oldest.key)
        }
        let token = Hex.id(Loop.seed()) + Hex.id(Loop.seed())
        tokens[token] = (credentials, now)
        return token
    }

    mutating func use(_ token: String, at now: Instant) -> UserCredentials? {
        guard let entry = tokens[token], now.since(entry.usedAt) < Tokens.timeToLive else {
            return nil
        }
        tokens[token]?.usedAt = now
        return entry.credentials
    }

    mutating func revoke(_ token: String) { tokens[token] = nil }
}

/// `EventLoop` has a type of the same name.
typealias UserCredentials = Client::Credentials

extension UserCredentials {
    /// Parses an `Authorization` header with the Basic scheme (RFC 7617).
    init?(basic header: String) {
        guard header.prefix(6).lowercased() == "basic ",
            let bytes = Base64.decode(String(header.dropFirst(6).drop { $0 == " " })),
            let colon = bytes.firstIndex(of: UInt8(ascii: ":")), colon > 0
        else { return nil }
        self.init(
            user: String(decoding: bytes[..<colon], as: UTF8.self),
            password: String(decoding: bytes[(colon + 1)...], as: UTF8.self))
    }
}
