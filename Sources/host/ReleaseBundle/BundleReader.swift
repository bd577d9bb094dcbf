/// Verifies a bundle as it streams by. After an error it must not be used again.
package struct BundleReader {
    package enum Item: Equatable, Sendable {
        /// Always the first item.
        case header(BundleHeader)
        /// The next segment's content. A part is complete when `offset + content.count` is its size.
        case segment(part: String, offset: Int, content: [UInt8])
    }

    /// How much of each segment is verified. Its stored bytes always are.
    package enum Depth: Sendable {
        /// Nothing is decompressed, and no segment is yielded.
        case stored
        /// For an installer, which hashes what it reads back. A delta's content is always hashed.
        case decompressed
        /// Also the hashes of the decompressed segments and parts.
        case content
    }

    /// Joins ranges of a part of the release that a delta applies to; nil if it cannot.
    package typealias BaseReader = (_ part: String, _ extents: [Range<Int>]) -> [UInt8]?

    private let trust: BundleHeader.Trust
    private var depth: Depth
    private let base: BaseReader?
    private let pause: () -> Void
    package private(set) var header: BundleHeader?
    /// How many bytes were taken from the input.
    package private(set) var consumed = 0
    /// The incomplete header or segment.
    private var buffer: [UInt8] = []
    private var partIndex = 0
    private var segmentIndex = 0
    private var offset = 0
    private var partHash = SHA256()

    /// Without `base`, a delta is read as with `Depth.stored`. `pause` is called after each slice of
    /// the hashing and decompressing of a segment.
    package init(
        trust: BundleHeader.Trust, depth: Depth = .content, base: BaseReader? = nil,
        pause: @escaping () -> Void = {}
    ) {
        self.trust = trust
        self.depth = depth
        self.base = base
        self.pause = pause
    }

    /// Takes bytes from the front of `input` until an item is complete; nil when `input` is used up.
    package mutating func next(from input: inout ArraySlice<UInt8>) throws(BundleError) -> Item? {
        guard let manifest = header?.manifest else { return try readHeader(from: &input) }
        while !input.isEmpty {
            guard partIndex < manifest.parts.count else { throw .trailingData }
            if let item = try readSegment(of: manifest.parts[partIndex], from: &input) {
                return item
            }
        }
        return nil
    }

    /// Call at the end of the input.
    package func finish() throws(BundleError) -> BundleHeader {
        guard consumed > 0 else { throw .notABundle }
        guard let header, consumed == header.bundleSize else {
            throw .truncated(size: consumed, expected: header?.bundleSize)
        }
        return header
    }

    private mutating func fill(to size: Int, from input: inout ArraySlice<UInt8>) {
        let count = min(size - buffer.count, input.count)
        buffer.reserveCapacity(size)
        buffer += input.prefix(count)
        input = input.dropFirst(count)
        consumed += count
    }

    private mutating func readHeader(
        from input: inout ArraySlice<UInt8>
    ) throws(BundleError) -> Item? {
        while case let size = try BundleHeader.size(startingWith: buffer), buffer.count < size {
            guard !input.isEmpty else { return nil }
            fill(to: size, from: &input)
        }
        let verified = try BundleHeader(verifying: buffer, trust: trust)
        header = verified
        buffer = []
        if verified.manifest.baseVersion != nil, base == nil { depth = .stored }
        return .header(verified)
    }

    private mutating func readSegment(
        of part: ReleaseManifest.Part, from input: inout ArraySlice<UInt8>
    ) throws(BundleError) -> Item? {
        let segment = part.segments[segmentIndex]
        fill(to: segment.storedSize, from: &input)
        guard buffer.count == segment.storedSize else { return nil }
        guard SHA256.of(buffer, pause: pause) == segment.storedSHA256 else {
            throw .damagedSegment(part: part.name, number: segmentIndex + 1)
        }
        let content = depth == .stored ? nil : try decode(segment, of: part.name)
        if depth == .content, let content { partHash.update(content) }
        let item = content.map { Item.segment(part: part.name, offset: offset, content: $0) }
        buffer.removeAll(keepingCapacity: true)
        segmentIndex += 1
        offset += segment.size
        if segmentIndex == part.segments.count { try finishPart(part) }
        return item
    }

    private func decode(
        _ segment: ReleaseManifest.Segment, of part: String
    ) throws(BundleError) -> [UInt8] {
        let isDelta = !segment.extents.isEmpty
        if let prefix = isDelta ? base?(part, segment.extents) : [],
            let content = Zstd.decompress(buffer, size: segment.size, prefix: prefix, pause: pause),
            (depth != .content && !isDelta) || SHA256.of(content, pause: pause) == segment.sha256
        {
            return content
        }
        guard isDelta else { throw .damagedSegment(part: part, number: segmentIndex + 1) }
        throw .damagedBase(version: header?.manifest.baseVersion ?? "", part: part)
    }

    private mutating func finishPart(_ part: ReleaseManifest.Part) throws(BundleError) {
        guard depth != .content || partHash.finish() == part.sha256 else {
            throw .wrongContent(part: part.name)
        }
        partHash = SHA256()
        partIndex += 1
        (segmentIndex, offset) = (0, 0)
    }
}
