package import Base

/// A batch of keys to prefetch into the CPU cache before they are looked up.
///
/// A lookup takes four dependent cache misses (slot, entry, version, value), and more in the
/// tables. Prefetching each step for the whole batch overlaps them. This is only a hint: the keys
/// need not exist or be looked up.
package struct Foresight {
    package static let limit = Versions.Handful.count
    fileprivate var hashes = Versions.Handful(repeating: 0)
    /// Copies of the keys, if the tables are large enough to benefit from prefetching.
    fileprivate var keys: KeyHandful?
    package private(set) var count = 0

    package var isFull: Bool { count == Foresight.limit }

    fileprivate mutating func append(_ key: Bytes, hash: UInt32) {
        hashes[count] = hash
        keys?.append(key)
        count += 1
    }
}

/// Copies of at most `Foresight.limit` keys. Public so that it can be inlined into `Disk`.
public struct KeyHandful {
    /// An array with one element per key.
    public typealias Each<Element> = InlineArray<16, Element>

    @usableFromInline var bytes: [UInt8] = []
    @usableFromInline var places = Each<Range<Int>>(repeating: 0..<0)
    public private(set) var count = 0

    package init() { bytes.reserveCapacity(48 * Foresight.limit) }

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
    package func foresight() -> Foresight {
        var foresight = Foresight()
        if layers.tables.isVast { foresight.keys = KeyHandful() }
        return foresight
    }

    package func foresee(_ key: Bytes, in foresight: inout Foresight) {
        guard !foresight.isFull else { return }
        let hash = Keys.hash(key)
        layers.active.versions.keys.prefetchSlot(hash)
        layers.frozen.versions.keys.prefetchSlot(hash)
        foresight.append(key, hash: hash)
    }

    /// - Parameter values: whether to prefetch the values as well as the metadata.
    package func prefetch(_ foresight: Foresight, values: Bool) {
        var missing: UInt32 = 1 << foresight.count - 1
        layers.active.versions.prefetch(foresight, &missing, values: values)
        guard missing != 0 else { return }
        layers.frozen.versions.prefetch(foresight, &missing, values: values)
        // Prefetching a single key gains nothing.
        guard missing.nonzeroBitCount > 1, var keys = foresight.keys else { return }
        keys.keep { missing & 1 << $0 != 0 }
        layers.tables.prefetch(keys, toWrite: false)
    }
}

extension Versions {
    /// - Parameter missing: one bit for each key not yet found in any layer.
    fileprivate func prefetch(_ foresight: Foresight, _ missing: inout UInt32, values: Bool) {
        var numbers = Handful(repeating: Version.none)
        var count = 0
        for index in 0..<foresight.count where missing & 1 << index != 0 {
            let number = keys.guess(foresight.hashes[index])
            guard number != Version.none else { continue }
            missing ^= 1 << index
            numbers[count] = number
            count += 1
        }
        prefetchNewest(of: &numbers, count: count, values: values)
    }
}
