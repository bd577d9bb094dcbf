import Base
import Records
import Simulation
import Wire

/// A model of the store as its clients see it: keys with revisions, leases, locks and elections.
///
/// The real store has its own simulation. Here it is a single value that is either available or
/// not.
struct SimulatedStore {
    struct Entry {
        var value: [UInt8]
        var modified: Int64
        var lease: Int64
    }

    struct Change {
        var revision: Int64
        var key: [UInt8]
        /// Nil: the key was deleted.
        var value: [UInt8]?

        var event: Event {
            let pair = KeyValue(key: key, modRevision: revision, value: value ?? [])
            return Event(type: value == nil ? .delete : .put, kv: pair)
        }
    }

    enum Write {
        case put([UInt8], [UInt8])
        case delete([UInt8])
    }

    enum Outcome { case done, leaseNotFound }

    private struct Lease {
        var life: Instant.Span
        var end: Moment
    }

    /// The cluster ID, which counts the restores.
    private(set) var cluster = 0
    private(set) var revision: Int64 = 0
    private(set) var entries: [[UInt8]: Entry] = [:]
    /// The changes of all clusters so far. A restore counts as a put of every key.
    private(set) var changes: [Change] = []
    private var leases: [Int64: Lease] = [:]
    private var lastLease: Int64 = 0
    /// Why it has refused a transaction, which no program may give it cause to.
    private(set) var refusal: WireError?
    /// The wait queue of each lock or election. The first entry is the holder.
    private var waitQueues: [[UInt8]: [(lease: Int64, token: Int64)]] = [:]
    /// When the store became unavailable; nil while it is available.
    private(set) var unavailableSince: Moment?

    var clusterID: UInt64 { UInt64(cluster) + 1 }

    func range(_ prefix: [UInt8]) -> [KeyValue] {
        var pairs: [KeyValue] = []
        for (key, entry) in entries where key.starts(with: prefix) {
            pairs.append(KeyValue(key: key, modRevision: entry.modified, value: entry.value))
        }
        return pairs.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }

    /// An election is read as one key, whose creation revision is the token of its leader.
    func get(_ key: [UInt8]) -> [KeyValue] {
        if let holder = waitQueues[key]?.first {
            return [KeyValue(key: key, createRevision: holder.token)]
        }
        return entries[key].map { [KeyValue(key: key, modRevision: $0.modified, value: $0.value)] }
            ?? []
    }

    subscript(key: [UInt8]) -> [UInt8]? { entries[key]?.value }

    /// Applies the writes atomically.
    mutating func commit(_ writes: [Write], lease: Int64 = 0) -> Outcome {
        if lease != 0, leases[lease] == nil { return .leaseNotFound }
        revision += 1
        for write in writes { carryOut(write, lease) }
        return .done
    }

    /// Applies the transaction if it is within `StoreLimits` and all its comparisons hold;
    /// otherwise returns false.
    mutating func transact(_ request: TxnRequest) -> Bool {
        if let error = request.refusal {
            refusal = error
            return false
        }
        guard request.compare.allSatisfy(holds) else { return false }
        _ = commit(
            request.success.flatMap { operation -> [Write] in
                switch operation.operation {
                case .put(let put): [.put(put.key, put.value)]
                case .deleteRange(let range):
                    keys(from: range.key, to: range.rangeEnd).map { .delete($0) }
                case .range, .txn, nil: preconditionFailure("the scheduler only writes")
                }
            })
        return true
    }

    /// Without an end, it is the one key.
    private func keys(from start: [UInt8], to end: [UInt8]) -> [[UInt8]] {
        guard !end.isEmpty else { return [start] }
        return entries.keys.filter {
            !$0.lexicographicallyPrecedes(start) && $0.lexicographicallyPrecedes(end)
        }
        .sorted { $0.lexicographicallyPrecedes($1) }
    }

    /// Supports only the comparisons that the scheduler uses: the election's holder, and a key's
    /// modification revision, value and existence.
    private func holds(_ compare: Compare) -> Bool {
        switch compare.target {
        case .create: waitQueues[compare.key]?.first?.token == compare.number
        case .value: self[compare.key] == compare.value
        case .mod where compare.result == .less:
            keys(from: compare.key, to: compare.rangeEnd).allSatisfy {
                entries[$0]?.modified ?? 0 < compare.number
            }
        case .mod where compare.result == .greater:
            entries[compare.key]?.modified ?? 0 > compare.number
        case .mod: (entries[compare.key]?.modified ?? 0) == compare.number
        case .version: entries[compare.key] != nil
        default: preconditionFailure("the scheduler does not use this comparison")
        }
    }

    private mutating func carryOut(_ write: Write, _ lease: Int64) {
        switch write {
        case .put(let key, let value):
            entries[key] = Entry(value: value, modified: revision, lease: lease)
            changes.append(Change(revision: revision, key: key, value: value))
        case .delete(let key):
            guard entries.removeValue(forKey: key) != nil else { return }
            changes.append(Change(revision: revision, key: key, value: nil))
        }
    }

    // MARK: Leases

    /// A lease with a requested ID is granted only if that ID is unused.
    mutating func grant(seconds: UInt64, id: Int64? = nil, at now: Moment) -> Int64? {
        if let id, leases[id] != nil { return nil }
        lastLease += 1
        let lease = id ?? lastLease
        leases[lease] = Lease(life: .seconds(seconds), end: now + .seconds(seconds))
        return lease
    }

    mutating func renew(_ lease: Int64, at now: Moment) -> Bool {
        guard let life = leases[lease]?.life else { return false }
        leases[lease]!.end = now + life
        return true
    }

    mutating func revoke(_ lease: Int64) {
        guard leases.removeValue(forKey: lease) != nil else { return }
        for name in waitQueues.keys { waitQueues[name]!.removeAll { $0.lease == lease } }
        let keys = entries.filter { $0.value.lease == lease }.map(\.key)
            .sorted { $0.lexicographicallyPrecedes($1) }
        if !keys.isEmpty { _ = commit(keys.map { .delete($0) }) }
    }

    /// Leases do not expire because of time during which the store was unavailable.
    mutating func expire(at now: Moment) {
        guard unavailableSince == nil else { return }
        for lease in leases.filter({ $0.value.end <= now }).map(\.key).sorted() { revoke(lease) }
    }

    mutating func becomeUnavailable(at now: Moment) { unavailableSince = unavailableSince ?? now }

    mutating func becomeAvailable(at now: Moment) {
        guard unavailableSince != nil else { return }
        unavailableSince = nil
        for lease in leases.keys.sorted() { _ = renew(lease, at: now) }
    }

    /// Replaces the store by a new cluster with the keys, leases, locks and revision of the backup.
    mutating func restore(_ backup: SimulatedStore) {
        let old = exchange(&self, with: backup)
        cluster = old.cluster + 1
        // The store chooses random lease IDs, so none is granted a second time.
        lastLease = old.lastLease
        unavailableSince = old.unavailableSince
        changes =
            old.changes + range([]).map { Change(revision: revision, key: $0.key, value: $0.value) }
    }

    // MARK: Locks and elections

    var hasLocks: Bool {
        waitQueues.contains { $0.key.starts(with: SystemKeys.unitLocks) && !$0.value.isEmpty }
    }

    /// Joins the queue of a lock or election, and returns the token and whether it is the holder;
    /// nil if the lease does not exist.
    mutating func enqueue(for name: [UInt8], _ lease: Int64) -> (token: Int64, isFirst: Bool)? {
        guard leases[lease] != nil else { return nil }
        if !(waitQueues[name] ?? []).contains(where: { $0.lease == lease }) {
            revision += 1
            waitQueues[name, default: []].append((lease, revision))
        }
        let token = waitQueues[name]!.first { $0.lease == lease }!.token
        return (token, waitQueues[name]!.first!.token == token)
    }

    mutating func leave(_ name: [UInt8], _ lease: Int64) {
        waitQueues[name]?.removeAll { $0.lease == lease }
    }
}
