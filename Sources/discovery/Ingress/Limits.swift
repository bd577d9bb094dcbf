internal import Base

enum Limits {
    /// haproxy's largest weight.
    static let weight: UInt32 = 256
    /// A backend has room for at least so many instances, and for twice those that it was made for.
    static let slots = 4
    /// An order waits this long at most for all ingress machines to answer its challenge.
    static let challengeWait = Instant.Span.seconds(30)
    /// The CA is asked for a renewal window this often, which is what Let's Encrypt's Retry-After
    /// says, and at least so many times in a certificate's life.
    static let windowQueries = (interval: Instant.Span.seconds(6 * 3_600), count: UInt64(20))
    /// The characters of a CA's error that are kept.
    static let failureLength = 300
    /// haproxy's buffer holds all headers of a request or a response, with some room for its own.
    static let headers = (buffer: 72 << 10, count: 500)
    /// A body of this size fits into any socket's window, so its acknowledgement waits for no reader.
    static let smallBody = 32 << 10
    static let handshakeSeconds = 10
    /// A quarter of what haproxy can hold with its limit of open files.
    static let connectionsOfClient = 8_000
    /// So many addresses of `X-Forwarded-For` are read.
    static let proxiesInFront = 4
    /// A worker gets the right to read a secret moments after the plan names it.
    static let secretWait = Instant.Span.seconds(20)
    /// Whoever has not asked the readiness check for so long is no load balancer.
    static let checkIntervalSeconds = 40
    /// A shutdown waits so long for load balancers. The slowest defaults of the clouds take a minute.
    static let withdrawal = Instant.Span.seconds(65)
    /// The check passes again if the machine is still up so much later.
    static let shutdown = Instant.Span.seconds(120)
    /// The floating address is announced so many times, a second apart.
    static let announcements = 3
}
