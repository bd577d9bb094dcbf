internal import Base

/// The limits and intervals of a machine's inventory.
enum Limits {
    /// The volumes that one machine lists.
    static let inventory = 1_000
    /// Beyond this many stamps, a machine forgets the oldest of a volume that it no longer has.
    static let stamps = 1_000
    /// The shortest time between two measurements, and the time after a unit has started or stopped.
    static let interval = Instant.Span.seconds(30)
    static let afterChange = Instant.Span.seconds(2)
    /// The pause is at least this many times as long as the last measurement took.
    static let idleFactor: UInt64 = 50
    /// The inventory is written again when a size has changed by one part in this many, or a time of
    /// modification by this many seconds.
    static let notableSize: UInt64 = 20
    static let notableAge: UInt64 = 600
}
