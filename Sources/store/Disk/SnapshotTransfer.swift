package import Base
internal import Glibc
package import MVCC

/// One checkpoint on its way to a peer, chunk by chunk, while later ones are committed. Belongs to
/// one thread at a time.
package final class StateSnapshot: @unchecked Sendable {
    /// What it reads from: its mark and membership are to be found there.
    package let tables: any Tables
    private let file: LMDBTables
    /// After which record the next chunk begins; nil: at the start.
    package var cursor: SnapshotCodec.Cursor?

    /// Only what changed since this revision; nil: everything.
    package let since: Revision?

    init(_ file: LMDBTables, since: Revision?, with unwritten: Checkpoint?) {
        file.isVerifying = true
        self.file = file
        self.since = since
        tables = unwritten?.applied(over: file) ?? file
    }

    /// A record that was read did not verify: what was read must not be passed on.
    package var isDamaged: Bool { file.damage > 0 }

    /// At most about `limit` bytes of records; nil at the end.
    package func next(limit: Int) -> [UInt8]? {
        guard let since else {
            return SnapshotCodec.next(from: tables, after: &cursor, limit: limit)
        }
        return SnapshotCodec.next(
            from: tables, changedSince: since, after: &cursor, limit: limit)
    }
}

/// A state that comes in from a peer, beside the present one until it is whole. What has come says in
/// the same transaction how much it is, so that a later start can go on from there.
package final class StateRestore: @unchecked Sendable {
    /// Why it cannot go on; drop it.
    package enum Failure: Error, Equatable, Sendable {
        case disk(DiskFailure)
        case chunk(SnapshotCodec.Fault)
    }

    private let folder: Folder
    private let engine: Engine
    private var pending: [UInt8] = []
    /// How far it has come with what is pending.
    private var reached: SnapshotProgress?
    /// What was there of the snapshot at the beginning, durably.
    package let kept: SnapshotProgress?

    /// Begins `state.new`: goes on with what is there of the same snapshot, or in place of anything
    /// else.
    package init(
        _ directory: String, of identity: SnapshotIdentity? = nil,
        mapBytes: Int = Disk.Limits.mapBytes
    ) throws(DiskFailure) {
        folder = try Folder(directory)
        let remains =
            identity == nil ? nil : StateRestore.partialRestore(in: folder, mapBytes: mapBytes)
        if let remains, remains.progress.identity == identity {
            (engine, kept) = (remains.engine, remains.progress)
        } else {
            try Engine.removeRemains(in: folder)
            engine = try Engine(file: Engine.newName, in: folder, mapBytes: mapBytes)
            kept = nil
        }
    }

    private struct PartialRestore {
        var engine: Engine
        var progress: SnapshotProgress
    }

    /// The partial state of an interrupted restore, if it is readable and records its progress.
    private static func partialRestore(in folder: borrowing Folder, mapBytes: Int)
        -> PartialRestore?
    {
        guard folder.holds(Engine.newName),
            let engine = try? Engine(file: Engine.newName, in: folder, mapBytes: mapBytes),
            let tables = try? engine.tables(), let progress = SnapshotProgress(in: tables)
        else { return nil }
        return PartialRestore(engine: engine, progress: progress)
    }

    /// Removes what is left of a snapshot that would not lead beyond `index`, or of which nobody
    /// knows how much it is; whether something is still there.
    package static func tidy(_ directory: String, through index: UInt64) throws(DiskFailure) -> Bool
    {
        let folder = try Folder(directory)
        let remains = StateRestore.partialRestore(in: folder, mapBytes: Disk.Limits.mapBytes)
        if let remains, remains.progress.identity.mark.index > index { return true }
        try Engine.removeRemains(in: folder)
        return false
    }

    /// - Parameter reached: how far it has come with this chunk; nil when nobody could go on from
    ///   there.
    package func add(
        _ chunk: Bytes, reached: SnapshotProgress? = nil
    ) throws(Failure) {
        pending.append(chunk)
        self.reached = reached ?? self.reached
        if pending.count >= Disk.Limits.restoreBytes { try flush() }
    }

    /// A view of what came in so far, to check it before it takes the old one's place.
    package func tables() throws(Failure) -> LMDBTables {
        try flush()
        do throws(DiskFailure) { return try engine.tables() } catch { throw .disk(error) }
    }

    /// Puts the new state in the place of the old one, durably, and hands it out. Views of the old
    /// one stay good until they are dropped.
    package func finish() throws(Failure) -> Engine {
        try flush()
        do throws(DiskFailure) {
            let key = SnapshotProgress.key
            try engine.transact { $0.delete(.meta, key.span) }
            try folder.rename(Engine.newName, to: Engine.name)
            try folder.remove(Engine.newName + "-lock")
            // What was damaged is gone.
            try folder.remove(Engine.doubtName)
        } catch {
            throw .disk(error)
        }
        return engine
    }

    /// Gives up: what came in so far is removed. So it is, too, when the restore of another snapshot
    /// begins.
    package func discard() throws(DiskFailure) { try Engine.removeRemains(in: folder) }

    /// Writes what was gathered: one sync for many chunks.
    private func flush() throws(Failure) {
        let (gathered, progress) = (pending, reached)
        pending = []
        reached = nil
        let key = SnapshotProgress.key
        var fault: SnapshotCodec.Fault?
        do throws(DiskFailure) {
            try engine.transact { writer in
                do throws(SnapshotCodec.Fault) {
                    try SnapshotCodec.restore(chunk: gathered.span, into: writer)
                    if let progress {
                        let record = progress.encoded
                        writer.put(.meta, key.span, record.span)
                    }
                } catch {
                    fault = error
                }
            }
        } catch {
            throw .disk(error)
        }
        if let fault { throw .chunk(fault) }
    }
}
