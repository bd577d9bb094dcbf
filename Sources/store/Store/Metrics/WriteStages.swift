internal import Base
internal import Raft

/// Where each entry has been on its way through this member: log, disk, majority.
struct Stages {
    struct Trail: Equatable {
        /// Given to the log's thread.
        var handed: Instant?
        var durable: Instant?
        var committed: Instant?
        /// Whose word made the majority; nil for this member's own disk, or when it leads not.
        var last: MemberID?
    }

    /// Of entries that are not carried out yet, in order of their indices.
    private var trails = Deque<Trail>()
    /// The index of the first.
    private var first: UInt64 = 1
    private var handed: UInt64 = 0
    private var durable: UInt64 = 0
    private var committed: UInt64 = 0
    /// Whose message is being dealt with.
    var speaker: MemberID?

    subscript(index: LogIndex) -> Trail? {
        guard index.rawValue >= first, index.rawValue < end else { return nil }
        return trails[Int(index.rawValue - first)]
    }

    private var end: UInt64 { first + UInt64(trails.count) }

    /// An entry joins the log; what was there at or above its index is void.
    mutating func joined(_ index: LogIndex) {
        checkInvariants()
        precondition(index > .zero, "the log begins at 1")
        if index.rawValue > end || index.rawValue < first { restart(at: index) }
        while end > index.rawValue { trails.remove(at: trails.count - 1) }
        handed = min(handed, index.rawValue - 1)
        durable = min(durable, index.rawValue - 1)
        trails.append(Trail())
        precondition(end == index.rawValue + 1, "the entry is the last")
        checkInvariants()
    }

    private mutating func restart(at index: LogIndex) {
        precondition(index > .zero, "the log begins at 1")
        trails.removeAll()
        first = index.rawValue
        handed = first - 1
        durable = first - 1
        committed = first - 1
        precondition(trails.isEmpty && end == first, "nothing is known of what was before")
        checkInvariants()
    }

    /// Entries up to here go to the disk now.
    mutating func handed(through index: LogIndex, at now: Instant) {
        checkInvariants()
        precondition(index.rawValue < end, "only what joined the log goes to the disk")
        for position in positions(after: handed, through: index) { trails[position].handed = now }
        handed = max(handed, index.rawValue)
        precondition(handed >= index.rawValue, "what was handed on stays so")
        checkInvariants()
    }

    mutating func durable(
        through index: LogIndex, at now: Instant, into times: inout Histogram
    ) {
        checkInvariants()
        for position in positions(after: durable, through: index) {
            trails[position].durable = now
            if let start = trails[position].handed { times.observe(now.since(start)) }
        }
        durable = max(durable, index.rawValue)
        precondition(durable >= index.rawValue, "what is durable stays so")
    }

    mutating func committed(
        through index: LogIndex, at now: Instant, into times: inout Histogram
    ) {
        checkInvariants()
        precondition(index > .zero, "the log begins at 1")
        for position in positions(after: committed, through: index) {
            trails[position].committed = now
            trails[position].last = speaker
            if let start = trails[position].handed { times.observe(now.since(start)) }
        }
        committed = max(committed, index.rawValue)
        precondition(committed >= index.rawValue, "what is committed stays so")
    }

    private func positions(after mark: UInt64, through index: LogIndex) -> Range<Int> {
        let from = max(mark + 1, first)
        let to = min(index.rawValue + 1, end)
        precondition(first > 0, "the log begins at 1")
        return from < to ? Int(from - first)..<Int(to - first) : 0..<0
    }

    /// The entry is carried out, and those before it.
    mutating func left(_ index: LogIndex) {
        checkInvariants()
        precondition(index > .zero, "the log begins at 1")
        while !trails.isEmpty, first <= index.rawValue {
            trails.removeFirst()
            first += 1
        }
        precondition(
            trails.isEmpty || first > index.rawValue, "nothing is kept of what was carried out")
        checkInvariants()
    }
}

extension Store {
    /// Commands that were taken here are carried out by the entry at `index`.
    mutating func timed(_ batch: Proposals.Outgoing, at index: LogIndex) {
        precondition(batch.taken ?? now <= now, "time does not go back")
        precondition(batch.arrived <= now, "it came before it is carried out")
        precondition(batch.count > 0, "a batch holds commands")
        let trail = stages[index]
        let queued = raft.role == .leader ? trail?.handed ?? batch.taken : batch.taken
        if let queued { metrics.queue.observe(queued.since(batch.arrived)) }
        let awaited = awaited(batch)
        if awaited > 0 { metrics.writes.observe(now.since(batch.arrived), times: awaited) }
        noteIfSlow(batch, trail)
    }

    /// How many of its commands a client waits for; the others the member wants itself.
    private func awaited(_ batch: Proposals.Outgoing) -> UInt64 {
        precondition(batch.count > 0, "a batch holds commands")
        var count: UInt64 = 0
        for number in batch.first..<(batch.first + UInt64(batch.count)) {
            count += proposals.waiter(number).map { $0.stream != 0 } == true ? 1 : 0
        }
        precondition(count <= UInt64(batch.count), "nobody waits twice")
        return count
    }
}

extension Stages {
    @inline(__always)
    private func checkInvariants() {
        precondition(first > 0, "the log begins at 1")
        precondition(handed < end, "only what joined the log goes to the disk")
    }
}
