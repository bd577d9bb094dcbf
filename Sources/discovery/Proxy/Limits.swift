package import Base

/// The sizes of this room.
package enum Limits {
    /// One copy takes at most this much; whoever fills it goes on without copies.
    package static let copy = 16 << 10
    /// Bytes on their way inside the kernel, of one direction.
    package static let pipe = 256 << 10
    /// Empty pipes that are kept for the next.
    package static let sparePipes = 16
    /// Times that one direction may move before others get their turn.
    package static let moves = 16
    /// Datagrams of one socket before others get their turn.
    package static let datagrams = 64
    /// The longest one.
    package static let datagram = 65_535
    /// News that are taken at a time.
    package static let news = 64
    /// How often is looked for those who wait in vain.
    package static let round = Instant.Span.milliseconds(250)
    /// How long one instance gets to take a connection, before the next is asked.
    package static let attempt = Instant.Span.seconds(1)
}
