internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Limits throughput in bytes per second. A chunk may be sent once the time for the previous chunks
/// has elapsed, regardless of its own size, so any rate works with any chunk size.
struct ByteRateLimiter: Equatable {
    /// Bytes per second; 0 means unlimited.
    let rate: UInt64
    /// When the next chunk may be sent.
    private(set) var due = Instant.zero

    init(_ rate: UInt64) { self.rate = rate }

    func allows(at now: Instant) -> Bool { rate == 0 || due <= now }

    mutating func spend(_ bytes: Int, at now: Instant) {
        precondition(bytes >= 0, "a piece has no negative size")
        guard rate > 0 else { return }
        let (high, low) = UInt64(bytes).multipliedFullWidth(by: 1_000_000_000)
        // A piece of some MiB at the slowest rate lasts less than a year.
        let cost = high >= rate ? UInt64(Int64.max) : rate.dividingFullWidth((high, low)).quotient
        due = max(due, now) + Instant.Span(nanoseconds: cost)
        precondition(due >= now, "what was spent is paid for by time to come")
    }
}
