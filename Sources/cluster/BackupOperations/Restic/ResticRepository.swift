internal import Backups
internal import Base
internal import EventLoop
internal import ObjectStorage

/// One cluster's restic repository. Each snapshot has one tar archive, and its backup's name as a tag.
final class ResticRepository {
    struct Snapshot {
        let id: String
        let backup: BackupName
    }

    private let settings: ResticSettings
    private let password: String
    /// What follows the series in its name.
    private let suffix: String
    private let loop: Loop
    private var isOpen = false

    init(
        _ location: StorageLocation, series: String, suffix: String, password: String, on loop: Loop
    )
        throws
    {
        settings = try ResticSettings(location, series: series + suffix)
        self.suffix = suffix
        self.password = password
        self.loop = loop
    }

    /// A CA of whose time there is no backup in this target has none.
    func exists() throws -> Bool {
        do {
            try run(["cat", "config", "--no-lock"])
            return true
        } catch let failure as ResticFailure where failure.cause == .noRepository {
            return false
        }
    }

    @discardableResult
    private func run(_ words: [String]) throws -> [UInt8] {
        try ResticProcess(words, settings, password: password, on: loop).finish()
    }

    /// Creates the repository or adds the password if need be, and removes the locks of dead processes.
    func open() throws {
        guard !isOpen else { return }
        do {
            try run(["unlock"])
        } catch let failure as ResticFailure where failure.cause == .noRepository {
            // restic refuses this if any key or snapshot is there.
            try run(["init"])
        } catch let failure as ResticFailure where failure.cause == .wrongPassword {
            throw BackupFailure(
                "the password of this cluster does not open its restic repository. Add it with "
                    + "'restic key add', or set another target")
        } catch let failure as ResticFailure where failure.cause == .notDeleted {
            // The lock of a dead backup holds up only the pruning, which reports it.
        }
        isOpen = true
    }

    /// `fill` passes the content of each file to its argument, and no bytes at the end of each.
    func store(
        _ files: [String], as name: BackupName, fill: (([UInt8]) throws -> Void) throws -> Void
    ) throws -> [BackupIndex.Archive] {
        try open()
        var (archives, size) = ([BackupIndex.Archive](), 0)
        var process: ResticProcess?
        defer {
            process?.cancel()
            isOpen = process == nil
        }
        try fill { bytes in
            guard let file = files.dropFirst(archives.count).first else {
                throw BackupFailure("the machine has sent more archives than it has volumes")
            }
            if bytes.isEmpty {
                let snapshot = try process.map { try finish($0, size: size) } ?? ""
                archives.append(
                    .init(snapshot: snapshot, file: file, size: size, repository: suffix))
                (process, size) = (nil, 0)
            } else {
                if process == nil { process = try begin(file, name) }
                try process?.write(bytes)
                size += bytes.count
            }
        }
        return archives
    }

    private func begin(_ file: String, _ name: BackupName) throws -> ResticProcess {
        // With --force, restic does not read every snapshot to find a parent that a stream cannot use.
        let words = ["backup", "--json", "--force", "--host=martlet", "--tag=\(name)", "--stdin"]
        return try ResticProcess(
            words + ["--stdin-filename=\(file)"], settings, password: password, on: loop)
    }

    private func finish(_ process: ResticProcess, size: Int) throws -> String {
        let lines = try process.finish().split(separator: 0x0A)
        let summary = lines.compactMap { try? JSON(parsing: Array($0)) }.last {
            $0["snapshot_id"] != nil
        }
        guard let id = summary?["snapshot_id"]?.text,
            summary?["total_bytes_processed"]?.integer == Int64(size)
        else { throw BackupFailure("restic has not stored the whole archive") }
        return id
    }

    /// Snapshots that others have made are left out.
    func snapshots() throws -> [Snapshot] {
        try open()
        let output = try run(["snapshots", "--json", "--no-lock"])
        guard let items = (try? JSON(parsing: output))?.items else {
            throw BackupFailure("restic has not listed its snapshots")
        }
        return items.compactMap { item in
            let tags = item["tags"]?.items?.compactMap(\.text) ?? []
            guard let id = item["id"]?.text,
                let backup = tags.compactMap({ BackupName(ofAnySubject: $0) }).first
            else { return nil }
            return Snapshot(id: id, backup: backup)
        }
    }

    /// Deletes these snapshots, and the data that no other one needs.
    func prune(forgetting snapshots: [Snapshot]) throws {
        try open()
        let words = snapshots.isEmpty ? ["prune"] : ["forget", "--prune"] + snapshots.map(\.id)
        let process = try ResticProcess(
            words + ["--max-unused=\(Limits.unusedSpace)"], settings, password: password, on: loop)
        _ = try process.finish()
        try process.checkRemovals()
    }

    /// Checks the structure, and reads one part of the data. Its lock would be exclusive, and after a
    /// crash would hold up the backups of other members.
    func check(_ share: CheckedShare) throws {
        try open()
        try run(["check", "--no-lock", "--read-data-subset=\(share.part)/\(share.parts)"])
    }
}
