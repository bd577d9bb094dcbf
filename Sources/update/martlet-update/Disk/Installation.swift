import BootSlots
import Daemon
import Glibc
import ReleaseBundle
import UpdateEngine

/// One bundle on its way into the passive slot: performs the steps of `SlotWriter` as the content arrives.
final class Installation: BundleSink {
    private let disk: BootDisk
    private let size: Int
    private let admission: ReleaseAdmission
    private var reader: BundleReader
    private var writer: SlotWriter?
    private var image: KernelImage?
    private var outputs: [(target: DiskStep.Target, file: DiskFile)] = []
    private let pacer: Pacer?

    /// `size` is that of the whole bundle. Without a `pacer` it works as fast as it can.
    init(on disk: BootDisk, size: Int, _ admission: ReleaseAdmission, pacer: Pacer? = nil)
        throws(UpdateError)
    {
        self.disk = disk
        self.size = size
        self.admission = admission
        self.pacer = pacer
        MemoryTrimmer.trim()
        reader = BundleReader(
            trust: .keys(try disk.trustedKeys()), depth: .decompressed,
            base: { disk.readRunning($0, $1, pacer: pacer) }, pause: { pacer?.step() })
    }

    var header: BundleHeader? { reader.header }

    func receive(_ bytes: [UInt8]) throws(UpdateError) {
        var input = bytes[...]
        while let item = try reader.nextForThisMachine(from: &input) {
            switch item {
            case .header(let header): try begin(header)
            case .segment(ReleaseManifest.Part.root, let offset, let content):
                try write(content, of: .root, at: offset)
            case .segment(ReleaseManifest.Part.uki, let offset, let content):
                if offset == 0 { image = KernelImage(header: content) }
                try write(content, of: .kernel, at: offset)
            // Parts that this version does not know are skipped.
            case .segment: continue
            }
        }
    }

    /// Makes the slot bootable.
    func finish() throws(UpdateError) {
        try reader.requireEnd()
        let steps: [DiskStep]
        do {
            steps = try writer!.finish(image: image)
        } catch {
            try disk.perform(SlotWriter.discard)
            throw .refused(error)
        }
        for step in steps { try perform(step) }
    }

    /// Whatever can be refused from the header is refused here, before the first step.
    private func begin(_ header: BundleHeader) throws(UpdateError) {
        let manifest = header.manifest
        guard size >= header.bundleSize else {
            throw .refused(BundleError.truncated(size: size, expected: header.bundleSize))
        }
        guard size == header.bundleSize else { throw .refused(BundleError.trailingData) }
        let table = try disk.table()
        do {
            writer = try SlotWriter(
                table, release: manifest.version, content: manifest.content, saved: disk.progress,
                checkpoint: pacer == nil ? Limits.checkpoint : Limits.pacedCheckpoint)
        } catch {
            throw .refused(error)
        }
        if let refusal = admission.refusal(toInstall: manifest) { throw .refused(refusal) }
        if let base = manifest.baseVersion, base != table.runningRelease {
            throw .refused(
                "it is a delta from version \(base), and this machine runs version \(table.runningRelease)"
            )
        }
        try disk.checkSpace(for: manifest)
    }

    private func write(_ content: [UInt8], of part: SlotWriter.Part, at offset: Int)
        throws(UpdateError)
    {
        for step in writer!.receive(part, offset..<offset + content.count) {
            guard case .write(let target) = step else {
                try perform(step)
                continue
            }
            try output(target).write(content, at: offset)
        }
    }

    private func output(_ target: DiskStep.Target) throws(UpdateError) -> DiskFile {
        if let open = outputs.first(where: { $0.target == target }) { return open.file }
        outputs.append((target, try disk.openForWriting(target, pacer: pacer)))
        return outputs.last!.file
    }

    private func perform(_ step: DiskStep) throws(UpdateError) {
        switch step {
        case .sync(let target): try disk.sync(try output(target), of: target)
        case .verify(let target):
            let manifest = reader.header!.manifest
            let part = if case .root = target { manifest.root } else { manifest.uki }
            do {
                try disk.verify(target, size: part.size, sha256: part.sha256, pacer: pacer)
            } catch {
                try disk.perform(SlotWriter.discard)
                throw error
            }
        default: try disk.perform([step])
        }
    }
}
