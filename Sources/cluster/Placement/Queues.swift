internal import Base

/// Jobs in a row.
struct Queue: Equatable, Sendable {
    private var jobs: [Int32] = []
    private var head = 0

    var isEmpty: Bool { head == jobs.count }
    var count: Int { jobs.count - head }

    mutating func push(_ job: Int) { jobs.append(Int32(job)) }

    mutating func pop() -> Int? {
        guard head < jobs.count else { return nil }
        let job = jobs[head]
        head += 1
        if head == jobs.count {
            jobs.removeAll(keepingCapacity: head <= Limits.plan)
            head = 0
        }
        return Int(job)
    }
}

/// Units to reconsider: the highest priority first, and in arrival order within a priority.
struct PriorityQueue: Equatable, Sendable {
    private var queues: [Queue] = []
    private var top = -1

    var isEmpty: Bool { queues.allSatisfy(\.isEmpty) }

    mutating func push(_ job: Int, priority: Int) {
        while queues.count <= priority { queues.append(Queue()) }
        queues[priority].push(job)
        top = max(top, priority)
    }

    mutating func pop() -> Int? {
        while top >= 0 {
            if let job = queues[top].pop() { return job }
            top -= 1
        }
        return nil
    }
}

/// Jobs that are to be looked at again when their time has come: a heap.
struct Alarms: Equatable, Sendable {
    private struct Alarm: Equatable {
        var due: Instant
        var job: Int32
    }

    private var heap: [Alarm] = []

    var next: Instant { heap.first?.due ?? .never }

    mutating func add(_ job: Int, at due: Instant) {
        guard due != .never else { return }
        heap.append(Alarm(due: due, job: Int32(job)))
        var place = heap.count - 1
        while place > 0, heap[place].due < heap[(place - 1) / 2].due {
            heap.swapAt(place, (place - 1) / 2)
            place = (place - 1) / 2
        }
    }

    mutating func pop(until now: Instant) -> Int? {
        guard let first = heap.first, first.due <= now else { return nil }
        heap.swapAt(0, heap.count - 1)
        heap.removeLast()
        var place = 0
        while true {
            let children = (2 * place + 1)..<min(2 * place + 3, max(2 * place + 1, heap.count))
            guard let least = children.min(by: { heap[$0].due < heap[$1].due }),
                heap[least].due < heap[place].due
            else { return Int(first.job) }
            heap.swapAt(place, least)
            place = least
        }
    }
}
