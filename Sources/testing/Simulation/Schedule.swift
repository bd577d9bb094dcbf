package import Base

/// What is to happen, in the order of time. Things at the same time come in an order that the seed
/// draws, so that nothing can lean on the order in which they were planned.
package struct Schedule<Item> {
    /// Small and plain, as the heap moves many of them; what is to happen stays where it is.
    private struct Slot {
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

    private var heap: [Slot] = []
    private var items: [Item?] = []
    /// Places of `items` that are free.
    private var free: [Int] = []
    private var generator: SeededGenerator
    private var sequence: UInt64 = 0

    package init(generator: SeededGenerator) { self.generator = generator }

    var count: Int { heap.count }

    package mutating func add(_ item: Item, at time: Moment) {
        sequence += 1
        let slot = Slot(
            time: time.nanoseconds, tie: generator.next(), sequence: sequence, place: keep(item))
        heap.append(slot)
        var hole = heap.count - 1
        while hole > 0 {
            let parent = (hole - 1) / 2
            guard slot.isBefore(heap[parent]) else { break }
            heap[hole] = heap[parent]
            hole = parent
        }
        heap[hole] = slot
    }

    private mutating func keep(_ item: Item) -> Int {
        guard let place = free.popLast() else {
            items.append(item)
            return items.count - 1
        }
        items[place] = item
        return place
    }

    package mutating func next() -> (time: Moment, item: Item)? {
        guard let last = heap.popLast() else { return nil }
        let first = heap.first ?? last
        if !heap.isEmpty { sink(last) }
        free.append(first.place)
        return (Moment(nanoseconds: first.time), items[first.place].take()!)
    }

    /// Puts it where it belongs, beginning at the top, whose place is free.
    private mutating func sink(_ slot: Slot) {
        var hole = 0
        while case var child = 2 * hole + 1, child < heap.count {
            if child + 1 < heap.count, heap[child + 1].isBefore(heap[child]) { child += 1 }
            guard heap[child].isBefore(slot) else { break }
            heap[hole] = heap[child]
            hole = child
        }
        heap[hole] = slot
    }
}
