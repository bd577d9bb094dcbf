import Base
import Simulation
import Wire

/// The store as its clients see it: keys at revisions, leases, and a place in an election.
///
/// The real one has a simulation of its own; here it is one value that is there or not.
struct Store {
    struct Entry {
        var value: [UInt8]
        var modified: Int64
        var lease: Int64
    }

    struct Change {
        var revision: Int64
        var key: [UInt8]
        /// Nil: it is gone.
        var value: [UInt8]?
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

    private(set) var revision: Int64 = 0
    private(set) var entries: [[UInt8]: Entry] = [:]
    private(set) var changes: [Change] = []
    private var leases: [Int64: Lease] = [:]
    private var lastLease: Int64 = 0
    /// Who stands in line for a name; the first one has it.
    private var lines: [[UInt8]: [(lease: Int64, token: Int64)]] = [:]
    /// Since then nobody is answered.
    private(set) var away: Moment?

    func range(_ prefix: [UInt8]) -> [KeyValue] {
        entries.filter { $0.key.starts(with: prefix) }
            .sorted { $0.key.lexicographicallyPrecedes($1.key) }
            .map { KeyValue(key: $0.key, modRevision: $0.value.modified, value: $0.value.value) }
    }

    subscript(key: [UInt8]) -> [UInt8]? { entries[key]?.value }

    /// All or nothing.
    mutating func commit(_ writes: [Write], lease: Int64 = 0) -> Outcome {
        if lease != 0, leases[lease] == nil { return .leaseNotFound }
        revision += 1
        for write in writes { carryOut(write, lease) }
        return .done
    }

    /// All of it, when all that is asked about holds: false when it does not.
    mutating func transact(_ request: TxnRequest) -> Bool {
        guard request.compare.allSatisfy(holds) else { return false }
        _ = commit(
            request.success.map { operation in
                switch operation.operation {
                case .put(let put): .put(put.key, put.value)
                case .deleteRange(let range): .delete(range.key)
                case .range, .txn, nil: preconditionFailure("a leader only writes")
                }
            })
        return true
    }

    /// Who was first in a line, when a key was written last, or whether it is there; leaders ask for nothing
    /// else.
    private func holds(_ compare: Compare) -> Bool {
        switch compare.target {
        case .create: leads(compare.key, compare.number)
        case .mod: (entries[compare.key]?.modified ?? 0) == compare.number
        case .version: entries[compare.key] != nil
        default: preconditionFailure("no leader asks for that")
        }
    }

    func leads(_ name: [UInt8], _ token: Int64) -> Bool { lines[name]?.first?.token == token }

    /// Only when it is still that value.
    mutating func delete(_ key: [UInt8], _ value: [UInt8]) {
        if self[key] == value { _ = commit([.delete(key)]) }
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

    /// Whoever says which one it is to be gets it only when there is none of that number.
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
        for name in lines.keys { lines[name]!.removeAll { $0.lease == lease } }
        let keys = entries.filter { $0.value.lease == lease }.map(\.key)
            .sorted { $0.lexicographicallyPrecedes($1) }
        if !keys.isEmpty { _ = commit(keys.map { .delete($0) }) }
    }

    /// Nobody's lease ends while nobody could renew it.
    mutating func expire(at now: Moment) {
        guard away == nil else { return }
        for lease in leases.filter({ $0.value.end <= now }).map(\.key).sorted() { revoke(lease) }
    }

    mutating func goAway(at now: Moment) { away = away ?? now }

    mutating func comeBack(at now: Moment) {
        guard away != nil else { return }
        away = nil
        for lease in leases.keys.sorted() { _ = renew(lease, at: now) }
    }

    // MARK: Locks and elections

    /// The place in the line for a name, and whether it is the first; nil when there is no such lease.
    mutating func stand(for name: [UInt8], _ lease: Int64) -> (token: Int64, isFirst: Bool)? {
        guard leases[lease] != nil else { return nil }
        if !(lines[name] ?? []).contains(where: { $0.lease == lease }) {
            revision += 1
            lines[name, default: []].append((lease, revision))
        }
        let token = lines[name]!.first { $0.lease == lease }!.token
        return (token, lines[name]!.first!.token == token)
    }

    mutating func leave(_ name: [UInt8], _ lease: Int64) {
        lines[name]?.removeAll { $0.lease == lease }
    }
}
