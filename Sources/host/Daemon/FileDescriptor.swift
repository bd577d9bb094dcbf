package import Glibc

/// An open file, directory or device, with blocking system calls.
///
/// The methods that take a `name` work on an entry of this directory, and never follow a symbolic
/// link there.
package final class FileDescriptor {
    package let raw: Int32
    private let isOwned: Bool

    /// Closes `raw` when it is dropped.
    package init(owning raw: Int32) { (self.raw, isOwned) = (raw, true) }

    /// Leaves `raw` open.
    package init(borrowing raw: Int32) { (self.raw, isOwned) = (raw, false) }

    /// The umask applies to `mode`, which matters only with `O_CREAT`.
    package convenience init(opening path: String, _ flags: Int32, mode: UInt32 = 0o644)
        throws(FileError)
    {
        self.init(owning: try FileError.check(unsafe open(path, flags | O_CLOEXEC, mode)))
    }

    deinit { if isOwned { close(raw) } }

    // MARK: Content

    /// Returns at most `limit` bytes, and none at the end of the file.
    package func read(limit: Int) throws(FileError) -> [UInt8] {
        while true {
            var (count, code) = (0, Int32(0))
            let bytes = unsafe [UInt8](unsafeUninitializedCapacity: limit) { buffer, used in
                count = unsafe Glibc.read(raw, buffer.baseAddress, limit)
                code = errno
                used = max(0, count)
            }
            if count >= 0 { return bytes }
            if code != EINTR { throw .system(code) }
        }
    }

    /// Throws `tooLarge` if more than `limit` bytes are left.
    package func readAll(limit: Int) throws(FileError) -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count <= limit {
            let block = try read(limit: Limits.readBlock)
            if block.isEmpty { return bytes }
            bytes += block
        }
        throw .tooLarge
    }

    package func writeAll(_ bytes: [UInt8]) throws(FileError) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = unsafe rest.withUnsafeBytes { unsafe write(raw, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR { continue }
            guard try FileError.check(count) > 0 else { throw .system(EIO) }
            rest = rest.dropFirst(count)
        }
    }

    package func sync() throws(FileError) { try FileError.check(fsync(raw)) }

    /// Nil keeps the user or the group. The owner is set first, because that clears the set-user-ID bit.
    package func set(mode: UInt32, user: UInt32? = nil, group: UInt32? = nil) throws(FileError) {
        // The system call filters of most daemons forbid fchown, even if it changes nothing.
        if user != nil || group != nil, fchown(raw, user ?? .max, group ?? .max) != 0 {
            let reason = FileError.system(errno)
            throw .other("cannot set the owner: \(reason)")
        }
        try FileError.check(fchmod(raw, mode))
    }

    // MARK: Entries of a directory

    /// Returns nil if `name` does not exist.
    package func info(_ name: String) throws(FileError) -> stat? {
        var info = stat()
        if unsafe fstatat(raw, name, &info, AT_SYMLINK_NOFOLLOW) == 0 { return info }
        guard errno == ENOENT else { throw .system(errno) }
        return nil
    }

    /// Returns the target of a symbolic link.
    package func target(_ name: String) throws(FileError) -> String {
        var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = try FileError.check(unsafe readlinkat(raw, name, &buffer, Int(PATH_MAX)))
        return String(decoding: buffer[..<count].map(UInt8.init(bitPattern:)), as: UTF8.self)
    }

    /// Opens an entry. It does not block if the entry is a FIFO.
    package func file(_ name: String, _ flags: Int32, mode: UInt32 = 0o600) throws(FileError)
        -> FileDescriptor
    {
        let flags = flags | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK
        return FileDescriptor(owning: try FileError.check(unsafe openat(raw, name, flags, mode)))
    }

    /// With `creating`, a missing directory is made with that mode, whatever the umask.
    package func subdirectory(_ name: String, creating mode: UInt32? = nil) throws(FileError)
        -> FileDescriptor
    {
        guard let mode, try info(name) == nil else { return try file(name, O_RDONLY | O_DIRECTORY) }
        try FileError.check(unsafe mkdirat(raw, name, mode))
        let directory = try file(name, O_RDONLY | O_DIRECTORY)
        try directory.set(mode: mode)
        try sync()
        return directory
    }

    /// Returns the sorted names of the entries, without "." and "..".
    package func names() throws(FileError) -> [String] {
        guard let stream = unsafe fdopendir(try FileError.check(fcntl(raw, F_DUPFD_CLOEXEC, 3)))
        else { throw .system(errno) }
        defer { unsafe _ = closedir(stream) }
        unsafe rewinddir(stream)
        var names: [String] = []
        while let entry = unsafe readdir(stream) {
            let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) {
                unsafe String(cString: UnsafeRawPointer($0).assumingMemoryBound(to: CChar.self))
            }
            if name != ".", name != ".." { names.append(name) }
        }
        return names.sorted()
    }
}
