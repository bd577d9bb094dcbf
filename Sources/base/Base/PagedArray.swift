/// An array of plain values that grows by pages, so that elements never move. It is copy-on-write.
public struct PagedArray<Element: BitwiseCopyable & Sendable>: Sendable {
    @usableFromInline var storage: Storage
    @usableFromInline var size = 0

    @inlinable
    public init() {
        storage = Storage()
    }

    @inlinable
    public var count: Int { size }

    /// The size of all elements in bytes.
    @inlinable
    public var byteCount: Int { size * MemoryLayout<Element>.stride }

    @inlinable
    public mutating func append(_ element: Element) {
        makeUnique()
        if size == storage.capacity { storage.grow() }
        size += 1
        let place = unsafe storage.address(of: size - 1)
        unsafe place.initialize(to: element)
        unsafe prefetchMemory(place + 8, 1)
    }

    @inlinable
    public subscript(index: Int) -> Element {
        unsafeAddress {
            precondition(index >= 0 && index < size, "no such element")
            return unsafe UnsafePointer(storage.address(of: index))
        }
        unsafeMutableAddress {
            precondition(index >= 0 && index < size, "no such element")
            makeUnique()
            return unsafe storage.address(of: index)
        }
    }

    /// Prefetches `count` elements.
    @inlinable
    public func prefetch(_ index: Int, count: Int = 1) {
        precondition(index >= 0 && index < size, "no such element")
        unsafe prefetchMemory(storage.address(of: index), count * MemoryLayout<Element>.size)
    }

    /// Appends `count` copies of `element`, which must fit in the current page.
    @inlinable
    public mutating func append(repeating element: Element, count: Int) {
        makeUnique()
        if size == storage.capacity { storage.grow() }
        size += count
        check(size - count, count)
        unsafe storage.address(of: size - count).initialize(repeating: element, count: count)
    }

    /// The `count` elements from `start`. They must be in one page, which holds for
    /// aligned blocks whose size is a power of two up to the page size.
    @inlinable
    @_lifetime(borrow self)
    public func block(at start: Int, count: Int) -> Swift.Span<Element> {
        check(start, count)
        let block = unsafe UnsafeBufferPointer(start: storage.address(of: start), count: count)
        let span = unsafe Swift.Span(_unsafeElements: block)
        return unsafe _overrideLifetime(span, borrowing: self)
    }

    /// Inserts `element` at `place` in a block of `count` elements, dropping the block's
    /// last element. The block must be in one page.
    @inlinable
    public mutating func shift(_ element: Element, at place: Int, count: Int) {
        check(place, count)
        makeUnique()
        let start = unsafe storage.address(of: place)
        unsafe (start + 1).update(from: start, count: count - 1)
        unsafe start.pointee = element
    }

    @inlinable
    func check(_ start: Int, _ count: Int) {
        precondition(start >= 0 && count > 0 && start + count <= size, "no such block")
        precondition(
            start >> Storage.shift == (start + count - 1) >> Storage.shift, "block over two pages")
    }

    /// Removes all elements and keeps one page.
    @inlinable
    public mutating func removeAll() {
        size = 0
        if isKnownUniquelyReferenced(&storage) {
            storage.keepOnePage()
        } else {
            storage = Storage()
        }
    }

    @inlinable
    mutating func makeUnique() {
        guard !isKnownUniquelyReferenced(&storage) else { return }
        storage = Storage(copying: storage, size)
    }

    /// The pages, which do not move while any copy is alive.
    @safe @usableFromInline
    final class Storage: @unchecked Sendable {
        @usableFromInline var pages: [UnsafeMutablePointer<Element>] = unsafe []

        @inlinable
        init() {}

        @inlinable
        init(copying other: Storage, _ size: Int) {
            var left = size
            var index = 0
            while left > 0 {
                grow()
                unsafe pages[index].update(
                    from: other.pages[index], count: min(left, Storage.perPage))
                left -= Storage.perPage
                index += 1
            }
        }

        @inlinable
        deinit {
            for index in unsafe pages.indices { unsafe pages[index].deallocate() }
        }

        /// A power of two, for about a quarter of a megabyte.
        @inlinable
        static var shift: Int {
            let stride = MemoryLayout<Element>.stride
            return max(0, 18 - (Int.bitWidth - (stride - 1).leadingZeroBitCount))
        }

        @inlinable
        static var perPage: Int { 1 << shift }

        @inlinable
        var capacity: Int { unsafe pages.count << Storage.shift }

        @inlinable
        func grow() { unsafe pages.append(.allocate(capacity: Storage.perPage)) }

        @inlinable
        func keepOnePage() {
            while unsafe pages.count > 1 { unsafe pages.removeLast().deallocate() }
        }

        @inlinable
        func address(of index: Int) -> UnsafeMutablePointer<Element> {
            unsafe pages[index >> Storage.shift] + (index & (Storage.perPage - 1))
        }
    }
}
