internal import Daemon
internal import Glibc
internal import UnitFiles

/// Why a local file or directory cannot travel with a unit.
package enum SourceFault: Error, Equatable, CustomStringConvertible {
    case missing
    case tooLarge
    case other(String)

    static let limit =
        "the limit of \(FileMount.limit >> 10) KiB for one unit; put large files into the image"

    package var description: String {
        switch self {
        case .missing: "no such file or directory"
        case .tooLarge: "it exceeds \(SourceFault.limit)"
        case .other(let reason): reason
        }
    }
}

/// Collects a file or a directory tree. A link within the tree is read as what it leads to.
struct SourceReader {
    private(set) var files: [AttachedFile] = []
    private var size = 0
    /// Without links.
    private let root: String
    /// The directories that are being read, without links.
    private var parents: [String] = []

    init(_ path: String) throws(SourceFault) {
        do {
            root = try SourceReader.resolve(path)
        } catch {
            throw error.isMissing ? .missing : .other("\(error)")
        }
    }

    private static func resolve(_ path: String) throws(FileError) -> String {
        guard let resolved = unsafe realpath(path, nil) else { throw .system(errno) }
        defer { unsafe free(resolved) }
        return unsafe String(cString: resolved)
    }

    /// `relative` is the path that the entry gets in the mount.
    mutating func add(_ path: String, as relative: String) throws(SourceFault) {
        let entry: (path: String, file: AttachedFile, names: [String])
        do {
            entry = try read(path, as: relative)
        } catch {
            guard error != .tooLarge else { throw .tooLarge }
            let reason =
                error.isMissing ? "it is a broken link, or its name is not UTF-8" : "\(error)"
            throw .other(relative.isEmpty ? reason : "'\(relative)': \(reason)")
        }
        size += FileMount.size(of: entry.file)
        guard size <= FileMount.limit else { throw .tooLarge }
        files.append(entry.file)
        parents.append(entry.path)
        for name in entry.names {
            try add("\(entry.path)/\(name)", as: relative.isEmpty ? name : "\(relative)/\(name)")
        }
        parents.removeLast()
    }

    private func read(_ path: String, as relative: String) throws(FileError)
        -> (path: String, file: AttachedFile, names: [String])
    {
        let path = try SourceReader.resolve(path)
        guard path == root || path.utf8.starts(with: (root == "/" ? root : root + "/").utf8) else {
            throw .other("it is a link that leads out of the directory")
        }
        guard !parents.contains(path) else { throw .other("it is a link to a directory above it") }
        var info = stat()
        try FileError.check(unsafe stat(path, &info))
        let kind = info.st_mode & S_IFMT
        guard kind == S_IFDIR || kind == S_IFREG else {
            throw .other("it is neither a regular file nor a directory")
        }
        let opened = try FileDescriptor(opening: path, O_RDONLY | O_NONBLOCK)
        guard kind == S_IFREG else {
            return (
                path, AttachedFile(path: relative, content: nil, mode: 0o755), try opened.names()
            )
        }
        let content = try opened.readAll(limit: FileMount.limit)
        let mode: UInt16 = info.st_mode & 0o111 == 0 ? 0o644 : 0o755
        return (path, AttachedFile(path: relative, content: content, mode: mode), [])
    }
}
