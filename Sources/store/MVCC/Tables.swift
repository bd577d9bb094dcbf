package import Base

/// The ordered tables below the state. Numbers are on disk and in snapshots: never renumber.
public enum Table: UInt8, CaseIterable, Sendable {
    /// "state" → where things stand (see `Meta`); "membership" → opaque bytes.
    case meta = 0
    /// key → its newest version. A deleted key stays, as a tombstone, until compaction passes it.
    case current = 1
    /// (hash of key, revision, place in the revision) → a version that was superseded, with its key, as
    /// earlier programs and snapshots have it; and index entries, see `History.swift`.
    case history = 2
    /// (revision, place in the revision) → what kind of write, its key, and the version that it replaced.
    case events = 3
    /// lease → time to live, expiry.
    case leases = 4
    /// (lease, revision, place in the revision) → a key whose newest version bears this lease.
    case attachments = 5
    /// Sessions of clients, by which a command is carried out once; see `Records` for this and the
    /// next.
    case sessions = 6
    /// The directory tree: nodes by path, and what stands beside them.
    case tree = 7
    /// The directory tree's events, by their index.
    case treeEvents = 8
    /// Users, roles, quotas.
    case access = 9
    /// Of the cluster: its version, alarms.
    case facts = 10
    /// 1 and a fence → how many keys are in the bucket behind it; see `KeyCountIndex`.
    case census = 11
}

/// What a checkpoint wrote. Reads are synchronous and never fail: an engine that cannot read stops
/// the program.
package protocol Tables: AnyObject {
    /// Hands the value to `body`, valid during the call only; nil when there is none.
    func get<R>(_ table: Table, _ key: Bytes, _ body: (Bytes?) -> R) -> R

    /// Visits the half-open interval [from, to) in order, or from its end; `to` nil: to the last key.
    /// Stops when `visit` returns false. `visit` may read, not write.
    func scan(
        _ table: Table, from: Bytes, to: Bytes?, descending: Bool,
        _ visit: (_ key: Bytes, _ value: Bytes) -> Bool)

    /// Said by a visitor of `scan`: of the record that it was shown it took the key alone. The engine may
    /// then spare itself the look whether the value is whole.
    func overlook()

    /// `current` is too large for the processor's cache: it pays to `prefetch`.
    var isVast: Bool { get }
    /// A hint that these keys of `current` will soon be read, or written.
    func prefetch(_ keys: KeyBatch, toWrite: Bool)
}

extension Tables {
    package func overlook() {}
    package var isVast: Bool { false }
    package func prefetch(_ keys: KeyBatch, toWrite: Bool) {}
}

/// Tables as seen by the transaction that writes a checkpoint or a snapshot; it reads its own writes.
package protocol WritableTables: Tables {
    func put(_ table: Table, _ key: Bytes, _ value: Bytes)
    /// Deleting what is not there does nothing.
    func delete(_ table: Table, _ key: Bytes)
    /// All of the half-open interval [from, to); `to` nil: to the last key.
    func delete(_ table: Table, from: Bytes, to: Bytes?)

    /// From here on, keys of this table are read and put in their order, and none is deleted; nil: no more.
    func walk(_ table: Table?)
    /// Said between two records: the engine may put away what was written so far. It counts only with the rest.
    func pause()

    /// Where the record of a key of `current` is, which this transaction has not written yet. It stays there,
    /// whatever is written, until `walk(nil)`.
    func locate(_ key: Bytes) -> RecordLocation
    /// Hands that record to `body`; no bytes when there was none.
    func visit(_ location: RecordLocation, _ body: (Bytes) -> Void)
    /// A hint that it will soon be visited.
    func prefetch(_ location: RecordLocation)
}

/// Where a record is. Public, to be inlined where the tables are.
public struct RecordLocation {
    /// Means something to the tables that made it.
    public var place: Int
    /// Bytes of the record.
    public var count: Int

    @inlinable public static var none: RecordLocation { RecordLocation(place: 0, count: 0) }

    @inlinable
    public init(place: Int, count: Int) {
        self.place = place
        self.count = count
    }
}

extension WritableTables {
    package func delete(_ table: Table, from: Bytes, to: Bytes?) {
        deleteEach(table, from: from, to: to)
    }

    /// One record after the other.
    package func deleteEach(_ table: Table, from: Bytes, to: Bytes?) {
        var keys: [[UInt8]] = []
        repeat {
            keys.removeAll(keepingCapacity: true)
            scan(table, from: from, to: to, descending: false) { key, _ in
                keys.append(key.array)
                return keys.count < Limits.removalBatch
            }
            for key in keys { delete(table, key.span) }
        } while !keys.isEmpty
    }

    package func pause() {}
    package func prefetch(_ location: RecordLocation) {}
}
