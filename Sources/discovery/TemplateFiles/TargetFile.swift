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

    init(_ order: TemplateResource) {
        self.resource = order
        path = order.resolvedTarget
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
    func markReloadPending() throws(Fault) { try write([], to: reloadMarker, mode: 0o600) }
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
        let isThere = unsafe stat(path, &facts) == 0
        let mode = resource.mode ?? (isThere ? facts.st_mode & 0o7777 : 0o644)
        let (user, group) = try owner()
        try write(
            bytes, to: temporaryPath, mode: mode, user: user ?? (isThere ? facts.st_uid : nil),
            group: group ?? (isThere ? facts.st_gid : nil))
    }

    private func write(
        _ bytes: [UInt8], to path: String, mode: mode_t, user: uid_t? = nil, group: gid_t? = nil
    ) throws(Fault) {
        unsafe _ = unlink(path)
        let file = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard file >= 0 else { throw Fault(message: "cannot write '\(path)': \(System.reason())") }
        defer { close(file) }
        let ownerIsRight =
            user == nil && group == nil
            || fchown(file, user ?? uid_t.max, group ?? gid_t.max) == 0
        guard ownerIsRight else {
            let reason = System.reason()
            unsafe _ = unlink(path)
            throw Fault(message: "cannot set the owner of '\(path)': \(reason)")
        }
        guard fchmod(file, mode) == 0, TargetFile.writeAndSync(bytes, to: file) else {
            let reason = System.reason()
            unsafe _ = unlink(path)
            throw Fault(message: "cannot write '\(path)': \(reason)")
        }
    }

    private static func writeAndSync(_ bytes: [UInt8], to file: Int32) -> Bool {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = unsafe rest.withUnsafeBytes {
                unsafe Glibc.write(file, $0.baseAddress, $0.count)
            }
            guard count > 0 else { return false }
            rest = rest.dropFirst(count)
        }
        return fsync(file) == 0
    }

    /// Renames the temporary file over the target.
    func replace() throws(Fault) {
        guard unsafe rename(temporaryPath, path) != 0 else { return }
        guard errno == EBUSY else {
            throw Fault(message: "cannot replace '\(path)': \(System.reason())")
        }
        try overwriteMountPoint()
        removeTemporary()
    }

    /// A bind-mounted file cannot be renamed over, so it is written in place, as confd does. The
    /// space is reserved first, so that a full disk leaves the old content.
    private func overwriteMountPoint() throws(Fault) {
        let bytes = try TargetFile.content(of: temporaryPath) ?? []
        var status = stat()
        let file = unsafe open(path, O_WRONLY | O_CLOEXEC)
        defer { if file >= 0 { close(file) } }
        if file >= 0, !bytes.isEmpty, case let code = posix_fallocate(file, 0, bytes.count),
            code == ENOSPC || code == EDQUOT
        {
            throw Fault(message: "cannot write '\(path)': \(SmallFile.Fault.system(code))")
        }
        guard file >= 0, unsafe stat(temporaryPath, &status) == 0,
            fchown(file, status.st_uid, status.st_gid) == 0,
            fchmod(file, status.st_mode & 0o7777) == 0, ftruncate(file, bytes.count) == 0,
            TargetFile.writeAndSync(bytes, to: file)
        else { throw Fault(message: "cannot write '\(path)': \(System.reason())") }
    }
}
