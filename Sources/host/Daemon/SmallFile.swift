internal import Glibc

/// Reads and writes whole files by their paths.
package enum SmallFile {
    package typealias Fault = FileError

    package static func read(_ path: String, limit: Int) throws(Fault) -> [UInt8] {
        try FileDescriptor(opening: path, O_RDONLY).readAll(limit: limit)
    }

    /// Replaces the file atomically and durably; see `AtomicFile`. The umask applies to `mode`.
    package static func replace(
        _ path: String, _ bytes: [UInt8], mode: UInt32 = 0o644
    ) throws(Fault) {
        try AtomicFile(path: path, temporary: path + ".new").replace(with: bytes, .masked(mode))
    }

    /// A missing file is not an error.
    package static func remove(_ path: String) throws(Fault) {
        guard unsafe unlink(path) == 0 || errno == ENOENT else { throw .system(errno) }
    }

    /// Removes a folder with its files; folders within it stay, and it with them.
    package static func removeFolder(_ path: String) throws(Fault) {
        for name in try names(in: path) {
            try remove("\(path)/\(name)")
            try remove("\(path)/\(name).new")
        }
        guard unsafe rmdir(path) == 0 || errno == ENOTEMPTY || errno == EEXIST else {
            throw .system(errno)
        }
    }

    /// The files of a folder by name, but for drafts and hidden ones.
    package static func names(in folder: String) throws(Fault) -> [String] {
        try allNames(in: folder).filter { !$0.hasPrefix(".") && !$0.hasSuffix(".new") }
    }

    /// Every entry of a folder, sorted, including "." and "..".
    package static func allNames(in folder: String) throws(Fault) -> [String] {
        let names = try FileDescriptor(opening: folder, O_RDONLY | O_DIRECTORY).names()
        return (names + [".", ".."]).sorted()
    }

    /// Makes a folder and those above it.
    package static func makeFolder(_ path: String, mode: UInt32 = 0o755) throws(Fault) {
        guard unsafe mkdir(path, mode) != 0, errno != EEXIST else { return }
        guard errno == ENOENT, let slash = path.lastIndex(of: "/"), slash > path.startIndex else {
            throw .system(errno)
        }
        try makeFolder(String(path[..<slash]), mode: mode)
        guard unsafe mkdir(path, mode) == 0 || errno == EEXIST else { throw .system(errno) }
    }
}
