package import Archive
package import Base
internal import Glibc

/// A backup that is being written: under a temporary name, `FILE.partial`, until it is whole and
/// durable. When it is dropped before, the temporary file goes.
package final class ArchiveWriter {
    /// Why the backup file could not be written.
    package enum Refusal: Error, Equatable, Sendable {
        /// The path already exists.
        case exists(String)
        case disk(DiskFailure)
    }

    package let path: String
    private let folder: Folder
    private let name: String
    private let file: Descriptor
    private let key: BackupKey?
    private var writing = Archive.Writing()
    private var sealing: SealedWriting?
    private var offset = 0
    private var isFinished = false

    /// - Parameters:
    ///   - overwrites: whether a file of that name may be replaced, once this one is whole.
    ///   - key: seals the file, so that nobody else can read it.
    package init(_ path: String, overwrites: Bool, key: BackupKey? = nil) throws(Refusal) {
        self.path = path
        self.key = key
        let (directory, name) = ArchiveWriter.split(path)
        self.name = name
        let isThere = unsafe access(path, F_OK) == 0
        guard overwrites || !isThere else { throw .exists(path) }
        do throws(DiskFailure) {
            folder = try Folder(directory)
            file = try Descriptor(
                opening: folder.path(of: name + ".partial"), O_RDWR | O_CREAT | O_TRUNC)
        } catch {
            throw .disk(error)
        }
    }

    deinit { discard() }

    /// Leaves nothing of a backup that is not whole.
    package func discard() {
        guard !isFinished else { return }
        isFinished = true
        try? folder.remove(name + ".partial")
    }

    private static func split(_ path: String) -> (directory: String, name: String) {
        guard let slash = path.lastIndex(of: "/") else { return (".", path) }
        let directory = String(path[..<slash])
        return (directory.isEmpty ? "/" : directory, String(path[path.index(after: slash)...]))
    }

    package var totals: Archive.Totals { writing.totals }
    /// The bytes of the file so far.
    package var size: Int { offset }

    /// Writes the header; what was written before, of a try that came to nothing, is forgotten.
    package func begin(_ label: Archive.Header) throws(DiskFailure) {
        writing = Archive.Writing()
        guard ftruncate(file.number, 0) == 0 else { throw .of("cut", file.path, errno) }
        offset = 0
        sealing = nil
        if let key {
            let fresh = try SealedWriting(file.path, key)
            try write(fresh.head.span)
            sealing = fresh
        }
        try append(writing.begin(label).span)
    }

    package func add(_ content: Bytes) throws(DiskFailure) {
        guard !content.isEmpty else { return }
        try append(writing.block(content).span)
        try append(content)
    }

    private func append(_ bytes: Bytes) throws(DiskFailure) {
        guard let sealed = sealing?.add(bytes) else { return try write(bytes) }
        try write(sealed.span)
    }

    private func write(_ bytes: Bytes) throws(DiskFailure) {
        try file.write(bytes, at: offset)
        offset += bytes.count
    }

    /// Makes it last, and gives it its name.
    package func finish() throws(DiskFailure) {
        try append(writing.end().span)
        if let sealed = sealing?.end() { try write(sealed.span) }
        try file.sync()
        try folder.rename(name + ".partial", to: name)
        isFinished = true
    }
}

/// A backup on disk, to be read from its start to its end.
package final class ArchiveReader {
    package enum Failure: Error, Equatable, Sendable {
        case disk(DiskFailure)
        case damaged(String, Archive.Fault)
        case sealed(String, SealFault)
    }

    package let path: String
    package let header: Archive.Header
    /// Bytes of the file.
    package let size: Int
    private let file: Descriptor
    private var sealed: SealedReading?
    private var reading = Archive.Reading()

    package var isSealed: Bool { sealed != nil }

    /// Opens it and reads its header. With a key it must be sealed with that, without one not at all.
    package init(_ path: String, key: BackupKey? = nil) throws(Failure) {
        self.path = path
        do throws(DiskFailure) {
            file = try Descriptor(opening: path, O_RDONLY)
            size = Int(try file.status.st_size)
        } catch {
            throw .disk(error)
        }
        var sealed = try SealedReading(file, size: size, path, key)
        var reading = Archive.Reading()
        let piece = try ArchiveReader.piece(file, &sealed, reading, path)
        guard case .header(let found) = try ArchiveReader.take(piece.span, &reading, path) else {
            preconditionFailure("a backup begins with its label")
        }
        header = found
        self.sealed = sealed
        self.reading = reading
    }

    package var offset: Int { reading.offset }
    package var totals: Archive.Totals { reading.totals }

    /// The content of the next block; nil when the file was read to its end and is whole.
    package func next() throws(Failure) -> [UInt8]? {
        while true {
            let piece = try ArchiveReader.piece(file, &sealed, reading, path)
            switch try ArchiveReader.take(piece.span, &reading, path) {
            case .content: return piece
            case .end: return nil
            case .head, .header: break
            }
        }
    }

    private static func piece(
        _ file: borrowing Descriptor, _ sealed: inout SealedReading?, _ reading: Archive.Reading,
        _ path: String
    ) throws(Failure) -> [UInt8] {
        let range = reading.offset..<reading.offset + reading.wanted
        if let bytes = try sealed?.read(range, from: file, path) { return bytes }
        do throws(DiskFailure) { return try file.read(range) } catch { throw .disk(error) }
    }

    private static func take(
        _ piece: Bytes, _ reading: inout Archive.Reading, _ path: String
    ) throws(Failure) -> Archive.Reading.Part {
        do throws(Archive.Fault) {
            return try reading.take(piece)
        } catch {
            throw .damaged(path, error)
        }
    }
}

extension ArchiveReader.Failure: CustomStringConvertible {
    package var description: String {
        switch self {
        case .disk(let failure): failure.description
        case .damaged(let path, let fault): "cannot use backup '\(path)': \(fault)"
        case .sealed(let path, let fault): "cannot use backup '\(path)': \(fault)"
        }
    }
}

extension ArchiveWriter.Refusal: CustomStringConvertible {
    package var description: String {
        switch self {
        case .exists(let path): "'\(path)' already exists. Choose another name, or use --force"
        case .disk(let failure): failure.description
        }
    }
}
