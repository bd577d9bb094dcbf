import Base

/// What callers may count on of their leases, by true time.
struct LeaseBook {
    private struct Entry {
        var ttl: UInt64
        /// When the newest grant or keep-alive in the log was asked for.
        var asked: Moment
        /// When the grant was first seen carried out.
        var granted: Moment
        /// When the newest grant or keep-alive was first seen carried out.
        var renewed: Moment
        /// When its end was first seen carried out.
        var ended: Moment?
        /// When callers learnt that it lives from `asked` on, both rising.
        var promises: [(told: Moment, asked: Moment)]
    }

    private var table: [Int64: Entry] = [:]
    private var order: [Int64] = []
    private(set) var expired = 0

    mutating func granted(_ id: Int64, ttl: Int64, asked: Moment, at now: Moment) {
        if table[id] == nil { order.append(id) }
        table[id] = Entry(
            ttl: UInt64(ttl), asked: asked, granted: now, renewed: now, ended: nil,
            promises: [(now, asked)])
    }

    mutating func kept(_ id: Int64, asked: Moment, at now: Moment) {
        guard let entry = table[id], entry.asked < asked else { return }
        table[id]!.asked = asked
        table[id]!.promises.append((now, asked))
    }

    mutating func renewed(_ id: Int64, at now: Moment) { table[id]?.renewed = now }

    mutating func revoked(_ id: Int64, at now: Moment) { table[id]?.ended = now }

    /// Its time was over, says the store.
    mutating func expired(_ id: Int64, at now: Moment) throws(Violation) {
        guard let entry = table[id] else {
            throw Violation("lease \(id) ended although nobody was granted it")
        }
        let due = entry.asked + .seconds(entry.ttl)
        guard now + LocalClock.error(in: .seconds(entry.ttl)) >= due else {
            throw Violation(
                "lease \(id) of \(entry.ttl) s was asked for or kept alive at \(entry.asked) and "
                    + "ended at \(now), before \(due)")
        }
        expired += 1
        table[id]!.ended = now
    }

    /// Someone who asked at `invoked` was told, by `now`, that so many seconds are left.
    func checkRemaining(
        _ id: Int64, _ seconds: Int64, invoked: Moment, at now: Moment, _ name: String
    ) throws(Violation) {
        guard let entry = table[id], entry.ended == nil else { return }
        // What was promised before it was asked for; later promises may not have counted yet.
        guard let promise = entry.promises.last(where: { $0.told <= invoked }) else { return }
        let due = promise.asked + .seconds(entry.ttl)
        let left = due.since(now + LocalClock.error(in: .seconds(entry.ttl))).nanoseconds
        guard UInt64(clamping: seconds) * 1_000_000_000 >= left else {
            throw Violation(
                "\(name) says that lease \(id) has \(seconds) s left at \(now); it was kept alive "
                    + "at \(promise.asked) for \(entry.ttl) s")
        }
    }

    /// While all is well, time does not stand still: what was not kept alive since ends in time.
    ///
    /// - Parameter since: from when on all was well.
    func checkPunctual(
        since: Moment, at now: Moment, allowing slack: Instant.Span
    ) throws(Violation) {
        for id in order {
            guard let entry = table[id], entry.ended == nil else { continue }
            let due = max(entry.renewed, since) + .seconds(entry.ttl) + slack
            guard now <= due else {
                throw Violation(
                    "lease \(id) of \(entry.ttl) s, last renewed by \(entry.renewed), lives at "
                        + "\(now), and should have ended by \(due)")
            }
        }
    }

    /// How many live that were given no more than this.
    func living(ttl: UInt64) -> Int {
        order.count { id in table[id]!.ended == nil && table[id]!.ttl <= ttl }
    }

    /// A list of leases that was asked for at `invoked` and has been told now.
    func check(_ ids: [Int64], invoked: Moment, _ name: String) throws(Violation) {
        var listed: Set<Int64> = []
        for id in ids {
            guard let entry = table[id] else {
                throw Violation("\(name) lists lease \(id), which nobody was granted")
            }
            if let ended = entry.ended, ended < invoked {
                throw Violation("\(name) lists lease \(id), which ended at \(ended)")
            }
            listed.insert(id)
        }
        for id in order where !listed.contains(id) {
            let entry = table[id]!
            if entry.granted < invoked && entry.ended == nil {
                throw Violation("\(name) does not list lease \(id), which lives")
            }
        }
    }
}
