package import Base

/// Decides how long the load of an image waits for a blob that it could not fetch.
///
/// After a recovery, the store first names the lost machines as holders, until their leases end. Then
/// no machine has the blob, until it is restored. A unit must not fail for either.
package struct BlobWait: Equatable, Sendable {
    private var since: Instant?
    /// Since when machines have been named that do not deliver.
    private var failingSince: Instant?

    package init() {}

    /// Whether to try again after a failure.
    package mutating func goesOn(hasHolders: Bool, at now: Instant) -> Bool {
        since = since ?? now
        failingSince = hasHolders ? failingSince ?? now : nil
        return now.since(since ?? now) < Limits.missingBlob
            && now.since(failingSince ?? now) < Limits.failingHolders
    }
}
