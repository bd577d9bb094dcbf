import BootSlots
import Daemon
import Glibc
import Patches
import ReleaseBundle
import Wire

/// The slots and the boot entries of a machine that was booted from the image.
/// Every method blocks.
struct BootDisk: Sendable {
    struct Snapshot: Sendable {
        var table: SlotTable
        var failure: BootFailure?
        var bundles: [CachedBundle]
    }

    private let running: BootSlot
    private let commandLine = BootDisk.text(of: Paths.commandLine)
    let runningRelease: String
    /// Of the running image, in seconds since 1970.
    let buildTime: UInt64
    /// As in `UpdateRecord`.
    let newestPackage: UInt64
    let hasGenericKernel: Bool
    let hasBuilder: Bool

    /// Nil if this machine was not booted from the image.
    init?() {
        let words = Self.text(of: Paths.runningSlot).split(whereSeparator: \.isWhitespace)
        guard let slot = words.first.flatMap({ BootSlot(rawValue: String($0)) }) else { return nil }
        running = slot
        let line = Self.text(of: Paths.osRelease).split(whereSeparator: \.isNewline)
            .last { $0.hasPrefix("IMAGE_VERSION=") }
        runningRelease = line?.trimmingPrefix("IMAGE_VERSION=").filter { !"\"'".contains($0) } ?? ""
        let packages = PackageList(Array(Self.text(of: PackageList.path).utf8))
        (newestPackage, hasGenericKernel) = (
            packages?.newest ?? 0, packages?.hasGenericKernel == true
        )
        let builder = ReleaseBuilder.pathOnDisk(of: runningRelease, genericKernel: hasGenericKernel)
        hasBuilder = FileStamp(of: builder) != nil
        var status = stat()
        buildTime =
            unsafe stat(Paths.osRelease, &status) == 0 ? UInt64(clamping: status.st_mtim.tv_sec) : 0
    }

    /// Empty if the file cannot be read.
    static func text(of path: String) -> String {
        String(decoding: (try? SmallFile.read(path, limit: Limits.smallFile)) ?? [], as: UTF8.self)
    }

    // MARK: Reading

    func snapshot() throws(UpdateError) -> Snapshot {
        let table = try table()
        return Snapshot(
            table: table, failure: BootFailure.latest(recorded: recordedFailure, in: table),
            bundles: BundleCache.bundles)
    }

    func table() throws(UpdateError) -> SlotTable {
        let files = try entryNames().filter { EntryFile(name: $0, text: "").slot != nil }
            .map { name throws(UpdateError) in
                EntryFile(
                    name: name,
                    text: String(decoding: try read("\(Paths.entries)/\(name)"), as: UTF8.self))
            }
        return SlotTable(
            running: running, runningRelease: runningRelease, files: files, commandLine: commandLine
        )
    }

    func trustedKeys() throws(UpdateError) -> [ReleaseKey] {
        let paths = [Paths.releaseKeys, Paths.ownReleaseKeys].flatMap { folder in
            ((try? SmallFile.names(in: folder)) ?? []).map { "\(folder)/\($0)" }
        }
        let keys = try paths.filter { $0.hasSuffix(".pub") }
            .map { path throws(UpdateError) in try read(path) }
            .compactMap(ReleaseKey.init(pem:))
        guard !keys.isEmpty else {
            throw .refused("no release key is trusted: \(Paths.releaseKeys) has no Ed25519 key")
        }
        return keys + [ClusterKey.trusted].compactMap { $0 }
    }

    private func entryNames() throws(UpdateError) -> [String] {
        do {
            return try SmallFile.names(in: Paths.entries)
        } catch {
            throw .failed("cannot read '\(Paths.entries)': \(error)")
        }
    }

    /// A file that another thread has just removed is empty.
    func read(_ path: String) throws(UpdateError) -> [UInt8] {
        do {
            return try SmallFile.read(path, limit: Limits.smallFile)
        } catch {
            if error.isMissing { return [] }
            throw .failed("cannot read '\(path)': \(error)")
        }
    }

    // MARK: Slots

    func path(of target: DiskStep.Target) -> String {
        switch target {
        case .root(let slot): Paths.slotPrefix + slot.rawValue
        case .kernel(let slot): Paths.esp + slot.kernelPath
        case .newLoader: Paths.newLoader
        }
    }

    /// What a delta refers to; see `BundleReader.BaseReader`.
    func readRunning(_ part: String, _ extents: [Range<Int>], pacer: Pacer?) -> [UInt8]? {
        let target: DiskStep.Target =
            part == ReleaseManifest.Part.uki ? .kernel(running) : .root(running)
        guard let file = try? DiskFile(path(of: target), O_RDONLY, pacer: pacer) else { return nil }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(extents.reduce(0) { $0 + $1.count })
        for extent in extents {
            for start in stride(from: extent.lowerBound, to: extent.upperBound, by: file.sliceSize)
            {
                let size = min(file.sliceSize, extent.upperBound - start)
                bytes += (try? file.read(size, at: start)) ?? []
            }
        }
        return bytes
    }

    func sync(_ file: DiskFile, of target: DiskStep.Target) throws(UpdateError) {
        try file.sync()
        if case .root = target { return }
        try DiskFile.syncDirectory(of: path(of: target))
    }

    func verify(_ target: DiskStep.Target, size: Int, sha256: String, pacer: Pacer? = nil)
        throws(UpdateError)
    {
        let file = try DiskFile(path(of: target), O_RDONLY, pacer: pacer)
        guard try file.uncachedSHA256(size: size) == sha256 else {
            throw .failed(
                "'\(path(of: target))' does not hold what was written to it; the disk may be failing"
            )
        }
    }

    /// The only place that opens a slot or a kernel image for writing.
    func openForWriting(_ target: DiskStep.Target, pacer: Pacer? = nil) throws(UpdateError)
        -> DiskFile
    {
        precondition(
            target != .root(running) && target != .kernel(running),
            "the running slot is never written")
        guard case .root = target else {
            return try DiskFile(path(of: target), O_WRONLY | O_CREAT | O_TRUNC, pacer: pacer)
        }
        guard identity(of: target) != identity(of: .root(running)) else {
            throw .failed("'\(path(of: target))' is missing, or leads to the running slot")
        }
        // O_EXCL fails on a block device that is mounted or under dm-verity.
        return try DiskFile(path(of: target), O_WRONLY | O_EXCL, pacer: pacer)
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
        let replaced = (try? DiskFile(path(of: .kernel(running.other)), O_RDONLY).size()) ?? 0
        let available = try DiskFile.freeSpace(in: Paths.esp) + replaced
        guard manifest.uki.size + Limits.smallFile <= available else {
            throw .refused(
                "its kernel image has \(manifest.uki.size) bytes, and \(Paths.esp) has room for "
                    + "\(available). Remove other files from it")
        }
    }

    // MARK: Boot entries

    /// Performs steps that need no content.
    func perform(_ steps: [DiskStep]) throws(UpdateError) {
        let path = { (name: String) in "\(Paths.entries)/\(name)" }
        for step in steps {
            switch step {
            case .removeEntry(let name):
                guard unsafe unlink(path(name)) == 0 else { throw .system("remove", path(name)) }
            case .writeTemporaryEntry(let text):
                try DiskFile(path(DiskStep.temporaryEntry), O_WRONLY | O_CREAT | O_TRUNC)
                    .write(Array(text.utf8), at: 0)
            case .renameEntry(let old, let new): try rename(path(old), to: path(new))
            case .resetTries(let slot): try resetTries(of: slot)
            case .replaceLoader:
                try rename(Paths.newLoader, to: Paths.loader)
                try sync(try DiskFile(Paths.loader, O_RDONLY), of: .newLoader)
            case .saveProgress(let progress): try? save(progress)
            case .syncEntries:
                // FAT keeps a file's size in its directory entry, so a renamed file needs a sync too.
                for name in try entryNames() { try DiskFile(path(name), O_RDONLY).sync() }
                try DiskFile(Paths.entries, O_RDONLY | O_DIRECTORY).sync()
            case .write, .sync, .verify: preconditionFailure("only an installation has content")
            }
        }
    }

    /// The syncs are steps of their own, because FAT needs them in another order.
    private func rename(_ old: String, to new: String) throws(UpdateError) {
        do throws(FileError) {
            try AtomicFile(path: new, temporary: old).rename()
        } catch {
            throw .failed("cannot rename '\(old)': \(error)")
        }
    }
}
