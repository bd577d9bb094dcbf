internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// A queue with cheap removal at the front and access by position.
struct Deque<Element> {
    private var elements: [Element?] = []
    private var head = 0

    var count: Int { elements.count - head }
    var isEmpty: Bool { count == 0 }
    var first: Element? { isEmpty ? nil : elements[head] }
    var last: Element? { isEmpty ? nil : elements[elements.count - 1] }

    subscript(position: Int) -> Element {
        get { elements[head + position]! }
        _modify { yield &elements[head + position]! }
    }

    mutating func append(_ element: Element) { elements.append(element) }

    @discardableResult
    mutating func removeFirst() -> Element {
        precondition(head < elements.count, "a queue gives only what it holds")
        let element = elements[head]!
        elements[head] = nil
        head += 1
        if head > 64, head * 2 > elements.count {
            elements.removeFirst(head)
            head = 0
        }
        precondition(head <= elements.count, "a queue begins before its end")
        checkInvariants()
        return element
    }

    mutating func remove(at position: Int) {
        precondition(position >= 0 && position < count, "a queue gives only what it holds")
        if position == 0 {
            removeFirst()
        } else {
            elements.remove(at: head + position)
        }
        checkInvariants()
    }

    mutating func removeAll() {
        elements.removeAll(keepingCapacity: true)
        head = 0
        checkInvariants()
    }

    /// What holds between any two changes.
    private func checkInvariants() {
        precondition(head >= 0 && head <= elements.count, "a queue begins before its end")
        precondition(head == 0 || elements[head - 1] == nil, "what was taken is let go")
    }

    func firstIndex(where matches: (Element) -> Bool) -> Int? {
        for position in 0..<count where matches(self[position]) { return position }
        return nil
    }
}
