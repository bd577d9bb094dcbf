internal import Base
internal import Daemon
internal import EventLoop
internal import Glibc
internal import ReleaseBundle
internal import UnitFiles
internal import Volumes
internal import Wire

/// A machine's copy of the attached files of a relative mount, until it is written to.
///
/// The containers with the same version of the files share it. It is on the disk from the start, and
/// becomes the volume by a rename, which their mounts do not notice.
///
/// Its directory has the files in `data`, their first state in `seed`, the volume's name in `volume`,
/// and in `users` the path of each link by which a unit has mounted it.
struct MountCopy {
    /// A unit, and the link in its runtime directory, which systemd removes when the unit stops.
    struct User {
        let unit: String
        let link: String

        fileprivate var fileName: String { Hex.id(Hash64.of(Array(link.utf8))) }
    }

    let path: String
    let place: VolumePlace
    /// An entry without content is a mount point.
    private let seed: [MountEntry]

    private var data: String { path + "/data" }

    init(at path: String, root: String) throws {
        let name = try SmallFile.read(path + "/volume", limit: Limits.output)
        let listing = try SmallFile.read(path + "/seed", limit: Limits.output)
        self.path = path
        place = try VolumePlace(VolumeName(decoding: name.span), root: root)
        seed = try MountListing(decoding: listing.span).entries
    }

    /// Finds or makes the copy of the unpacked `files` in `folder`.
    init(of mount: RelativeMount, files: String, in folder: String, root: String) throws {
        let entries = try MountTree(files, isFile: mount.isFile).list()
        let seed = MountListing(entries: entries + mount.mountPoints.map { MountEntry(path: $0) })
        let path = "\(folder)/\(mount.volume.name)-\(SHA256.of(seed.encoded).prefix(16))"
        if try !Paths.exists(path) {
            let draft = folder + "/.draft"
            try Paths.remove(draft)
            try Paths.make(draft + "/users")
            if mount.isFile { try Paths.make(draft + "/data") }
            try Tool.run(["cp", "-aT", files, mount.volumeName.source(in: draft + "/data")])
            // A file that a power cut has emptied would pass for one that the service has written.
            for name in [""] + entries.map(\.path) {
                try FileDescriptor(opening: "\(draft)/data/\(name)", O_RDONLY).sync()
            }
            try Paths.write(draft + "/seed", seed.encoded)
            try Paths.write(draft + "/volume", mount.volumeName.encoded)
            try Paths.rename(draft, to: path)
        }
        try self.init(at: path, root: root)
    }

    // MARK: Users

    /// What a container mounts.
    var source: String { place.name.source(in: data) }

    func add(_ user: User) throws {
        try Paths.write("\(path)/users/\(user.fileName)", Array("\(user.unit)\n\(user.link)".utf8))
    }

    func remove(_ user: User) throws { try SmallFile.remove("\(path)/users/\(user.fileName)") }

    /// Those that have not stopped.
    func users() throws -> [User] {
        try SmallFile.names(in: path + "/users").compactMap { name in
            let lines = try SmallFile.read("\(path)/users/\(name)", limit: Limits.output)
                .split(separator: 0x0A).map { String(decoding: $0, as: UTF8.self) }
            guard lines.count == 2,
                (try? FileDescriptor(borrowing: AT_FDCWD).target(lines[1])) == source
            else { return nil }
            return User(unit: lines[0], link: lines[1])
        }
    }

    static func point(_ link: String, to source: String) throws {
        try SmallFile.remove(link + ".new")
        try FileError.check(unsafe symlink(source, link + ".new"))
        try Paths.rename(link + ".new", to: link)
    }

    // MARK: Writes

    /// Owners, modes and times do not count: many entry points set them on files that they only read.
    private func isWritten() throws -> Bool {
        let known = Dictionary(seed.filter(\.exists).map { ($0.path, $0.content) }) { $1 }
        let points = seed.filter { !$0.exists }.map { $0.path + "/" }
        var (found, bytes, hasNew) = ([String](), 0, false)
        try TreeScan.walk(data) { entry in
            let name = String(decoding: entry.name.dropFirst(), as: UTF8.self)
            if entry.type == S_IFREG { bytes += entry.info.st_size }
            guard known[name] == nil else { return found.append(name) }
            let isBare = entry.type == S_IFDIR || entry.info.st_size == 0
            let isPoint = isBare && points.contains { $0.hasPrefix(name + "/") }
            if !name.isEmpty, !isPoint { hasNew = true }
        }
        guard !hasNew, found.count == known.count, bytes <= FileMount.limit else { return true }
        let files = try MountVolume(data, isFile: false)
        return try found.contains { try files.entry(at: $0).content != known[$0] }
    }

    /// Makes it the volume if it was written to, and deletes it if it is no longer needed. Returns the
    /// users that have to start again, because the volume was made from another copy.
    func settle() throws -> [User] {
        // Whoever has stopped by now writes nothing after the comparison.
        let users = try users()
        if try !Paths.exists(data) {
            try discard()
        } else if try Paths.exists(place.data) {
            guard users.isEmpty else { return users }
            if try isWritten() { try merge() } else { try discard() }
        } else if try isWritten() {
            try claim(for: users)
        } else if users.isEmpty {
            try discard()
        }
        return []
    }

    private func claim(for users: [User]) throws {
        try MountVolume(data, isFile: false).record(sent: seed.filter(\.exists))
        try place.fill(from: path)
        for user in users {
            // Its container may be about to start, or its unit may have stopped.
            try? MountCopy.point(user.link, to: place.name.source(in: place.data))
        }
        try discard()
    }

    /// Two versions of a service have both made their first write during an update.
    private func merge() throws {
        let tree = MountTree(data)
        let volume = try MountVolume(place.data, isFile: place.name.isStateDirectory)
        if let merge = try? volume.merge(tree.list(), sent: seed.filter(\.exists)),
            merge.conflicts.isEmpty
        {
            try volume.change(
                merge.edits.map(\.present), to: merge.edits.map(\.local), reader: tree.reader)
        } else {
            try place.setAside(source, as: .writes, id: Loop.seed())
        }
        try discard()
    }

    /// Half of a copy would look as if the service had deleted files.
    private func discard() throws {
        let trash = Paths.parent(of: path) + "/.trash"
        try Paths.remove(trash)
        try Paths.rename(path, to: trash)
        try Paths.remove(trash)
    }
}

extension RelativeMount {
    var volumeName: VolumeName { VolumeName(name: volume.name, isStateDirectory: isFile) }
}

extension VolumeName {
    /// What a container mounts of a relative mount's files in `directory`.
    func source(in directory: String) -> String {
        isStateDirectory ? "\(directory)/\(RelativeMount.fileName)" : directory
    }
}
