/// Verifies a bundle as it streams by. After an error it must not be used again.
package struct BundleReader {
    package enum Item: Equatable, Sendable {
        /// Always the first item.
        case header(BundleHeader)
        /// The next segment's content. A part is complete when `offset + content.count` is its size.
        case segment(part: String, offset: Int, content: [UInt8])
    }

    private let trust: BundleHeader.Trust
    private let hashesContent: Bool
    package private(set) var header: BundleHeader?
    /// How many bytes were taken from the input.
    package private(set) var consumed = 0
    /// The incomplete header or segment.
    private var buffer: [UInt8] = []
    private var partIndex = 0
    private var segmentIndex = 0
    private var offset = 0
    private var partHash = SHA256()

    /// The stored bytes of every segment are always verified. `hashesContent` also verifies the hashes
    /// of the decompressed segments and parts; an installer hashes what it reads back instead.
    package init(trust: BundleHeader.Trust, hashesContent: Bool = true) {
        self.trust = trust
        self.hashesContent = hashesContent
    }

    /// Takes bytes from the front of `input` until an item is complete; nil when `input` is used up.
    package mutating func next(from input: inout ArraySlice<UInt8>) throws(BundleError) -> Item? {
        guard let header else { return try readHeader(from: &input) }
        guard partIndex < header.manifest.parts.count else {
            guard input.isEmpty else { throw .trailingData }
            return nil
        }
        return try readSegment(of: header.manifest.parts[partIndex], from: &input)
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
        return .header(verified)
    }

    private mutating func readSegment(
        of part: ReleaseManifest.Part, from input: inout ArraySlice<UInt8>
    ) throws(BundleError) -> Item? {
        let segment = part.segments[segmentIndex]
        fill(to: segment.storedSize, from: &input)
        guard buffer.count == segment.storedSize else { return nil }
        guard SHA256.of(buffer) == segment.storedSHA256,
            let content = Zstd.decompress(buffer, size: segment.size),
            !hashesContent || SHA256.of(content) == segment.sha256
        else { throw .damagedSegment(part: part.name, number: segmentIndex + 1) }
        if hashesContent { partHash.update(content) }
        let item = Item.segment(part: part.name, offset: offset, content: content)
        buffer.removeAll(keepingCapacity: true)
        segmentIndex += 1
        offset += segment.size
        if segmentIndex == part.segments.count { try finishPart(part) }
        return item
    }

    private mutating func finishPart(_ part: ReleaseManifest.Part) throws(BundleError) {
        guard !hashesContent || partHash.finish() == part.sha256 else {
            throw .wrongContent(part: part.name)
        }
        partHash = SHA256()
        partIndex += 1
        (segmentIndex, offset) = (0, 0)
    }
}
