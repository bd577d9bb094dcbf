/// The limits of format version 1. A bundle beyond them is refused before anything is allocated.
package enum BundleLimits {
    package static let manifestSize = 1 << 20
    package static let signatures = 8
    package static let parts = 16
    /// Of a segment's content.
    package static let segmentSize = 8 << 20
    /// Of a segment as it is stored: zstd expands incompressible data by less than 1/256.
    package static let storedSegmentSize = segmentSize + segmentSize / 128
    /// Of the old release's content that one segment of a delta refers to.
    package static let referenceSize = 4 << 20
    package static let partSize = 16 << 30
    /// Of a version, product, architecture or part name.
    package static let nameLength = 64
    /// Debian packages in a release, and bytes of a package's name or version.
    static let packages = 2_000
    static let packageWord = 100
    package static let clusterVersion = Int(UInt32.max)

    /// Bytes that a reader hashes, and stored bytes that it decompresses, between two pauses.
    static let hashSlice = 64 << 10
    static let frameSlice = 32 << 10

    /// Larger segments compress better, but an installation holds one in memory beside its frame.
    package static let defaultSegmentSize = 6 << 20
    /// The kernel is compressed already, so its frames are as large as its segments.
    static let kernelSegmentSize = 2 << 20
    package static let deltaSegmentSize = 1 << 20
    package static let defaultLevel = 19
    package static let levels = 1...19
}
