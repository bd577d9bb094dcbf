/// The multi-version key-value state: keys at every uncompacted revision, leases and watchers.
///
/// A write adds a version at the next revision and never modifies an older one. A read at an
/// earlier revision ignores later versions. Compaction removes only versions that were superseded
/// before a given revision.
///
/// Writes go to an in-memory overlay above the on-disk `Tables`. For a checkpoint, `freeze` sets
/// the overlay aside and starts an empty one; once the checkpoint is durable, `thaw` drops the
/// frozen overlay. Start at `Reading`, `Writing`, `Transacting` and `Checkpoint`. `Tree/` holds the
/// directory tree behind the v2 API.
///
/// Invariants:
/// - The result of a command depends only on the state and the command, never on the timing of
///   checkpoints or of the removal of compacted data. Members that applied the same log return the
///   same results and have equal digests.
/// - A call that fails changes no key or lease.
/// - Each write has a unique revision and sub-revision (`Layout.Order`). The events of a revision
///   are contiguous.
/// - The tables hold exactly what was applied up to their `Mark`; the overlays hold only later
///   writes.
/// - A tombstone is kept until compaction passes it, so that it keeps hiding older versions.
///
/// Imports: `Base`. Never: Raft, Wire, files, clocks, iteration of a `Dictionary` or `Set`.
package import Base

package struct MVCC {
    var layers: Layers
    var leaseTable: Leases
    /// Where the state stands.
    package internal(set) var meta: Meta
    var records = Records()
    /// The directory tree's metadata, and the next expiry time of a node.
    package internal(set) var treeMetadata: Tree.Metadata
    var nextTreeEnd = Instant.never
    var keyCounts = KeyCountIndex()
    private let maximumLeases: Int

    /// Opaque bytes that are kept with the state.
    package var membership: [UInt8] {
        didSet { precondition(membership.count <= Limits.membership, "membership is too large") }
    }
    /// Who watches what; not part of the replicated state.
    package var watchers = Watchers()
    /// The pair that the last put with `PutOptions.previous` replaced.
    package internal(set) var replaced: Record?
    private(set) var isFrozen = false
    /// Later writes are in the overlays.
    private var tabled: Revision
    private var frozenAt = Revision.zero
    private var frozenLeases: [Leases.Changes] = []
    private var frozenKeyCounts: [KeyCountIndex.Change] = []

    /// The state that a checkpoint or a snapshot left in `tables`; empty tables for a new store.
    package init(tables: any Tables, maximumLeases: Int = Limits.leases) {
        layers = Layers(tables: tables)
        leaseTable = Leases(tables: tables)
        meta = Meta.read(from: tables)
        let key = Meta.membershipKey
        membership = tables.get(.meta, key.span) { bytes in
            guard let bytes else { return [] }
            return bytes.array
        }
        tabled = meta.revision
        self.maximumLeases = maximumLeases
        treeMetadata = Tree.Metadata.read(from: tables)
        findNextTreeEnd(from: .zero)
        loadKeyCounts()
    }
}

// Where the state stands.
extension MVCC {
    /// The log entry up to which commands were applied.
    package var mark: Mark { meta.mark }
    /// The newest.
    package var revision: Revision { meta.revision }
    /// What is older was forgotten; zero when nothing was.
    package var compacted: Revision { meta.compacted }
    /// Equal on members at an equal mark.
    package var digest: UInt64 { meta.digest.state }
    /// The time that leases live by: that of the last batch.
    package var clusterTime: Instant { meta.clusterTime }
    package var keyCount: Int { meta.keyCount }
    package var leaseCount: Int { leaseTable.count }
    /// Bytes in memory that the next checkpoint would write, roughly.
    package var overlayBytes: Int { layers.active.byteCount + records.active.byteCount }
    /// Bytes in memory that the checkpoint under way writes, roughly.
    package var frozenBytes: Int { layers.frozen.byteCount + records.frozen.byteCount }

    /// A batch begins, stamped with this time. Time never goes back.
    package mutating func begin(clusterTime: Instant) {
        meta.clusterTime = max(meta.clusterTime, clusterTime)
    }

    /// The entry that the next commands are in. The log holds it until a checkpoint has them, so their values
    /// stay there and are not copied.
    package mutating func lend(_ entry: [UInt8]) { layers.active.lend(entry) }

    /// The log was applied up to here.
    package mutating func applied(_ mark: Mark) {
        precondition(mark.index >= meta.mark.index, "the log was applied backwards")
        meta.mark = mark
    }

    /// Forgets what was before `revision`, at once for readers; its bytes go with later checkpoints.
    package mutating func compact(to revision: Revision) throws(Failure) {
        guard revision > meta.compacted else {
            CoverageMark.compactedTwice.mark()
            throw .compacted(below: meta.compacted)
        }
        guard revision <= meta.revision else { throw .futureRevision(newest: meta.revision) }
        guard revision >= .first else { throw .compacted(below: .first) }
        meta.compacted = revision
        if revision == meta.revision { CoverageMark.compactedToNewest.mark() }
        if isFrozen { CoverageMark.compactedDuringCheckpoint.mark() }
        meta.digest.absorb(compacted: revision)
    }
}

// Checkpoints.
extension MVCC {
    /// Sets aside what was written since the last checkpoint began, to be written elsewhere.
    ///
    /// - Parameter again: the last checkpoint found no disk space, and this one includes it.
    package mutating func freeze(again: Bool = false) -> Checkpoint {
        precondition(isFrozen == again, "one checkpoint at a time")
        isFrozen = true
        frozenAt = revision
        if again {
            layers.frozen.append(layers.active)
            records.frozen.append(records.active)
        } else {
            (layers.frozen, records.frozen) = (layers.active, records.active)
        }
        layers.active = Overlay()
        records.active = Records.RecordOverlay()
        let leases = leaseTable.takeChanges()
        if !leases.ended.isEmpty || !leases.written.isEmpty { frozenLeases.append(leases) }
        frozenKeyCounts += keyCounts.takeChanges()
        return Checkpoint(
            meta: meta, overlay: layers.frozen, leases: frozenLeases, membership: membership,
            records: records.frozen, keyCounts: frozenKeyCounts, isRetry: again)
    }

    /// The checkpoint is durable, and `tables` show it: reads go there from now on.
    package mutating func thaw(tables: any Tables) {
        precondition(isFrozen, "no checkpoint is under way")
        if !layers.active.isEmpty { CoverageMark.writesDuringCheckpoint.mark() }
        isFrozen = false
        tabled = frozenAt
        layers.frozen = Overlay()
        records.frozen = Records.RecordOverlay()
        (frozenLeases, frozenKeyCounts) = ([], [])
        layers.tables = tables
    }
}

// What did not change.
extension MVCC {
    /// The range of the `KeyCountIndex` bucket that holds a key, and the number of keys in it.
    package func bucket(of key: Bytes) -> (range: KeyRange, count: Int) {
        let bucket = keyCounts.bucket(of: key)
        return (keyCounts.range(bucket), keyCounts.count(bucket))
    }

    /// Whether nothing in a range was written after `revision`. False, too, when more was written since,
    /// wherever, than is worth looking at.
    package func isUnchanged(_ range: KeyRange, since revision: Revision) -> Bool {
        precondition(layers.pending.isEmpty, "what is pending is not there yet")
        guard revision < self.revision else { return true }
        guard revision >= tabled else { return false }
        return layers.frozen.versions.isUnchanged(range, since: revision)
            && layers.active.versions.isUnchanged(range, since: revision)
    }
}

// Leases.
extension MVCC {
    /// Grants a lease of this name, or of a new one for `.none`; returns its name.
    @discardableResult
    package mutating func grant(
        _ wanted: LeaseID, ttl seconds: Int64
    ) throws(Failure) -> LeaseID {
        guard Limits.timeToLive.contains(seconds) else { throw .invalidTTL(Limits.timeToLive) }
        guard wanted >= .none else { throw .invalidLease(wanted) }
        guard !leaseTable.contains(wanted) else {
            CoverageMark.leaseGrantedTwice.mark()
            throw .leaseExists(wanted)
        }
        guard leaseTable.count < maximumLeases else { throw .tooManyLeases(limit: maximumLeases) }
        let id = wanted == .none ? unusedLease() : wanted
        let expiry = clusterTime + .seconds(UInt64(seconds))
        leaseTable.add(Leases.Lease(id: id, ttl: seconds, expiry: expiry))
        meta.digest.absorb(id, ttl: seconds, expiry: expiry)
        return id
    }

    /// The same on every member; not to be guessed easily from the one before.
    private func unusedLease() -> LeaseID {
        var name = Hash64.of([], seed: digest ^ clusterTime.nanoseconds)
        while true {
            let id = LeaseID(rawValue: Int64(name & UInt64(Int64.max)))
            if id != .none && !leaseTable.contains(id) { return id }
            name = Hash64.of([], seed: name)
        }
    }

    /// Ends a lease and deletes its keys, at one revision; without keys it ends without one.
    @discardableResult
    package mutating func revoke(_ id: LeaseID) throws(Failure) -> Deleted {
        guard let lease = leaseTable[id] else { throw .leaseNotFound(id) }
        return end(lease)
    }

    /// Ends a lease whose time is over; false when it has time left, or ended before.
    @discardableResult
    package mutating func expire(_ id: LeaseID) -> Bool {
        guard let lease = leaseTable[id] else {
            CoverageMark.leaseEndedBefore.mark()
            return false
        }
        guard lease.expiry <= clusterTime else {
            CoverageMark.leaseSaved.mark()
            return false
        }
        end(lease)
        return true
    }

    @discardableResult
    private mutating func end(_ lease: Leases.Lease) -> Deleted {
        let keys = lease.mayHaveKeys ? keys(of: lease.id) : []
        if !keys.isEmpty { CoverageMark.leaseEndsWithKeys.mark() }
        for key in keys { stageTombstone(of: key.span) }
        if !keys.isEmpty { commit() }
        leaseTable.remove(lease.id)
        meta.digest.absorb(endOf: lease.id)
        return Deleted(count: keys.count)
    }

    /// The lease lives its whole time from now; returns the seconds.
    @discardableResult
    package mutating func keepAlive(_ id: LeaseID) throws(Failure) -> Int64 {
        guard let lease = leaseTable.renew(id, from: clusterTime) else { throw .leaseNotFound(id) }
        meta.digest.absorb(id, ttl: lease.ttl, expiry: clusterTime + .seconds(UInt64(lease.ttl)))
        return lease.ttl
    }

    /// The same for each; 0 seconds for those that are not there.
    package mutating func keepAlive(each ids: [Int64]) -> [Int64] {
        ids.indices.map { place in
            if place % Limits.prefetchedLeases == 0 {
                leaseTable.prefetch(ids[place...].prefix(Limits.prefetchedLeases))
            }
            return (try? keepAlive(LeaseID(rawValue: ids[place]))) ?? 0
        }
    }

    /// Seconds left by cluster time, rounded up, and seconds granted.
    package func timeToLive(
        _ id: LeaseID
    ) throws(Failure) -> (remaining: Int64, granted: Int64) {
        guard let lease = leaseTable[id] else { throw .leaseNotFound(id) }
        let left = lease.expiry.since(clusterTime).nanoseconds
        let (seconds, rest) = left.quotientAndRemainder(dividingBy: 1_000_000_000)
        return (Int64(seconds) + (rest > 0 ? 1 : 0), lease.ttl)
    }

    /// The keys that bear a lease, in order.
    package func keys(of id: LeaseID) -> [[UInt8]] { layers.keys(of: id) }

    /// All leases in order of their names.
    package var leases: [LeaseID] {
        leaseTable.names(after: LeaseID(rawValue: -1), limit: leaseCount)
    }

    /// At most so many leases with names above `after`, in order.
    package func leases(after: LeaseID, limit: Int) -> [LeaseID] {
        leaseTable.names(after: after, limit: limit)
    }

    /// Leases whose time is over at `instant`, to within `Limits.leaseTick`; those that ended earlier
    /// come first. The first `skipped` of them are passed by.
    package func expired(at instant: Instant, limit: Int, skipping skipped: Int = 0) -> [LeaseID] {
        leaseTable.expired(at: instant, limit: limit, skipping: skipped)
    }

    /// When `expired` will next have something to tell.
    package var nextExpiry: Instant? { leaseTable.nextExpiry }
}

extension Layers {
    /// The keys whose newest version bears this lease. Every version that does is a candidate; a
    /// later one of the same key, wherever it is, overrules it.
    fileprivate func keys(of lease: LeaseID) -> [[UInt8]] {
        var keys: [[UInt8]] = []
        active.versions(bearing: lease) { number in
            let key = active.versions.key(of: number)
            guard active.newest(key) == number else { return CoverageMark.keyLeftLease.mark() }
            keys.append(key.array)
        }
        frozen.versions(bearing: lease) { number in
            let key = frozen.versions.key(of: number)
            guard active.newest(key) == Version.none, frozen.newest(key) == number else {
                return CoverageMark.keyLeftLeaseDuringCheckpoint.mark()
            }
            keys.append(key.array)
        }
        let from = Layout.attachment(lease, Layout.beginning)
        let to = Layout.attachment(lease, Layout.end)
        tables.scan(.attachments, from: from.span, to: to.span, descending: false) { _, key in
            if active.newest(key) == Version.none && frozen.newest(key) == Version.none {
                keys.append(key.array)
                CoverageMark.keyOfLeaseOnDisk.mark()
            }
            return true
        }
        return keys.sorted { $0.span.compared(to: $1.span) < 0 }
    }
}
