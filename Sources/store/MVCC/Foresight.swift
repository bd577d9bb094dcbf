package import Base

/// Keys that will soon be looked up, one after the other.
///
/// Each waits for the memory four times: for its slot, its entry, its version and its value; and more often in the
/// tables. What is known before is asked for together, step by step, and then comes in the time of one. It is a
/// hint: keys may be missing, or never be looked up.
package struct Foresight {
    package static let limit = Versions.Handful.count
    fileprivate var hashes = Versions.Handful(repeating: 0)
    /// If the tables want to hear of them.
    fileprivate var keys: KeyHandful?
    package private(set) var count = 0

    package var isFull: Bool { count == Foresight.limit }

    fileprivate mutating func append(_ key: Bytes, hash: UInt32) {
        hashes[count] = hash
        keys?.append(key)
        count += 1
    }
}

/// Copies of at most `Foresight.limit` keys. Public, to be inlined where the tables are.
public struct KeyHandful {
    /// One for each key.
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

    /// - Parameter values: they are wanted, too, and not only what is known of them.
    package func prefetch(_ foresight: Foresight, values: Bool) {
        var missing: UInt32 = 1 << foresight.count - 1
        layers.active.versions.prefetch(foresight, &missing, values: values)
        guard missing != 0 else { return }
        layers.frozen.versions.prefetch(foresight, &missing, values: values)
        // One alone waits no less for being asked for.
        guard missing.nonzeroBitCount > 1, var keys = foresight.keys else { return }
        keys.keep { missing & 1 << $0 != 0 }
        layers.tables.prefetch(keys, toWrite: false)
    }
}

extension Versions {
    /// - Parameter missing: a bit for each key that no layer had so far.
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
