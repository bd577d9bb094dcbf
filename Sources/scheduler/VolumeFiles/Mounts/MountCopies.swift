internal import Daemon
internal import Glibc
internal import UnitFiles
internal import Volumes
internal import Wire

/// All of a machine's `MountCopy`s, and the one process that watches them while there are any.
package struct MountCopies {
    private let root: String

    package init(root: String = "/var/lib") { self.root = root }

    /// Each is on the file system of one kind of volumes.
    private func folder(forFiles: Bool) -> String {
        root + (forFiles ? "" : "/containers/storage/volumes") + "/.martlet-mounts"
    }

    private func paths() throws -> [String] {
        try [true, false].map(folder).filter(Paths.exists).flatMap { folder in
            try Paths.open(folder).names().filter { !$0.hasPrefix(".") }.map { "\(folder)/\($0)" }
        }
    }

    package var isEmpty: Bool { (try? paths().isEmpty) ?? false }

    func locked<Value>(_ body: () throws -> Value) throws -> Value {
        try Paths.make(folder(forFiles: true))
        return try withExtendedLifetime(Paths.lock(folder(forFiles: true)), body)
    }

    /// Replaces the unpacked files at the user's link with a link to the volume, or else to their copy.
    /// `prepare` gets that path. With `merges`, nobody else brings the edits of those files into the volume.
    func mount(
        _ mount: RelativeMount, for user: MountCopy.User, merges: Bool,
        prepare: (String) throws -> Void
    )
        throws
    {
        try locked {
            try settle(mount.volumeName)
            let place = try VolumePlace(mount.volumeName, root: root)
            var source = place.name.source(in: place.data)
            if try !Paths.exists(place.data) {
                let folder = folder(forFiles: mount.isFile)
                try Paths.make(folder)
                let copy = try MountCopy(of: mount, files: user.link, in: folder, root: root)
                try copy.add(user)
                source = copy.source
            } else if merges {
                try MountVolume(place.data, isFile: mount.isFile)
                    .receive(MountTree(user.link, isFile: mount.isFile)) {
                        try place.setAside(user.link, as: .edits, id: $0)
                    }
            } else {
                try MountVolume(place.data, isFile: mount.isFile)
                    .follow(MountTree(user.link, isFile: mount.isFile))
            }
            try prepare(source)
            try Paths.remove(user.link)
            try MountCopy.point(user.link, to: source)
        }
    }

    private func settle(_ name: VolumeName) throws {
        let prefix = "\(folder(forFiles: name.isStateDirectory))/\(name.name)-"
        for path in try paths() where path.hasPrefix(prefix) {
            _ = try MountCopy(at: path, root: root).settle()
        }
    }

    /// Settles every copy, and returns what has failed.
    func check(stale: (MountCopy, MountCopy.User) throws -> Void = { _, _ in }) throws -> [String] {
        try locked {
            try paths().compactMap { path in
                do {
                    let copy = try MountCopy(at: path, root: root)
                    for user in try copy.settle() { try stale(copy, user) }
                    return nil
                } catch {
                    return "cannot check '\(path)' for writes: \(error)"
                }
            }
        }
    }

    // MARK: The watcher

    package static var watchCommand: [String] {
        SchedulerPrograms.transient(
            "Watch relative mounts for writes",
            ["Restart=on-failure", "RestartSec=5", "SyslogLevel=warning"])
            + ["--no-block", SchedulerPrograms.own, MountHelper.command, "watch"]
    }

    /// Nil if another process watches.
    private func watcherLock() throws -> FileDescriptor? {
        let file = try FileDescriptor(
            opening: folder(forFiles: true) + "/.watcher", O_RDONLY | O_CREAT)
        return flock(file.raw, LOCK_EX | LOCK_NB) == 0 ? file : nil
    }

    func startWatcher() throws {
        guard !isEmpty, try locked({ try watcherLock() != nil }) else { return }
        try Tool.run(MountCopies.watchCommand)
    }

    /// It compares the files, because inotify does not report writes through a memory map.
    func watch(report: (String) -> Void) throws {
        var (lock, reported) = (try locked(watcherLock), [String]())
        while lock != nil {
            let failures = try check(stale: restart)
            for failure in failures where !reported.contains(failure) { report(failure) }
            reported = failures
            sleep(Limits.mountCheck)
            try locked { if isEmpty { lock = nil } }
        }
    }

    /// A job runs to its end, and a service that has ended does not run again.
    private func restart(on copy: MountCopy, _ user: MountCopy.User) throws {
        switch try Tool.run(["systemctl", "show", "--value", "--property=SubState", user.unit]) {
        case "running\n": try Tool.run(["systemctl", "try-restart", "--no-block", user.unit])
        case "exited\n": try copy.remove(user)
        default: break
        }
    }
}
