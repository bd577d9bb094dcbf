internal import Glibc
internal import Synchronization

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

    /// Compresses `content` on all cores.
    package mutating func add(part name: String, content: [UInt8]) {
        let job = CompressionJob(content: content, segmentSize: segmentSize, level: level)
        let results = job.runOnAllCores()
        parts.append(
            ReleaseManifest.Part(
                name: name, size: content.count, sha256: SHA256.of(content),
                segments: results.map(\.segment)))
        frames += results.map(\.frame)
    }

    /// The bundle's bytes in pieces, and its header as a reader sees it. Fails if a reader would refuse it.
    package func finish(
        version: String, product: String = ReleaseBundle.product,
        architecture: String = ReleaseBundle.architecture, keys: [SigningKey]
    ) throws(BundleError) -> (header: BundleHeader, pieces: [[UInt8]]) {
        let manifest = ReleaseManifest(
            product: product, architecture: architecture, version: version, parts: parts)
        let bytes = BundleHeader.encode(manifest: manifest.encoded, keys: keys)
        _ = try BundleHeader.size(startingWith: bytes)
        return (try BundleHeader(verifying: bytes, trust: .anySigner), [bytes] + frames)
    }
}

/// The segments of one part, which threads take one at a time.
private final class CompressionJob: Sendable {
    typealias Output = (segment: ReleaseManifest.Segment, frame: [UInt8])

    private let content: [UInt8]
    private let segmentSize: Int
    private let level: Int
    private let count: Int
    private let nextIndex = Atomic(0)
    private let outputs: Mutex<[Output?]>

    init(content: [UInt8], segmentSize: Int, level: Int) {
        self.content = content
        self.segmentSize = segmentSize
        self.level = level
        count = (content.count + segmentSize - 1) / segmentSize
        outputs = Mutex(Array(repeating: nil, count: count))
    }

    func runOnAllCores() -> [Output] {
        let cores = sysconf(Int32(_SC_NPROCESSORS_ONLN))
        let threads = (0..<max(0, min(cores, count) - 1)).compactMap { _ in startThread() }
        run()
        for thread in threads { pthread_join(thread, nil) }
        return outputs.withLock { $0.map { $0! } }
    }

    private func startThread() -> pthread_t? {
        var thread = pthread_t()
        let status = unsafe pthread_create(
            &thread, nil,
            { job in
                unsafe Unmanaged<CompressionJob>.fromOpaque(job!).takeUnretainedValue().run()
                return nil
            }, Unmanaged.passUnretained(self).toOpaque())
        return status == 0 ? thread : nil
    }

    private func run() {
        while case let index = nextIndex.add(1, ordering: .relaxed).oldValue, index < count {
            let piece = Array(content[(index * segmentSize)...].prefix(segmentSize))
            let frame = Zstd.compress(piece, level: level)
            let segment = ReleaseManifest.Segment(
                size: piece.count, sha256: SHA256.of(piece), storedSize: frame.count,
                storedSHA256: SHA256.of(frame))
            outputs.withLock { $0[index] = (segment, frame) }
        }
    }
}
