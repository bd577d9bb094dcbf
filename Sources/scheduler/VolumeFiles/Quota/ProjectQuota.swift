internal import Base
internal import CLinux
internal import Daemon
internal import Glibc
internal import UnitFiles

/// The disk limit of one confined namespace, as a project quota of the state partition.
///
/// ext4's own quota files would keep a release without their module from mounting the partition. So the
/// kernel gets a new, ordinary file in each boot, and a namespace's usage is counted before its first
/// container starts.
package struct ProjectQuota {
    static let storage = "/var/lib/containers/storage"
    private static let home = "/var/lib/martlet/quotas"
    /// It has a file for each namespace that has been counted since the boot.
    private static let counted = "/run/martlet-quotas"

    private let namespace: String
    private let device: String
    private let id: UInt32

    /// An empty directory of the namespace's project, for which statvfs(3) tells the limit and what is left.
    package static func gauge(of namespace: String) -> String { "\(home)/of-\(namespace)" }

    /// Nil if this machine has no project quotas.
    init?(of namespace: String) {
        guard let device = MountTable().quotaDevice else { return nil }
        (self.namespace, self.device) = (namespace, device)
        id = UInt32(Hash64.of(Array(namespace.utf8)) % 0x7FFF_FFFF) + 1
    }

    /// Sets the limits, where 0 is none, and adds the trees at `paths` that belong to no project yet.
    func apply(bytes: UInt64, files: UInt64, adding paths: [String]) throws {
        let gauge = ProjectQuota.gauge(of: namespace)
        for folder in [gauge, ProjectQuota.counted] { try Paths.make(folder) }
        try start()
        let lock = try Paths.lock(gauge)
        defer { extendLifetime(lock) }
        if try !Paths.exists("\(ProjectQuota.counted)/of-\(namespace)") {
            try count()
            try Paths.write("\(ProjectQuota.counted)/of-\(namespace)")
        }
        try check(unsafe martlet_set_project_quota(device, id, bytes, files, false))
        let disk = Paths.info(gauge)?.st_dev
        for path in [gauge] + paths
        where Paths.info(path)?.st_dev == disk && ProjectQuota.project(of: path) == 0 {
            try ProjectQuota.assign(path, to: id, scratch: gauge)
        }
    }

    /// Takes a tree out of its project, if it has one.
    static func release(_ path: String) throws {
        if project(of: path) ?? 0 != 0 { try assign(path, to: 0, scratch: nil) }
    }

    private func check(_ status: Int32) throws {
        guard status < 0 else { return }
        throw VolumeFailure("cannot set the quota on '\(device)': \(FileError.system(-status))")
    }

    private func start() throws {
        let lock = try Paths.lock(ProjectQuota.home)
        defer { extendLifetime(lock) }
        guard unsafe martlet_has_project_quotas(device) != 1 else { return }
        let path = ProjectQuota.home + "/usage"
        // After a crash it still has the kernel's protection.
        if let old = try? FileDescriptor(opening: path, O_RDONLY) {
            withExtendedLifetime(old) { _ = martlet_make_mutable(old.raw) }
        }
        // The magic number and version, two grace times, flags, and the count of blocks of 1 KiB.
        var empty: [UInt8] = []
        for word: UInt32 in [0xD9C0_3F14, 1, 0, 0, 0, 2] { empty.append(little: word) }
        try Paths.write(path, empty + [UInt8](repeating: 0, count: 2_048 - empty.count))
        try check(unsafe martlet_start_project_quotas(device, path))
    }

    /// Finds the trees that an earlier boot has given to the project.
    private func count() throws {
        let storage = ProjectQuota.storage
        let places = [
            ("\(storage)/volumes", "_data"), ("\(storage)/overlay", "diff"),
            ("\(storage)/volumes/.martlet-mounts", "data"), ("/var/lib", RelativeMount.fileName),
        ]
        let trees = places.flatMap { folder, name in
            ((try? SmallFile.allNames(in: folder)) ?? []).map { "\(folder)/\($0)/\(name)" }
        }.filter { ProjectQuota.project(of: $0) == id }
        let sums = try ["--block-size=1", "--inodes"].map { unit -> UInt64 in
            guard !trees.isEmpty else { return 0 }
            let lines = try Tool.run(["du", "-sxc", unit, "--"] + trees).split(separator: "\n")
            return lines.last.flatMap { UInt64($0.prefix(while: \.isNumber)) } ?? 0
        }
        try check(unsafe martlet_set_project_quota(device, id, sums[0], sums[1], true))
    }

    // MARK: Files

    /// Nil unless it is a file or a directory on a file system with projects.
    private static func project(of path: String) -> UInt32? {
        guard let type = Paths.info(path).map({ $0.st_mode & S_IFMT }),
            type == S_IFDIR || type == S_IFREG,
            let file = try? FileDescriptor(opening: path, O_RDONLY | O_NOFOLLOW)
        else { return nil }
        return withExtendedLifetime(file) { UInt32(exactly: martlet_project(file.raw)) }
    }

    /// The top comes last, so that an interrupted change is repeated.
    private static func assign(_ path: String, to id: UInt32, scratch: String?) throws {
        let isDirectory = Paths.info(path).map { $0.st_mode & S_IFMT == S_IFDIR } ?? false
        var links: [TreeScan.Entry] = []
        if isDirectory {
            try TreeScan.walk(path) { entry in
                if entry.type == S_IFLNK { links.append(entry) }
                guard entry.name.count > 1, [S_IFDIR, S_IFREG].contains(entry.type) else { return }
                try set(id, of: entry.cPath, isDirectory: entry.type == S_IFDIR)
            }
        }
        if let scratch { for link in links { recreate(link, in: scratch) } }
        try set(id, of: Array(path.utf8CString), isDirectory: isDirectory)
    }

    private static func set(_ id: UInt32, of path: [CChar], isDirectory: Bool) throws {
        let raw = unsafe open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        let status = raw < 0 ? -errno : martlet_set_project(raw, id, isDirectory)
        if raw >= 0 { close(raw) }
        guard status < 0, status != -ENOENT else { return }
        let name = String(decoding: path.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self)
        throw VolumeFailure("cannot set the project of '\(name)': \(FileError.system(-status))")
    }

    /// A link gets its project only when it is made, and without it cannot be renamed. That is all that
    /// a failure here costs.
    private static func recreate(_ link: TreeScan.Entry, in scratch: String) {
        let draft = scratch + "/link"
        let target = link.linkTarget.map(CChar.init(bitPattern:)) + [0]
        unsafe _ = unlink(draft)
        guard unsafe symlink(target, draft) == 0,
            unsafe lchown(draft, link.info.st_uid, link.info.st_gid) == 0
        else { return }
        unsafe _ = utimensat(
            AT_FDCWD, draft, [link.info.st_atim, link.info.st_mtim], AT_SYMLINK_NOFOLLOW)
        unsafe _ = rename(draft, link.cPath)
    }
}
