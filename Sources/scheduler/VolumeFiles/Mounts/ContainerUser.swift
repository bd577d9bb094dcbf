internal import Containers
internal import Daemon
internal import Glibc
internal import UnitFiles

/// The user as which a unit's container starts.
struct ContainerUser: Equatable {
    let id: UInt32
    /// Nil if it is not known.
    let group: UInt32?

    /// `text` is `USER[:GROUP]`. `accounts` reads the image's /etc/passwd. Nil for root, which can
    /// write to any file, and for a name that podman will refuse.
    init?(_ text: String, accounts: () throws -> String) rethrows {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard !["", "root"].contains(parts[0]) else { return nil }
        var ids = [UInt32(parts[0]), nil]
        if ids[0] == nil {
            let line = try accounts().split(separator: "\n").first { $0.hasPrefix(parts[0] + ":") }
            let fields = (line ?? "").split(separator: ":", omittingEmptySubsequences: false)
            if fields.count > 3 { ids = fields[2...3].map { UInt32($0) } }
        }
        guard let id = ids[0], id != 0 else { return nil }
        (self.id, group) = (id, parts.count > 1 ? UInt32(parts[1]) : ids[1])
    }

    /// Requires the unit's environment, which names the image that the agent has pulled.
    init?(of file: UnitFile) throws {
        let variable = UnitSpec.imageVariable
        let image = Environment.own([variable])[variable] ?? file.value("Container", "Image") ?? ""
        let podman = { (words: [String]) in
            String(
                try Tool.run([ContainerPaths.podman, "image"] + words + ["--", image]).dropLast())
        }
        let text = try file.value("Container", "User") ?? podman(["inspect", "--format={{.User}}"])
        try self.init(text) {
            let root = try podman(["mount"])
            defer { _ = try? podman(["unmount"]) }
            let bytes = try? Paths.open(root).subdirectory("etc").file("passwd", O_RDONLY)
                .readAll(limit: Limits.output)
            return String(decoding: bytes ?? [], as: UTF8.self)
        }
    }

    /// Gives it the files at `path`, unless it can write there. chown(1) follows no link, and changes
    /// the top last, so an interrupted change is repeated.
    func takeOver(_ path: String, as access: RelativeMount.Access) throws {
        guard let info = Paths.info(path), info.st_uid != id, info.st_mode & 0o002 == 0,
            info.st_gid != group || info.st_mode & 0o020 == 0,
            access == .owner || access == .writer && info.st_uid == 0
        else { return }
        try Tool.run(["chown", "-R", "\(id)" + (group.map { ":\($0)" } ?? ""), "--", path])
    }
}
