internal import Base
internal import CloudConfig
internal import Glibc

/// The files below one directory. Paths are resolved as if that directory were `/`: neither `..` nor
/// a symbolic link leads out of it.
final class FileTree {
    /// The canonical path of the directory.
    let path: String
    /// Without root, files keep the caller as their owner.
    let setsOwners = geteuid() == 0
    private let root: Descriptor
    /// The owners whose symbolic links are followed. Another user's link could redirect a write.
    private var trustedUsers = [0, geteuid()]
    private static let temporary = ".martlet-provision."

    init(_ directory: String) throws(Diagnostic) {
        let descriptor = unsafe open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw SystemError().diagnostic("open the directory", directory)
        }
        root = Descriptor(descriptor)
        path = FileTree.canonical(directory) ?? directory
        if let info = try? root.info(".") { trustedUsers.append(info.st_uid) }
    }

    static func canonical(_ path: String) -> String? {
        guard let resolved = unsafe realpath(path, nil) else { return nil }
        defer { unsafe free(resolved) }
        return unsafe String(cString: resolved)
    }

    /// The path by which the caller knows a file of the tree.
    func outside(_ file: String) -> String { path == "/" ? file : path + file }

    // MARK: Resolving

    private struct Location {
        /// The parent, or the nearest ancestor that exists.
        var directory: Descriptor
        var name: String
        /// Nil when the file does not exist.
        var info: stat?
    }

    private func locate(
        _ path: String, followsLast: Bool = false, createsParents: Bool = false
    ) throws(SystemError) -> Location {
        var stack = [root]
        var rest = Array(Names.components(ofPath: path).reversed())
        var links = 0
        while let name = rest.popLast() {
            let directory = stack[stack.count - 1]
            if name == "..", stack.count > 1 { stack.removeLast() }
            if name == "." || name == ".." { continue }
            let info = try directory.info(name)
            if let info, info.type == S_IFLNK, followsLast || !rest.isEmpty {
                links += 1
                guard links <= Limits.links else { throw SystemError(ELOOP) }
                guard trustedUsers.contains(info.st_uid) else {
                    throw SystemError(reason: "'\(name)' is a symbolic link of another user")
                }
                let target = try directory.target(name)
                if target.utf8.first == UInt8(ascii: "/") { stack = [root] }
                rest += Names.components(ofPath: target).reversed()
            } else if rest.isEmpty || info == nil && !createsParents {
                return Location(directory: directory, name: name, info: info)
            } else {
                stack.append(try directory.subdirectory(name, creating: info == nil ? 0o755 : nil))
            }
        }
        let directory = stack[stack.count - 1]
        return Location(directory: directory, name: ".", info: try directory.info("."))
    }

    // MARK: Reading

    func exists(_ path: String) -> Bool { (try? locate(path, followsLast: true))?.info != nil }

    /// Nil when there is no regular file.
    func read(_ path: String, followsLink: Bool = true) throws(Diagnostic) -> [UInt8]? {
        do throws(SystemError) {
            let place = try locate(path, followsLast: followsLink)
            guard place.info?.type == S_IFREG else { return nil }
            return try place.directory.file(place.name, O_RDONLY).readAll(limit: Limits.file)
        } catch {
            throw error.diagnostic("read", outside(path))
        }
    }

    func text(_ path: String) throws(Diagnostic) -> String {
        String(decoding: try read(path) ?? [], as: UTF8.self)
    }

    /// What is at `path`, without following a link there; nil for nothing and for a special file.
    func entry(at path: String) throws(Diagnostic) -> Plan.Entry? {
        do throws(SystemError) {
            let place = try locate(path)
            guard let info = place.info else { return nil }
            let content: Plan.Entry.Content
            switch info.type {
            case S_IFDIR: content = .directory(mode: info.st_mode & 0o7777)
            case S_IFLNK: content = .link(try place.directory.target(place.name))
            case S_IFREG:
                let bytes = try place.directory.file(place.name, O_RDONLY).readAll(
                    limit: Limits.file)
                content = .file(bytes, mode: info.st_mode & 0o7777)
            default: return nil
            }
            return Plan.Entry(
                path: path, content: content, owner: .init(user: info.st_uid, group: info.st_gid))
        } catch {
            throw error.diagnostic("read", outside(path))
        }
    }

    /// Sorted; empty when the directory does not exist.
    func names(in path: String) throws(Diagnostic) -> [String] {
        do throws(SystemError) {
            let place = try locate(path, followsLast: true)
            guard place.info != nil else { return [] }
            return try place.directory.subdirectory(place.name).names()
        } catch {
            throw error.diagnostic("list", outside(path))
        }
    }

    /// Whether `entry` has to be written. Throws if it has to be and cannot.
    func differs(_ entry: Plan.Entry) throws(Diagnostic) -> Bool {
        do throws(SystemError) {
            let place = try locate(entry.path, followsLast: entry.isDirectory)
            guard try !matches(entry, place) else { return false }
            if let type = place.info?.type {
                guard entry.isDirectory ? type == S_IFDIR : type == S_IFREG || type == S_IFLNK
                else {
                    throw SystemError(
                        reason: "it exists and is not a \(entry.isDirectory ? "directory" : "file")"
                    )
                }
            }
            try SystemError.check(unsafe faccessat(place.directory.raw, ".", W_OK, 0))
            return true
        } catch {
            throw error.diagnostic("write", outside(entry.path), line: entry.line)
        }
    }

    private func matches(_ entry: Plan.Entry, _ place: Location) throws(SystemError) -> Bool {
        guard let info = place.info else { return [.noMask, .absent].contains(entry.content) }
        let isOwned =
            !setsOwners || (info.st_uid, info.st_gid) == (entry.owner.user, entry.owner.group)
        switch entry.content {
        case .directory(let mode):
            return info.type == S_IFDIR && info.st_mode & 0o7777 == mode && isOwned
        case .file(let bytes, let mode):
            guard info.type == S_IFREG, info.st_mode & 0o7777 == mode, isOwned,
                info.st_size == bytes.count
            else { return false }
            let file = try? place.directory.file(place.name, O_RDONLY)
            return (try? file?.readAll(limit: bytes.count)) == bytes
        case .absent: return false
        case .link(let target):
            guard info.type == S_IFLNK else { return false }
            return try place.directory.target(place.name) == target
        case .mask, .noMask:
            let target = info.type == S_IFLNK ? try place.directory.target(place.name) : nil
            return (target == "/dev/null") == (entry.content == .mask)
        }
    }

    // MARK: Writing

    func write(_ entry: Plan.Entry) throws(Diagnostic) { try write([entry]) { _ in } }

    /// A file or link that waits under a temporary name.
    private struct Staged {
        var entry: Plan.Entry
        var place: Location
        var temporary: String
        var file: Descriptor?
    }

    /// Writes in batches, whose syncs share one commit of the file system's journal.
    func write(_ entries: [Plan.Entry], didWrite: (Plan.Entry) -> Void) throws(Diagnostic) {
        for start in stride(from: 0, to: entries.count, by: Limits.writeBatch) {
            var batch: [Staged] = []
            defer {
                for item in batch { unsafe unlinkat(item.place.directory.raw, item.temporary, 0) }
            }
            for entry in entries.dropFirst(start).prefix(Limits.writeBatch) {
                try writing(entry) { () throws(SystemError) in
                    batch += try stage(entry).map { [$0] } ?? []
                }
            }
            for item in batch {
                try writing(item.entry) { () throws(SystemError) in
                    if let file = item.file { try SystemError.check(fsync(file.raw)) }
                }
            }
            for item in batch {
                try writing(item.entry) { () throws(SystemError) in try commit(item) }
                didWrite(item.entry)
            }
            for item in batch {
                try writing(item.entry) { () throws(SystemError) in
                    try SystemError.check(fsync(item.place.directory.raw))
                }
            }
            batch = []
        }
    }

    private func writing(_ entry: Plan.Entry, _ body: () throws(SystemError) -> Void)
        throws(Diagnostic)
    {
        do {
            try body()
        } catch {
            throw error.diagnostic("write", outside(entry.path), line: entry.line)
        }
    }

    /// Nil when nothing differs. A directory is made at once: later entries may be inside it.
    private func stage(_ entry: Plan.Entry) throws(SystemError) -> Staged? {
        let isRemoval = [.noMask, .absent].contains(entry.content)
        let place = try locate(
            entry.path, followsLast: entry.isDirectory, createsParents: !isRemoval)
        guard try !matches(entry, place) else { return nil }
        // The next run finds the leftover of a killed one under the same name.
        let temporary = FileTree.temporary + String(Hash64.of(Array(entry.path.utf8)), radix: 16)
        var item = Staged(entry: entry, place: place, temporary: temporary)
        let directory = place.directory
        unsafe unlinkat(directory.raw, temporary, 0)
        switch entry.content {
        case .directory(let mode):
            let made = try directory.subdirectory(place.name, creating: mode)
            try made.set(mode: mode, owner: setsOwners ? entry.owner : nil)
        case .file(let bytes, let mode):
            let file = try directory.file(temporary, O_WRONLY | O_CREAT | O_EXCL)
            do throws(SystemError) {
                try file.writeAll(bytes)
                try file.set(mode: mode, owner: setsOwners ? entry.owner : nil)
            } catch {
                unsafe unlinkat(directory.raw, temporary, 0)
                throw error
            }
            item.file = file
        case .mask: try SystemError.check(unsafe symlinkat("/dev/null", directory.raw, temporary))
        case .link(let target):
            try SystemError.check(unsafe symlinkat(target, directory.raw, temporary))
        case .noMask, .absent: break
        }
        return item
    }

    private func commit(_ item: Staged) throws(SystemError) {
        let (directory, name) = (item.place.directory.raw, item.place.name)
        switch item.entry.content {
        case .directory: break
        case .noMask, .absent: try SystemError.check(unsafe unlinkat(directory, name, 0))
        case .file, .mask, .link:
            try SystemError.check(unsafe renameat(directory, item.temporary, directory, name))
        }
    }

    // MARK: Locking

    /// Held until it is released or dropped.
    struct Lock {
        fileprivate let directory: Descriptor

        func release() { flock(directory.raw, LOCK_UN) }
    }

    /// Waits for other runs, which hold the lock only while they write.
    func lock(directory path: String) throws(Diagnostic) -> Lock {
        do throws(SystemError) {
            let place = try locate(path, followsLast: true)
            let directory = try place.directory.subdirectory(place.name)
            try SystemError.check(flock(directory.raw, LOCK_EX))
            return Lock(directory: directory)
        } catch {
            throw error.diagnostic("lock", outside(path))
        }
    }
}

extension Plan.Entry {
    fileprivate var isDirectory: Bool {
        if case .directory = content { true } else { false }
    }
}

extension stat {
    fileprivate var type: mode_t { st_mode & S_IFMT }
}
