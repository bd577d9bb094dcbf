internal import Base
internal import BootSlots
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import ReleaseBundle
internal import UpdateOperations
internal import Wire

/// Signs the job's bundles, and gives them to this machine's martlet-update, from which the others fetch them.
struct PatchBundles {
    private let folder: String
    private let key: SigningKey
    private let session: CommandContext
    private let thread: BlockingCalls

    init(in folder: String, _ key: SigningKey, _ session: CommandContext, _ thread: BlockingCalls) {
        (self.folder, self.key, self.session, self.thread) = (folder, key, session, thread)
    }

    /// The bundle is the same release as the one that this machine was installed from.
    func publishRunning(as version: String, _ packages: PackageList) throws(CommandError) {
        _ = try publish(version, packages, after: nil) { part throws(CommandError) in
            (try Self.running(part), nil)
        }
    }

    /// Of the builder's files. The delta goes first, so that no machine takes the full bundle instead.
    func publishBuild(as version: String, _ packages: PackageList, after running: String)
        throws(CommandError) -> UpdateOffer
    {
        _ = try publish(version, nil, after: running) { part throws(CommandError) in
            (try BundleFile.readWhole("\(folder)/\(part)"), try Self.running(part))
        }
        return try publish(version, packages, after: nil) { part throws(CommandError) in
            (try BundleFile.readWhole("\(folder)/\(part)"), nil)
        }
    }

    private func publish(
        _ version: String, _ packages: PackageList?, after base: String?,
        _ read: @escaping (String) throws(CommandError) -> (content: [UInt8], base: [UInt8]?)
    ) throws(CommandError) -> UpdateOffer {
        let path = "\(folder)/bundle"
        defer { Descriptor.remove(path) }
        let header = try thread.run { () throws(CommandError) in
            var builder =
                base == nil
                ? BundleBuilder(level: PatchJobLimits.level.bundle)
                : BundleBuilder(
                    level: PatchJobLimits.level.delta, segmentSize: BundleLimits.deltaSegmentSize)
            for part in [ReleaseManifest.Part.root, ReleaseManifest.Part.uki] {
                let (content, old) = try read(part)
                builder.add(part: part, content: content, base: old)
            }
            return try BundleFile.write(to: path) { () throws(BundleError) in
                try builder.finish(
                    version: version, baseVersion: base,
                    clusterVersions: ReleaseBundle.clusterVersions,
                    packages: packages, keys: [key])
            }
        }
        let upload = try CommandError.mapping(BundleUpload(path, installs: false))
        let target = UpdateTarget(name: "this machine", address: .unix(UpdateLimits.socket))
        let client = try session.client()
        do throws(CommandError) {
            _ = try OperationRunner(session).wait {
                upload.send(
                    to: target, through: client, partTimeout: UpdateLimits.installPart, then: $0)
            }
        } catch {
            throw .failed("martlet-update does not take version \(version): \(error.message)")
        }
        return UpdateOffer(version: version, content: header.manifest.content)
    }

    /// A part of the running release. dm-verity does not check a read of the slot, so a damaged block
    /// shows where the release is installed: the initrd there has the root hash.
    private static func running(_ part: String) throws(CommandError) -> [UInt8] {
        let name = try Descriptor.readAll(path: "/run/martlet-boot/slot").prefix(1)
        guard let slot = BootSlot(rawValue: String(decoding: name, as: UTF8.self)) else {
            throw .failed("this machine was not booted from the image")
        }
        let kernel = try BundleFile.readWhole("/efi" + slot.kernelPath)
        guard part == ReleaseManifest.Part.root else { return kernel }
        guard let size = KernelImage(header: kernel)?.rootSize else {
            throw .failed("the running kernel image does not say how large its root is")
        }
        let file = try Descriptor.openToRead("/dev/disk/by-partlabel/martlet-root-\(slot.rawValue)")
        defer { Descriptor.close(file) }
        return try Descriptor.read(size, from: file, name: "the running slot")
    }
}
