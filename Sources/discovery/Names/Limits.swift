internal import Base

/// The sizes and times of this room.
enum Limits {
    /// Seconds for which our names may be kept: not at all. Asking again takes microseconds, and whoever
    /// remembers an instance that has gone calls in vain.
    static let timeToLive: UInt32 = 0
    static let negative: UInt32 = 0
    /// Seconds for which a name that SkyDNS does not have may be taken for missing, as SkyDNS says it.
    static let skyNegative: UInt32 = 30
    /// Records of one answer from SkyDNS's tree.
    static let records = 2_000
    /// Names that lead to names, and would lead in circles.
    static let aliases = 8
    /// Orders in which one answer is given by turns.
    static let turns = 8
    /// Bytes of our own answers that are kept.
    static let shelf = 4 << 20
    /// Bytes of others' answers that are kept.
    static let cache = 4 << 20
    /// What one kept answer takes beside its bytes, about.
    static let perAnswer = 200
    /// How often an upstream server that does not respond is tested again.
    static let upstreamProbe = Instant.Span.seconds(5)
}
