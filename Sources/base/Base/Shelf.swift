/// Bytes that are only ever added, as in an `Arena`; but those that lie in an array that was lent are not
/// copied: the array is kept instead. For arrays that somebody else holds as long anyway.
public struct Shelf: Sendable {
    /// Where a piece begins: twice its address and one if it is in an array, else twice its steps in the arena.
    public struct Place: Sendable, BitwiseCopyable {
        @usableFromInline let word: UInt

        @inlinable var isLent: Bool { word & 1 == 1 }
        @inlinable var offset: Arena.Offset { Arena.Offset(steps: UInt32(word >> 1)) }
        @inlinable var start: UnsafePointer<UInt8>? { unsafe UnsafePointer(bitPattern: word >> 1) }
    }

    @usableFromInline var arena = Arena()
    /// An array's elements stay where they are while somebody holds it who does not change it.
    private var kept: [[UInt8]] = []
    /// The one that was lent last, until it is kept; and the addresses of its bytes.
    private var lent: [UInt8]?
    private var addresses: Range<UInt> = 0..<0
    private var lentCount = 0

    public init() {}

    /// Bytes of all pieces, wherever they are, each rounded up to eight.
    public var count: Int { arena.count + lentCount }

    /// Until the next one is lent, pieces of this array are left in it.
    public mutating func lend(_ array: [UInt8]) {
        lent = array
        addresses = Shelf.addresses(of: array.span)
    }

    public mutating func append(_ bytes: borrowing Swift.Span<UInt8>) -> Place {
        let piece = Shelf.addresses(of: bytes)
        guard !piece.isEmpty, piece.clamped(to: addresses) == piece else {
            return Place(word: UInt(arena.append(bytes).steps) << 1)
        }
        if let array = lent.take() { kept.append(array) }
        lentCount += (bytes.count + 7) & ~7
        return Place(word: piece.lowerBound << 1 | 1)
    }

    /// The `count` bytes at `place`, which were put there.
    @inlinable
    @_lifetime(borrow self)
    public func bytes(at place: Place, count: Int) -> Swift.Span<UInt8> {
        guard place.isLent else { return arena.bytes(at: place.offset, count: count) }
        let piece = unsafe UnsafeBufferPointer(start: place.start, count: count)
        return unsafe _overrideLifetime(Swift.Span(_unsafeElements: piece), borrowing: self)
    }

    /// Asks for the `count` bytes at `place`, which will soon be read.
    public func prefetch(_ place: Place, count: Int) {
        guard place.isLent else { return arena.prefetch(place.offset, count: count) }
        if let start = unsafe place.start { unsafe prefetchMemory(start, count) }
    }

    /// Forgets all pieces and arrays.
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
