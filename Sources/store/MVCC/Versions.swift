internal import Base

/// One version of a key: what one write made of it.
struct Version: BitwiseCopyable, Sendable {
    /// Instead of a number: there is none.
    static let none = UInt32.max

    var create: Int64
    var mod: Int64
    var version: Int64
    var lease: Int64
    var value: SharingArena.Location
    /// The number of its key.
    var key: UInt32
    var valueCount: UInt32
    /// Its place among the writes of its revision.
    var sub: UInt32
    /// The version of the same key before this one, in the same overlay.
    var previous: UInt32
    /// The version before this one that bears the same lease, in the same overlay.
    var sameLease: UInt32
    var kind: EventKind

    var isLive: Bool { kind == .put }

    var facts: Facts {
        Facts(
            create: Revision(rawValue: create), mod: Revision(rawValue: mod), version: version,
            lease: LeaseID(rawValue: lease))
    }
}

/// All versions of an overlay, in the order they were written. A version's place here is its number.
struct Versions: Sendable {
    private(set) var keys = Keys()
    private var values = SharingArena()
    private var list = PagedArray<Version>()

    var count: Int { list.count }
    var byteCount: Int { keys.byteCount + values.count + list.byteCount }

    subscript(number: UInt32) -> Version { list[Int(number)] }

    @_lifetime(borrow self)
    func key(of number: UInt32) -> Bytes { keys.bytes(of: list[Int(number)].key) }

    @_lifetime(borrow self)
    func value(of number: UInt32) -> Bytes {
        let place = list[Int(number)].value
        return values.bytes(at: place, count: Int(list[Int(number)].valueCount))
    }

    func prefetch(_ number: UInt32) { list.prefetch(Int(number)) }

    func prefetchValue(of number: UInt32) {
        let version = list[Int(number)]
        values.prefetch(version.value, count: Int(version.valueCount))
    }

    /// The key or version numbers of one prefetch batch.
    typealias NumberBatch = KeyBatch.PerKey<UInt32>

    /// Asks for the newest versions of the first `count` of these keys, and puts their numbers in place of the
    /// keys'. The memory works on all of them at once.
    func prefetchNewest(of numbers: inout NumberBatch, count: Int, values: Bool) {
        for index in 0..<count { keys.prefetchEntry(of: numbers[index]) }
        for index in 0..<count {
            keys.prefetchBytes(of: numbers[index])
            numbers[index] = keys.newest(of: numbers[index])
            prefetch(numbers[index])
        }
        guard values else { return }
        for index in 0..<count { prefetchValue(of: numbers[index]) }
    }

    /// Asks for what belongs to versions that come soon after this one: their keys, and what they replaced.
    func prefetch(behind number: UInt32) {
        let far = Int(number) + 24
        guard far < list.count else { return }
        keys.prefetchEntry(of: list[far].key)
        if list[far].previous != Version.none { prefetch(list[far].previous) }
        let near = Int(number) + 12
        keys.prefetchBytes(of: list[near].key)
        if list[near].previous != Version.none { prefetchValue(of: list[near].previous) }
    }

    mutating func lend(_ entry: [UInt8]) { values.share(entry) }

    /// Adds a key that was not found, and returns its number.
    mutating func add(_ key: Bytes, hash: UInt32) -> UInt32 { keys.add(key, hash: hash) }

    /// Adds the newest version of a key, and returns its number.
    mutating func append(_ write: Write, key: UInt32, value: Bytes) -> UInt32 {
        precondition(list.count < Int(Version.none), "the overlay is full")
        let number = UInt32(list.count)
        list.append(
            Version(
                create: write.facts.create.rawValue, mod: write.facts.mod.rawValue,
                version: write.facts.version, lease: write.facts.lease.rawValue,
                value: values.append(value), key: key, valueCount: UInt32(value.count),
                sub: write.sub, previous: keys.newest(of: key), sameLease: Version.none,
                kind: write.kind))
        keys.setNewest(number, of: key)
        return number
    }

    mutating func link(_ number: UInt32, sameLease other: UInt32) {
        list[Int(number)].sameLease = other
    }

    mutating func removeAll() {
        keys.removeAll()
        values.removeAll()
        list.removeAll()
    }

    /// Whether none of a few versions after `revision` is of a key in the range; false when there are many.
    func isUnchanged(_ range: KeyRange, since revision: Revision) -> Bool {
        let first = first(from: revision.next)
        guard count - first <= Limits.lookedBack else { return false }
        return (first..<count).allSatisfy { !range.contains(key(of: UInt32($0))) }
    }

    /// The number of the first version at or after `revision`.
    func first(from revision: Revision) -> Int {
        var low = 0
        var high = list.count
        while low < high {
            let middle = (low + high) / 2
            if list[middle].mod >= revision.rawValue { high = middle } else { low = middle + 1 }
        }
        return low
    }
}

/// What a write makes of a key, beside its value.
struct Write {
    var kind: EventKind
    var facts: Facts
    var sub: UInt32
}
