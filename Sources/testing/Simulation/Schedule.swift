package import Base

/// Events in the order of their times. The seed orders those with the same time, so that nothing can
/// depend on the order in which they were added.
package struct Schedule<Item> {
    private var heap = Heap()
    private var items: [Item?] = []
    /// The free indices of `items`.
    private var free: [Int] = []
    private var generator: SeededGenerator
    private var sequence: UInt64 = 0

    package init(generator: SeededGenerator) { self.generator = generator }

    var count: Int { items.count - free.count }

    package mutating func add(_ item: Item, at time: Moment) {
        sequence += 1
        let place = free.popLast() ?? items.count
        if place == items.count { items.append(item) } else { items[place] = item }
        heap.insert(
            .init(time: time.nanoseconds, tie: generator.next(), sequence: sequence, place: place))
    }

    package mutating func next() -> (time: Moment, item: Item)? {
        guard let first = heap.popFirst() else { return nil }
        free.append(first.place)
        return (Moment(nanoseconds: first.time), items[first.place].take()!)
    }
}

/// It is not generic, so it is as fast for other targets as for this one.
private struct Heap {
    /// The heap moves many of these, so the events themselves stay where they are.
    struct Slot {
        var time: UInt64
        var tie: UInt64
        var sequence: UInt64
        var place: Int

        func isBefore(_ other: Slot) -> Bool {
            if time != other.time { return time < other.time }
            if tie != other.tie { return tie < other.tie }
            return sequence < other.sequence
        }
    }

    private var slots: [Slot] = []

    mutating func insert(_ slot: Slot) {
        slots.append(slot)
        var hole = slots.count - 1
        while hole > 0 {
            let parent = (hole - 1) / 2
            guard slot.isBefore(slots[parent]) else { break }
            slots[hole] = slots[parent]
            hole = parent
        }
        slots[hole] = slot
    }

    mutating func popFirst() -> Slot? {
        guard let last = slots.popLast() else { return nil }
        guard let first = slots.first else { return last }
        var hole = 0
        while case var child = 2 * hole + 1, child < slots.count {
            if child + 1 < slots.count, slots[child + 1].isBefore(slots[child]) { child += 1 }
            guard slots[child].isBefore(last) else { break }
            slots[hole] = slots[child]
            hole = child
        }
        slots[hole] = last
        return first
    }
}
