import Base

/// Every bound of the room.
enum Limits {
    static let members = 1...7
    static let clients = 1...16
    /// Segment files are small here, so that logs roll and recycle; where values are small, one of these.
    static let segmentBytes = 96 << 10
    static let smallSegments = [96 << 10, 48 << 10, 24 << 10]
    /// The sizes of finite disks.
    static let volumes = [128 << 10, 256 << 10, 512 << 10]
    /// How long a healed cluster may take until it commits, in election timeouts: the longest that may
    /// be drawn, which is twice the least.
    static let electionsToCommit: UInt64 = 3
    /// How long a healed cluster may take until all members are equal.
    static let convergence = Instant.Span.seconds(30)
    /// The same while snapshots are on their way: on slow disks one alone may take that long.
    static let convergenceWithSnapshots = Instant.Span.seconds(180)
    /// Ticks of one member, one after the other, that leave its deadline in the past.
    static let idleTicks = 64
    /// How long a world beyond repair goes on after its faults: it may have stopped for good, and must not
    /// say anything that is wrong.
    static let lastWords = Instant.Span.seconds(8)
    /// How long a client waits for one answer.
    static let callTimeout = Instant.Span.seconds(12)
    /// Events of one world; more mean that it runs in circles.
    static let events: UInt64 = 10_000_000
    /// Members that one world may ever see, those that join later counted.
    static let nodes = 12
}
