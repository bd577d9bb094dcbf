package import Base

/// Decides when a member drops its obsolete keys.
///
/// A write that was encrypted just before the rotation may still be on its way to the log, and a
/// response may be on its way out. A key is therefore dropped only after it has been obsolete for
/// the whole grace period, as seen by a member that was running and had a leader.
package struct KeyRetirement: Equatable, Sendable {
    package static let grace = Instant.Span.seconds(5)

    private var keys: [UInt64] = []
    private var since = Instant.zero
    private var lastSeen = Instant.zero

    package init() {}

    /// Returns the keys to drop now. `isCurrent` is whether the member has a leader, and can encrypt
    /// with the active key.
    package mutating func observe(
        obsolete: [UInt64], isCurrent: Bool, at now: Instant
    ) -> [UInt64] {
        let candidates = isCurrent ? obsolete : []
        let wasPaused = now.since(lastSeen) >= KeyRetirement.grace
        if candidates != keys || wasPaused { (keys, since) = (candidates, now) }
        lastSeen = now
        return now.since(since) >= KeyRetirement.grace ? keys : []
    }
}
