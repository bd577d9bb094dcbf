package import Base

/// Refuses requests that another site has made a browser send.
package enum RequestOrigin {
    /// Over TLS the certificate protects against DNS rebinding. Without it, only names of the loopback are
    /// accepted.
    package static func check(host: String?, origin: String?, isSecure: Bool) throws(Refusal) {
        let host = host?.lowercased() ?? ""
        let name =
            host.hasPrefix("[") ? host.prefix { $0 != "]" }.dropFirst() : host.prefix { $0 != ":" }
        let parts = name.split(separator: ".", omittingEmptySubsequences: false).map { UInt8($0) }
        let isLoopback =
            name == "localhost" || name == "::1"
            || parts.count == 4 && parts[0] == 127 && !parts.contains(nil)
        guard isSecure || isLoopback else {
            throw Refusal(421, "without TLS, the dashboard answers only as localhost or 127.0.0.1")
        }
        guard origin == nil || origin?.lowercased() == "\(isSecure ? "https" : "http")://\(host)"
        else {
            throw Refusal(403, "requests from other sites are refused")
        }
    }
}

/// Limits the attempts to sign in that have not succeeded, for each client address.
package struct SignInLimiter: Sendable {
    private var attempts: [(address: String, time: Instant)] = []
    private static let window = Instant.Span.seconds(60)
    private static let perAddress = 10
    private static let total = 200

    package init() {}

    /// Counts an attempt, so that those in progress count too.
    package mutating func begin(from address: String, at now: Instant) throws(Refusal) {
        attempts.removeAll { now.since($0.time) >= SignInLimiter.window }
        guard attempts.count < SignInLimiter.total,
            attempts.count(where: { $0.address == address }) < SignInLimiter.perAddress
        else { throw Refusal(429, "too many attempts to sign in; wait a minute") }
        attempts.append((address, now))
    }

    package mutating func succeeded(from address: String) {
        if let index = attempts.lastIndex(where: { $0.address == address }) {
            attempts.remove(at: index)
        }
    }
}
