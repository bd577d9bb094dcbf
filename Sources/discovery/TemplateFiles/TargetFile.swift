internal import Daemon
internal import Glibc
internal import Templates

/// Calls of the C library that several here make.
enum System {
    /// Why the last call failed, as in "no such file or directory".
    static func reason() -> String { SmallFile.Fault.system(errno).description }

    static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

    /// False for a symbolic link to a directory.
    static func isDirectory(_ path: String) -> Bool {
        var status = stat()
        return unsafe lstat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
    }

    static func absolute(_ path: String) -> String {
        SlashPath.clean(path.hasPrefix("/") ? path : "\(resolved(".") ?? "")/\(path)")
    }

    static func resolved(_ path: String) -> String? {
        guard let real = unsafe realpath(path, nil) else { return nil }
        defer { unsafe free(real) }
        return unsafe String(cString: real)
    }

    /// The number of a user or a group, by its name or in digits.
    static func user(_ name: String) -> uid_t? {
        if let number = uid_t(name) { return number }
        guard let entry = unsafe getpwnam(name) else { return nil }
        return unsafe entry.pointee.pw_uid
    }

    static func group(_ name: String) -> gid_t? {
        if let number = gid_t(name) { return number }
        guard let entry = unsafe getgrnam(name) else { return nil }
        return unsafe entry.pointee.gr_gid
    }
}

/// The target of a template resource, which is replaced atomically.
struct TargetFile {
    struct Fault: Error { var message: String }

    /// Has symbolic links resolved, so that replacing the file preserves them.
    let path: String
    private let resource: TemplateResource

    init(_ resource: TemplateResource) {
        self.resource = resource
        path = resource.resolvedTarget
    }

    private func siblingPath(_ ending: String) -> String {
        let slash = path.lastIndex(of: "/")!
        return "\(path[...slash]).\(path[path.index(after: slash)...]).\(ending)"
    }

    /// The temporary file that holds the new content until it passes the check.
    var temporaryPath: String { siblingPath("new") }
    /// A marker file that exists until the reload command has succeeded.
    private var reloadMarker: String { siblingPath("untold") }

    var isReloadPending: Bool { System.exists(reloadMarker) }

    func markReloadPending() throws(Fault) {
        do throws(FileError) {
            try SmallFile.replace(reloadMarker, [], mode: 0o600)
        } catch {
            throw Fault(message: "cannot write '\(reloadMarker)': \(error)")
        }
    }

    func clearReloadPending() { unsafe _ = unlink(reloadMarker) }
    func removeTemporary() { unsafe _ = unlink(temporaryPath) }

    /// The file's content; nil if it does not exist.
    static func content(of path: String) throws(Fault) -> [UInt8]? {
        do throws(SmallFile.Fault) {
            return try SmallFile.read(path, limit: Templates.Limits.output)
        } catch {
            if case .system(ENOENT) = error { return nil }
            throw Fault(message: "cannot read '\(path)': \(error)")
        }
    }

    /// Whether the file already has this content and the configured owner and mode.
    func isUpToDate(_ bytes: [UInt8]) throws(Fault) -> Bool {
        guard try TargetFile.content(of: path) == bytes else { return false }
        var facts = stat()
        guard unsafe stat(path, &facts) == 0 else { return false }
        let (user, group) = try owner()
        return (resource.mode ?? facts.st_mode & 0o7777) == facts.st_mode & 0o7777
            && (user ?? facts.st_uid) == facts.st_uid && (group ?? facts.st_gid) == facts.st_gid
    }

    private func owner() throws(Fault) -> (uid_t?, gid_t?) {
        guard let owner = resource.owner else { return (nil, nil) }
        let parts = owner.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            .map(String.init)
        var user: uid_t?
        var group: gid_t?
        if let name = parts.first, !name.isEmpty {
            user = System.user(name)
            guard user != nil else { throw Fault(message: "user '\(name)' not found") }
        }
        if parts.count == 2, !parts[1].isEmpty {
            group = System.group(parts[1])
            guard group != nil else { throw Fault(message: "group '\(parts[1])' not found") }
        }
        return (user, group)
    }

    /// Writes the temporary file next to the target, with its owner and mode.
    func prepare(_ bytes: [UInt8]) throws(Fault) {
        var facts = stat()
        let exists = unsafe stat(path, &facts) == 0
        let mode = resource.mode ?? (exists ? facts.st_mode & 0o7777 : 0o644)
        let (user, group) = try owner()
        let permissions = AtomicFile.Permissions.exact(
            mode, user: user ?? (exists ? facts.st_uid : nil),
            group: group ?? (exists ? facts.st_gid : nil))
        do throws(FileError) {
            try AtomicFile(path: path, temporary: temporaryPath).stage(bytes, permissions).sync()
        } catch {
            removeTemporary()
            throw Fault(message: "cannot write '\(temporaryPath)': \(error)")
        }
    }

    /// Renames the temporary file over the target.
    func replace() throws(Fault) {
        do throws(FileError) {
            return try AtomicFile(path: path, temporary: temporaryPath).commit()
        } catch {
            guard error == .system(EBUSY) else {
                throw Fault(message: "cannot replace '\(path)': \(error)")
            }
        }
        let bytes = try TargetFile.content(of: temporaryPath) ?? []
        do throws(FileError) {
            try overwriteMountPoint(with: bytes)
        } catch {
            throw Fault(message: "cannot write '\(path)': \(error)")
        }
        removeTemporary()
    }

    /// A bind-mounted file cannot be renamed over, so it is written in place, as confd does. The
    /// space is reserved first, so that a full disk leaves the old content.
    private func overwriteMountPoint(with bytes: [UInt8]) throws(FileError) {
        let file = try FileDescriptor(opening: path, O_WRONLY)
        if !bytes.isEmpty, case let code = posix_fallocate(file.raw, 0, bytes.count),
            code == ENOSPC || code == EDQUOT
        {
            throw .system(code)
        }
        var status = stat()
        try FileError.check(unsafe stat(temporaryPath, &status))
        try file.set(mode: status.st_mode & 0o7777, user: status.st_uid, group: status.st_gid)
        try FileError.check(ftruncate(file.raw, bytes.count))
        try file.writeAll(bytes)
        try file.sync()
    }
}
