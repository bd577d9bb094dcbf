internal import CChecksum

/// Bytes that belong to somebody else: a frame in a receive buffer, a page of a map.
package typealias Bytes = Swift.Span<UInt8>

// Public although nobody outside sees it: the compiler inlines and specialises across modules only what
// is public (Swift 6.3 leaves `@inlinable package` functions where they are).
extension Swift.Span<UInt8> {
    /// The little-endian integer whose first byte is at `offset`; all its bytes must be inside.
    @inlinable
    public func little<Word: FixedWidthInteger & BitwiseCopyable>(
        _ type: Word.Type = Word.self, at offset: Int
    ) -> Word {
        precondition(offset >= 0 && offset <= count - MemoryLayout<Word>.size, "load past the end")
        return unsafe withUnsafeBytes {
            Word(littleEndian: unsafe $0.loadUnaligned(fromByteOffset: offset, as: Word.self))
        }
    }

    /// The big-endian number that the eight bytes from `offset` on make, zeros standing in for those
    /// past the end: orders as the bytes do, but for ties.
    @inlinable
    public func head(at offset: Int) -> UInt64 {
        if count - offset >= 8 { return little(UInt64.self, at: offset).byteSwapped }
        if count >= 8 {
            return little(UInt64.self, at: count - 8).byteSwapped << (8 * (offset + 8 - count))
        }
        var word: UInt64 = 0
        var index = offset
        while index < offset + 8 {
            word = word << 8 | (index < count ? UInt64(self[index]) : 0)
            index += 1
        }
        return word
    }

    /// How many first bytes are the same in `other`.
    @inlinable
    public func sharedPrefix(with other: borrowing Swift.Span<UInt8>) -> Int {
        let shared = Swift.min(count, other.count)
        var index = 0
        while index + 8 <= shared, head(at: index) == other.head(at: index) { index += 8 }
        while index < shared && self[index] == other[index] { index += 1 }
        return index
    }

    /// Asks for bytes that will soon be read. It does no harm when some are past the end.
    @inlinable
    public func prefetch(at offset: Int, count: Int) {
        unsafe withUnsafeBytes {
            if let start = $0.baseAddress { unsafe prefetchMemory(start + offset, count) }
        }
    }

    /// A copy that may be kept.
    @inlinable
    public var array: [UInt8] {
        unsafe withUnsafeBufferPointer { unsafe Array($0) }
    }

    /// Unsigned byte order, a shorter one before its extensions: below, equal or above zero.
    @inlinable
    public func compared(to other: borrowing Swift.Span<UInt8>) -> Int {
        let shared = Swift.min(count, other.count)
        let order = unsafe withUnsafeBytes { left in
            unsafe other.withUnsafeBytes { right in
                shared == 0
                    ? 0 : unsafe compareMemory(left.baseAddress!, right.baseAddress!, shared)
            }
        }
        return order != 0 ? order : count - other.count
    }
}

extension [UInt8] {
    /// Adds the little-endian bytes of `word`.
    @inlinable
    public mutating func append<Word: FixedWidthInteger & BitwiseCopyable>(little word: Word) {
        append(addingCapacity: MemoryLayout<Word>.size) { $0.append(little: word) }
    }

    /// Adds a copy of `bytes`.
    @inlinable
    public mutating func append(_ bytes: borrowing Swift.Span<UInt8>) {
        unsafe bytes.withUnsafeBufferPointer { unsafe append(contentsOf: $0) }
    }
}

// Each `append` to an array asks whether it is shared and has room. What has many parts asks once, by
// `append(addingCapacity:)`, and writes them with these.
extension OutputSpan<UInt8> {
    /// Adds the little-endian bytes of `word`.
    @inlinable @inline(__always)
    public mutating func append<Word: FixedWidthInteger & BitwiseCopyable>(little word: Word) {
        unsafe Swift.withUnsafeBytes(of: word.littleEndian) { unsafe append(raw: $0) }
    }

    /// Adds a copy of `bytes`.
    @inlinable @inline(__always)
    public mutating func append(_ bytes: borrowing Swift.Span<UInt8>) {
        unsafe bytes.withUnsafeBytes { unsafe append(raw: $0) }
    }

    /// Adds seven bits a byte, lowest first: ten bytes at most.
    @inlinable @inline(__always)
    public mutating func append(varint number: UInt64) {
        var rest = number
        while rest >= 0x80 {
            append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        append(UInt8(rest))
    }

    @inlinable @inline(__always)
    mutating func append(raw bytes: UnsafeRawBufferPointer) {
        precondition(bytes.count <= freeCapacity, "store past the end")
        unsafe withUnsafeMutableBufferPointer { buffer, count in
            guard let from = bytes.baseAddress, let start = buffer.baseAddress else { return }
            unsafe UnsafeMutableRawPointer(start + count)
                .copyMemory(from: from, byteCount: bytes.count)
            count += bytes.count
        }
    }
}

extension Array {
    /// Asks for an element, or a block, that will soon be used.
    @inlinable
    public func prefetch(_ index: Int, count: Int = 1) {
        precondition(index >= 0 && index + count <= self.count, "no such elements")
        unsafe withUnsafeBufferPointer {
            guard let start = $0.baseAddress else { return }
            unsafe prefetchMemory(start + index, count * MemoryLayout<Element>.size)
        }
    }
}

@usableFromInline
func compareMemory(
    _ left: UnsafeRawPointer, _ right: UnsafeRawPointer, _ count: Int
) -> Int {
    Int(unsafe martlet_compare(left, right, count))
}

/// Asks for bytes that will soon be read.
@usableFromInline
package func prefetchMemory(_ start: UnsafeRawPointer, _ count: Int) {
    unsafe martlet_prefetch(start, count)
}

extension Array {
    /// The first index whose element is `after`, when all those before are not.
    @inlinable
    public func partition(after: (Element) -> Bool) -> Int {
        var low = 0
        var high = count
        while low < high {
            let middle = (low + high) / 2
            if after(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
