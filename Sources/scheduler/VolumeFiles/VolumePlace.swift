internal import Base
internal import Containers
internal import Daemon
internal import Glibc
internal import UnitFiles
internal import Volumes
package import Wire

/// Where units find one volume on this machine, and where its other copies are.
///
/// `folder` is on the volume's file system. It has `incoming`, and `copy-ID` for each complete copy.
/// Such a directory has the files in `data`, or the marker `absent` if the volume did not exist.
package struct VolumePlace {
    let name: VolumeName
    let folder: String
    /// What exists if the volume does.
    package let entry: String
    let root: String

    private static let reserved = [
        "containers", "martlet", "private", "systemd", ".martlet-copies",
    ]

    package init(_ name: VolumeName, root: String = "/var/lib") throws {
        let parts = name.name.split(separator: "/", omittingEmptySubsequences: false).map(
            String.init)
        guard !parts.contains(where: ["", ".", ".."].contains),
            !name.name.contains(where: "%$\0".contains),
            name.isStateDirectory
                ? !VolumePlace.reserved.contains(parts[0])
                : parts.count == 1 && !".-".contains(parts[0].first!)
        else {
            throw VolumeFailure(
                "the \(name.volume) cannot be copied: its name is reserved, or has a specifier")
        }
        (self.name, self.root, entry) = (name, root, "\(name.home(below: root))/\(name.name)")
        folder = name.copiesFolder(below: root)
    }

    var incoming: String { folder + "/incoming" }

    func copy(_ id: String) -> String { "\(folder)/copy-\(id)" }

    /// The IDs of its copies, oldest first.
    func copies() throws -> [String] {
        try Paths.open(folder).names().filter { $0.hasPrefix("copy-") }.map {
            String($0.dropFirst(5))
        }
    }

    /// The directory with the files. systemd keeps those of `DynamicUser=` apart, and moves them there.
    var data: String {
        guard name.isStateDirectory else { return entry + "/_data" }
        let dynamic = "\(root)/private/\(name.name)"
        let isPublic = Paths.info(entry).map { $0.st_mode & S_IFMT == S_IFDIR } ?? false
        return !isPublic && Paths.info(dynamic) != nil ? dynamic : entry
    }

    private func podman(_ words: String...) throws -> String {
        try Tool.run([ContainerPaths.podman] + words)
    }

    /// Refuses a volume whose data may be elsewhere than in `data`.
    func checkLocal() throws {
        guard !name.isStateDirectory else { return }
        let format = #"--format={{.Name}} {{.Mountpoint}} {{index .Options "device"}}"#
        let found = try podman("volume", "ls", format).split(separator: "\n").first {
            $0.hasPrefix(name.name + " ")
        }
        let isLocal = found.map { $0.split(separator: " ").dropFirst() == [data[...]] }
        guard try isLocal ?? !Paths.exists("\(root)/docker/volumes/\(name.name)") else {
            throw VolumeFailure(
                "the \(name.volume) cannot be copied: it has a device or a driver, or is not in '\(entry)'"
            )
        }
    }

    /// Refuses a directory that cannot be renamed into `folder`.
    func checkReplaceable() throws {
        guard let info = Paths.info(data) else { return }
        let home = Paths.parent(of: Paths.parent(of: folder)) + "/"
        guard info.st_mode & S_IFMT == S_IFDIR, info.st_dev == Paths.info(home)?.st_dev else {
            throw VolumeFailure(
                "the \(name.volume) cannot be moved or replaced: '\(data)' is a link or a mount")
        }
    }

    /// The IDs of the running containers that mount it.
    func containers() throws -> [Substring] {
        guard !name.isStateDirectory, try Paths.exists(entry) else { return [] }
        return try podman("ps", "--quiet", "--no-trunc", "--filter=volume=\(name.name)").split(
            separator: "\n")
    }

    func checkUnused() throws {
        guard let id = try containers().first else { return }
        throw VolumeFailure("the container \(id.prefix(12)) uses the \(name.volume)")
    }

    /// Deletes the volume's files or a copy. They lose their name first, so that what a crash leaves of
    /// them is not taken for the whole. The next call, or the next boot, deletes that.
    func delete(_ paths: [String]) throws {
        let trash = folder + "/trash"
        try Paths.remove(trash)
        for path in paths where try Paths.exists(path) {
            try Paths.make(folder)
            try Paths.rename(path, to: trash)
            try Paths.remove(trash)
        }
    }

    /// Moves the files into the directory of a copy.
    func take(into copy: String) throws {
        try checkReplaceable()
        try Paths.rename(data, to: copy + "/data")
        // A copy that no unit runs on does not count against a namespace's disk limit.
        try? ProjectQuota.release(copy + "/data")
    }

    /// Moves the files of a copy here. There must be none here.
    func fill(from copy: String) throws {
        if name.isStateDirectory {
            try forget()
        } else if try isRelativeMount(with: copy) {
            try Paths.make(entry)
        } else {
            try register()
        }
        try Paths.make(Paths.parent(of: data), mode: 0o755)
        try Paths.rename(copy + "/data", to: data)
    }

    /// A container may mount such a volume by its path. podman would take it for unused and prune it,
    /// so it gets no record there until a unit mounts it by its name, which always has a dot. An import
    /// of other files leaves that as it is.
    private func isRelativeMount(with copy: String) throws -> Bool {
        try name.name.contains(".")
            && (Paths.exists(entry) || Paths.exists("\(copy)/data/\(RelativeMount.sentName)"))
    }

    /// Makes podman's record. podman keeps the files that it finds, but gives their directory to root.
    func register() throws {
        let before = Paths.info(data)
        _ = try podman("volume", "create", "--ignore", name.name)
        guard let before else { return }
        try FileError.check(unsafe lchown(data, before.st_uid, before.st_gid))
    }

    /// Removes what is left of a volume without files: systemd's link, or podman's record.
    func forget() throws {
        unsafe _ = rmdir(data)
        guard try Paths.exists(entry), FileStamp(of: data) == nil else { return }
        guard !name.isStateDirectory else { return try SmallFile.remove(entry) }
        // podman takes a name that it does not know for the beginning of another.
        if try podman("volume", "ls", "--quiet").split(separator: "\n").contains(name.name[...]) {
            _ = try podman("volume", "rm", "--force", name.name)
        }
        unsafe _ = rmdir(entry)
    }
}
