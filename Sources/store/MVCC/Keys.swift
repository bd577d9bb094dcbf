internal import Base

/// The keys of an overlay, each once and numbered as they came, with the newest version of each; found by
/// their hash.
///
/// A slot is zero, or a key: its hash above, its number and one below. A search begins at the slot that the
/// hash points to and ends at an empty one (Knuth, "Sorting and Searching", 6.4, algorithm L). Keys never
/// leave, and at least half of the slots are empty.
struct Keys: Sendable {
    private struct Entry: BitwiseCopyable, Sendable {
        var start: Arena.Offset
        var count: UInt32
        var newest: UInt32
    }

    /// Where a key is, or would be put.
    struct Place {
        var hash: UInt32
        /// None when it is not there.
        var number: UInt32
        var isFound: Bool { number != Version.none }
    }

    private var arena = Arena()
    private var entries = PagedArray<Entry>()
    private var slots: [UInt64] = []

    private static let fewestSlots = 16

    var count: Int { entries.count }
    /// A key has two to four slots, and counts for three: writes are paced by this figure, so it must not
    /// leap when the slots are doubled.
    var byteCount: Int { arena.count + entries.byteCount + 3 * count * MemoryLayout<UInt64>.size }

    @_lifetime(borrow self)
    func bytes(of number: UInt32) -> Bytes {
        let entry = entries[Int(number)]
        return arena.bytes(at: entry.start, count: Int(entry.count))
    }

    /// The newest version of a key.
    func newest(of number: UInt32) -> UInt32 { entries[Int(number)].newest }

    mutating func setNewest(_ version: UInt32, of number: UInt32) {
        entries[Int(number)].newest = version
    }

    func prefetchEntry(of number: UInt32) { entries.prefetch(Int(number)) }

    func prefetchBytes(of number: UInt32) {
        let entry = entries[Int(number)]
        arena.prefetch(entry.start, count: Int(entry.count))
    }

    static func hash(_ key: Bytes) -> UInt32 {
        UInt32(truncatingIfNeeded: Hash64.of(key) >> 32)
    }

    /// Asks for where the search for a key begins.
    func prefetchSlot(_ hash: UInt32) {
        if !slots.isEmpty { slots.prefetch(Int(hash) & (slots.count - 1)) }
    }

    /// The first key that has this hash, most likely the only one, if there is one.
    func guess(_ hash: UInt32) -> UInt32 { search(hash) { _ in true } }

    func find(_ key: Bytes) -> Place {
        let hash = Self.hash(key)
        return Place(hash: hash, number: search(hash) { bytes(of: $0).compared(to: key) == 0 })
    }

    @inline(__always)
    private func search(_ hash: UInt32, _ isMeant: (UInt32) -> Bool) -> UInt32 {
        guard !slots.isEmpty else { return Version.none }
        var at = Int(hash) & (slots.count - 1)
        while slots[at] != 0 {
            if UInt32(slots[at] >> 32) == hash {
                let number = UInt32(truncatingIfNeeded: slots[at]) - 1
                if isMeant(number) { return number }
            }
            at = (at + 1) & (slots.count - 1)
        }
        return Version.none
    }

    /// Adds a key that was not found, and returns its number.
    mutating func add(_ key: Bytes, hash: UInt32) -> UInt32 {
        precondition(entries.count < Int(Version.none) - 1, "the overlay is full")
        if (entries.count + 1) * 2 > slots.count { grow() }
        let number = UInt32(entries.count)
        entries.append(
            Entry(start: arena.append(key), count: UInt32(key.count), newest: Version.none))
        fill(UInt64(hash) << 32 | UInt64(number + 1))
        return number
    }

    private mutating func grow() {
        let old = slots
        slots = Array(repeating: 0, count: max(Self.fewestSlots, old.count * 2))
        for slot in old where slot != 0 { fill(slot) }
    }

    private mutating func fill(_ slot: UInt64) {
        var at = Int(slot >> 32) & (slots.count - 1)
        while slots[at] != 0 { at = (at + 1) & (slots.count - 1) }
        slots[at] = slot
    }

    mutating func removeAll() {
        arena.removeAll()
        entries.removeAll()
        // Small ones are used again and again: each transaction has an overlay of its own.
        slots = slots.isEmpty ? [] : Array(repeating: 0, count: Self.fewestSlots)
    }
}
