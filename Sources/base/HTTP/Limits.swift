package import Base

/// The sizes of this room.
package enum Limits {
    /// Connections that are open at one time; one more is hung up on.
    package static let connections = 10_000
    /// Bytes of a request's head; a longer one is answered with 431 or 414.
    package static let head = 32 << 10
    /// Headers of a request; more are answered with 431.
    package static let headers = 256
    /// Bytes of a body; a longer one is answered with 413.
    package static let body = 2 << 20
    /// Of a body that is too long, what is read on so that the caller can hear of it.
    package static let refusedBody = 16 << 20
    /// How long a connection may be silent, a request may take to be whole, and an answer to be read on.
    package static let patience = Instant.Span.seconds(60)
    /// Bytes that a caller has yet to read when his next request is heard.
    package static let unread = 64 << 10
    /// Bytes of a stream that wait for a reader; one that is slower than that is hung up on.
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
