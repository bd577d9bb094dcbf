internal import Base

/// Leases, indexed by id and by expiry time.
///
/// Leases that expire in the same tick (about a thirtieth of a second) share a bucket, and the
/// buckets form a min-heap. Each lease knows its position in its bucket, so a renewal just moves it
/// to the end of another. A million leases that expire together are one bucket, which is drained
/// from its end without sorting.
struct Leases: Sendable {
    struct Lease: Sendable {
        var id: LeaseID
        var ttl: Int64
        var expiry: Instant
        /// A key may bear it; false only if certainly none does.
        var mayHaveKeys = false
    }

    /// What a checkpoint does to the table: first what ended, then what there is.
    struct Changes: Sendable {
        var ended: [LeaseID] = []
        var written: [Lease] = []
    }

    static let recordSize = 16

    private struct Slot: Sendable {
        var lease: Lease
        var bucket: Int32
        /// In the bucket; -1 when the slot is free.
        var place: Int32
        /// In `changed`.
        var isChanged: Bool
    }

    private struct ExpiryBucket: Sendable {
        var tick: UInt64
        /// In the heap.
        var place: Int32
        var slots: [Int32] = []
    }

    private var slots: [Slot] = []
    private var free: [Int32] = []
    private var index: [QuickKey: Int32] = [:]
    private var buckets: [ExpiryBucket] = []
    private var freeBuckets: [Int32] = []
    private var bucketIndex: [QuickKey: Int32] = [:]
    /// Buckets, the first to end on top.
    private var heap: [Int32] = []
    /// Slots that were written since the last checkpoint began.
    private var changed: [Int32] = []
    private var ended: [LeaseID] = []

    init() {}

    init(tables: any Tables) {
        var leases = Leases()
        tables.scan(.leases, from: Bytes(), to: nil, descending: false) { key, record in
            let id = LeaseID(rawValue: Int64(bitPattern: key.head(at: 0)))
            let expiry = Instant(nanoseconds: record.little(at: 8))
            leases.add(Lease(id: id, ttl: record.little(at: 0), expiry: expiry))
            return true
        }
        var last = LeaseID.none
        tables.scan(.attachments, from: Bytes(), to: nil, descending: false) { key, _ in
            let id = LeaseID(rawValue: Int64(bitPattern: key.head(at: 0)))
            if id != last { _ = leases.attach(id) }
            last = id
            return true
        }
        _ = leases.takeChanges()
        self = leases
    }

    var count: Int { index.count }

    subscript(id: LeaseID) -> Lease? { index[QuickKey(id.rawValue)].map { slots[Int($0)].lease } }

    func contains(_ id: LeaseID) -> Bool { index[QuickKey(id.rawValue)] != nil }

    mutating func add(_ lease: Lease) {
        let slot = free.popLast() ?? Int32(slots.count)
        if Int(slot) == slots.count {
            slots.append(Slot(lease: lease, bucket: 0, place: -1, isChanged: false))
        } else {
            slots[Int(slot)].lease = lease
        }
        index[QuickKey(lease.id.rawValue)] = slot
        lay(slot, at: Leases.tick(of: lease.expiry))
        noteChange(slot)
    }

    /// A key is to bear it; false when there is no such lease.
    mutating func attach(_ id: LeaseID) -> Bool {
        guard let slot = index[QuickKey(id.rawValue)] else { return false }
        slots[Int(slot)].lease.mayHaveKeys = true
        return true
    }

    /// Searches that nothing waits for overlap, and so do their waits for the memory.
    func prefetch(_ ids: ArraySlice<Int64>) {
        for id in ids {
            if let slot = index[QuickKey(id)] { slots.prefetch(Int(slot)) }
        }
    }

    /// Returns it as it was; nil when there is none.
    mutating func renew(_ id: LeaseID, from start: Instant) -> Lease? {
        guard let slot = index[QuickKey(id.rawValue)] else { return nil }
        let lease = slots[Int(slot)].lease
        let expiry = start + .seconds(UInt64(lease.ttl))
        slots[Int(slot)].lease.expiry = expiry
        noteChange(slot)
        let tick = Leases.tick(of: expiry)
        if buckets[Int(slots[Int(slot)].bucket)].tick != tick {
            take(slot)
            lay(slot, at: tick)
        }
        return lease
    }

    mutating func remove(_ id: LeaseID) {
        guard let slot = index.removeValue(forKey: QuickKey(id.rawValue)) else { return }
        take(slot)
        slots[Int(slot)].place = -1
        free.append(slot)
        ended.append(id)
    }

    /// What changed since this was last asked.
    mutating func takeChanges() -> Changes {
        var changes = Changes()
        swap(&changes.ended, &ended)
        changes.written.reserveCapacity(changed.count)
        for slot in changed {
            slots[Int(slot)].isChanged = false
            if slots[Int(slot)].place >= 0 { changes.written.append(slots[Int(slot)].lease) }
        }
        changed.removeAll()
        return changes
    }

    private mutating func noteChange(_ slot: Int32) {
        guard !slots[Int(slot)].isChanged else { return }
        slots[Int(slot)].isChanged = true
        changed.append(slot)
    }
}

// By name.
extension Leases {
    /// At most so many names above `after`, in order.
    func names(after: LeaseID, limit: Int) -> [LeaseID] {
        var names: [LeaseID] = []
        var bound = LeaseID(rawValue: .max)
        for slot in slots where slot.place >= 0 && slot.lease.id > after {
            guard slot.lease.id <= bound else { continue }
            names.append(slot.lease.id)
            guard names.count > limit, names.count == 2 * limit else { continue }
            names.sort()
            names.removeLast(limit)
            bound = names[limit - 1]
        }
        names.sort()
        return Array(names.prefix(limit))
    }
}

// By time.
extension Leases {
    /// When the next bucket has ended as a whole.
    var nextExpiry: Instant? { heap.first.map { end(of: $0) } }

    /// Those whose bucket has ended at `instant`, bucket by bucket, passing by the first `skipped`. Removing
    /// them in this order moves no others.
    func expired(at instant: Instant, limit: Int, skipping skipped: Int = 0) -> [LeaseID] {
        var found: [LeaseID] = []
        var skip = skipped
        visitInOrder { bucket in
            guard end(of: bucket) <= instant else { return false }
            let ids = buckets[Int(bucket)].slots
            let first = ids.count - min(skip, ids.count)
            skip -= ids.count - first
            for place in stride(from: first - 1, through: 0, by: -1) {
                guard found.count < limit else { return false }
                found.append(slots[Int(ids[place])].lease.id)
            }
            return true
        }
        return found
    }

    private static func tick(of expiry: Instant) -> UInt64 {
        expiry.nanoseconds / Limits.leaseTick.nanoseconds
    }

    private func end(of bucket: Int32) -> Instant {
        Instant(nanoseconds: (buckets[Int(bucket)].tick + 1) * Limits.leaseTick.nanoseconds)
    }

    private mutating func lay(_ slot: Int32, at tick: UInt64) {
        let bucket = bucket(for: tick)
        slots[Int(slot)].bucket = bucket
        slots[Int(slot)].place = Int32(buckets[Int(bucket)].slots.count)
        buckets[Int(bucket)].slots.append(slot)
    }

    private mutating func bucket(for tick: UInt64) -> Int32 {
        if let bucket = bucketIndex[QuickKey(Int64(tick))] { return bucket }
        let new = ExpiryBucket(tick: tick, place: Int32(heap.count))
        let bucket = freeBuckets.popLast() ?? Int32(buckets.count)
        if Int(bucket) == buckets.count { buckets.append(new) } else { buckets[Int(bucket)] = new }
        bucketIndex[QuickKey(Int64(tick))] = bucket
        heap.append(bucket)
        rise(heap.count - 1)
        return bucket
    }

    /// Removes a lease from its bucket; the last one takes its position.
    private mutating func take(_ slot: Int32) {
        let bucket = Int(slots[Int(slot)].bucket)
        let place = Int(slots[Int(slot)].place)
        let top = buckets[bucket].slots.removeLast()
        if top != slot {
            buckets[bucket].slots[place] = top
            slots[Int(top)].place = Int32(place)
        }
        if buckets[bucket].slots.isEmpty { clear(Int32(bucket)) }
    }

    private mutating func clear(_ bucket: Int32) {
        let place = Int(buckets[Int(bucket)].place)
        bucketIndex[QuickKey(Int64(buckets[Int(bucket)].tick))] = nil
        buckets[Int(bucket)].slots = []
        freeBuckets.append(bucket)
        let last = heap.removeLast()
        guard last != bucket else { return }
        put(last, at: place)
        sink(place)
        rise(Int(buckets[Int(last)].place))
    }
}

// The heap of buckets.
extension Leases {
    /// Visits buckets, the first to end first, until `visit` returns false. Looks at no more of the heap
    /// than it must.
    private func visitInOrder(_ visit: (Int32) -> Bool) {
        var near = heap.isEmpty ? [] : [0]
        while let place = takeFirst(&near) {
            guard visit(heap[place]) else { return }
            for child in [2 * place + 1, 2 * place + 2] where child < heap.count {
                near.append(child)
                var at = near.count - 1
                while at > 0 && precedes(near[at], near[(at - 1) / 2]) {
                    near.swapAt(at, (at - 1) / 2)
                    at = (at - 1) / 2
                }
            }
        }
    }

    /// Takes the first of `near`, a small heap of places in the large one.
    private func takeFirst(_ near: inout [Int]) -> Int? {
        guard let first = near.first else { return nil }
        let last = near.removeLast()
        guard !near.isEmpty else { return first }
        near[0] = last
        var at = 0
        while true {
            var least = at
            for child in [2 * at + 1, 2 * at + 2]
            where child < near.count && precedes(near[child], near[least]) {
                least = child
            }
            guard least != at else { return first }
            near.swapAt(at, least)
            at = least
        }
    }

    private func precedes(_ left: Int, _ right: Int) -> Bool {
        buckets[Int(heap[left])].tick < buckets[Int(heap[right])].tick
    }

    private mutating func put(_ bucket: Int32, at place: Int) {
        heap[place] = bucket
        buckets[Int(bucket)].place = Int32(place)
    }

    private mutating func exchange(_ left: Int, _ right: Int) {
        let bucket = heap[left]
        put(heap[right], at: left)
        put(bucket, at: right)
    }

    private mutating func rise(_ place: Int) {
        var place = place
        while place > 0 && precedes(place, (place - 1) / 2) {
            exchange(place, (place - 1) / 2)
            place = (place - 1) / 2
        }
    }

    private mutating func sink(_ place: Int) {
        var place = place
        while true {
            var least = place
            for child in [2 * place + 1, 2 * place + 2]
            where child < heap.count && precedes(child, least) {
                least = child
            }
            guard least != place else { return }
            exchange(place, least)
            place = least
        }
    }
}
