internal import Base
internal import Containers
internal import Daemon
internal import Glibc
internal import Usage
internal import Wire

/// Applies the disk limit in the slice of a confined namespace.
///
/// `quota container` is podman's hook for the containers of confined units, and runs before their
/// program does. `quota limit NAMESPACE` applies a limit that has changed.
package enum QuotaHelper {
    /// The exit code of `limit` on a machine without project quotas.
    package static let unsupported: Int32 = 3

    /// Returns the exit code; nil if the arguments are for something else.
    package static func runIfRequested(_ arguments: [String]) -> Int32? {
        guard arguments.count > 2, arguments[1] == "quota" else { return nil }
        do {
            if arguments[2] == "container" {
                try addContainer()
                return 0
            }
            return try apply(to: arguments[arguments.count - 1]) { [] } ? 0 : unsupported
        } catch {
            let message = "cannot apply the disk limit: \(error)"
            if arguments[2] == "container" {
                // crun does not show what a hook prints.
                _ = try? Tool.run(["systemd-cat", "-t", "martlet", "-p", "err", "echo", message])
            }
            let line = "\(VolumeFailure.prefix)\(message)\n"
            try? FileDescriptor(borrowing: 2).writeAll(Array(line.utf8))
            return 1
        }
    }

    /// False if this machine has no project quotas.
    private static func apply(to namespace: String, adding paths: () throws -> [String]) throws
        -> Bool
    {
        guard let quota = ProjectQuota(of: namespace) else { return false }
        let slice = "/run/systemd/system/" + UnitSlices.name(of: namespace[...])
        let text = try Paths.exists(slice) ? SmallFile.read(slice, limit: Limits.output) : []
        let bytes = UnitSlices.limits(in: String(decoding: text, as: UTF8.self)).disk
        try quota.apply(bytes: bytes, files: bytes / UnitSlices.bytesPerFile, adding: paths())
        return true
    }

    /// The container's state is on standard input; see "POSIX-platform Hooks" of the OCI runtime specification.
    private static func addContainer() throws {
        let state = try JSON(parsing: FileDescriptor(borrowing: 0).readAll(limit: 16 << 20))
        // crun names the bundle '/' after it has prepared the devices of a user namespace.
        let bundle =
            state["bundle"]?.text.flatMap { $0 == "/" ? nil : $0 }
            ?? "\(ProjectQuota.storage)/overlay-containers/\(state["id"]?.text ?? "")/userdata"
        let path = bundle + "/config.json"
        let configuration = try JSON(parsing: SmallFile.read(path, limit: 16 << 20))
        guard let namespace = configuration["annotations"]?[ContainerPaths.quotaAnnotation]?.text,
            !namespace.contains("/")
        else { throw VolumeFailure("the container names no namespace") }
        _ = try apply(to: namespace) {
            let root = configuration["root"]?["path"]?.text ?? ""
            let layer = MountTable().writableLayer(at: root)
            guard !layer.isEmpty else { throw VolumeFailure("'\(root)' is no overlay") }
            let mounts = configuration["mounts"]?.items ?? []
            try mounts.compactMap { $0["source"]?.text }.forEach(protect)
            return layer + mounts.compactMap(writableTree)
        }
    }

    /// podman keeps files such as /etc/hosts in /run, which has no quota and which every start of a unit
    /// needs. The machine's root is nobody in the container, so it can then only read them.
    private static func protect(_ source: String) throws {
        guard source.hasPrefix("/run/containers/storage/"),
            Paths.info(source).map({ $0.st_mode & S_IFMT }) == S_IFREG
        else { return }
        try FileDescriptor(opening: source, O_RDONLY | O_NOFOLLOW).set(
            mode: 0o644, user: 0, group: 0)
    }

    /// The volume, or the copy of a relative mount, to which a mount writes.
    private static func writableTree(of mount: JSON) -> String? {
        guard mount["options"]?.items?.contains(where: { $0.text == "ro" }) != true,
            let source = mount["source"]?.text, source.hasPrefix("/"),
            let resolved = unsafe realpath(source, nil)
        else { return nil }
        defer { unsafe free(resolved) }
        let path = unsafe String(cString: resolved)
        let parts = path.split(separator: "/")
        let isVolume = path.hasPrefix(ProjectQuota.storage + "/volumes/") && parts.count > 6
        if isVolume, parts[6] == "_data" { return "/" + parts[...6].joined(separator: "/") }
        return path.hasPrefix("/var/lib/") ? path : nil
    }
}
