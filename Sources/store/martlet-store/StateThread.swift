import Base
import Disk
import MVCC
import Store

/// What the state's thread owns: the engine's writing side, snapshots being sent, and the one that
/// comes in.
final class StateThread {
    private var engine: Engine
    private let directory: String
    private let reserve: Reserve
    private let reserveBytes: UInt64
    /// The last checkpoint, if it found no space.
    private var unwritten: Checkpoint?
    private var snapshots: [UInt64: StateSnapshot] = [:]
    private var restore: (transfer: UInt64, state: StateRestore)?
    /// There may be part of a state that nobody restores now.
    private var mayHaveRemains = true

    init(_ engine: Engine, directory: String) {
        self.engine = engine
        self.directory = directory
        reserveBytes = SpaceBudget(volumeOf: directory).reserveBytes
        reserve = Reserve(directory, bytes: reserveBytes)
    }

    /// What came of a job; the shell makes an event of it.
    enum Outcome: Sendable {
        case done
        case checkpointed
        case checkpointOutOfSpace(String)
        case opened(transfer: UInt64, mark: Mark, membership: [UInt8], digest: UInt64)
        case read(transfer: UInt64, records: [UInt8], last: Bool)
        case begun(transfer: UInt64, chunks: UInt64, hash: UInt64)
        case stored(transfer: UInt64)
        case restored(transfer: UInt64, Engine)
        case failed(transfer: UInt64, String)
        /// There is no room for the state that comes in.
        case full(transfer: UInt64, String)
        /// The state that was to be sent is damaged.
        case damaged(transfer: UInt64, String)
        /// The member cannot go on.
        case broken(DiskFailure)
    }

    func perform(_ job: StateJob) -> Outcome {
        switch job {
        case .checkpoint(let checkpoint): commit(checkpoint)
        case .openSnapshot(let transfer, let since): open(transfer, since)
        case .readSnapshot(let transfer, let limit): read(transfer, limit)
        case .rewindSnapshot(let transfer): rewind(transfer)
        case .closeSnapshot(let transfer): close(transfer)
        case .beginRestore(let transfer, let identity): begin(transfer, identity)
        case .restore(let transfer, let records, let reached):
            store(transfer, records, reached)
        case .abandonRestore(let transfer): abandon(transfer)
        case .endRestore(let transfer, let mark, let digest): end(transfer, mark, digest)
        }
    }

    private func commit(_ checkpoint: Checkpoint) -> Outcome {
        do throws(DiskFailure) {
            try write(checkpoint)
            unwritten = nil
            dropRemains(through: checkpoint.mark.index)
            return .checkpointed
        } catch {
            guard case .noSpace = error else { return .broken(error) }
            unwritten = checkpoint
            // The file keeps the reserve for the next attempt, and the WAL may have the rest.
            engine.truncate(keeping: Int(reserveBytes))
            return .checkpointOutOfSpace(error.description)
        }
    }

    private func write(_ checkpoint: Checkpoint) throws(DiskFailure) {
        if unwritten == nil {
            do throws(DiskFailure) {
                try engine.commit(checkpoint)
                reserve.hold()
                return
            } catch {
                guard case .noSpace = error else { throw error }
            }
        }
        // The checkpoint that frees space needs some first.
        releaseSpace()
        try engine.commit(checkpoint)
    }

    /// Gives the file system all the space that holds no data.
    func releaseSpace() {
        _ = reserve.release()
        dropRemains(through: .max)
        engine.releaseFreePages()
    }

    /// Removes what lies there of a state up to `index`.
    private func dropRemains(through index: UInt64) {
        guard restore == nil, mayHaveRemains else { return }
        mayHaveRemains = (try? StateRestore.tidy(directory, through: index)) ?? true
    }

    /// Replaces the database by a changed copy. Nil while a snapshot or a checkpoint is unfinished.
    func rewrite(_ transform: (Bytes) -> [UInt8]?) throws(Engine.RewriteFailure) -> Engine? {
        guard restore == nil, unwritten == nil else { return nil }
        engine = try engine.rewritten(in: directory, transform)
        return engine
    }

    private func rewind(_ transfer: UInt64) -> Outcome {
        snapshots[transfer]?.cursor = nil
        return .done
    }

    private func open(_ transfer: UInt64, _ since: Revision?) -> Outcome {
        do throws(DiskFailure) {
            let snapshot = try engine.snapshot(since: since, with: unwritten)
            let state = MVCC(tables: snapshot.tables)
            snapshots[transfer] = snapshot
            return .opened(
                transfer: transfer, mark: state.mark, membership: state.membership,
                digest: state.digest)
        } catch {
            return .failed(transfer: transfer, error.description)
        }
    }

    private func read(_ transfer: UInt64, _ limit: Int) -> Outcome {
        guard let snapshot = snapshots[transfer] else { return .done }
        let records = snapshot.next(limit: max(limit, MVCC::Limits.snapshotChunk))
        guard !snapshot.isDamaged else {
            snapshots[transfer] = nil
            return .damaged(
                transfer: transfer, "a record of the state fails its checksum; it was not sent on")
        }
        return .read(transfer: transfer, records: records ?? [], last: records == nil)
    }

    func scrub(from place: [UInt8], limit: Int) -> (ScrubResult, ScrubEnd) {
        do throws(DiskFailure) {
            let found = try engine.scrub(from: place, limit: limit)
            return (ScrubResult(found), .state(next: found.next))
        } catch {
            return (ScrubResult(), .failed)
        }
    }

    private func close(_ transfer: UInt64) -> Outcome {
        snapshots[transfer] = nil
        return .done
    }

    private func begin(_ transfer: UInt64, _ identity: SnapshotIdentity?) -> Outcome {
        restore = nil
        mayHaveRemains = true
        // The snapshot is another file, and cannot use the free pages of this one.
        if DataDirectory.freeBytes(directory) ?? .max < 2 * engine.pageBytes {
            engine.releaseFreePages()
        }
        do throws(DiskFailure) {
            let state = try StateRestore(directory, of: identity)
            restore = (transfer, state)
            return .begun(
                transfer: transfer, chunks: state.kept?.chunks ?? 0, hash: state.kept?.hash ?? 0)
        } catch {
            return outcome(transfer, .disk(error))
        }
    }

    private func store(
        _ transfer: UInt64, _ records: [UInt8], _ reached: SnapshotProgress?
    ) -> Outcome {
        guard let restore, restore.transfer == transfer else {
            return .failed(transfer: transfer, "the transfer was not started")
        }
        do throws(StateRestore.Failure) {
            try restore.state.add(records.span, reached: reached)
            return .stored(transfer: transfer)
        } catch {
            _ = abandon(transfer)
            return outcome(transfer, error)
        }
    }

    private func outcome(_ transfer: UInt64, _ failure: StateRestore.Failure) -> Outcome {
        guard case .disk(.noSpace) = failure else {
            return .failed(transfer: transfer, words(failure))
        }
        engine.releaseFreePages()
        return .full(transfer: transfer, words(failure))
    }

    /// Gives the space back that a transfer took: a full disk must not stay so because of it.
    private func abandon(_ transfer: UInt64) -> Outcome {
        guard let restore, restore.transfer == transfer else { return .done }
        self.restore = nil
        try? restore.state.discard()
        return .done
    }

    private func words(_ failure: StateRestore.Failure) -> String {
        switch failure {
        case .disk(let failure): failure.description
        case .chunk(let fault): "received an invalid record (\(fault))"
        }
    }

    private func end(_ transfer: UInt64, _ mark: Mark, _ digest: UInt64) -> Outcome {
        guard let restore, restore.transfer == transfer else {
            return .failed(transfer: transfer, "the transfer was not started")
        }
        self.restore = nil
        do throws(StateRestore.Failure) {
            let state = MVCC(tables: try restore.state.tables())
            guard state.mark == mark, state.digest == digest else {
                try? restore.state.discard()
                return .failed(
                    transfer: transfer,
                    "the received snapshot does not match the sender's index, term or digest")
            }
            engine = try restore.state.finish()
            unwritten = nil
            return .restored(transfer: transfer, engine)
        } catch {
            try? restore.state.discard()
            return outcome(transfer, error)
        }
    }
}
