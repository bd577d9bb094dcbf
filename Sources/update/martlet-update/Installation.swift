import BootSlots
import Glibc
import ReleaseBundle

/// One bundle on its way into the passive slot: performs the plan of `SlotTable` as the content
/// arrives. Every method blocks. After an error it must not be used again.
final class Installation {
    private let disk: BootDisk
    private let size: Int
    private var reader: BundleReader
    /// What is left of the plan. Between calls it begins with a `write` that waits for content.
    private var steps: ArraySlice<DiskStep> = []
    private var output: DiskFile?

    /// `size` is that of the whole bundle.
    init(on disk: BootDisk, size: Int) throws(UpdateError) {
        self.disk = disk
        self.size = size
        reader = BundleReader(trust: .keys(try disk.trustedKeys()), hashesContent: false)
    }

    var release: String? { reader.header?.manifest.version }

    /// After the last byte the slot is bootable.
    func receive(_ bytes: [UInt8]) throws(UpdateError) {
        var input = bytes[...]
        while let item = try next(from: &input) {
            switch item {
            case .header(let header): try begin(header)
            case .segment(let part, let offset, let content):
                try write(content, of: part, at: offset)
            }
        }
        guard reader.consumed == size else { return }
        do {
            _ = try reader.finish()
        } catch {
            throw .refused(error)
        }
        try advance()
        precondition(steps.isEmpty, "a complete bundle completes the plan")
    }

    private func next(from input: inout ArraySlice<UInt8>) throws(UpdateError) -> BundleReader.Item?
    {
        do {
            return try reader.next(from: &input)
        } catch {
            throw .refused(error)
        }
    }

    /// Whatever can be refused from the header is refused here, before the first step.
    private func begin(_ header: BundleHeader) throws(UpdateError) {
        let manifest = header.manifest
        guard manifest.product == ReleaseBundle.product,
            manifest.architecture == ReleaseBundle.architecture
        else {
            throw .refused(
                "it is \(manifest.product) for \(manifest.architecture), and this machine runs "
                    + "\(ReleaseBundle.product) for \(ReleaseBundle.architecture)")
        }
        guard size >= header.bundleSize else {
            throw .refused(BundleError.truncated(size: size, expected: header.bundleSize))
        }
        guard size == header.bundleSize else { throw .refused(BundleError.trailingData) }
        let table = try disk.table()
        do {
            steps = try table.planInstall(of: manifest.version)[...]
        } catch {
            throw .refused(error)
        }
        try disk.checkSpace(for: manifest)
    }

    /// The plan begins with the first verified segment. Parts that this version does not know are skipped.
    private func write(_ content: [UInt8], of name: String, at offset: Int) throws(UpdateError) {
        guard name == ReleaseManifest.Part.root || name == ReleaseManifest.Part.uki else { return }
        if offset == 0 { try advance() }
        guard case .write(let target) = steps.first, part(for: target).name == name else {
            preconditionFailure("the plan writes the parts in the order of the bundle")
        }
        if offset == 0 { output = try disk.openForWriting(target) }
        try output!.write(content, at: offset)
        if offset + content.count == part(for: target).size { steps.removeFirst() }
    }

    /// Performs the steps before the next `write`.
    private func advance() throws(UpdateError) {
        while let step = steps.first {
            switch step {
            case .write: return
            case .sync(let target):
                try output.take()!.sync()
                if case .kernel = target { try disk.syncDirectory(of: disk.path(of: target)) }
            case .verify(let target): try verify(target)
            case .removeEntry, .writeTemporaryEntry, .renameEntry, .syncEntries:
                try disk.perform([step])
            }
            steps.removeFirst()
        }
    }

    private func verify(_ target: DiskStep.Target) throws(UpdateError) {
        let (path, part) = (disk.path(of: target), part(for: target))
        guard try DiskFile(path, O_RDONLY).uncachedSHA256(size: part.size) == part.sha256 else {
            throw .failed("'\(path)' does not hold what was written to it; the disk may be failing")
        }
    }

    private func part(for target: DiskStep.Target) -> ReleaseManifest.Part {
        switch target {
        case .root: reader.header!.manifest.root
        case .kernel: reader.header!.manifest.uki
        }
    }
}
