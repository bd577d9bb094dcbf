package import Base

/// The limits of this target.
package enum Limits {
    /// Open connections. A further one replaces one that has sent no request, or is closed.
    package static let connections = 10_000
    /// Bytes of a request's head; a longer one is answered with 431 or 414.
    package static let head = 32 << 10
    /// Bytes of an unknown method that is answered with 501; a longer one gets 400.
    static let method = 32
    /// Headers of a request; more are answered with 431.
    package static let headers = 256
    /// Bytes of a body; a longer one is answered with 413.
    package static let body = 2 << 20
    /// How much of an oversized body is read and discarded, so that the client receives the error.
    package static let refusedBody = 16 << 20
    /// How long a connection may be idle, take to send a request, or stall reading a response.
    package static let timeout = Instant.Span.seconds(60)
    /// How often a draining server checks for requests in flight.
    static let drainInterval = Instant.Span.milliseconds(5)
    /// The next request is read only when at most this much output is unsent.
    package static let unread = 64 << 10
    /// Unsent bytes of a streamed response above which the connection is closed.
    package static let unsent = 4 << 20
}

/// The largest request that a server accepts.
package struct RequestLimits: Equatable, Sendable {
    /// Bytes of the target and the headers together. A longer request gets 414 or 431.
    let head: Int
    /// Number of headers. A request with more gets 431.
    let headers: Int
    /// Bytes of the body. A longer request gets 413.
    let body: Int

    package init(head: Int = Limits.head, headers: Int = Limits.headers, body: Int = Limits.body) {
        self.head = head
        self.headers = headers
        self.body = body
    }
}
