/// An append-only byte store like `Arena` that avoids copying: for bytes inside an array passed
/// to `share`, it retains the array instead. Use it for arrays that are kept alive anyway.
public struct SharingArena: Sendable {
    /// The location of a slice: its address times two plus one if it is in a retained array,
    /// otherwise its arena offset times two.
    public struct Location: Sendable, BitwiseCopyable {
        @usableFromInline let word: UInt

        @inlinable var isLent: Bool { word & 1 == 1 }
        @inlinable var offset: Arena.Offset { Arena.Offset(steps: UInt32(word >> 1)) }
        @inlinable var start: UnsafePointer<UInt8>? { unsafe UnsafePointer(bitPattern: word >> 1) }
    }

    @usableFromInline var arena = Arena()
    /// An array's elements do not move while it is retained and not mutated.
    private var kept: [[UInt8]] = []
    /// The array last passed to `share`, until it is retained, and its address range.
    private var lent: [UInt8]?
    private var addresses: Range<UInt> = 0..<0
    private var lentCount = 0

    public init() {}

    /// The total size of all slices, each rounded up to eight bytes.
    public var count: Int { arena.count + lentCount }

    /// Until the next call, slices of this array are referenced instead of copied.
    public mutating func share(_ array: [UInt8]) {
        lent = array
        addresses = SharingArena.addresses(of: array.span)
    }

    public mutating func append(_ bytes: borrowing Swift.Span<UInt8>) -> Location {
        let piece = SharingArena.addresses(of: bytes)
        guard !piece.isEmpty, piece.clamped(to: addresses) == piece else {
            return Location(word: UInt(arena.append(bytes).steps) << 1)
        }
        if let array = lent.take() { kept.append(array) }
        lentCount += (bytes.count + 7) & ~7
        return Location(word: piece.lowerBound << 1 | 1)
    }

    /// The `count` bytes that were appended at `place`.
    @inlinable
    @_lifetime(borrow self)
    public func bytes(at place: Location, count: Int) -> Swift.Span<UInt8> {
        guard place.isLent else { return arena.bytes(at: place.offset, count: count) }
        let piece = unsafe UnsafeBufferPointer(start: place.start, count: count)
        return unsafe _overrideLifetime(Swift.Span(_unsafeElements: piece), borrowing: self)
    }

    /// Prefetches the `count` bytes at `place`.
    public func prefetch(_ place: Location, count: Int) {
        guard place.isLent else { return arena.prefetch(place.offset, count: count) }
        if let start = unsafe place.start { unsafe prefetchMemory(start, count) }
    }

    /// Removes all slices and releases the arrays.
    public mutating func removeAll() {
        arena.removeAll()
        kept.removeAll()
        (lent, addresses, lentCount) = (nil, 0..<0, 0)
    }

    private static func addresses(of bytes: borrowing Swift.Span<UInt8>) -> Range<UInt> {
        let start = unsafe bytes.withUnsafeBytes { UInt(bitPattern: $0.baseAddress) }
        return start..<start + UInt(bytes.count)
    }
}
