internal import Glibc
internal import Synchronization

/// Compresses the segments of one part, which threads take one at a time.
final class SegmentEncoder: Sendable {
    typealias Output = (segment: ReleaseManifest.Segment, frame: [UInt8])

    /// A delta frame of this size is not worth the time of a high level.
    private static let smallFrame = 512

    private let content: [UInt8]
    private let base: BaseIndex?
    private let segmentSize: Int
    private let level: Int
    private let count: Int
    private let nextIndex = Atomic(0)
    private let outputs: Mutex<[Output?]>

    init(content: [UInt8], base: BaseIndex?, segmentSize: Int, level: Int) {
        self.content = content
        self.base = base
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
                unsafe Unmanaged<SegmentEncoder>.fromOpaque(job!).takeUnretainedValue().run()
                return nil
            }, Unmanaged.passUnretained(self).toOpaque())
        return status == 0 ? thread : nil
    }

    private func run() {
        while case let index = nextIndex.add(1, ordering: .relaxed).oldValue, index < count {
            let output = encode(at: index * segmentSize)
            outputs.withLock { $0[index] = output }
        }
    }

    private func encode(at offset: Int) -> Output {
        let piece = Array(content[offset...].prefix(segmentSize))
        let extents = base?.extents(for: piece, at: offset) ?? []
        let prefix = extents.reduce(into: [UInt8]()) { $0 += base!.content[$1] }
        var frame = Zstd.compress(piece, level: base == nil ? level : 1, prefix: prefix)
        if base != nil, level > 1, frame.count > Self.smallFrame {
            frame = Zstd.compress(piece, level: level, prefix: prefix)
        }
        let segment = ReleaseManifest.Segment(
            size: piece.count, sha256: SHA256.of(piece), storedSize: frame.count,
            storedSHA256: SHA256.of(frame), extents: extents)
        return (segment, frame)
    }
}
