internal import Daemon
internal import Glibc

/// A cgroup with those below it.
package struct ControlGroup {
    /// The cgroup v2 mount point, which differs on hosts with the hybrid hierarchy.
    package static var root: String {
        Paths.info("/sys/fs/cgroup/unified/cgroup.procs") == nil
            ? "/sys/fs/cgroup" : "/sys/fs/cgroup/unified"
    }

    let path: String

    init(_ path: String) { self.path = path }

    private func lines(_ file: String) -> [Substring] {
        let bytes = try? SmallFile.read("\(path)/\(file)", limit: Limits.output)
        return String(decoding: bytes ?? [], as: UTF8.self).split(separator: "\n")
    }

    var isFrozen: Bool { lines("cgroup.events").contains("frozen 1") }

    /// Its own processes, and those that systemd starts in a unit with `Delegate=`. A container's health
    /// check, which podman starts further below, just waits.
    var processes: Set<Substring> { Set(lines("cgroup.procs") + lines(".control/cgroup.procs")) }

    func freeze() throws { try Paths.attempt("freeze", path) { try set("1") } }

    /// It may be gone.
    func thaw() { try? set("0") }

    private func set(_ value: String) throws {
        try FileDescriptor(opening: path + "/cgroup.freeze", O_WRONLY).writeAll(Array(value.utf8))
    }
}
