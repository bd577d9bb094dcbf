internal import Base
internal import CloudConfig
internal import Daemon
internal import Glibc

/// The files below one directory. Paths are resolved as if that directory were `/`: neither `..` nor
/// a symbolic link leads out of it.
final class FileTree {
    /// The canonical path of the directory.
    let path: String
    /// Without root, files keep the caller as their owner.
    let setsOwners = geteuid() == 0
    private let root: FileDescriptor
    /// The owners whose symbolic links are followed. Another user's link could redirect a write.
    private var trustedUsers = [0, geteuid()]
    private static let temporary = ".martlet-provision."

    init(_ directory: String) throws(Diagnostic) {
        do throws(FileError) {
            root = try FileDescriptor(opening: directory, O_RDONLY | O_DIRECTORY)
        } catch {
            throw error.diagnostic("open the directory", directory)
        }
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
        var directory: FileDescriptor
        var name: String
        /// Nil when the file does not exist.
        var info: stat?
    }

    private func locate(
        _ path: String, followsLast: Bool = false, creatingParentsOf entry: Plan.Entry? = nil
    ) throws(FileError) -> Location {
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
                guard links <= Limits.links else { throw .system(ELOOP) }
                guard trustedUsers.contains(info.st_uid) else {
                    throw .other("'\(name)' is a symbolic link of another user")
                }
                let target = try directory.target(name)
                if target.utf8.first == UInt8(ascii: "/") { stack = [root] }
                rest += Names.components(ofPath: target).reversed()
            } else if rest.isEmpty || info == nil && entry == nil {
                return Location(directory: directory, name: name, info: info)
            } else {
                let parent = try directory.subdirectory(name, creating: info == nil ? 0o755 : nil)
                if info == nil, setsOwners, let entry, rest.count <= entry.ownedParents {
                    try parent.set(mode: 0o755, user: entry.owner.user, group: entry.owner.group)
                }
                stack.append(parent)
            }
        }
        let directory = stack[stack.count - 1]
        return Location(directory: directory, name: ".", info: try directory.info("."))
    }

    // MARK: Reading

    func exists(_ path: String) -> Bool { (try? locate(path, followsLast: true))?.info != nil }

    /// Nil when there is no regular file.
    func read(_ path: String, followsLink: Bool = true) throws(Diagnostic) -> [UInt8]? {
        do throws(FileError) {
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
        do throws(FileError) {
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
        do throws(FileError) {
            let place = try locate(path, followsLast: true)
            guard place.info != nil else { return [] }
            return try place.directory.subdirectory(place.name).names()
        } catch {
            throw error.diagnostic("list", outside(path))
        }
    }

    /// Whether `entry` has to be written. Throws if it has to be and cannot.
    func differs(_ entry: Plan.Entry) throws(Diagnostic) -> Bool {
        do throws(FileError) {
            let place = try locate(entry.path, followsLast: entry.isDirectory)
            guard try !matches(entry, place) else { return false }
            if let type = place.info?.type {
                guard entry.isDirectory ? type == S_IFDIR : type == S_IFREG || type == S_IFLNK
                else {
                    throw .other(
                        "it exists and is not a \(entry.isDirectory ? "directory" : "file")"
                    )
                }
            }
            try FileError.check(unsafe faccessat(place.directory.raw, ".", W_OK, 0))
            return true
        } catch {
            throw error.diagnostic("write", outside(entry.path), line: entry.line)
        }
    }

    func differing(among entries: [Plan.Entry]) throws(Diagnostic) -> [Plan.Entry] {
        var writes: [Plan.Entry] = []
        for entry in entries where try differs(entry) { writes.append(entry) }
        return writes
    }

    private func matches(_ entry: Plan.Entry, _ place: Location) throws(FileError) -> Bool {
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
        var replacement: AtomicFile
        var file: FileDescriptor?
    }

    /// Writes in batches, whose syncs share one commit of the file system's journal.
    func write(_ entries: [Plan.Entry], didWrite: (Plan.Entry) -> Void) throws(Diagnostic) {
        for start in stride(from: 0, to: entries.count, by: Limits.writeBatch) {
            var batch: [Staged] = []
            defer { for item in batch { item.replacement.discard() } }
            for entry in entries.dropFirst(start).prefix(Limits.writeBatch) {
                try writing(entry) { () throws(FileError) in
                    batch += try stage(entry).map { [$0] } ?? []
                }
            }
            for item in batch {
                try writing(item.entry) { () throws(FileError) in
                    try item.file?.sync()
                }
            }
            for item in batch {
                try writing(item.entry) { () throws(FileError) in try commit(item) }
                didWrite(item.entry)
            }
            for item in batch {
                try writing(item.entry) { () throws(FileError) in
                    try item.place.directory.sync()
                }
            }
            batch = []
        }
    }

    private func writing(_ entry: Plan.Entry, _ body: () throws(FileError) -> Void)
        throws(Diagnostic)
    {
        do {
            try body()
        } catch {
            throw error.diagnostic("write", outside(entry.path), line: entry.line)
        }
    }

    /// Nil when nothing differs. A directory is made at once: later entries may be inside it.
    private func stage(_ entry: Plan.Entry) throws(FileError) -> Staged? {
        let isRemoval = [.noMask, .absent].contains(entry.content)
        let place = try locate(
            entry.path, followsLast: entry.isDirectory, creatingParentsOf: isRemoval ? nil : entry)
        guard try !matches(entry, place) else { return nil }
        // The next run finds the leftover of a killed one under the same name.
        let temporary = FileTree.temporary + String(Hash64.of(Array(entry.path.utf8)), radix: 16)
        let replacement = AtomicFile(place.name, in: place.directory, temporary: temporary)
        var item = Staged(entry: entry, place: place, replacement: replacement)
        let owner = setsOwners ? entry.owner : nil
        switch entry.content {
        case .directory(let mode):
            replacement.discard()
            try place.directory.subdirectory(place.name, creating: mode)
                .set(mode: mode, user: owner?.user, group: owner?.group)
        case .file(let bytes, let mode):
            item.file = try replacement.stage(
                bytes, .exact(mode, user: owner?.user, group: owner?.group))
        case .mask: try replacement.stageLink(to: "/dev/null")
        case .link(let target): try replacement.stageLink(to: target)
        case .noMask, .absent: replacement.discard()
        }
        return item
    }

    private func commit(_ item: Staged) throws(FileError) {
        switch item.entry.content {
        case .directory: break
        case .noMask, .absent:
            try FileError.check(unsafe unlinkat(item.place.directory.raw, item.place.name, 0))
        case .file, .mask, .link: try item.replacement.rename()
        }
    }

    // MARK: Locking

    /// Held until it is released or dropped.
    struct Lock {
        fileprivate let directory: FileDescriptor

        func release() { flock(directory.raw, LOCK_UN) }
    }

    /// Waits for other runs, which hold the lock only while they write.
    func lock(directory path: String) throws(Diagnostic) -> Lock {
        do throws(FileError) {
            let place = try locate(path, followsLast: true)
            let directory = try place.directory.subdirectory(place.name)
            try FileError.check(flock(directory.raw, LOCK_EX))
            return Lock(directory: directory)
        } catch {
            throw error.diagnostic("lock", outside(path))
        }
    }
}

extension FileError {
    func diagnostic(_ verb: String, _ object: String, line: Int = 0) -> Diagnostic {
        Diagnostic(.error, line: line, "cannot \(verb) '\(object)': \(self)")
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
