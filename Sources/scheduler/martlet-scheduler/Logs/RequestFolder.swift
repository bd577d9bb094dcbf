import AccessLog
import Daemon
import Glibc
import Wire

/// The files of the access log that one reader may see. The ingress daemon may delete one at any time.
struct RequestFolder {
    /// A place among the files of one owner.
    struct Position {
        var file: RequestFile
        var offset = 0
    }

    /// Nil for all.
    let namespace: String?

    /// Bytes that are read at a time. They hold several of the longest lines.
    static let block = 64 << 10

    /// By owner, oldest first.
    func files() throws(FileError) -> [String: [RequestFile]] {
        do {
            return RequestFile.byOwner(try SmallFile.names(in: AccessLog.folder), of: namespace)
        } catch {
            guard error.isMissing else { throw error }
            return [:]
        }
    }

    /// The place after the file's last whole line.
    func end(of file: RequestFile) throws(FileError) -> Position {
        guard let descriptor = try open(file) else { return Position(file: file) }
        let size = try FileError.check(lseek(descriptor.raw, 0, SEEK_END))
        let start = max(0, size - RequestFolder.block)
        return Position(file: file, offset: start + (try lines(descriptor, start..<size).count))
    }

    /// The whole lines of up to `limit` bytes; nil if the file has been deleted.
    func lines(at position: Position, limit: Int) throws(FileError) -> [UInt8]? {
        guard let descriptor = try open(position.file) else { return nil }
        let size = try FileError.check(lseek(descriptor.raw, 0, SEEK_END))
        let count = min(limit, size - position.offset)
        return count > 0 ? try lines(descriptor, position.offset..<position.offset + count) : []
    }

    private func lines(_ descriptor: FileDescriptor, _ range: Range<Int>) throws(FileError)
        -> [UInt8]
    {
        try FileError.check(lseek(descriptor.raw, range.lowerBound, SEEK_SET))
        var bytes = try descriptor.read(limit: range.count)
        bytes.removeLast(bytes.count - (bytes.lastIndex(of: 0x0A).map { $0 + 1 } ?? 0))
        return bytes
    }

    private func open(_ file: RequestFile) throws(FileError) -> FileDescriptor? {
        let flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK
        do { return try FileDescriptor(opening: "\(AccessLog.folder)/\(file.name)", flags) } catch {
            guard error.isMissing else { throw error }
            return nil
        }
    }
}

extension MachineTraffic {
    /// What the ingress daemon has counted; nil on a machine that is no ingress machine.
    static var ofThisMachine: MachineTraffic? {
        (try? SmallFile.read(AccessLog.trafficFile, limit: 64 << 20))
            .flatMap { try? MachineTraffic(decoding: $0.span) }
    }
}
