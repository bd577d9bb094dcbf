internal import Base

/// The limits and delays of pushed images; docs/reference/images.md lists them.
package enum Limits {
    /// The machines that keep each blob.
    package static let copies = 2
    /// Blobs in the cluster. An inventory of all of them is half of the largest value.
    static let blobs = 16_384
    static let digestBytes = 32
    /// Bytes of a name without its tag, and of a tag.
    static let name = 200
    static let tag = 128
    /// The registry's names that one image keeps.
    static let origins = 32

    /// A copy may be missing for this long before it is replaced, as when a lease is renewed.
    static let repairDelay = Instant.Span.seconds(5)
    /// A third copy is deleted after this long.
    static let surplusLife = Instant.Span.seconds(600)
    /// A blob whose record has vanished without a deletion is kept for this long, because the store
    /// may yet be restored.
    static let orphanLife = Instant.Span.seconds(86_400)
    /// A machine gives up after so many failed fetches in a row, with this pause between them.
    static let fetchAttempts = 3
    static let fetchRetry = Instant.Span.seconds(1)
    /// A machine takes no blobs for this long after it could not fetch one, or not write one.
    static let fetchPause = Instant.Span.seconds(30)
    static let diskPause = Instant.Span.seconds(300)

    /// The members that are asked to keep a pinned image, and the seconds between the tries. The last
    /// pause repeats.
    static let keepingMachines = 2
    static let keepPauses: [UInt64] = [30, 120, 600, 3_600]

    /// An image that nothing keeps is collected after so many seconds.
    static let unusedSeconds: UInt64 = 3_600
    /// Images and tags that one transaction of the collector changes.
    static let batch = 50
    /// With this many bytes it takes no further image, whose record may fill a value.
    static let batchBytes = 256 << 10

    /// A push fails if the machines make no copy for this long, plus a second for so many bytes.
    /// That leaves time to repeat a fetch whose handshake has timed out.
    static let stall = Instant.Span.seconds(120)
    static let slowestCopy: UInt64 = 1 << 20
    /// How long a load waits for a blob that no machine has, and for one whose holders fail.
    static let missingBlob = Instant.Span.seconds(600)
    static let failingHolders = Instant.Span.seconds(60)
}
