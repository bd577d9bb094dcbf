package import Base

/// The ports, limits and timeouts of tunnels.
package enum Limits {
    /// The default ports of martlet-scheduler, martlet-provision and martlet-update.
    static let schedulerPort: UInt16 = 2385
    static let joinPort: UInt16 = 2386
    static let updatePort: UInt16 = 2387
    /// How long a route may be silent before the next is tried beside it, as in RFC 8305.
    static let stagger = Instant.Span.milliseconds(250)
    /// How long a member tries to connect. One SYN may be lost, and the client still waits.
    static let connectMilliseconds: UInt32 = 1_300
    /// The longest that a client may ask a member to try.
    package static let longestConnect = Instant.Span.seconds(10)
    /// The bytes of input in one request.
    static let part = 64 * 1024
    /// A client pauses while so many bytes of its input are not acknowledged.
    static let window = 1024 * 1024
    /// A member ends a tunnel whose target has left so many bytes unread.
    package static let backlog = 2 * window
    /// The tunnels that are open at once on one member. A further one is refused.
    package static let tunnels = 256
    /// How long a member relies on its list of targets, and how long it waits for a new one.
    package static let targetsLife = Instant.Span.seconds(5)
    package static let targetsTimeout = Instant.Span.milliseconds(750)
}
