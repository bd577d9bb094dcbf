package import Base

/// The sizes of this room.
package enum Limits {
    /// How long an instance that did not answer is passed over: at first, and at most, when it goes on
    /// like that.
    package static let aside = Instant.Span.seconds(1)
    package static let asideAtMost = Instant.Span.seconds(30)
    /// Of an instance that says nothing of its weight.
    package static let weight = 100
    package static let heaviest = 1_000
    /// Bytes of what a route is described by; a label may hold one.
    package static let terms = 1_024
    /// Below it only root can listen.
    package static let firstFreePort: UInt16 = 1_024
    /// Callers of one route at a time, unless it says otherwise, and at most.
    package static let connections = 10_000
    package static let mostConnections = 1_000_000
    /// Steps of a round that the kernel follows; a lighter share than one of them may be left out. More
    /// instances are not left to it.
    package static let slots = 1_000
    /// Groups of callers that the kernel tells apart, where each is to stay with his instance.
    package static let callers = 64
    /// How long a caller waits for an instance that takes him.
    package static let connectTimeout = Instant.Span.seconds(5)
    /// How long nothing may be said on a connection; of datagrams, until the caller is forgotten.
    package static let idle = Instant.Span.seconds(3_600)
    package static let idleDatagrams = Instant.Span.seconds(60)
}
