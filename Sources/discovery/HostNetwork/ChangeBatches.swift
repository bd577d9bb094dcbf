package import Base

/// Decides when the kernel gets the changes that have come in. Each run of nft(8) costs far more than
/// the change that it carries, so a long burst goes in batches.
///
/// It is a token bucket: a few changes go at once, and beyond those the work takes a tenth of the time.
/// A busy machine takes longer for a batch, and so makes fewer.
package struct ChangeBatches: Equatable, Sendable {
    /// When the work so far will have been paid for.
    private var paid = Instant.zero

    private static let costFactor: UInt64 = 10
    private static let credit = Instant.Span.seconds(5)
    private static let longestDelay = Instant.Span.seconds(5)

    package init() {}

    package mutating func applied(from began: Instant, to ended: Instant) {
        let cost = Instant.Span(
            nanoseconds: ended.since(began).nanoseconds * ChangeBatches.costFactor)
        paid = min(
            max(paid, began) + cost, ended + ChangeBatches.credit + ChangeBatches.longestDelay)
    }

    /// An urgent change does not wait: a container waits for it, or an instance is about to stop.
    package func delay(isUrgent: Bool, at now: Instant) -> Instant.Span {
        let covered = now + ChangeBatches.credit
        return isUrgent || covered >= paid ? .seconds(0) : paid.since(covered)
    }
}
