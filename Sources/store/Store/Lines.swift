internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// A call of a client.
struct CallKey: Hashable {
    var session: SessionID
    var stream: UInt32
}

/// The wait queue of one lock or election: all keys directly under its name, oldest first. It is
/// built when a client first waits on this member and is then updated from events, each in
/// logarithmic time.
struct Line {
    struct Place {
        var create: Int64
        var key: [UInt8]
        var isGone = false
    }

    /// The lock name followed by a slash.
    let prefix: [UInt8]
    /// Events up to this revision are already reflected.
    private var since: Int64 = 0
    private var places = Deque<Place>()
    /// The number of deleted entries in `places`.
    private var gone = 0
    private var creates: [[UInt8]: Int64] = [:]
    /// Local requests waiting for their key to reach the front, by key.
    var waiting: [[UInt8]: [CallKey]] = [:]
    /// Requests whose key was deleted since the queue was last processed.
    var bereft: [CallKey] = []
    var observers: [CallKey] = []
    /// The queue changed in a way that may affect waiters or observers.
    var isTouched = false

    init(prefix: [UInt8]) { self.prefix = prefix }

    var isIdle: Bool { waiting.isEmpty && bereft.isEmpty && observers.isEmpty }
    var first: Place? { places.first }
    /// The number of entries, including deleted ones.
    var length: Int { places.count }

    /// Reloads the queue from the database. Waiters whose key was deleted or recreated move to
    /// `bereft`.
    mutating func fill(_ sorted: [Place], at revision: Int64) {
        let before = places
        places = Deque()
        gone = 0
        creates = [:]
        for place in sorted {
            places.append(place)
            creates[place.key] = place.create
        }
        since = revision
        for position in 0..<before.count
        where !before[position].isGone && creates[before[position].key] != before[position].create {
            bereft += waiting.removeValue(forKey: before[position].key) ?? []
        }
        checkInvariants()
    }

    mutating func put(_ key: [UInt8], create: Int64, mod: Int64) {
        checkInvariants()
        precondition(create > 0 && create <= mod, "a key changes no earlier than it comes")
        guard mod > since else { return }
        isTouched = isTouched || first?.key == key || places.isEmpty
        guard creates[key] == nil else { return }
        precondition(
            places.last.map { $0.create <= create } ?? true, "who comes later stands behind")
        places.append(Place(create: create, key: key))
        creates[key] = create
        checkInvariants()
    }

    mutating func delete(_ key: [UInt8], mod: Int64) {
        checkInvariants()
        guard mod > since, let create = creates.removeValue(forKey: key) else { return }
        let wasFirst = first?.key == key
        leave(key, create)
        if let calls = waiting.removeValue(forKey: key) { bereft += calls }
        isTouched = isTouched || wasFirst || !bereft.isEmpty
        checkInvariants()
    }

    private mutating func leave(_ key: [UInt8], _ create: Int64) {
        precondition(!places.isEmpty, "who leaves was there")
        var position = lowerBound(create)
        precondition(position < places.count, "who leaves was there")
        while places[position].key != key { position += 1 }
        places[position].isGone = true
        gone += 1
        while places.first?.isGone == true {
            places.removeFirst()
            gone -= 1
        }
        if gone > 64, gone > places.count / 2 { closeGaps() }
        checkInvariants()
    }

    private mutating func closeGaps() {
        precondition(gone > 0, "there is a gap to close")
        let before = places
        places = Deque()
        gone = 0
        for position in 0..<before.count where !before[position].isGone {
            places.append(before[position])
        }
        precondition(gone == 0 && places.count == creates.count, "only who is there keeps a place")
    }

    /// Checks the invariants.
    private func checkInvariants() {
        precondition(creates.count == places.count - gone, "every key has one place")
        precondition(gone >= 0 && gone <= max(64, places.count / 2), "a line closes its gaps")
        precondition(places.first?.isGone != true, "somebody who is there comes first")
    }

    private func lowerBound(_ create: Int64) -> Int {
        var low = 0
        var high = places.count
        while low < high {
            let middle = (low + high) / 2
            if places[middle].create < create { low = middle + 1 } else { high = middle }
        }
        precondition(low <= places.count, "a place is in the line, or at its end")
        precondition(low == 0 || places[low - 1].create < create, "who came earlier stands before")
        precondition(
            low == places.count || places[low].create >= create, "who came later stands behind")
        return low
    }
}

/// The lock waiters and election observers on this member, and their queues.
struct Lines {
    /// A request whose key is in a queue.
    struct Standing {
        var method: UInt32
        var line: Int
        var key: [UInt8]
        var create: Int64
        var deadline: Instant
        var kept: Kept?
        /// Its key is at the front, and a linearizable read is confirming that.
        var isConfirming = false
    }

    struct Observer {
        enum Told: Equatable {
            case nothing, nobody
            case leader(create: Int64, mod: Int64)
        }

        var method: UInt32
        var line: Int
        var told = Told.nothing
    }

    /// A LOCK or CAMPAIGN request that is proposed but not yet applied, with or without a session.
    struct Asking {
        var deadline: Instant
        var isCancelled = false
    }

    /// The queue entry that a command created or already had.
    struct Taken {
        var prefix: [UInt8]
        var key: [UInt8]
        var create: Int64
        var mayWait: Bool
    }

    /// A session's saved response to a LOCK or CAMPAIGN, sent when the key reaches the front.
    struct Kept {
        var answer: [UInt8]
        var repeated: Bool
    }

    /// A request that was applied in this turn.
    struct Arrival {
        var call: CallKey
        var method: UInt32
        var asking: Asking
        var place: Taken
        var kept: Kept?
    }

    private var lines: [Line?] = []
    private var free: [Int] = []
    private var index: [[UInt8]: Int] = [:]
    var standing: [CallKey: Standing] = [:]

    /// The key prefix of the queue that a request waits in or observes.
    func prefix(of call: CallKey) -> [UInt8]? {
        let line = standing[call]?.line ?? observers[call]?.line
        return line.map { self[$0].prefix }
    }

    var observers: [CallKey: Observer] = [:]
    var asking: [CallKey: Asking] = [:]
    var arrivals: [Arrival] = []
    /// Queues that need processing, in order.
    private var touched: [Int] = []
    /// Events up to this revision have been processed.
    var followed: Int64 = 0
    private var alarms = Alarms()

    var isIdle: Bool { index.isEmpty }
    var deadline: Instant { alarms.first }
    var alarmCount: Int { alarms.count }

    subscript(line: Int) -> Line {
        get { lines[line]! }
        _modify { yield &lines[line]! }
    }

    /// The indexes of all open queues, in a deterministic order.
    var open: [Int] { lines.indices.filter { lines[$0] != nil } }

    func isOpen(_ line: Int) -> Bool { lines[line] != nil }

    func find(_ prefix: [UInt8]) -> Int? { index[prefix] }

    mutating func add(_ prefix: [UInt8]) -> Int {
        let line = free.popLast() ?? lines.count
        if line == lines.count { lines.append(nil) }
        precondition(lines[line] == nil, "a line is not given twice")
        lines[line] = Line(prefix: prefix)
        index[prefix] = line
        checkInvariants()
        return line
    }

    mutating func closeIfIdle(_ line: Int) {
        checkInvariants()
        precondition(line >= 0 && line < lines.count, "only lines that were open are closed")
        guard let idle = lines[line], idle.isIdle else { return }
        index[idle.prefix] = nil
        lines[line] = nil
        free.append(line)
        checkInvariants()
    }

    /// Checks the invariants.
    func checkInvariants() {
        precondition(index.count + free.count == lines.count, "a line is open or free")
        precondition(standing.count <= Limits.standing, "who waits keeps to the limit")
        precondition(observers.count <= Limits.observers, "who observes keeps to the limit")
    }

    mutating func touch(_ line: Int) {
        precondition(line >= 0 && line < lines.count, "only lines that were open are touched")
        lines[line]?.isTouched = true
        touched.append(line)
    }

    mutating func takeTouched() -> [Int] {
        checkInvariants()
        var due: [Int] = []
        swap(&due, &touched)
        precondition(touched.isEmpty, "a line is looked at once")
        return due.filter { line in
            guard lines[line]?.isTouched == true else { return false }
            lines[line]!.isTouched = false
            return true
        }
    }

    /// Updates the queue that an event belongs to, if any.
    mutating func follow(_ event: borrowing EventView) {
        guard let slash = event.key.lastSlash else { return }
        guard let line = index[event.key.extracting(...slash).array] else { return }
        let key = event.key.array
        let mod = event.facts.mod.rawValue
        precondition(mod > followed, "every event is followed once")
        if event.kind == .put {
            lines[line]!.put(key, create: event.facts.create.rawValue, mod: mod)
        } else {
            lines[line]!.delete(key, mod: mod)
        }
        if lines[line]!.isTouched { touched.append(line) }
        checkInvariants()
    }

    mutating func stand(_ call: CallKey, _ standing: Standing) {
        checkInvariants()
        precondition(isOpen(standing.line), "who waits stands in a line")
        self.standing[call] = standing
        lines[standing.line]!.waiting[standing.key, default: []].append(call)
        if alarms.count > 64, alarms.count > 2 * self.standing.count {
            let known = self.standing
            alarms.keep { known[$0] != nil }
        }
        alarms.add(standing.deadline, call)
        precondition(self.standing.count <= Limits.standing, "who waits keeps to the limit")
        checkInvariants()
    }

    mutating func leave(_ call: CallKey) -> Standing? {
        checkInvariants()
        guard let left = standing.removeValue(forKey: call) else { return nil }
        let line = left.line
        lines[line]!.bereft.removeAll { $0 == call }
        lines[line]!.waiting[left.key]?.removeAll { $0 == call }
        if lines[line]!.waiting[left.key]?.isEmpty == true {
            lines[line]!.waiting[left.key] = nil
        }
        precondition(isOpen(line), "who waits stands in a line")
        closeIfIdle(line)
        return left
    }

    mutating func observe(_ call: CallKey, _ observer: Observer) {
        checkInvariants()
        precondition(isOpen(observer.line), "who observes looks at a line")
        observers[call] = observer
        lines[observer.line]!.observers.append(call)
        touch(observer.line)
        precondition(observers.count <= Limits.observers, "who observes keeps to the limit")
        checkInvariants()
    }

    mutating func look(away call: CallKey) {
        checkInvariants()
        guard let observer = observers.removeValue(forKey: call) else { return }
        lines[observer.line]!.observers.removeAll { $0 == call }
        precondition(isOpen(observer.line), "who observes looks at a line")
        closeIfIdle(observer.line)
        checkInvariants()
    }

    /// The waiters whose deadline has passed, earliest first.
    mutating func late(at now: Instant) -> [CallKey] {
        checkInvariants()
        var late: [CallKey] = []
        while let call = alarms.take(at: now) {
            if let standing = standing[call], standing.deadline <= now { late.append(call) }
        }
        precondition(alarms.first > now, "whoever was late is told")
        return late
    }
}

extension Bytes {
    /// Where the last slash is that has something behind it.
    fileprivate var lastSlash: Int? {
        var place = count - 2
        while place >= 0 {
            if self[place] == Line.slash { return place }
            place -= 1
        }
        return nil
    }
}

extension Line {
    static let slash = UInt8(ascii: "/")
}

/// A min-heap of deadlines. Entries of finished requests are skipped when they come due.
private struct Alarms {
    private struct Alarm {
        var at: Instant
        var call: CallKey
    }

    private var heap: [Alarm] = []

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
        heap.append(Alarm(at: instant, call: call))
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
            sink()
        }
        precondition(heap.isEmpty || heap[0].at >= top.at, "the first to be late comes first")
        return top.call
    }

    private mutating func sink() {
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
