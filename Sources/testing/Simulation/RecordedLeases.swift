import Base
import Wire

/// What clients may count on of their leases, when nobody saw the log: a lease that a member granted or
/// kept alive lives at least its time from when that was asked for, whatever became of the cluster.
struct RecordedLeases {
    private struct Entry {
        var ttl: UInt64
        /// When the grant was asked for; and when it was answered, if it was.
        var invoked: Moment
        var granted: Moment?
        /// When each renewal that was answered was asked for, the grant counted.
        var renewals: [Moment] = []
        /// The first attempt to revoke it that may have succeeded.
        var revoked: Moment?
        /// When a client was first told that it has ended.
        var dead: Moment?
        /// The revision that deleted its keys.
        var end: Int64?
    }

    private var table: [Int64: Entry] = [:]
    private var order: [Int64] = []

    /// Gathers what was asked for about leases.
    init(_ operations: [Operation]) {
        for operation in operations {
            guard case .grant(let request) = operation.request else { continue }
            if case .refused = operation.outcome { continue }
            order.append(request.id)
            table[request.id] = Entry(
                ttl: UInt64(clamping: request.ttl), invoked: operation.invoked,
                granted: operation.completed,
                renewals: operation.completed == nil ? [] : [operation.invoked])
        }
        for operation in operations {
            switch (operation.request, operation.outcome) {
            case (.keepAlive(let request), .answered):
                table[request.id]?.renewals.append(operation.invoked)
            case (.revoke(let request), .answered), (.revoke(let request), .unknown):
                guard let entry = table[request.id] else { continue }
                table[request.id]!.revoked = min(
                    entry.revoked ?? operation.invoked, operation.invoked)
            default: continue
            }
        }
        for operation in operations { noteDeath(operation) }
    }

    private mutating func noteDeath(_ operation: Operation) {
        guard case .refused(.leaseNotFound) = operation.outcome, let at = operation.completed,
            let id = operation.request.lease, let entry = table[id], let granted = entry.granted,
            granted < operation.invoked
        else { return }
        table[id]!.dead = min(entry.dead ?? at, at)
    }

    func mayBeRevoked(_ id: Int64, by now: Moment) -> Bool {
        table[id]?.revoked.map { $0 <= now } ?? false
    }

    /// Until when it lives, as far as clients know that asked before `now`.
    private func life(_ id: Int64, _ entry: Entry, at now: Moment) -> Moment? {
        entry.renewals.filter { $0 <= now }.max().map { $0 + .seconds(entry.ttl) }
    }

    /// Its keys were deleted at a revision that was seen by `now` at the latest.
    mutating func ended(_ id: Int64, at revision: Int64, seen now: Moment) throws(Violation) {
        guard let entry = table[id] else {
            throw Violation("lease \(id) ended but was never granted")
        }
        if !mayBeRevoked(id, by: now), let last = entry.renewals.max(),
            now < last + .seconds(entry.ttl)
        {
            throw Violation(
                "lease \(id) of \(entry.ttl) s was requested or renewed at \(last) and had "
                    + "ended at \(now), before \(last + .seconds(entry.ttl))")
        }
        table[id]!.end = revision
    }

    /// Holds an answer about a lease against what is known of it.
    func check(_ operation: Operation, _ name: String) throws(Violation) {
        switch operation.outcome {
        case .refused(.leaseNotFound): try checkRefusal(operation, name)
        case .answered(let reply):
            guard let now = operation.completed else { return }
            if case .leases(let response) = reply {
                return try check(response, operation.invoked, now, name)
            }
            try checkLiving(operation, reply.revision, name)
        default: return
        }
    }

    private func checkRefusal(_ operation: Operation, _ name: String) throws(Violation) {
        guard let id = operation.request.lease, let now = operation.completed,
            let entry = table[id], let granted = entry.granted, granted < operation.invoked,
            !mayBeRevoked(id, by: now), let due = life(id, entry, at: now), now < due
        else { return }
        throw Violation("\(name) reported at \(now) that lease \(id) has ended, before \(due)")
    }

    private func checkLiving(
        _ operation: Operation, _ revision: Int64, _ name: String
    ) throws(Violation) {
        if case .revoke = operation.request { return }
        for id in operation.request.usedLeases {
            guard let entry = table[id] else {
                throw Violation("\(name) uses lease \(id), which was never granted")
            }
            if let end = entry.end, revision >= end {
                throw Violation(
                    "\(name) uses lease \(id) at revision \(revision); it ended at \(end)")
            }
            if let dead = entry.dead, dead < operation.invoked {
                throw Violation("\(name) uses lease \(id), which had ended by \(dead)")
            }
        }
    }

    private func check(
        _ response: LeaseListResponse, _ invoked: Moment, _ now: Moment, _ name: String
    ) throws(Violation) {
        var listed: Set<Int64> = []
        for id in response.ids {
            guard let entry = table[id], entry.invoked <= now else {
                throw Violation("\(name) lists lease \(id), which was never granted")
            }
            if let dead = entry.dead, dead < invoked {
                throw Violation("\(name) lists lease \(id), which had ended by \(dead)")
            }
            if let end = entry.end, end <= response.header?.revision ?? 0 {
                throw Violation("\(name) lists lease \(id), which ended at revision \(end)")
            }
            listed.insert(id)
        }
        guard !response.more else { return }
        for id in order where !listed.contains(id) {
            let entry = table[id]!
            guard let granted = entry.granted, granted < invoked, !mayBeRevoked(id, by: now),
                let due = life(id, entry, at: invoked), now < due
            else { continue }
            throw Violation("\(name) does not list lease \(id), which is alive until \(due)")
        }
    }
}

extension Request {
    /// The lease that it is about.
    fileprivate var lease: Int64? {
        switch self {
        case .keepAlive(let request): request.id
        case .timeToLive(let request): request.id
        case .revoke(let request): request.id
        case .put(let request): request.lease == 0 ? nil : request.lease
        default: nil
        }
    }

    /// Leases that must live for it to succeed.
    fileprivate var usedLeases: [Int64] {
        if case .put(let put) = self { return put.lease == 0 ? [] : [put.lease] }
        if case .txn = self { return [] }
        return lease.map { [$0] } ?? []
    }
}
