internal import Base
package import Disk
internal import MVCC

/// The keys and the preamble of a full backup.
package enum BackupContents {
    /// The first block of a backup that is to carry `content`; see `SnapshotCodec.preamble`.
    package static func block(ofPreamble content: [UInt8]) -> [UInt8] {
        SnapshotCodec.preamble(content)
    }

    package static func preamble(of path: String, key: BackupKey?) throws(Salvage.Failure)
        -> [UInt8]?
    {
        guard let block = try Salvage.nextBlock(of: try Salvage.opening(path, key)) else {
            return nil
        }
        return SnapshotCodec.content(ofPreamble: block.span)
    }

    /// Visits each key that is not deleted.
    package static func forEachKey(
        of path: String, key: BackupKey?, _ visit: ([UInt8]) -> Void
    ) throws(Salvage.Failure) {
        let reader = try Salvage.opening(path, key)
        while let block = try Salvage.nextBlock(of: reader) {
            do throws(SnapshotCodec.Fault) {
                try SnapshotCodec.forEachKey(in: block.span) { visit($0.array) }
            } catch {
                throw Salvage.Failure("cannot use backup '\(path)': it has a malformed record")
            }
        }
    }
}
