internal import Glibc

/// Replaces a file so that a crash leaves either the old content or the new.
///
/// `replace` takes all the steps: it writes a temporary file in the same directory, sets its owner
/// and mode, syncs it, renames it over the file, and syncs the directory. A caller that streams,
/// checks or batches its files takes the steps one by one, in that order.
///
/// Every step is relative to the directory's descriptor, and none follows a symbolic link: a link
/// under either name is replaced, and its target is left alone.
package struct AtomicFile {
    package enum Permissions {
        /// The umask applies to the mode, and the caller owns the file.
        case masked(UInt32)
        /// The umask does not apply. Nil keeps the user or the group that a new file gets.
        case exact(UInt32, user: UInt32?, group: UInt32?)
    }

    private let directory: FileDescriptor
    private let name: String
    private let temporary: String

    /// This is O_PATH, which Swift does not import. It needs no permission to list the directory.
    private static let pathOnly: Int32 = 0o10_000_000

    package init(_ name: String, in directory: FileDescriptor, temporary: String) {
        self.directory = directory
        self.name = name
        self.temporary = temporary
    }

    /// Takes two paths that differ only in their last component.
    package init(path: String, temporary: String) throws(FileError) {
        let (file, staged) = (AtomicFile.split(path), AtomicFile.split(temporary))
        guard file.folder == staged.folder else { throw .system(EXDEV) }
        let flags = AtomicFile.pathOnly | O_DIRECTORY
        self.init(
            file.name, in: try FileDescriptor(opening: file.folder, flags), temporary: staged.name)
    }

    private static func split(_ path: String) -> (folder: String, name: String) {
        let bytes = Array(path.utf8)
        guard let slash = bytes.lastIndex(of: UInt8(ascii: "/")) else { return (".", path) }
        return (
            String(decoding: bytes[...slash], as: UTF8.self),
            String(decoding: bytes[(slash + 1)...], as: UTF8.self)
        )
    }

    /// Leaves no temporary file behind if it fails.
    package func replace(with bytes: [UInt8], _ permissions: Permissions) throws(FileError) {
        do throws(FileError) {
            try stage(bytes, permissions).sync()
            try commit()
        } catch {
            discard()
            throw error
        }
    }

    /// Writes a new temporary file, in place of any that an earlier run left. The caller syncs it.
    package func stage(_ bytes: [UInt8], _ permissions: Permissions) throws(FileError)
        -> FileDescriptor
    {
        discard()
        let mode: UInt32 = if case .masked(let mode) = permissions { mode } else { 0o600 }
        let file = try directory.file(temporary, O_WRONLY | O_CREAT | O_EXCL, mode: mode)
        do throws(FileError) {
            try file.writeAll(bytes)
            if case .exact(let mode, let user, let group) = permissions {
                try file.set(mode: mode, user: user, group: group)
            }
        } catch {
            discard()
            throw error
        }
        return file
    }

    /// Adds to the temporary file that `stage` wrote. The caller syncs it.
    package func append(_ bytes: [UInt8]) throws(FileError) -> FileDescriptor {
        let file = try directory.file(temporary, O_WRONLY | O_APPEND)
        try file.writeAll(bytes)
        return file
    }

    /// Stages a symbolic link instead of a file.
    package func stageLink(to target: String) throws(FileError) {
        discard()
        try FileError.check(unsafe symlinkat(target, directory.raw, temporary))
    }

    /// Renames the temporary file over the file, and syncs the directory.
    package func commit() throws(FileError) {
        try rename()
        do throws(FileError) {
            try directory.subdirectory(".").sync()
        } catch {
            // A directory that may be written but not read cannot be synced, and some network file
            // systems sync no directories.
            guard error == .system(EACCES) || error == .system(EINVAL) else { throw error }
        }
    }

    /// Renames without the sync, for a caller that syncs the directory after several renames.
    package func rename() throws(FileError) {
        try FileError.check(unsafe renameat(directory.raw, temporary, directory.raw, name))
    }

    /// Removes the temporary file if there is one.
    package func discard() { unsafe _ = unlinkat(directory.raw, temporary, 0) }
}
