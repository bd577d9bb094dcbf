internal import Base
internal import Client
internal import ClusterModel
internal import ClusterOperations
package import CommandBase
internal import EventLoop
internal import ImageCatalog
internal import ImageFormat
package import VolumeFiles
internal import Wire

/// Puts images into the cluster. Each call blocks until enough machines have the image.
package final class ImagePush {
    /// The `build:` section of a Compose file.
    package struct Build: Equatable, Sendable {
        package enum Dockerfile: Equatable, Sendable {
            /// It is absolute, or relative to a remote context.
            case path(String)
            case inline([UInt8])
        }

        package var context: String
        package var dockerfile: Dockerfile
        /// Each is "NAME=VALUE".
        package var arguments: [String]
        package var target: String?
        /// Such as "linux/amd64".
        package var platform: String
        /// More words for the tool's `build` command.
        package var options: [String]

        package init(
            context: String, dockerfile: Dockerfile, arguments: [String], target: String?,
            platform: String, options: [String]
        ) {
            (self.context, self.dockerfile, self.arguments) = (context, dockerfile, arguments)
            (self.target, self.platform, self.options) = (target, platform, options)
        }
    }

    package struct Outcome: Equatable, Sendable {
        /// Each is "NAME:TAG".
        package let names: [String]
        package let digest: String
        /// The value for `Image=`, with the digest.
        package let reference: String
        /// The bytes of blobs that this client has sent, after compression.
        package let sentBytes: UInt64
        package let sentBlobs: Int
        package let blobs: Int
        /// The machines that have each blob, at the least.
        package let copies: Int
        /// The cluster had the image under these names, and nothing was written.
        package var wasThere = false

        package func reference(as name: String) -> String { ImageName(name).reference(to: digest) }

        /// Such as "sent 1.2 MB (3 of 7 blobs); kept on 2 machines".
        package var summary: String {
            "sent \(Formatting.size(Int64(clamping: sentBytes))) (\(sentBlobs) of "
                + "\(counted(blobs, "blob"))); kept on \(counted(copies, "machine"))"
                + (copies < ImageCatalog::Limits.copies ? ", because no other is online" : "")
        }
    }

    private let session: CommandContext
    private let namespace: String
    private let isBuild: Bool
    private var cachedTool: LocalTool?

    /// A nil `namespace` pushes for all of them. With `collectsWhenUnused`, the cluster deletes the
    /// images an hour after their last unit, although they have a tag.
    package init(_ session: CommandContext, in namespace: String?, collectsWhenUnused: Bool)
        throws(CommandError)
    {
        // A namespace is valid if a unit may be in it.
        _ = try CommandContext.unitName("image.service", of: namespace)
        (self.session, self.namespace, isBuild) = (session, namespace ?? "", collectsWhenUnused)
    }

    /// Builds with the local podman, buildah or docker, and pushes. Each is skipped if it would change
    /// nothing, but `isForced` runs the builder.
    package func build(_ build: Build, as names: [String], isForced: Bool, _ display: BuildDisplay)
        throws(CommandError) -> Outcome
    {
        let (wanted, _) = (try names.map(ImagePush.name), try records())
        let id = try LocalBuild(build, as: names, try tool(), session)
            .run(isForced: isForced, display)
        let records = try records()
        guard let image = known(id, named: wanted[0], records),
            records.keeps(image, as: wanted, in: namespace)
        else { return try push(id, as: wanted, records) }
        return Outcome(
            names: wanted.map(\.tagged), digest: image.root.digest,
            reference: wanted[0].reference(to: image.root.digest), sentBytes: 0, sentBlobs: 0,
            blobs: image.blobs.count, copies: BlobPlacement(records.inventories).copies(of: image),
            wasThere: true)
    }

    /// Those of the machines that are online, the most common first. It is never empty.
    package func architectures() throws(CommandError) -> [String] {
        try session.read(ClusterReader([.machines]), "read the machines").view.architectures
    }

    /// Pushes an image of the local podman, buildah or docker, under `name` or its own.
    package func push(local image: String, as name: String? = nil) throws(CommandError) -> Outcome {
        let (wanted, records) = (try ImagePush.name(name ?? image), try records())
        return try push(try tool().id(of: image), as: [wanted], records)
    }

    /// Keeps an image that the local podman has pulled, and returns the digest by which units name it.
    /// podman may know an image by several digests, so one that the cluster has a name for keeps that.
    func keep(pulled id: String, as image: String, digest: String) throws(CommandError) -> String {
        let (name, records) = (ImageName(image), try records())
        let origins = known(id, named: name, records)?.origins.map { ImageName($0) } ?? []
        let earlier = origins.last { $0.repository == name.repository }
        let digest = name.digest ?? earlier?.digest ?? digest
        _ = try push(id, as: [ImageName("\(name.tagged)@\(digest)")], records)
        return digest
    }

    /// Pushes every image of an archive. The path "-" is standard input.
    package func push(archive path: String, as name: String? = nil) throws(CommandError)
        -> [Outcome]
    {
        let given = try name.map(ImagePush.name)
        _ = try records()
        let archive = try ArchiveFile.read(path, session)
        guard given == nil || archive.images.count == 1 else {
            throw .usage(
                "--name needs an archive of one image; '\(path)' has \(archive.images.count)")
        }
        let names = try archive.images.map { image throws(CommandError) in
            guard given == nil else { return [given!] }
            guard !image.names.isEmpty else {
                throw .usage("an image in '\(path)' has no name; give it one with --name")
            }
            return try image.names.map(ImagePush.name)
        }
        return try zip(archive.images, names).map { image, names throws(CommandError) in
            try upload(image.content, as: names) { archive.blobs }
        }
    }

    /// Pushes files of the workstation. The name's tag is their fingerprint.
    package func push(files: FileArchive, as name: String) throws(CommandError) -> Outcome {
        let scratch = try ScratchFolder(session)
        defer { extendLifetime(scratch) }
        let (folder, tag) = (scratch.path, ImageName(name).tag)
        let path = try BlockingCalls(session).run { () throws(CommandError) in
            try CommandError.describing { try files.write(in: folder, expecting: tag) }
        }
        return try push(archive: path, as: name)[0]
    }

    /// The value for `Image=` if the cluster has a pushed image of this name, and else nil.
    package func find(_ name: String) throws(CommandError) -> String? {
        guard try session.mayRead(ImageKey.prefix(of: namespace), "read the pushed images") else {
            return nil
        }
        let (wanted, records) = (ImageName(name), try records())
        guard let found = records.find(wanted, in: namespace),
            BlobPlacement(records.inventories).copies(of: found.content) > 0
        else { return nil }
        if let renewal = records.renewal(of: found.key), found.key.namespace == namespace {
            let _: TxnResponse = try session.call("keep the image '\(name)'") {
                $0.transact(renewal, session.retryPolicy, then: $1)
            }
        }
        return wanted.reference(to: found.content.root.digest)
    }

    private static func name(_ text: String) throws(CommandError) -> ImageName {
        do { return try ImageName(validating: text) } catch { throw CommandError(error) }
    }

    private func records() throws(CommandError) -> ImageRecords {
        let (reader, what) = (
            ClusterReader([], optional: [.pushedImages], in: namespace), "read the pushed images"
        )
        let snapshot = try session.read(reader, what)
        guard snapshot.denied.isEmpty else {
            throw .failed(
                "cannot \(what): permission denied. A namespace's role gets it from "
                    + "'martlet role grant ROLE --units-of NAMESPACE'")
        }
        return snapshot.view.pushedImages
    }

    private func tool() throws(CommandError) -> LocalTool {
        if cachedTool == nil { cachedTool = try LocalTool(session) }
        return cachedTool!
    }

    /// The cluster's copy of the local image with this ID.
    private func known(_ id: String, named name: ImageName, _ records: ImageRecords) -> PushedImage?
    {
        let ids = [id, WorkstationCache(session).note(on: id)].compactMap { $0 }
        return ids.compactMap { records.image(withID: $0, named: name, in: namespace) }
            .first { BlobPlacement(records.inventories).copies(of: $0) > 0 }
    }

    /// An image that the cluster has is saved only if one of its blobs is missing.
    private func push(_ id: String, as names: [ImageName], _ records: ImageRecords)
        throws(CommandError) -> Outcome
    {
        if let known = known(id, named: names[0], records) {
            return try upload(known, as: names) { () throws(CommandError) in
                try tool().save(id).blobs
            }
        }
        let archive = try tool().save(id)
        let image = archive.images[0].content
        // podman and buildah convert an OCI image when they save it, and it then has another ID.
        if !image.hasID(id) { WorkstationCache(session).keep(image.root.digest, on: id) }
        return try upload(image, as: names) { archive.blobs }
    }

    private func upload(
        _ image: PushedImage, as names: [ImageName],
        blobs: () throws(CommandError) -> [BlobID: ByteSource]
    ) throws(CommandError) -> Outcome {
        let upload = try ImageUpload(image, as: names, in: namespace, try records(), session)
        let copies = try upload.run(isBuild: isBuild, blobs: blobs)
        return Outcome(
            names: names.map(\.tagged).withoutRepeats, digest: image.root.digest,
            reference: names[0].reference(to: image.root.digest), sentBytes: upload.sentBytes,
            sentBlobs: upload.sentBlobs.count, blobs: image.blobs.count, copies: copies)
    }
}
