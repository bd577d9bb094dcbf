internal import CLinux
internal import Daemon
internal import Glibc

/// Operations on directories that say which path they failed on.
enum Paths {
    static func info(_ path: String) -> stat? {
        var info = stat()
        return unsafe lstat(path, &info) == 0 ? info : nil
    }

    /// An error of the disk is not taken for a missing file.
    static func exists(_ path: String) throws -> Bool {
        if info(path) != nil { return true }
        guard errno == ENOENT else {
            throw VolumeFailure("cannot read '\(path)': \(FileError.system(errno))")
        }
        return false
    }

    static func parent(of path: String) -> String {
        String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
    }

    static func attempt<Value>(_ verb: String, _ path: String, _ body: () throws -> Value) throws
        -> Value
    {
        do { return try body() } catch {
            throw VolumeFailure(
                "cannot \(verb) '\(path)': \(error)", lacksSpace: VolumeFailure(error).lacksSpace)
        }
    }

    static func open(_ path: String) throws -> FileDescriptor {
        try attempt("open", path) { try FileDescriptor(opening: path, O_RDONLY | O_DIRECTORY) }
    }

    static func make(_ path: String, mode: UInt32 = 0o700) throws {
        try attempt("create", path) { try SmallFile.makeFolder(path, mode: mode) }
    }

    static func write(_ path: String, _ bytes: [UInt8] = []) throws {
        try attempt("write", path) { try SmallFile.replace(path, bytes) }
    }

    /// It is on the disk when this returns.
    static func rename(_ path: String, to new: String) throws {
        try attempt("rename", path) {
            try FileError.check(unsafe Glibc.rename(path, new))
            for name in [new, path] { try open(parent(of: name)).sync() }
        }
    }

    static func remove(_ path: String) throws {
        if try exists(path) { try Tool.run(["rm", "-rf", "--one-file-system", "--", path]) }
    }

    /// Writes all of the path's file system to its disk.
    static func sync(_ path: String) throws {
        let directory = try open(path)
        let status = withExtendedLifetime(directory) { martlet_sync_file_system(directory.raw) }
        guard status == 0 else {
            throw VolumeFailure("cannot sync '\(path)': \(FileError.system(-status))")
        }
    }

    /// The lock is held until the result is dropped.
    static func lock(_ path: String) throws -> FileDescriptor {
        let directory = try open(path)
        try FileError.check(flock(directory.raw, LOCK_EX))
        return directory
    }

    /// A copy must not fill the disk that the store and the applications write to.
    static func requireSpace(_ bytes: UInt64, in path: String) throws {
        var facts = statvfs()
        try FileError.check(unsafe statvfs(path, &facts))
        let free = UInt64(facts.f_bavail * facts.f_frsize)
        let reserve = min(Limits.reserve, UInt64(facts.f_blocks * facts.f_frsize) / 10)
        guard bytes > free - min(free, reserve) else { return }
        throw VolumeFailure(
            "'\(ThisMachine.name)' has too little space: the copy needs \(bytes / 1_000_000 + 1) MB more, "
                + "\(free / 1_000_000) MB are free, and \(reserve / 1_000_000) MB are reserved",
            lacksSpace: true)
    }
}
