/// Reads an archive of a known size. If one source fails, the next one takes over at the same byte.
final class ArchiveDownload {
    private var sources: [() throws -> ByteSource]
    private var current: ByteSource?
    private let size: Int
    /// The bytes that were returned, and those that the current source has sent.
    private var (delivered, received) = (0, 0)
    private var failures: [String] = []

    init(size: Int, from sources: [() throws -> ByteSource]) {
        (self.size, self.sources) = (size, sources)
    }

    /// Returns no bytes only at the end of the whole archive.
    func next() throws -> [UInt8] {
        while current != nil || !sources.isEmpty {
            do {
                let source = try current ?? sources.removeFirst()()
                current = source
                return try next(from: source)
            } catch {
                failures.append(BackupFailure(error).message)
                (current, received) = (nil, 0)
            }
        }
        throw BackupFailure("cannot read the backup: \(failures.joined(separator: "; "))")
    }

    private func next(from source: ByteSource) throws -> [UInt8] {
        while case let bytes = try source(), !bytes.isEmpty {
            received += bytes.count
            guard received > delivered else { continue }
            defer { delivered = received }
            return Array(bytes.suffix(received - delivered))
        }
        guard received == size, delivered == size else {
            throw BackupFailure("it has \(received) bytes in place of \(size)")
        }
        return []
    }
}
