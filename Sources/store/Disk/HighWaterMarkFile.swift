internal import Base
internal import Glibc
package import WAL

/// The file that holds a WAL's high-water mark.
///
/// It is rewritten after each sync of the WAL, but is not synced itself. It is therefore exact after
/// the process was killed, and may lag after a power cut. A missing or invalid file counts as a mark
/// at the start of the log. Not thread-safe.
package final class HighWaterMarkFile: @unchecked Sendable {
    package private(set) var mark: WAL.HighWaterMark
    private let directory: String
    private let seed: UInt32
    /// Nil while the disk is too full to create it.
    private var file: Open?

    private final class Open {
        let descriptor: Descriptor

        init(_ descriptor: consuming Descriptor) { self.descriptor = descriptor }
    }

    private static let name = "wal-mark"
    /// `term 8, index 8, is synced 4, crc32c of all before 4`
    private static let bytes = 24

    package init(_ directory: String, identity: WAL.Identity) throws(DiskFailure) {
        self.directory = directory
        var owner: [UInt8] = []
        for word in [identity.cluster, identity.member] { owner.append(little: word) }
        seed = CRC32C.of(owner)
        mark = WAL.HighWaterMark()
        do throws(DiskFailure) {
            let bytes = try open().descriptor.read(limit: HighWaterMarkFile.bytes)
            if let found = decode(bytes.span) { mark = found }
        } catch {
            guard case .noSpace = error else { throw error }
        }
    }

    /// Raises the mark after `writes` are durable. A mark that lags is valid, so failures are ignored.
    package func raise(after writes: [WAL.Write]) {
        guard let raised = mark.raised(by: writes) else { return }
        mark = raised
        try? open().descriptor.write(encode(raised).span, at: 0)
    }

    /// Sets the mark; durable when it returns.
    package func save(_ mark: WAL.HighWaterMark) throws(DiskFailure) {
        let opened = try open()
        try opened.descriptor.write(encode(mark).span, at: 0)
        try opened.descriptor.sync()
        try Folder(directory).sync()
        self.mark = mark
    }

    private func open() throws(DiskFailure) -> Open {
        if let file { return file }
        let path = "\(directory)/\(HighWaterMarkFile.name)"
        let opened = Open(try Descriptor(opening: path, O_RDWR | O_CREAT))
        file = opened
        return opened
    }

    private func encode(_ mark: WAL.HighWaterMark) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(HighWaterMarkFile.bytes)
        bytes.append(little: mark.term)
        bytes.append(little: mark.index)
        bytes.append(little: UInt32(mark.isSynced ? 1 : 0))
        bytes.append(little: CRC32C.of(bytes, seed: seed))
        return bytes
    }

    private func decode(_ bytes: Bytes) -> WAL.HighWaterMark? {
        guard bytes.count == HighWaterMarkFile.bytes,
            CRC32C.of(bytes.extracting(0..<20), seed: seed) == bytes.little(UInt32.self, at: 20)
        else { return nil }
        return WAL.HighWaterMark(
            term: bytes.little(at: 0), index: bytes.little(at: 8),
            isSynced: bytes.little(UInt32.self, at: 16) == 1)
    }
}
