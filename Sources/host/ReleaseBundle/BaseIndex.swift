internal import Base

/// Finds the parts of an old release that resemble a segment of a new one.
///
/// Both are sampled at anchors: positions that a rolling hash of the last 32 bytes selects, so that
/// equal content has equal anchors wherever it has moved. Each anchor of the segment is a vote for
/// the block of the old release that has it.
struct BaseIndex: Sendable {
    private static let blockSize = 64 << 10
    private static let gear: [UInt64] = {
        var generator = SeededGenerator(seed: 1, name: "delta")
        return (0..<256).map { _ in generator.next() }
    }()

    let content: [UInt8]
    private var blocks: [UInt64: Int32] = [:]

    init(_ content: [UInt8]) {
        self.content = content
        Self.forEachAnchor(in: content) { hash, offset in
            blocks[hash] = Int32(offset / Self.blockSize)
        }
    }

    /// One position in 256, on average.
    private static func forEachAnchor(in bytes: [UInt8], _ body: (UInt64, Int) -> Void) {
        let gear = gear
        var hash: UInt64 = 0
        for offset in bytes.indices {
            hash = hash << 2 &+ gear[Int(bytes[offset])]
            if hash >> 56 == 0 { body(hash, offset) }
        }
    }

    /// At most `BundleLimits.referenceSize` bytes, in ascending order. `offset` is the segment's own.
    func extents(for segment: [UInt8], at offset: Int) -> [Range<Int>] {
        var votes: [Int: Int] = [:]
        Self.forEachAnchor(in: segment) { hash, _ in
            if let block = blocks[hash] { votes[Int(block), default: 0] += 1 }
        }
        var scores: [Int: Int] = [:]
        for block in offset / Self.blockSize...(offset + segment.count - 1) / Self.blockSize {
            scores[block] = 1
        }
        // Changed content has few anchors left, but lies beside unchanged content.
        for (block, count) in votes {
            scores[block, default: 0] += 4 * count
            for neighbour in [block - 1, block + 1] { scores[neighbour, default: 0] += count }
        }
        let best = scores.filter { $0.key >= 0 && $0.key * Self.blockSize < content.count }
            .sorted { ($0.value, $0.key) > ($1.value, $1.key) }
            .prefix(BundleLimits.referenceSize / Self.blockSize)
        return merge(best.map(\.key).sorted())
    }

    private func merge(_ blocks: [Int]) -> [Range<Int>] {
        blocks.reduce(into: []) { extents, block in
            let (start, end) = (block * Self.blockSize, (block + 1) * Self.blockSize)
            let joined = extents.last?.upperBound == start ? extents.removeLast().lowerBound : start
            extents.append(joined..<min(end, content.count))
        }
    }
}
