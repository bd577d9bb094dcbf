/// Makes a bundle in memory. The same input, level and libzstd give the same bytes.
package struct BundleBuilder {
    private let level: Int
    private let segmentSize: Int
    private var parts: [ReleaseManifest.Part] = []
    private var frames: [[UInt8]] = []

    package init(level: Int, segmentSize: Int = BundleLimits.defaultSegmentSize) {
        precondition(BundleLimits.levels.contains(level), "the level is within the limits")
        precondition(
            (1...BundleLimits.segmentSize).contains(segmentSize), "segments fit the format")
        self.level = level
        self.segmentSize = segmentSize
    }

    /// Compresses `content` on all cores. For a delta, `base` is the same part of the old release.
    package mutating func add(part name: String, content: [UInt8], base: [UInt8]? = nil) {
        let isKernel = name == ReleaseManifest.Part.uki
        let size = isKernel ? min(segmentSize, BundleLimits.kernelSegmentSize) : segmentSize
        let encoder = SegmentEncoder(
            content: content, base: base.map(BaseIndex.init), segmentSize: size, level: level)
        let results = encoder.runOnAllCores()
        parts.append(
            ReleaseManifest.Part(
                name: name, size: content.count, sha256: SHA256.of(content),
                segments: results.map(\.segment)))
        frames += results.map(\.frame)
    }

    /// The bundle's bytes in pieces, and its header as a reader sees it. Fails if a reader would refuse it.
    package func finish(
        version: String, product: String = ReleaseBundle.product,
        architecture: String = ReleaseBundle.architecture, baseVersion: String? = nil,
        expires: UInt64? = nil, clusterVersions: ClosedRange<UInt32>? = nil,
        packages: PackageList? = nil, keys: [SigningKey]
    ) throws(BundleError) -> (header: BundleHeader, pieces: [[UInt8]]) {
        let manifest = ReleaseManifest(
            product: product, architecture: architecture, version: version, parts: parts,
            baseVersion: baseVersion, expires: expires, clusterVersions: clusterVersions,
            packages: packages)
        let bytes = BundleHeader.encode(manifest: manifest.encoded, keys: keys)
        _ = try BundleHeader.size(startingWith: bytes)
        return (try BundleHeader(verifying: bytes, trust: .anySigner), [bytes] + frames)
    }
}
