internal import Base
internal import Daemon
internal import Glibc

/// A copy that rsync updates in place, pass by pass.
struct IncomingCopy {
    private let path: String

    /// An mtime that no source has.
    private static let outdated = timespec(tv_sec: 86_311, tv_nsec: 314_159_265)

    init(_ path: String) { self.path = path }

    var data: String { path + "/data" }

    /// Empty after a reboot, when files may have their mtime and not their content.
    private var manifest: Manifest {
        let (boot, bytes) = (
            ThisMachine.boot.utf8, try? SmallFile.read(path + "/manifest", limit: Limits.frame)
        )
        return bytes.flatMap {
            $0.starts(with: boot) ? Manifest(Array($0.dropFirst(boot.count))) : nil
        } ?? Manifest()
    }

    /// Makes the next pass compare every file that may differ from the source's.
    func expect(_ source: Manifest) throws {
        try Paths.make(data)
        let earlier = manifest
        var (next, used, links) = (source, UInt64(0), [UInt: UInt64]())
        try TreeScan.walk(data) { entry in
            guard entry.type == S_IFREG else { return }
            let (name, inode) = (Hash64.of(entry.name), entry.info.st_ino)
            // A write in place would also change the names that the source no longer links to it.
            if let first = links[inode], first != source.files[name]?.inode {
                try FileError.check(unsafe unlink(entry.cPath))
                return
            }
            if links[inode] == nil { used += entry.bytes }
            if entry.info.st_nlink > 1 { links[inode] = source.files[name]?.inode ?? 0 }
            if source.isUnchanged(name, since: earlier) {
                next.files[name]?.isSettled = true
            } else {
                let times = [entry.info.st_atim, IncomingCopy.outdated]
                try FileError.check(
                    unsafe utimensat(AT_FDCWD, entry.cPath, times, AT_SYMLINK_NOFOLLOW))
            }
        }
        try Paths.requireSpace(source.bytes - min(used, source.bytes), in: path)
        try Paths.attempt("write to", path) {
            // It counts only until a reboot, so the frozen units need not wait for a sync.
            let file = try AtomicFile(path: path + "/manifest", temporary: path + "/manifest.new")
            _ = try file.stage(Array(ThisMachine.boot.utf8) + next.encoded, .masked(0o600))
            try file.rename()
        }
    }

    /// Makes this equal to a complete copy on the same machine.
    func catchUp(with copy: String) throws {
        let (other, known) = (IncomingCopy(copy), IncomingCopy(copy).manifest)
        var scan = try TreeScan(other.data, syncs: false)
        for (name, file) in known.files {
            scan.manifest.files[name]?.stamp = file.stamp
            scan.manifest.files[name]?.isSettled = file.isSettled
        }
        try expect(scan.manifest)
        try Rsync(from: other.data, scan, isLive: false).run(to: [data])
    }

    /// rsync has verified the content of each file that it has sent. A nil `digest` stands for no volume.
    func verify(_ digest: UInt64?) throws {
        guard let digest else {
            try Paths.remove(data)
            return try Paths.write(path + "/absent")
        }
        guard try TreeScan(data, syncs: false).digest == digest else {
            throw VolumeFailure("the copy's files differ from the source's", isPermanent: false)
        }
    }
}
