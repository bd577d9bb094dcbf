package import Archive
internal import Base
package import Disk
internal import MVCC
internal import Store

/// What a backup holds, after every byte of it was looked at.
package struct BackupCheck: Equatable, Sendable {
    package var path: String
    package var header: Archive.Header
    package var size: Int
    package var isEncrypted: Bool
    package var totals: Archive.Totals
    /// Records of the state, or entries of the log.
    package var records = 0
    /// Of an increment: the seconds since 1970 at which its first and last commands were stamped.
    package var wallSeconds: ClosedRange<UInt64>?

    /// Reads a backup to its end.
    package init(
        _ path: String, key: BackupKey? = nil,
        progress: (_ done: Int, _ size: Int) -> Void = { _, _ in }
    ) throws(Salvage.Failure) {
        let reader = try Salvage.opening(path, key)
        self.path = path
        header = reader.header
        size = reader.size
        isEncrypted = reader.isSealed
        totals = reader.totals
        var last = header.from
        while let block = try Salvage.nextBlock(of: reader) {
            switch header.kind {
            case .full, .changes: try count(state: block, reader)
            case .increment: try count(log: block, reader, &last)
            }
            progress(reader.offset, size)
        }
        totals = reader.totals
        guard header.kind != .increment || last == header.mark else {
            throw Salvage.Failure(
                "cannot use backup '\(path)': its header lists entries up to \(header.mark.index), "
                    + "but they end at \(last.index)")
        }
    }

    private mutating func count(
        state block: [UInt8], _ reader: ArchiveReader
    ) throws(Salvage.Failure) {
        do throws(SnapshotCodec.Fault) {
            records += try SnapshotCodec.check(chunk: block.span)
        } catch {
            throw Salvage.Failure(
                "cannot use backup '\(path)': the block that ends at byte \(reader.offset) "
                    + "contains a malformed record")
        }
    }

    private mutating func count(
        log block: [UInt8], _ reader: ArchiveReader, _ last: inout Archive.Mark
    ) throws(Salvage.Failure) {
        for record in try Salvage.entries(in: block, reader) {
            guard record.index == last.index + 1, record.term >= last.term,
                Replay.isSound(record)
            else {
                throw Salvage.Failure(
                    "cannot use backup '\(path)': entry \(record.index), before byte "
                        + "\(reader.offset), is not valid after entry \(last.index)")
            }
            last = Archive.Mark(index: record.index, term: record.term)
            records += 1
            guard let seconds = Replay.wallSeconds(of: record) else { continue }
            wallSeconds =
                min(
                    wallSeconds?.lowerBound ?? seconds, seconds)...max(
                    wallSeconds?.upperBound ?? seconds, seconds)
        }
    }
}

extension Salvage {
    static func opening(
        _ path: String, _ key: BackupKey?
    ) throws(Failure) -> ArchiveReader {
        do throws(ArchiveReader.Failure) {
            return try ArchiveReader(path, key: key)
        } catch {
            throw Failure(error.description)
        }
    }

    static func nextBlock(of reader: ArchiveReader) throws(Failure) -> [UInt8]? {
        do throws(ArchiveReader.Failure) {
            return try reader.next()
        } catch {
            throw Failure(error.description)
        }
    }

    static func entries(
        in block: [UInt8], _ reader: ArchiveReader
    ) throws(Failure) -> [Archive.LogRecord] {
        switch Archive.LogRecord.decode(block.span) {
        case .success(let records): return records
        case .failure(let bad):
            let fault = Archive.Fault.badEntry(at: reader.offset - block.count + bad.offset)
            throw Failure("cannot use backup '\(reader.path)': \(fault)")
        }
    }
}
