import Daemon
import Glibc
import ImageCatalog
import ImageFormat

enum BlobError: Error, Equatable {
    /// The stream does not decompress to the blob.
    case damaged
    /// The source cannot supply the blob.
    case unavailable(String)
    /// This machine cannot write it.
    case disk(String)

    var reason: String {
        switch self {
        case .damaged: "the copy is damaged"
        case .unavailable(let reason), .disk(let reason): reason
        }
    }
}

/// The blocking part of blob transfers. It belongs to a worker thread.
struct BlobDisk {
    /// What becomes of a stream while it is verified.
    enum Destination: Equatable, Sendable {
        /// The stream is synced, and then gets this path.
        case stream(String)
        /// The blob itself is written to this path.
        case content(String)
        case nowhere
    }

    private var incoming: [Int: IncomingBlob] = [:]

    /// Bytes of a stream that are read at a time.
    static let part = 1 << 20

    mutating func begin(_ number: Int, _ blob: BlobID, limit: UInt64, to destination: Destination) {
        incoming[number] = IncomingBlob(number, blob, limit: limit, to: destination)
    }

    /// A failure or the last part ends the transfer. Returns the size of the stream so far.
    mutating func append(_ number: Int, _ part: [UInt8], isLast: Bool) -> Result<UInt64, BlobError>
    {
        guard let blob = incoming[number] else { return .failure(.unavailable("it was cancelled")) }
        let result = Result { () throws(BlobError) in try blob.append(part, isLast: isLast) }
        if isLast || (try? result.get()) == nil { incoming[number] = nil }
        return result
    }

    mutating func abandon(_ number: Int) { incoming[number] = nil }

    /// A part that is shorter than `part` is the last.
    static func read(_ path: String, at offset: UInt64) -> Result<[UInt8], BlobError> {
        do throws(FileError) {
            let file = try FileDescriptor(opening: path, O_RDONLY)
            try FileError.check(lseek(file.raw, off_t(clamping: offset), SEEK_SET))
            return .success(try file.read(limit: part))
        } catch {
            let isLost = error.isMissing || error == .system(EIO)
            return .failure(isLost ? .damaged : .unavailable(error.description))
        }
    }
}

/// One stream that is being verified and written. Its file is deleted unless it is complete.
private final class IncomingBlob {
    private let decoder: BlobDecoder
    private let destination: BlobDisk.Destination
    private var temporary: String?
    private var file: FileDescriptor?
    private var size: UInt64 = 0

    /// Images leave this many bytes free, because the store and the units share the disk.
    private static let reserve: UInt64 = 256 << 20

    init(_ number: Int, _ blob: BlobID, limit: UInt64, to destination: BlobDisk.Destination) {
        decoder = BlobDecoder(sha256: blob, limit: limit)
        self.destination = destination
        switch destination {
        case .stream(let path), .content(let path): temporary = "\(path).\(number).part"
        case .nowhere: break
        }
    }

    deinit { if let temporary { try? SmallFile.remove(temporary) } }

    func append(_ part: [UInt8], isLast: Bool) throws(BlobError) -> UInt64 {
        let isIntact: Bool
        do throws(FileError) {
            isIntact = try write(part) && (!isLast || decoder.finish())
            if isIntact, isLast { try commit() }
        } catch {
            let isFull = error == .system(ENOSPC) || error == .system(EDQUOT)
            throw .disk(isFull ? "the disk is full" : "cannot write to the disk: \(error)")
        }
        guard isIntact else { throw .damaged }
        size += UInt64(part.count)
        return size
    }

    private func write(_ part: [UInt8]) throws(FileError) -> Bool {
        if file == nil, let temporary {
            file = try FileDescriptor(opening: temporary, O_WRONLY | O_CREAT | O_TRUNC, mode: 0o600)
        }
        if case .stream = destination { try store(part) }
        return try decoder.decode(part) { content throws(FileError) in
            if case .content = destination { try store(content) }
        }
    }

    private func store(_ bytes: [UInt8]) throws(FileError) {
        guard let file else { return }
        var facts = statvfs()
        if unsafe fstatvfs(file.raw, &facts) == 0,
            UInt64(facts.f_bavail) * UInt64(facts.f_frsize) < IncomingBlob.reserve
        {
            throw .system(ENOSPC)
        }
        try file.writeAll(bytes)
    }

    private func commit() throws(FileError) {
        guard let temporary else { return }
        switch destination {
        case .stream(let path):
            try file?.sync()
            try AtomicFile(path: path, temporary: temporary).commit()
        case .content(let path): try AtomicFile(path: path, temporary: temporary).rename()
        case .nowhere: break
        }
    }
}
