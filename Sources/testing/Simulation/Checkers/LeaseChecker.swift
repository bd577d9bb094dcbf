import Base

/// Checks lease lifetimes against the simulation's true time.
struct LeaseChecker {
    private struct Entry {
        var ttl: UInt64
        /// When the latest grant or keep-alive in the log was requested.
        var asked: Moment
        /// When the grant was first applied.
        var granted: Moment
        /// When the latest grant or keep-alive was first applied.
        var renewed: Moment
        /// When the revocation or expiry was first applied.
        var ended: Moment?
        /// When clients learned that the lease is alive as of `asked`; both times ascend.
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

    mutating func keptAlive(_ id: Int64, asked: Moment, at now: Moment) {
        guard let entry = table[id], entry.asked < asked else { return }
        table[id]!.asked = asked
        table[id]!.promises.append((now, asked))
    }

    mutating func renewed(_ id: Int64, at now: Moment) { table[id]?.renewed = now }

    mutating func revoked(_ id: Int64, at now: Moment) { table[id]?.ended = now }

    /// Records that the store expired a lease, and checks that it was not early.
    mutating func expired(_ id: Int64, at now: Moment) throws(Violation) {
        guard let entry = table[id] else {
            throw Violation("lease \(id) ended but was never granted")
        }
        let due = entry.asked + .seconds(entry.ttl)
        guard now + LocalClock.error(in: .seconds(entry.ttl)) >= due else {
            throw Violation(
                "lease \(id) of \(entry.ttl) s was requested or renewed at \(entry.asked) and "
                    + "ended at \(now), before \(due)")
        }
        expired += 1
        table[id]!.ended = now
    }

    /// Checks a remaining TTL that was requested at `invoked` and returned by `now`.
    func checkRemaining(
        _ id: Int64, _ seconds: Int64, invoked: Moment, at now: Moment, _ name: String
    ) throws(Violation) {
        guard let entry = table[id], entry.ended == nil else { return }
        // Only renewals confirmed before the request are certain to have taken effect.
        guard let promise = entry.promises.last(where: { $0.told <= invoked }) else { return }
        let due = promise.asked + .seconds(entry.ttl)
        let left = due.since(now + LocalClock.error(in: .seconds(entry.ttl))).nanoseconds
        guard UInt64(clamping: seconds) * 1_000_000_000 >= left else {
            throw Violation(
                "\(name) reports that lease \(id) has \(seconds) s left at \(now); it was renewed "
                    + "at \(promise.asked) for \(entry.ttl) s")
        }
    }

    /// Checks that, while the cluster is healthy, leases that are not renewed expire on time.
    ///
    /// - Parameter since: when the cluster became healthy.
    func checkTimelyExpiry(
        since: Moment, at now: Moment, allowing slack: Instant.Span
    ) throws(Violation) {
        for id in order {
            guard let entry = table[id], entry.ended == nil else { continue }
            let due = max(entry.renewed, since) + .seconds(entry.ttl) + slack
            guard now <= due else {
                throw Violation(
                    "lease \(id) of \(entry.ttl) s, last renewed by \(entry.renewed), is alive at "
                        + "\(now), and should have ended by \(due)")
            }
        }
    }

    /// The number of live leases with at most this TTL.
    func liveCount(ttl: UInt64) -> Int {
        order.count { id in table[id]!.ended == nil && table[id]!.ttl <= ttl }
    }

    /// Checks a list of leases that was requested at `invoked`.
    func check(_ ids: [Int64], invoked: Moment, _ name: String) throws(Violation) {
        var listed: Set<Int64> = []
        for id in ids {
            guard let entry = table[id] else {
                throw Violation("\(name) lists lease \(id), which was never granted")
            }
            if let ended = entry.ended, ended < invoked {
                throw Violation("\(name) lists lease \(id), which ended at \(ended)")
            }
            listed.insert(id)
        }
        for id in order where !listed.contains(id) {
            let entry = table[id]!
            if entry.granted < invoked && entry.ended == nil {
                throw Violation("\(name) does not list lease \(id), which is alive")
            }
        }
    }
}
