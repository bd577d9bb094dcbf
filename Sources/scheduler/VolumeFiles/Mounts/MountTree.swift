internal import Daemon
internal import Glibc
internal import ReleaseBundle
internal import UnitFiles
internal import Volumes
package import Wire

/// The files of a relative mount, on the workstation or on a machine.
package struct MountTree {
    let top: String
    /// `top` is a single file, which a volume has under `RelativeMount.fileName`.
    private let isFile: Bool
    private let followsLinks: Bool
    private let skipped: [String]

    package init(
        _ top: String, isFile: Bool = false, followsLinks: Bool = false, skipsGit: Bool = false
    ) {
        (self.top, self.isFile, self.followsLinks) = (top, isFile, followsLinks || isFile)
        skipped = [RelativeMount.sentName] + (skipsGit ? [".git"] : [])
    }

    private func location(of path: String) -> String { isFile ? top : "\(top)/\(path)" }

    /// Without sockets, pipes and devices.
    package func list() throws -> [MountEntry] {
        var (entries, open) = ([MountEntry](), isFile ? [RelativeMount.fileName] : try children(""))
        while let path = open.popLast() {
            let entry = try Paths.attempt("read", location(of: path)) {
                let place =
                    followsLinks ? MountTree.resolved(location(of: path)) : location(of: path)
                return try MountEntry(path, named: place, in: FileDescriptor(borrowing: AT_FDCWD))
            }
            guard entry.exists || !path.contains("\u{FFFD}") else {
                throw VolumeFailure("the name of '\(location(of: path))' is not UTF-8")
            }
            guard entry.exists, entry.content != MountEntry.special else { continue }
            entries.append(entry)
            if entry.isDirectory { open += try children(path + "/") }
        }
        return entries.sorted { $0.path < $1.path }
    }

    private func children(_ prefix: String) throws -> [String] {
        try Paths.open("\(top)/\(prefix)").names().filter { !skipped.contains($0) }.map {
            prefix + $0
        }
    }

    /// Empty for a broken link.
    private static func resolved(_ path: String) -> String {
        guard let resolved = unsafe realpath(path, nil) else { return "" }
        defer { unsafe free(resolved) }
        return unsafe String(cString: resolved)
    }

    /// Returns a function that reads the next part of a file, and no bytes at its end.
    package func reader(of path: String) throws -> () throws -> [UInt8] {
        let file = try Paths.attempt("read", location(of: path)) {
            try FileDescriptor(opening: location(of: path), O_RDONLY | O_NONBLOCK)
        }
        return { try file.read(upTo: Frames.part) }
    }

    /// The same for a tar archive of the volume that these files are to be.
    package func archive() throws -> () throws -> [UInt8] {
        let members =
            isFile
            ? [
                "--dereference", "--absolute-names", "--transform=s,.*,\(RelativeMount.fileName),",
                top,
            ]
            : skipped.map { "--exclude=\($0)" } + ["--directory=\(top)", "."]
        let tar = try Tool(
            ["tar", "--create", "--format=posix", "--numeric-owner", "--sparse", "--file=-"]
                + members)
        return {
            let bytes = try tar.output?.read(upTo: Frames.part) ?? []
            if bytes.isEmpty { try tar.finish() }
            return bytes
        }
    }
}

extension MountEntry {
    /// F_SETLEASE of fcntl(2).
    private static let setLease: Int32 = 1_024

    init(_ path: String, named name: String, in directory: FileDescriptor) throws {
        self.init(path: path)
        guard let info = try directory.info(name) else { return }
        mode = info.st_mode & 0o777
        switch info.st_mode & S_IFMT {
        case S_IFDIR: content = MountEntry.directory
        case S_IFLNK: content = try MountEntry.linkPrefix + directory.target(name)
        case S_IFREG: try read(directory.file(name, O_RDONLY))
        default: content = MountEntry.special
        }
    }

    private mutating func read(_ file: FileDescriptor) throws {
        let hash = SHA256()
        while case let bytes = try file.read(limit: Limits.hashBlock), !bytes.isEmpty {
            hash.update(bytes)
            if !isBinary, unsafe memchr(bytes, 0, bytes.count) != nil { isBinary = true }
        }
        content = hash.finish()
        guard isBinary else { return }
        // The kernel gives no read lease on a file that is open for writing. It sends SIGIO if the file
        // is opened while the lease lasts.
        signal(SIGIO, SIG_IGN)
        isOpen = fcntl(file.raw, MountEntry.setLease, F_RDLCK) != 0 && errno == EAGAIN
        _ = fcntl(file.raw, MountEntry.setLease, F_UNLCK)
        extendLifetime(file)
    }
}
