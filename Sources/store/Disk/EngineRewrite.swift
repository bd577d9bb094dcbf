package import Base
internal import Glibc
internal import MVCC

extension Engine {
    package enum RewriteFailure: Error, Equatable, Sendable {
        /// The old database is still in place, and the copy was removed.
        case unchanged(DiskFailure)
        /// Either file may be in place, so nothing more may be written to the old one.
        case uncertain(DiskFailure)
    }

    /// Copies the newest checkpoint to a new file, which then replaces this one. No free page of
    /// the old file is copied. Views of the old file stay valid.
    ///
    /// - Parameter transform: changes one snapshot chunk; nil if the chunk is malformed.
    package func rewritten(
        in directory: String, _ transform: (Bytes) -> [UInt8]?
    ) throws(RewriteFailure) -> Engine {
        let copy: StateRestore
        do throws(DiskFailure) { copy = try StateRestore(directory) } catch {
            throw .unchanged(error)
        }
        do throws(DiskFailure) { try fill(copy, directory, transform) } catch {
            try? copy.discard()
            throw .unchanged(error)
        }
        do throws(StateRestore.Failure) { return try copy.finish() } catch {
            throw .uncertain(Engine.failure(error, in: directory))
        }
    }

    private func fill(
        _ copy: StateRestore, _ directory: String, _ transform: (Bytes) -> [UInt8]?
    ) throws(DiskFailure) {
        let snapshot = try snapshot()
        var isIntact = true
        do throws(StateRestore.Failure) {
            while isIntact, let chunk = snapshot.next(limit: MVCC::Limits.snapshotChunk) {
                let changed = transform(chunk.span) ?? []
                isIntact = !changed.isEmpty
                try copy.add(changed.span)
            }
            _ = try copy.tables()
        } catch {
            throw Engine.failure(error, in: directory)
        }
        guard isIntact, !snapshot.isDamaged else { throw Engine.corruption(in: directory) }
    }

    private static func failure(_ error: StateRestore.Failure, in directory: String) -> DiskFailure
    {
        if case .disk(let failure) = error { failure } else { corruption(in: directory) }
    }

    private static func corruption(in directory: String) -> DiskFailure {
        .of("copy", "\(directory)/\(name)", EILSEQ)
    }
}
