package import Base

/// The sizes of this room.
package enum Limits {
    /// Between two looks, and for one, when the unit does not say.
    package static let interval = Instant.Span.seconds(5)
    package static let timeout = Instant.Span.seconds(2)
    package static let shortestInterval = Instant.Span.milliseconds(100)
    package static let longestTime = Instant.Span.seconds(24 * 3_600)
    /// Half of the first pause of a service that was not found well yet; it doubles from there.
    package static let firstPause = Instant.Span.milliseconds(25)
    /// How long it takes at most until everybody has heard that a service leaves: nobody comes any more.
    package static let notice = Instant.Span.milliseconds(500)
    /// Between two readings of a container's health, once it has started and while it starts.
    static let containerIntervals = (Instant.Span.seconds(1), Instant.Span.milliseconds(100))
    /// How long callers may take to leave.
    package static let drain = Instant.Span.seconds(10)
    /// Bytes of a unit's file with its drop-ins; what is longer offers nothing.
    package static let text = 1 << 20
    /// Sections `[X-Service…]` of one unit.
    package static let offers = 32
    /// Errors that are reported for one unit.
    static let faults = 100
    /// Bytes of a service's name: it must be a label of DNS.
    package static let name = 63
    package static let tags = 32
    package static let labels = 64
    package static let value = 1_024
}
