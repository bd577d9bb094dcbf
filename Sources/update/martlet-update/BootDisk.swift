import BootSlots
import Daemon
import Glibc
import ReleaseBundle

/// The slots, the boot entries and the failure record of a machine that was booted from the image.
/// Every method blocks.
struct BootDisk: Sendable {
    struct Snapshot: Sendable {
        var table: SlotTable
        var failure: BootFailure?
    }

    private let running: BootSlot
    private let runningRelease: String

    /// Nil if this machine was not booted from the image.
    init?() {
        let words = Self.text(of: Paths.runningSlot).split(whereSeparator: \.isWhitespace)
        guard let slot = words.first.flatMap({ BootSlot(rawValue: String($0)) }) else { return nil }
        running = slot
        let line = Self.text(of: Paths.osRelease).split(whereSeparator: \.isNewline)
            .last { $0.hasPrefix("IMAGE_VERSION=") }
        runningRelease = line?.trimmingPrefix("IMAGE_VERSION=").filter { !"\"'".contains($0) } ?? ""
    }

    private static func text(of path: String) -> String {
        String(decoding: (try? SmallFile.read(path, limit: Limits.smallFile)) ?? [], as: UTF8.self)
    }

    // MARK: Reading

    func snapshot() throws(UpdateError) -> Snapshot {
        let table = try table()
        let recorded = BootFailure(decoding: Array(Self.text(of: Paths.failure).utf8))
        return Snapshot(table: table, failure: BootFailure.latest(recorded: recorded, in: table))
    }

    func table() throws(UpdateError) -> SlotTable {
        let files = try entryNames().filter { EntryFile(name: $0, text: "").slot != nil }
            .map { name throws(UpdateError) in
                let bytes = try read("\(Paths.entries)/\(name)")
                return EntryFile(name: name, text: String(decoding: bytes, as: UTF8.self))
            }
        return SlotTable(running: running, runningRelease: runningRelease, files: files)
    }

    func trustedKeys() throws(UpdateError) -> [ReleaseKey] {
        let names = (try? SmallFile.names(in: Paths.releaseKeys)) ?? []
        let keys = try names.filter { $0.hasSuffix(".pub") }
            .map { name throws(UpdateError) in try read("\(Paths.releaseKeys)/\(name)") }
            .compactMap(ReleaseKey.init(pem:))
        guard !keys.isEmpty else {
            throw .refused("no release key is trusted: \(Paths.releaseKeys) has no Ed25519 key")
        }
        return keys
    }

    private func entryNames() throws(UpdateError) -> [String] {
        do {
            return try SmallFile.names(in: Paths.entries)
        } catch {
            throw .failed("cannot read '\(Paths.entries)': \(error)")
        }
    }

    private func read(_ path: String) throws(UpdateError) -> [UInt8] {
        do {
            return try SmallFile.read(path, limit: Limits.smallFile)
        } catch {
            throw .failed("cannot read '\(path)': \(error)")
        }
    }

    // MARK: The failure record

    /// Nil removes the record.
    func record(_ failure: BootFailure?) throws(UpdateError) {
        do throws(SmallFile.Fault) {
            guard let failure else { return try SmallFile.remove(Paths.failure) }
            try SmallFile.replace(Paths.failure, failure.encoded)
        } catch {
            throw .failed("cannot write '\(Paths.failure)': \(error)")
        }
        try syncDirectory(of: Paths.failure)
    }

    // MARK: Slots

    func path(of target: DiskStep.Target) -> String {
        switch target {
        case .root(let slot): Paths.slotPrefix + slot.rawValue
        case .kernel(let slot): Paths.esp + slot.kernelPath
        }
    }

    /// The only place that opens a slot or a kernel image for writing.
    func openForWriting(_ target: DiskStep.Target) throws(UpdateError) -> DiskFile {
        precondition(
            target != .root(running) && target != .kernel(running),
            "the running slot is never written")
        guard case .root = target else {
            return try DiskFile(path(of: target), O_WRONLY | O_CREAT | O_TRUNC)
        }
        guard identity(of: target) != identity(of: .root(running)) else {
            throw .failed("'\(path(of: target))' is missing, or leads to the running slot")
        }
        // O_EXCL fails on a block device that is mounted or under dm-verity.
        return try DiskFile(path(of: target), O_WRONLY | O_EXCL)
    }

    private func identity(of target: DiskStep.Target) -> [UInt]? {
        var status = stat()
        guard unsafe stat(path(of: target), &status) == 0 else { return nil }
        return status.st_mode & S_IFMT == S_IFBLK
            ? [status.st_rdev] : [status.st_dev, status.st_ino]
    }

    /// Fails if the release cannot be written to the passive slot. Changes nothing.
    func checkSpace(for manifest: ReleaseManifest) throws(UpdateError) {
        let capacity = try openForWriting(.root(running.other)).size()
        guard manifest.root.size <= capacity else {
            throw .refused("its root has \(manifest.root.size) bytes, and a slot holds \(capacity)")
        }
        var space = statvfs()
        guard unsafe statvfs(Paths.esp, &space) == 0 else { throw .system("measure", Paths.esp) }
        let replaced = (try? DiskFile(path(of: .kernel(running.other)), O_RDONLY).size()) ?? 0
        let available = Int(clamping: space.f_bavail * space.f_frsize) + replaced
        guard manifest.uki.size + Limits.smallFile <= available else {
            throw .refused(
                "its kernel image has \(manifest.uki.size) bytes, and \(Paths.esp) has room for "
                    + "\(available). Remove other files from it")
        }
    }

    func syncDirectory(of path: String) throws(UpdateError) {
        try DiskFile(String(path[..<path.lastIndex(of: "/")!]), O_RDONLY | O_DIRECTORY).sync()
    }

    // MARK: Boot entries

    /// Performs steps that change boot entries only.
    func perform(_ steps: [DiskStep]) throws(UpdateError) {
        let path = { (name: String) in "\(Paths.entries)/\(name)" }
        for step in steps {
            switch step {
            case .removeEntry(let name):
                guard unsafe unlink(path(name)) == 0 else { throw .system("remove", path(name)) }
            case .writeTemporaryEntry(let text):
                try DiskFile(path(DiskStep.temporaryEntry), O_WRONLY | O_CREAT | O_TRUNC)
                    .write(Array(text.utf8), at: 0)
            case .renameEntry(let old, let new):
                guard unsafe rename(path(old), path(new)) == 0 else {
                    throw .system("rename", path(old))
                }
            case .syncEntries:
                // FAT keeps a file's size in its directory entry, so a renamed file needs a sync too.
                for name in try entryNames() { try DiskFile(path(name), O_RDONLY).sync() }
                try DiskFile(Paths.entries, O_RDONLY | O_DIRECTORY).sync()
            case .write, .sync, .verify: preconditionFailure("only an installation has content")
            }
        }
    }
}
