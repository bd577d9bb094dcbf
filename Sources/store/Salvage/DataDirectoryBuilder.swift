internal import Archive
internal import Base
internal import Disk
internal import MVCC
internal import Raft
internal import Store
internal import WAL

/// Builds a data directory at `<path>.new`.
///
/// Add the state records first, then the later log entries, then the membership. Nothing exists at
/// `path` until `finish`.
final class DataDirectoryBuilder {
    private let path: String
    private let directory: DataDirectory
    private var restore: StateRestore?
    private var engine: Engine?
    private var tables: LMDBTables?
    private var state: Replay?
    private let cluster: UInt64
    /// The last committed state and the entries applied since, for rolling back to a point between
    /// two commands.
    private var base: Replay?
    private var since: [Archive.LogRecord] = []

    /// - Parameter cluster: the id of the cluster that the data comes from.
    init(_ path: String, of cluster: UInt64) throws(Salvage.Failure) {
        self.path = path
        self.cluster = cluster
        directory = try DataDirectoryBuilder.makeEmptyDirectory(path + ".new")
        restore = try Salvage.disk { () throws(DiskFailure) in
            try StateRestore(path + ".new")
        }
    }

    /// Creates an empty directory, removing the leftovers of an interrupted attempt.
    private static func makeEmptyDirectory(_ path: String) throws(Salvage.Failure) -> DataDirectory
    {
        if DataDirectory.occupation(of: path) == .other {
            throw Salvage.Failure(
                "cannot create the temporary directory '\(path)': the path is already in use. "
                    + "Move it away")
        }
        do throws(DataDirectoryError) {
            try DataDirectory(path, reserve: 0).discard()
            return try DataDirectory(path)
        } catch {
            // A directory that another process has locked cannot be opened; our own is empty.
            (try? DataDirectory(path, reserve: 0))?.discard()
            throw Salvage.Failure(error.description)
        }
    }

    /// Deletes the unfinished directory.
    func abandon() {
        state = nil
        base = nil
        tables = nil
        engine = nil
        restore = nil
        directory.discard()
    }

    // MARK: State

    func add(_ records: Bytes, from source: String) throws(Salvage.Failure) {
        do throws(StateRestore.Failure) {
            try restore!.add(records)
        } catch {
            throw Salvage.Failure(error, source)
        }
    }

    /// Finishes the import of records and checks the state against the backup header.
    func begin(
        _ mark: Mark, digest: UInt64, revision: Int64, from source: String
    ) throws(Salvage.Failure) {
        let engine: Engine
        do throws(StateRestore.Failure) { engine = try restore!.finish() } catch {
            throw Salvage.Failure(error, source)
        }
        restore = nil
        let tables = try Salvage.disk { () throws(DiskFailure) in try engine.tables() }
        guard Replay.isSound(tables) else {
            throw Salvage.Failure("cannot use \(source): it has no valid member list")
        }
        let found = Replay(cluster: cluster, tables: tables)
        guard found.mark == mark, found.digest == digest, found.revision.rawValue == revision else {
            throw Salvage.Failure(
                "cannot use \(source): its contents do not match its header")
        }
        self.engine = engine
        self.tables = tables
        state = found
        base = found
    }

    var replay: Replay { state! }

    // MARK: Changes

    /// Prepares for a changes backup taken against the current state or an earlier one.
    func beginChanges() throws(Salvage.Failure) {
        try commit()
        let engine = engine!
        try Salvage.disk { () throws(DiskFailure) in
            try engine.transact { SnapshotCodec.clear(for: $0) }
        }
    }

    func change(_ records: Bytes, from source: String) throws(Salvage.Failure) {
        var fault: SnapshotCodec.Fault?
        do throws(DiskFailure) {
            try engine!.transact { writer in
                do throws(SnapshotCodec.Fault) {
                    try SnapshotCodec.apply(changes: records, to: writer)
                } catch {
                    fault = error
                }
            }
        } catch {
            throw Salvage.Failure(error.description)
        }
        if let fault { throw Salvage.Failure(.chunk(fault), source) }
    }

    /// Finishes a changes backup and checks the state against its header.
    func endChanges(
        _ mark: Mark, digest: UInt64, revision: Int64, from source: String
    ) throws(Salvage.Failure) {
        let tables = tables!
        try Salvage.disk { () throws(DiskFailure) in try tables.renew() }
        guard Replay.isSound(tables) else {
            throw Salvage.Failure("cannot use \(source): it has no valid member list")
        }
        let found = Replay(cluster: cluster, tables: tables)
        guard found.mark == mark, found.digest == digest, found.revision.rawValue == revision else {
            throw Salvage.Failure(
                "cannot use \(source): the restored state does not match its header"
            )
        }
        state = found
        base = found
        since = []
    }

    /// Repeats the writes of one revision.
    func rewrite(
        _ writes: [Rewrite], leases: [LeaseID: Int64], from source: String
    ) throws(Salvage.Failure) {
        do throws(MVCC::Failure) {
            try state!.rewrite(writes) { leases[$0] ?? Salvage.Limits.lostLease }
        } catch {
            throw Salvage.Failure("cannot use \(source): it contains an invalid write")
        }
        if state!.overlayBytes >= Salvage.Limits.overlayBytes { try commit() }
    }

    /// Ends all client sessions, because only some of their writes were restored.
    func endAllSessions() { state!.endAllSessions() }

    // MARK: Log

    /// Applies the next entry, up to revision `limit`. Returns false if it stopped at the limit.
    func apply(
        _ record: Archive.LogRecord, upTo limit: Revision?
    ) throws(Salvage.Failure) -> Bool {
        state!.apply(record)
        if let limit, state!.revision > limit {
            try rollBack(before: record, upTo: limit)
            return false
        }
        since.append(record)
        if state!.overlayBytes >= Salvage.Limits.overlayBytes { try commit() }
        return true
    }

    /// Rolls back an entry that passed the limit, then applies those of its commands that do not.
    private func rollBack(
        before record: Archive.LogRecord, upTo limit: Revision
    ) throws(Salvage.Failure) {
        state = base
        for earlier in since { state!.apply(earlier) }
        try commit()
        var low = 0
        var high = Replay.commandCount(of: record) - 1
        while low < high {
            let middle = (low + high + 1) / 2
            var attempt = base!
            attempt.apply(Replay.prefix(middle, of: record))
            if attempt.revision > limit { high = middle - 1 } else { low = middle }
        }
        if low > 0 { state!.apply(Replay.prefix(low, of: record)) }
    }

    private func commit() throws(Salvage.Failure) {
        let checkpoint = state!.freeze()
        let (engine, tables) = (engine!, tables!)
        // Release the copy first to avoid copy-on-write.
        base = nil
        try Salvage.disk { () throws(DiskFailure) in
            try engine.commit(checkpoint)
            try tables.renew()
        }
        state!.thaw(tables: tables)
        base = state
        since = []
    }

    // MARK: New identity

    /// Assigns the directory to a member of a new cluster and moves it into place.
    ///
    /// - Parameters:
    ///   - foundedAs: the cluster id that the member's flags would bootstrap.
    ///   - skipped: the number of revisions to skip; 0 for none.
    ///   - clear: frees the destination just before the move.
    func finish(
        _ founding: ClusterBootstrap, foundedAs: UInt64, skipping skipped: Int64,
        clearing clear: () throws(DiskFailure) -> Void = {}
    ) throws(Salvage.Failure) {
        let membership = encodedMembership(founding.members, cluster: founding.cluster)
        state!.change { state in
            state.membership = membership
            state.renewLeases()
            if skipped > 0 { state.skipRevisions(skipped) }
        }
        try commit()
        let term = state!.mark.term
        let identity = WAL.Identity(
            cluster: founding.cluster, member: founding.member.rawValue)
        do throws(DataDirectoryError) {
            try directory.claim(identity)
            let slots = try DualSlots(directory.slotsPath, identity: identity)
            try Salvage.refusing { () throws(DiskFailure) in
                try slots.save(DualSlots.Content(term: term))
                try directory.note(foundedAs: foundedAs)
            }
        } catch {
            throw Salvage.Failure(error.description)
        }
        try Salvage.disk { () throws(DiskFailure) in
            try clear()
            try directory.move(to: path)
        }
    }
}

extension Salvage {
    static func disk<R: ~Copyable>(
        _ body: () throws(DiskFailure) -> R
    ) throws(Failure) -> R {
        do throws(DiskFailure) { return try body() } catch { throw Failure(error.description) }
    }

    static func refusing<R: ~Copyable>(
        _ body: () throws(DiskFailure) -> R
    ) throws(DataDirectoryError) -> R {
        do throws(DiskFailure) { return try body() } catch { throw .failed(error) }
    }
}

extension Salvage.Failure {
    init(_ failure: StateRestore.Failure, _ source: String) {
        switch failure {
        case .disk(let failure): self.init(failure.description)
        case .chunk:
            self.init("cannot use \(source): it contains a malformed record")
        }
    }
}
