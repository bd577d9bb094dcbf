internal import Base
internal import Glibc

/// The state's file keeps on its first page what the state was before that which is being written, until this
/// is durable.
///
/// LMDB by itself hands the disk a whole checkpoint at once, and each sync of the log waits for all of it.
/// So LMDB does not sync here, and the pages go out in pieces. Their order is then anybody's guess: what a
/// power cut leaves of them does not count. What was before is whole, because LMDB does not use a page again
/// that somebody sees, or that the last of its transactions saw.
enum WriteIntent {
    /// In the first page, where LMDB writes nothing after the file was made, and in a sector of its own.
    static let offset = 2048
    /// The page that LMDB began from, and a checksum of it 4.
    static let size = PageMeta.bytes + 4

    static func encode(_ page: PageMeta.Page) -> [UInt8] {
        var bytes = page.bytes
        bytes.append(little: CRC32C.of(bytes.span))
        return bytes
    }

    /// Nil when nothing is there in part.
    static func decode(_ bytes: Bytes) -> PageMeta.Page? {
        guard bytes.count >= size else { return nil }
        let page = bytes.extracting(..<PageMeta.bytes)
        guard bytes.little(at: PageMeta.bytes) == CRC32C.of(page) else { return nil }
        return PageMeta.Page(page.array)
    }

    /// An earlier program noted the number of the transaction that may be there in part 8, and a checksum 4.
    static func decodeNumber(_ bytes: Bytes) -> UInt64? {
        guard bytes.count >= 12 else { return nil }
        return bytes.little(at: 8) == CRC32C.of(bytes.extracting(0..<8)) ? bytes.little(at: 0) : nil
    }
}

extension Descriptor {
    /// Durably says what to go back to; nil: all that is there counts.
    func note(_ page: PageMeta.Page?) throws(DiskFailure) {
        let nothing = [UInt8](repeating: 0, count: WriteIntent.size)
        let bytes = page.map(WriteIntent.encode) ?? nothing
        try write(bytes.span, at: WriteIntent.offset)
        try sync()
    }

    /// Makes the state durably what it was, as if `transaction` had done so.
    func write(_ page: PageMeta.Page, as transaction: UInt64) throws(DiskFailure) {
        // Transactions use the two pages in turn; a new file has none before the first.
        let own = transaction % 2
        for (place, number) in [(own, transaction), (1 - own, max(transaction, 1) - 1)] {
            let bytes = page.made(by: number, on: place)
            try write(bytes.span, at: Int(place) * page.meta.pageBytes)
        }
        try sync()
    }

    /// As `sync`, but others who sync meanwhile never wait long.
    func syncInPieces(_ writablePages: WritablePages) throws(DiskFailure) {
        let size = Int(try status.st_size)
        for offset in stride(from: 0, to: size, by: Disk.Limits.pieceBytes) {
            guard writablePages.overlaps(offset..<offset + Disk.Limits.pieceBytes) else { continue }
            let code = calls.writeOut(number, offset, Disk.Limits.pieceBytes)
            // Where this cannot be done, the sync does it all.
            if code == ENOSYS || code == EPERM || code == EOPNOTSUPP { break }
            // The kernel tells of a page that is lost only once: the sync would find nothing wrong.
            guard code == 0 else {
                throw .syncFailed(.init(action: "sync", path: path, code: code))
            }
        }
        try sync()
    }
}
