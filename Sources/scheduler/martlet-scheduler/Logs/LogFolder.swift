import Base
import CLinux
import Daemon
import EventLoop
import Glibc
import Logs
import UnitFiles

/// The folder with the journal files of each `LogOwner`, above journald's own.
struct LogFolder {
    private static let writer = "/usr/lib/systemd/systemd-journal-remote"
    private static let settings = "/run/systemd/journal-remote.conf.d/martlet.conf"
    /// Where a journal file's header has the offset of its last object, and where an object has its size.
    private static let (tailField, sizeField) = (136, 8)

    private let path: String
    private let source: String
    private let loop = Loop()

    init(_ path: String, machineID: String) { (self.path, source) = (path, "\(path)/\(machineID)") }

    /// Moves the files that journald has finished out of its reach, and returns their paths.
    func takeFullFiles() throws -> [String] {
        try SmallFile.names(in: source).filter { $0.contains("@") && $0.contains(".journal") }.map {
            let new = "\(path)/\(LogOwner.mixed.stem)@\($0)"
            try FileError.check(unsafe rename("\(source)/\($0)", new))
            return new
        }
    }

    /// `entries` are in the export format. The writer begins a new file when one is full.
    func append(_ entries: [UInt8], of owner: LogOwner, _ budget: LogBudget) throws {
        // It would otherwise delete the oldest files of the folder, whoever owns them.
        let limits = "MaxUse=1P\nKeepFree=0\nMaxFiles=1000000\nMaxFileSize=\(budget.fileSize)\n"
        try SmallFile.replace(LogFolder.settings, Array("[Remote]\n\(limits)".utf8))
        let words = [
            LogFolder.writer, "--split-mode=none", "--compress=no", "--seal=no",
            "--output=\(path)/\(owner.stem).journal", "-",
        ]
        let done = Subprocess(words, input: entries, timeout: .seconds(600), on: loop)
        guard done.status == 0 else { throw FileError.other(done.errors) }
        try freeUnusedEnd(of: "\(path)/\(owner.stem).journal")
    }

    /// A journal file grows in steps of 8 MiB, which most units never fill.
    private func freeUnusedEnd(of path: String) throws {
        let file = try FileDescriptor(opening: path, O_RDWR)
        let number = { (offset: Int) in
            var value = 0
            return unsafe pread(file.raw, &value, 8, offset) == 8 ? Int(littleEndian: value) : 0
        }
        let tail = number(LogFolder.tailField)
        let size = tail > 0 ? number(tail &+ LogFolder.sizeField) : 0
        // Not every file system has holes.
        if size > 0 { _ = martlet_free_tail(file.raw, Int64(tail &+ size)) }
        extendLifetime(file)
    }

    func trim(_ owner: LogOwner, to budget: LogBudget) throws {
        try remove(LogRetention.excess(files(), of: owner, budget))
    }

    func trimUnits() throws {
        var disk = statvfs()
        try FileError.check(unsafe statvfs(path, &disk))
        try remove(
            LogRetention.excess(
                files(), diskBytes: Int(disk.f_blocks * disk.f_frsize),
                availableBytes: Int(disk.f_bavail * disk.f_frsize)))
    }

    private func remove(_ files: [LogFile]) throws {
        for file in files { try SmallFile.remove("\(path)/\(file.name)") }
    }

    private func files() throws -> [LogFile] {
        let folder = try FileDescriptor(opening: path, O_RDONLY | O_DIRECTORY)
        return try folder.names().filter { $0.contains(".journal") }.compactMap { name in
            try folder.info(name).map {
                LogFile(
                    name, bytes: $0.st_blocks * 512,
                    time: $0.st_mtim.tv_sec * 1_000 + $0.st_mtim.tv_nsec / 1_000_000)
            }
        }
    }
}
