internal import Base
internal import Daemon
internal import EventLoop
internal import Glibc
internal import ReleaseBundle
internal import UnitFiles
internal import Volumes
internal import Wire

/// Edits the files of a relative mount's volume while its containers run.
///
/// Containers control these files, so no link in the volume is ever followed.
struct MountVolume {
    private let top: FileDescriptor
    /// Containers have mounted the file itself, so it has to keep its inode.
    private let isFile: Bool

    init(_ path: String, isFile: Bool) throws {
        (top, self.isFile) = (try Paths.open(path), isFile)
    }

    /// Empty if the record is missing or damaged. Every difference is then a conflict.
    var sent: [MountEntry] {
        let bytes =
            (try? top.file(RelativeMount.sentName, O_RDONLY).readAll(limit: Limits.listing)) ?? []
        return (try? MountListing(decoding: bytes.span))?.entries ?? []
    }

    func record(sent entries: [MountEntry]) throws {
        try replace(RelativeMount.sentName, in: top, mode: 0o600) {
            try $0.writeAll(MountListing(entries: entries).encoded)
        }
    }

    func entry(at path: String) throws -> MountEntry {
        do {
            let (directory, name) = try parent(of: path, creating: false)
            return try MountEntry(path, named: name, in: directory)
        } catch FileError.system(let code) where [ENOENT, ENOTDIR, ELOOP].contains(code) {
            return MountEntry(path: path, content: code == ENOENT ? "" : MountEntry.special)
        }
    }

    func merge(_ local: [MountEntry], sent: [MountEntry]) throws -> MountMerge {
        var merge = MountMerge(local: local, sent: sent)
        let present = try merge.inquiries.map { inquiry in
            var found = try entry(at: inquiry.path)
            if found.isBinary, try hasJournal(found.path, besides: sent) { found.isOpen = true }
            return found
        }
        merge.compare(with: present)
        return merge
    }

    /// A database that was killed may have all of its writes in a file such as "a.db-wal".
    private func hasJournal(_ path: String, besides sent: [MountEntry]) throws -> Bool {
        let (directory, name) = try parent(of: path, creating: false)
        return try directory.names().contains { other in
            let sibling = path + String(other.dropFirst(name.count))
            return other != name && other.hasPrefix(name) && !sent.contains { $0.path == sibling }
        }
    }

    /// Makes the edits that a starting unit carries, as far as they undo no write. If any is left out,
    /// `setAside` gets a hash of the attached files.
    func receive(_ attached: MountTree, setAside: (UInt64) throws -> Void) throws {
        let (local, sent) = (try attached.list(), sent)
        guard !MountMerge(local: local, sent: sent).edits.isEmpty else { return }
        let merge = try merge(local, sent: sent)
        let isImported = try sent.isEmpty && !top.names().isEmpty
        let edits = isImported ? [] : merge.accepted(merge.conflicts.isEmpty ? .replace : .keep)
        if edits.count < merge.edits.count {
            try setAside(Hash64.of(MountListing(entries: local).encoded))
        }
        try change(edits.map(\.present), to: edits.map(\.local), reader: attached.reader)
        try record(sent: local)
    }

    /// Gives the text files that no service has changed the content that a starting unit carries, so
    /// that a rollback takes a bad configuration back.
    func follow(_ attached: MountTree) throws {
        let sent = sent
        let edits = try merge(attached.list(), sent: sent).textEdits
        guard !edits.isEmpty else { return }
        try change(edits.map(\.present), to: edits.map(\.local), reader: attached.reader)
        try record(
            sent: sent.map { old in edits.first { $0.local.path == old.path }?.local ?? old })
    }

    /// Turns each entry of `old` into that of `new`. `reader` supplies the files' content in their order.
    func change(
        _ old: [MountEntry], to new: [MountEntry],
        reader: (String) throws -> () throws -> [UInt8]
    ) throws {
        for entry in old { try expect(entry) }
        let pairs = Array(zip(old, new))
        for (old, new) in pairs.reversed() where old.exists && !(old.isFile && new.isFile) {
            try Paths.attempt("delete", old.path) { try remove(old) }
        }
        for (old, new) in pairs where new.exists {
            try Paths.attempt("write", new.path) {
                guard new.isFile else { return try create(new) }
                try write(
                    new, over: old.isFile ? old : MountEntry(path: old.path), reader(new.path))
            }
        }
    }

    private func expect(_ old: MountEntry) throws {
        guard try entry(at: old.path).content != old.content else { return }
        throw VolumeFailure("the service has changed '\(old.path)' meanwhile. Try again")
    }

    private func parent(of path: String, creating: Bool) throws -> (FileDescriptor, String) {
        let names = path.utf8.split(separator: 0x2F).map { String(decoding: $0, as: UTF8.self) }
        guard let last = names.last, !names.contains(".."), !path.utf8.contains(0) else {
            throw VolumeFailure("'\(path)' is not a path in the volume")
        }
        let directory = try names.dropLast().reduce(top) {
            try creating ? subdirectory($1, of: $0, mode: 0o755) : $0.subdirectory($1)
        }
        return (directory, last)
    }

    private func subdirectory(_ name: String, of parent: FileDescriptor, mode: UInt32) throws
        -> FileDescriptor
    {
        guard try parent.info(name) == nil else { return try parent.subdirectory(name) }
        let (directory, owner) = (
            try parent.subdirectory(name, creating: mode), try parent.info(".")
        )
        try directory.set(mode: mode, user: owner?.st_uid, group: owner?.st_gid)
        return directory
    }

    /// A directory stays if the service has files of its own in it.
    private func remove(_ entry: MountEntry) throws {
        do {
            let (directory, name) = try parent(of: entry.path, creating: false)
            let flags = entry.isDirectory ? AT_REMOVEDIR : 0
            try FileError.check(unsafe unlinkat(directory.raw, name, flags))
            try directory.sync()
        } catch FileError.system(let code) where [ENOTEMPTY, ENOTDIR, ELOOP].contains(code) {}
    }

    private func create(_ entry: MountEntry) throws {
        let (directory, name) = try parent(of: entry.path, creating: true)
        if let target = entry.linkTarget {
            try FileError.check(unsafe symlinkat(target, directory.raw, name))
        } else {
            _ = try subdirectory(name, of: directory, mode: entry.mode & 0o777)
        }
        try directory.sync()
    }

    private func write(_ new: MountEntry, over old: MountEntry, _ next: () throws -> [UInt8]) throws
    {
        let (directory, name) = try parent(of: new.path, creating: true)
        let mode = old.exists ? old.mode & 0o666 | new.mode & 0o111 : new.mode & 0o777
        try replace(name, in: directory, mode: mode, keepsInode: isFile && old.exists) { file in
            let hash = SHA256()
            while case let bytes = try next(), !bytes.isEmpty {
                hash.update(bytes)
                try file.writeAll(bytes)
            }
            guard hash.finish() == new.content else {
                throw VolumeFailure("it has changed while it was sent. Try again")
            }
            try expect(old)
        }
    }

    /// The file keeps its owner, and a new one gets that of its directory.
    private func replace(
        _ name: String, in directory: FileDescriptor, mode: UInt32, keepsInode: Bool = false,
        fill: (FileDescriptor) throws -> Void
    ) throws {
        let (draft, owner) = (
            ".martlet-\(Hex.id(Loop.seed()))", try directory.info(name) ?? directory.info(".")
        )
        var file = try directory.file(draft, O_WRONLY | O_CREAT | O_EXCL)
        defer { unsafe _ = unlinkat(directory.raw, draft, 0) }
        try fill(file)
        if keepsInode {
            let source = try directory.file(draft, O_RDONLY)
            file = try directory.file(name, O_WRONLY | O_TRUNC)
            while case let bytes = try source.read(limit: Frames.part), !bytes.isEmpty {
                try file.writeAll(bytes)
            }
        }
        try file.set(mode: mode, user: owner?.st_uid, group: owner?.st_gid)
        try file.sync()
        guard !keepsInode else { return }
        try FileError.check(unsafe renameat(directory.raw, draft, directory.raw, name))
        try directory.sync()
    }
}
