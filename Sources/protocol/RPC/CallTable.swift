public import Base

/// A hash table keyed by call number, with linear probing. Every request inserts and removes an
/// entry, and `Dictionary` would dominate its cost.
///
/// It is public only so that other modules can specialise it.
public struct CallTable<Value> {
    @usableFromInline
    struct Slot {
        @usableFromInline var value: Value?
        /// 0 when it is empty.
        @usableFromInline var key: UInt32

        @inlinable
        init(key: UInt32, value: Value?) {
            self.key = key
            self.value = value
        }
    }

    @usableFromInline var slots: [Slot] = []
    @usableFromInline var held = 0
    /// The number of entries outside their home slot. If it is 0, removal needs no shifting.
    @usableFromInline var displaced = 0

    @inlinable
    public init() {}

    package var count: Int { held }
    package var isEmpty: Bool { held == 0 }

    /// Multiplicative hashing spreads numbers that a client chose to collide. Groups of four
    /// consecutive numbers stay adjacent, because they are used together.
    @inlinable
    static func home(_ key: UInt32, among count: Int) -> Int {
        let four =
            (UInt64(key >> 2) &* 0x9E37_79B9_7F4A_7C15) &>> UInt64(count.leadingZeroBitCount + 3)
        return Int(truncatingIfNeeded: four) << 2 | Int(key & 3)
    }

    @inlinable @inline(__always)
    func isHome(_ slot: Int, of key: UInt32) -> Bool { slot == Self.home(key, among: slots.count) }

    /// Where the key is, or the empty slot for it.
    @inlinable @inline(__always)
    func place(of key: UInt32) -> Int {
        var slot = Self.home(key, among: slots.count)
        while slots[slot].key != key, slots[slot].key != 0 { slot = (slot + 1) & (slots.count - 1) }
        return slot
    }

    @inlinable @inline(__always)
    func find(_ key: UInt32) -> Int? {
        guard held > 0 else { return nil }
        let slot = place(of: key)
        return slots[slot].key == 0 ? nil : slot
    }

    /// Prefetches a small table before a batch of changes, because it has probably left the CPU
    /// cache since the connection's last turn. Too little of a large table is used for this to pay.
    @inlinable
    public func prefetch() {
        let small = 64
        if slots.count <= small { slots.prefetch(0, count: slots.count) }
    }

    package func contains(_ key: UInt32) -> Bool { find(key) != nil }

    /// Setting nil removes.
    package subscript(key: UInt32) -> Value? {
        get { find(key).flatMap { slots[$0].value } }
        set {
            if let newValue { insert(key, newValue) } else { _ = remove(key) }
        }
    }

    /// Changes the value of `key` in place; nil when there is none.
    package mutating func update<Result>(
        _ key: UInt32, _ change: (inout Value) -> Result
    ) -> Result? {
        guard let slot = find(key) else { return nil }
        return change(&slots[slot].value!)
    }

    /// `key` is above 0.
    @inlinable
    public mutating func insert(_ key: UInt32, _ value: Value) {
        precondition(key != 0, "call 0 is the connection itself")
        if slots.count < 2 * (held + 1) { grow() }
        let slot = place(of: key)
        if slots[slot].key == 0 {
            held += 1
            displaced += isHome(slot, of: key) ? 0 : 1
        }
        slots[slot] = Slot(key: key, value: value)
    }

    @inlinable
    mutating func grow() {
        let old = slots
        slots = Array(repeating: Slot(key: 0, value: nil), count: max(8, 2 * old.count))
        (held, displaced) = (0, 0)
        for slot in old where slot.key != 0 { insert(slot.key, slot.value!) }
    }

    /// Removes `key`, and shifts later entries back so that lookups still find them.
    @inlinable
    public mutating func remove(_ key: UInt32) -> Value? {
        guard var gap = find(key) else { return nil }
        let value = slots[gap].value
        held -= 1
        displaced -= isHome(gap, of: key) ? 0 : 1
        let mask = slots.count - 1
        var next = (gap + 1) & mask
        while displaced > 0, slots[next].key != 0 {
            let distance = (next &- Self.home(slots[next].key, among: slots.count)) & mask
            if distance >= (next &- gap) & mask {
                slots[gap] = slots[next]
                displaced -= isHome(gap, of: slots[gap].key) ? 1 : 0
                gap = next
            }
            next = (next + 1) & mask
        }
        slots[gap] = Slot(key: 0, value: nil)
        return value
    }

    /// All numbers, in ascending order.
    package var numbers: [UInt32] { slots.map(\.key).filter { $0 != 0 }.sorted() }
}

extension CallTable.Slot: Equatable where Value: Equatable {}
extension CallTable.Slot: Sendable where Value: Sendable {}
extension CallTable: Equatable where Value: Equatable {}
extension CallTable: Sendable where Value: Sendable {}
