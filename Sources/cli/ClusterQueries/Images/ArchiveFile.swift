internal import Base
internal import CommandBase
internal import Daemon
internal import EventLoop
internal import Glibc
internal import ImageFormat

/// Reads an image archive from a file or a pipe, compressed or not.
enum ArchiveFile {
    /// The path "-" is standard input. The blobs keep the file open.
    static func read(_ path: String, _ session: CommandContext) throws(CommandError) -> ImageArchive
    {
        let name = path == "-" ? "standard input" : "'\(path)'"
        do {
            var file =
                path == "-"
                ? FileDescriptor(borrowing: session.terminal.input)
                : try FileDescriptor(opening: path, O_RDONLY)
            if Descriptor.size(of: file.raw) == nil { file = try copy(of: file, session) }
            if let compression = Compression(of: try source(file).read(at: 0, limit: 8)) {
                file = try decompress(file, compression, session)
            }
            // The loop's clock has stood still meanwhile.
            defer { session.loop.poll() }
            return try ImageArchive(source(file))
        } catch {
            throw .failed(
                "cannot read the image archive from \(name): "
                    + ((error as? CommandError)?.message ?? "\(error)"))
        }
    }

    private static func source(_ file: FileDescriptor) -> ByteSource {
        ByteSource(size: UInt64(Descriptor.size(of: file.raw) ?? 0)) {
            (offset, count) throws(ImageFormatError) in
            lseek(file.raw, off_t(offset), SEEK_SET)
            do throws(FileError) { return try file.read(limit: count) } catch {
                throw ImageFormatError(error.description)
            }
        }
    }

    private static func copy(of pipe: FileDescriptor, _ session: CommandContext) throws
        -> FileDescriptor
    {
        let file = try ScratchFolder(session).unnamedFile()
        while case let block = try pipe.read(limit: CommandBase.Limits.inputBlock), !block.isEmpty {
            try write(block, to: file)
        }
        return file
    }

    private static func decompress(
        _ file: FileDescriptor, _ compression: Compression, _ session: CommandContext
    ) throws -> FileDescriptor {
        let plain = try ScratchFolder(session).unnamedFile()
        let words = [compression.rawValue, "-dcf", "--", "/proc/\(getpid())/fd/\(file.raw)"]
        try LocalProgram(words, session).run { bytes throws(CommandError) in
            try write(bytes, to: plain)
        }
        return plain
    }

    private static func write(_ bytes: [UInt8], to file: FileDescriptor) throws(CommandError) {
        do { try file.writeAll(bytes) } catch {
            throw .failed("cannot write a temporary file: \(error). TMPDIR chooses its directory")
        }
    }
}

/// A private directory that is deleted with its files when it is dropped. Images are too large for
/// /tmp, which may be in memory.
final class ScratchFolder {
    let path: String

    init(_ session: CommandContext) throws(CommandError) {
        let base = session.variable("TMPDIR") ?? "/var/tmp"
        path = "\(base)/martlet-image.\(Hex.id(Loop.seed()))"
        guard unsafe mkdir(path, 0o700) == 0 else {
            throw .failed(
                "cannot create a temporary directory in '\(base)': \(FileError.system(errno))")
        }
    }

    deinit {
        for name in (try? SmallFile.allNames(in: path)) ?? [] {
            Descriptor.remove("\(path)/\(name)")
        }
        Descriptor.removeFolder(path)
    }

    /// A file that lasts as long as its descriptor, however this process ends.
    func unnamedFile() throws(FileError) -> FileDescriptor {
        defer { Descriptor.remove(path + "/file") }
        return try FileDescriptor(opening: path + "/file", O_RDWR | O_CREAT | O_EXCL, mode: 0o600)
    }
}
