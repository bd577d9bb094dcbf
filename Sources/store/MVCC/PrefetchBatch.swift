package import Base

/// A batch of keys to prefetch into the CPU cache before they are looked up.
///
/// A lookup takes four dependent cache misses (slot, entry, version, value), and more in the
/// tables. Prefetching each step for the whole batch overlaps them. This is only a hint: the keys
/// need not exist or be looked up.
package struct PrefetchBatch {
    package static let limit = Versions.NumberBatch.count
    fileprivate var hashes = Versions.NumberBatch(repeating: 0)
    /// Copies of the keys, if the tables are large enough to benefit from prefetching.
    fileprivate var keys: KeyBatch?
    package private(set) var count = 0

    package var isFull: Bool { count == PrefetchBatch.limit }

    fileprivate mutating func append(_ key: Bytes, hash: UInt32) {
        hashes[count] = hash
        keys?.append(key)
        count += 1
    }
}

/// Copies of at most `PrefetchBatch.limit` keys. Public so that it can be inlined into `Disk`.
public struct KeyBatch {
    /// An array with one element per key.
    public typealias PerKey<Element> = InlineArray<16, Element>

    @usableFromInline var bytes: [UInt8] = []
    @usableFromInline var places = PerKey<Range<Int>>(repeating: 0..<0)
    public private(set) var count = 0

    package init() { bytes.reserveCapacity(48 * PrefetchBatch.limit) }

    package mutating func append(_ key: Bytes) {
        places[count] = bytes.count..<bytes.count + key.count
        bytes.append(key)
        count += 1
    }

    @inlinable @_lifetime(borrow self)
    public func key(_ index: Int) -> Swift.Span<UInt8> { bytes.span.extracting(places[index]) }

    fileprivate mutating func keep(where isKept: (_ index: Int) -> Bool) {
        var kept = 0
        for index in 0..<count where isKept(index) {
            places[kept] = places[index]
            kept += 1
        }
        count = kept
    }
}

extension MVCC {
    package func makePrefetchBatch() -> PrefetchBatch {
        var batch = PrefetchBatch()
        if layers.tables.isVast { batch.keys = KeyBatch() }
        return batch
    }

    package func addKey(_ key: Bytes, to batch: inout PrefetchBatch) {
        guard !batch.isFull else { return }
        let hash = Keys.hash(key)
        layers.active.versions.keys.prefetchSlot(hash)
        layers.frozen.versions.keys.prefetchSlot(hash)
        batch.append(key, hash: hash)
    }

    /// - Parameter values: whether to prefetch the values as well as the metadata.
    package func prefetch(_ batch: PrefetchBatch, values: Bool) {
        var missing: UInt32 = 1 << batch.count - 1
        layers.active.versions.prefetch(batch, &missing, values: values)
        guard missing != 0 else { return }
        layers.frozen.versions.prefetch(batch, &missing, values: values)
        // Prefetching a single key gains nothing.
        guard missing.nonzeroBitCount > 1, var keys = batch.keys else { return }
        keys.keep { missing & 1 << $0 != 0 }
        layers.tables.prefetch(keys, toWrite: false)
    }
}

extension Versions {
    /// - Parameter missing: one bit for each key not yet found in any layer.
    fileprivate func prefetch(_ batch: PrefetchBatch, _ missing: inout UInt32, values: Bool) {
        var numbers = NumberBatch(repeating: Version.none)
        var count = 0
        for index in 0..<batch.count where missing & 1 << index != 0 {
            let number = keys.guess(batch.hashes[index])
            guard number != Version.none else { continue }
            missing ^= 1 << index
            numbers[count] = number
            count += 1
        }
        prefetchNewest(of: &numbers, count: count, values: values)
    }
}
