internal import Glibc

/// A small file of mode 0600 whose changes are atomic, and durable when the call returns.
package struct PrivateFile: Equatable, Sendable {
    package let directory: String
    package let name: String

    package init(directory: String, name: String) {
        self.directory = directory
        self.name = name
    }

    package init(path: String) {
        guard let slash = path.lastIndex(of: "/") else {
            self.init(directory: ".", name: path)
            return
        }
        self.init(
            directory: slash == path.startIndex ? "/" : String(path[..<slash]),
            name: String(path[path.index(after: slash)...]))
    }

    package var path: String { directory == "/" ? "/\(name)" : "\(directory)/\(name)" }

    package var exists: Bool { unsafe access(path, F_OK) == 0 }

    /// At most `limit` bytes; nil if there is no such file.
    package func read(limit: Int) throws(DiskFailure) -> [UInt8]? {
        do throws(DiskFailure) {
            return try Descriptor(opening: path, O_RDONLY).read(limit: limit)
        } catch {
            guard error.fault.code == ENOENT else { throw error }
            return nil
        }
    }

    package func replace(with bytes: [UInt8]) throws(DiskFailure) {
        try Folder(directory).replace(name, with: bytes)
    }

    package func remove() throws(DiskFailure) { try Folder(directory).remove(name) }

    /// Creates a directory at this path, unless it exists. The umask does not apply.
    package func makeDirectory(mode: UInt32) throws(DiskFailure) {
        guard !exists else { return }
        try Folder(directory).make(name)
        guard unsafe chmod(path, mode) == 0 else { throw .of("set the mode of", path, errno) }
    }
}
