internal import Volumes
internal import Wire

extension VolumePlace {
    /// Keeps a copy of `source`, which is another version of this relative mount, as `UnmergedFiles`.
    /// Requires the lock of `MountCopies`.
    func setAside(_ source: String, as origin: UnmergedFiles.Origin, id: UInt64) throws {
        let aside = try VolumePlace(UnmergedFiles.name(for: name, origin, id: id), root: root)
        guard try !Paths.exists(aside.entry) else { return }
        let draft = Paths.parent(of: aside.entry) + "/.martlet-unmerged"
        try Paths.remove(draft)
        try Paths.make(draft + "/_data")
        try Tool.run(["cp", "-aT", source, name.source(in: draft + "/_data")])
        try Paths.sync(draft)
        try Paths.rename(draft, to: aside.entry)
        MountHelper.report("the files that conflict with '\(name.name)' are in '\(aside.data)'")
    }
}
