internal import Daemon
internal import Glibc
internal import Wire

extension ArchiveReader {
    /// Lets the service write to the unpacked files in `data`. An archive that Martlet has not written
    /// usually has the owners of a workstation, and `present` shows whom the service runs as.
    func setOwners(in data: String, like present: String, isForeign: Bool) throws {
        guard store.task.owner.isEmpty else { return try give(data, to: store.task.owner) }
        guard store.task.adaptsOwner, isForeign, let top = Paths.info(present),
            top.st_uid != 0 || top.st_mode & 0o022 != 0
        else { return }
        var ownsAny = top.st_uid == 0
        try TreeScan.walk(data) {
            ownsAny = ownsAny || !$0.name.isEmpty && $0.info.st_uid == top.st_uid
        }
        if !ownsAny { try give(data, to: "\(top.st_uid):\(top.st_gid)") }
        try Paths.open(data).set(mode: top.st_mode & 0o7777, user: top.st_uid, group: top.st_gid)
    }

    private func give(_ data: String, to owner: String) throws {
        try Tool.run(["chown", "--recursive", "--no-dereference", "--", owner, data])
    }
}
