internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// A call of a client.
struct CallKey: Hashable {
    var session: ClientConnectionID
    var stream: UInt32
}

/// The wait queue of one lock or election: all keys directly under its name, oldest first. It is
/// built when a client first waits on this member and is then updated from events, each in
/// logarithmic time.
struct LockQueue {
    struct Entry {
        var create: Int64
        var key: [UInt8]
        var isDeleted = false
    }

    /// The lock name followed by a slash.
    let prefix: [UInt8]
    /// Events up to this revision are already reflected.
    private var since: Int64 = 0
    private var entries = Deque<Entry>()
    /// The number of deleted entries in `entries`.
    private var deletedCount = 0
    private var createRevisions: [[UInt8]: Int64] = [:]
    /// Local requests waiting for their key to reach the front, by key.
    var waiting: [[UInt8]: [CallKey]] = [:]
    /// Requests whose key was deleted since the queue was last processed.
    var orphaned: [CallKey] = []
    var observers: [CallKey] = []
    /// The queue changed in a way that may affect waiters or observers.
    var isDirty = false

    init(prefix: [UInt8]) { self.prefix = prefix }

    var isIdle: Bool { waiting.isEmpty && orphaned.isEmpty && observers.isEmpty }
    var first: Entry? { entries.first }
    /// The number of entries, including deleted ones.
    var length: Int { entries.count }

    /// Reloads the queue from the database. Waiters whose key was deleted or recreated move to
    /// `orphaned`.
    mutating func reload(_ sorted: [Entry], at revision: Int64) {
        let before = entries
        entries = Deque()
        deletedCount = 0
        createRevisions = [:]
        for place in sorted {
            entries.append(place)
            createRevisions[place.key] = place.create
        }
        since = revision
        for position in 0..<before.count
        where !before[position].isDeleted
            && createRevisions[before[position].key] != before[position].create
        {
            orphaned += waiting.removeValue(forKey: before[position].key) ?? []
        }
        checkInvariants()
    }

    mutating func put(_ key: [UInt8], create: Int64, mod: Int64) {
        checkInvariants()
        precondition(create > 0 && create <= mod, "a key changes no earlier than it comes")
        guard mod > since else { return }
        isDirty = isDirty || first?.key == key || entries.isEmpty
        guard createRevisions[key] == nil else { return }
        precondition(
            entries.last.map { $0.create <= create } ?? true, "who comes later stands behind")
        entries.append(Entry(create: create, key: key))
        createRevisions[key] = create
        checkInvariants()
    }

    mutating func delete(_ key: [UInt8], mod: Int64) {
        checkInvariants()
        guard mod > since, let create = createRevisions.removeValue(forKey: key) else { return }
        let wasFirst = first?.key == key
        markDeleted(key, create)
        if let calls = waiting.removeValue(forKey: key) { orphaned += calls }
        isDirty = isDirty || wasFirst || !orphaned.isEmpty
        checkInvariants()
    }

    private mutating func markDeleted(_ key: [UInt8], _ create: Int64) {
        precondition(!entries.isEmpty, "who leaves was there")
        var position = lowerBound(create)
        precondition(position < entries.count, "who leaves was there")
        while entries[position].key != key { position += 1 }
        entries[position].isDeleted = true
        deletedCount += 1
        while entries.first?.isDeleted == true {
            entries.removeFirst()
            deletedCount -= 1
        }
        if deletedCount > 64, deletedCount > entries.count / 2 { removeDeleted() }
        checkInvariants()
    }

    private mutating func removeDeleted() {
        precondition(deletedCount > 0, "there is a gap to close")
        let before = entries
        entries = Deque()
        deletedCount = 0
        for position in 0..<before.count where !before[position].isDeleted {
            entries.append(before[position])
        }
        precondition(
            deletedCount == 0 && entries.count == createRevisions.count,
            "only who is there keeps a place")
    }

    /// Checks the invariants.
    private func checkInvariants() {
        precondition(
            createRevisions.count == entries.count - deletedCount, "every key has one place")
        precondition(
            deletedCount >= 0 && deletedCount <= max(64, entries.count / 2),
            "a line closes its gaps")
        precondition(entries.first?.isDeleted != true, "somebody who is there comes first")
    }

    private func lowerBound(_ create: Int64) -> Int {
        var low = 0
        var high = entries.count
        while low < high {
            let middle = (low + high) / 2
            if entries[middle].create < create { low = middle + 1 } else { high = middle }
        }
        precondition(low <= entries.count, "a place is in the line, or at its end")
        precondition(low == 0 || entries[low - 1].create < create, "who came earlier stands before")
        precondition(
            low == entries.count || entries[low].create >= create, "who came later stands behind")
        return low
    }
}

/// The lock waiters and election observers on this member, and their queues.
struct LockQueues {
    /// A request whose key is in a queue.
    struct Waiter {
        var method: UInt32
        var line: Int
        var key: [UInt8]
        var create: Int64
        var deadline: Instant
        var savedResponse: SavedResponse?
        /// Its key is at the front, and a linearizable read is confirming that.
        var isConfirming = false
    }

    struct Observer {
        enum LastSent: Equatable {
            case nothing, noLeader
            case leader(create: Int64, mod: Int64)
        }

        var method: UInt32
        var line: Int
        var lastSent = LastSent.nothing
    }

    /// A LOCK or CAMPAIGN request that is proposed but not yet applied, with or without a session.
    struct ProposedRequest {
        var deadline: Instant
        var isCancelled = false
    }

    /// The queue entry that a command created or already had.
    struct QueuedKey {
        var prefix: [UInt8]
        var key: [UInt8]
        var create: Int64
        var mayWait: Bool
    }

    /// A session's saved response to a LOCK or CAMPAIGN, sent when the key reaches the front.
    struct SavedResponse {
        var answer: [UInt8]
        var repeated: Bool
    }

    /// A request that was applied in this turn.
    struct Arrival {
        var call: CallKey
        var method: UInt32
        var request: ProposedRequest
        var queuedKey: QueuedKey
        var savedResponse: SavedResponse?
    }

    private var queues: [LockQueue?] = []
    private var free: [Int] = []
    private var index: [[UInt8]: Int] = [:]
    var waiters: [CallKey: Waiter] = [:]

    /// The key prefix of the queue that a request waits in or observes.
    func prefix(of call: CallKey) -> [UInt8]? {
        let line = waiters[call]?.line ?? observers[call]?.line
        return line.map { self[$0].prefix }
    }

    var observers: [CallKey: Observer] = [:]
    var proposedRequests: [CallKey: ProposedRequest] = [:]
    var arrivals: [Arrival] = []
    /// Queues that need processing, in order.
    private var dirty: [Int] = []
    /// Events up to this revision have been processed.
    var processedRevision: Int64 = 0
    private var deadlines = DeadlineHeap()

    var isIdle: Bool { index.isEmpty }
    var deadline: Instant { deadlines.first }
    var deadlineCount: Int { deadlines.count }

    subscript(line: Int) -> LockQueue {
        get { queues[line]! }
        _modify { yield &queues[line]! }
    }

    /// The indexes of all open queues, in a deterministic order.
    var open: [Int] { queues.indices.filter { queues[$0] != nil } }

    func isOpen(_ line: Int) -> Bool { queues[line] != nil }

    func find(_ prefix: [UInt8]) -> Int? { index[prefix] }

    mutating func add(_ prefix: [UInt8]) -> Int {
        let line = free.popLast() ?? queues.count
        if line == queues.count { queues.append(nil) }
        precondition(queues[line] == nil, "a line is not given twice")
        queues[line] = LockQueue(prefix: prefix)
        index[prefix] = line
        checkInvariants()
        return line
    }

    mutating func closeIfIdle(_ line: Int) {
        checkInvariants()
        precondition(line >= 0 && line < queues.count, "only lines that were open are closed")
        guard let idle = queues[line], idle.isIdle else { return }
        index[idle.prefix] = nil
        queues[line] = nil
        free.append(line)
        checkInvariants()
    }

    /// Checks the invariants.
    func checkInvariants() {
        precondition(index.count + free.count == queues.count, "a line is open or free")
        precondition(waiters.count <= Limits.lockWaiters, "who waits keeps to the limit")
        precondition(observers.count <= Limits.observers, "who observes keeps to the limit")
    }

    mutating func markDirty(_ line: Int) {
        precondition(line >= 0 && line < queues.count, "only lines that were open are touched")
        queues[line]?.isDirty = true
        dirty.append(line)
    }

    mutating func takeDirty() -> [Int] {
        checkInvariants()
        var due: [Int] = []
        swap(&due, &dirty)
        precondition(dirty.isEmpty, "a line is looked at once")
        return due.filter { line in
            guard queues[line]?.isDirty == true else { return false }
            queues[line]!.isDirty = false
            return true
        }
    }

    /// Updates the queue that an event belongs to, if any.
    mutating func process(_ event: borrowing EventView) {
        guard let slash = event.key.lastSlash else { return }
        guard let line = index[event.key.extracting(...slash).array] else { return }
        let key = event.key.array
        let mod = event.facts.mod.rawValue
        precondition(mod > processedRevision, "every event is followed once")
        if event.kind == .put {
            queues[line]!.put(key, create: event.facts.create.rawValue, mod: mod)
        } else {
            queues[line]!.delete(key, mod: mod)
        }
        if queues[line]!.isDirty { dirty.append(line) }
        checkInvariants()
    }

    mutating func addWaiter(_ call: CallKey, _ standing: Waiter) {
        checkInvariants()
        precondition(isOpen(standing.line), "who waits stands in a line")
        self.waiters[call] = standing
        queues[standing.line]!.waiting[standing.key, default: []].append(call)
        if deadlines.count > 64, deadlines.count > 2 * self.waiters.count {
            let known = self.waiters
            deadlines.keep { known[$0] != nil }
        }
        deadlines.add(standing.deadline, call)
        precondition(self.waiters.count <= Limits.lockWaiters, "who waits keeps to the limit")
        checkInvariants()
    }

    mutating func removeWaiter(_ call: CallKey) -> Waiter? {
        checkInvariants()
        guard let left = waiters.removeValue(forKey: call) else { return nil }
        let line = left.line
        queues[line]!.orphaned.removeAll { $0 == call }
        queues[line]!.waiting[left.key]?.removeAll { $0 == call }
        if queues[line]!.waiting[left.key]?.isEmpty == true {
            queues[line]!.waiting[left.key] = nil
        }
        precondition(isOpen(line), "who waits stands in a line")
        closeIfIdle(line)
        return left
    }

    mutating func observe(_ call: CallKey, _ observer: Observer) {
        checkInvariants()
        precondition(isOpen(observer.line), "who observes looks at a line")
        observers[call] = observer
        queues[observer.line]!.observers.append(call)
        markDirty(observer.line)
        precondition(observers.count <= Limits.observers, "who observes keeps to the limit")
        checkInvariants()
    }

    mutating func removeObserver(_ call: CallKey) {
        checkInvariants()
        guard let observer = observers.removeValue(forKey: call) else { return }
        queues[observer.line]!.observers.removeAll { $0 == call }
        precondition(isOpen(observer.line), "who observes looks at a line")
        closeIfIdle(observer.line)
        checkInvariants()
    }

    /// The waiters whose deadline has passed, earliest first.
    mutating func takeExpired(at now: Instant) -> [CallKey] {
        checkInvariants()
        var late: [CallKey] = []
        while let call = deadlines.take(at: now) {
            if let standing = waiters[call], standing.deadline <= now { late.append(call) }
        }
        precondition(deadlines.first > now, "whoever was late is told")
        return late
    }
}

extension Bytes {
    /// Where the last slash is that has something behind it.
    fileprivate var lastSlash: Int? {
        var place = count - 2
        while place >= 0 {
            if self[place] == LockQueue.slash { return place }
            place -= 1
        }
        return nil
    }
}

extension LockQueue {
    static let slash = UInt8(ascii: "/")
}

/// A min-heap of deadlines. Entries of finished requests are skipped when they come due.
private struct DeadlineHeap {
    private struct Deadline {
        var at: Instant
        var call: CallKey
    }

    private var heap: [Deadline] = []

    var first: Instant { heap.first?.at ?? .never }
    var count: Int { heap.count }

    mutating func keep(_ isWanted: (CallKey) -> Bool) {
        let before = heap
        heap = []
        for alarm in before where isWanted(alarm.call) { add(alarm.at, alarm.call) }
        precondition(heap.count <= before.count, "nobody is woken who was not before")
    }

    mutating func add(_ instant: Instant, _ call: CallKey) {
        guard instant != .never else { return }
        heap.append(Deadline(at: instant, call: call))
        var at = heap.count - 1
        while at > 0, heap[at].at < heap[(at - 1) / 2].at {
            heap.swapAt(at, (at - 1) / 2)
            at = (at - 1) / 2
        }
        precondition(heap[0].at <= instant, "the first to be late comes first")
    }

    mutating func take(at now: Instant) -> CallKey? {
        guard let top = heap.first, top.at <= now else { return nil }
        let last = heap.removeLast()
        if !heap.isEmpty {
            heap[0] = last
            siftDown()
        }
        precondition(heap.isEmpty || heap[0].at >= top.at, "the first to be late comes first")
        return top.call
    }

    private mutating func siftDown() {
        precondition(!heap.isEmpty, "somebody sinks")
        var at = 0
        while true {
            var least = at
            for child in [2 * at + 1, 2 * at + 2]
            where child < heap.count && heap[child].at < heap[least].at {
                least = child
            }
            guard least != at else { return }
            heap.swapAt(at, least)
            at = least
        }
    }
}
