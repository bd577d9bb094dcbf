package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import ImageCatalog
internal import Wire

package struct ImageNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "image", "Keep container images in the cluster, without a registry.",
            [ImagePushVerb.self, ImageListVerb.self, ImageRemoveVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct ImagePushVerb: Verb {
    package static let examples = [
        Example("Push an image of the local podman or docker", "martlet image push shop:1"),
        Example("Push an archive under a name", "martlet image push shop.tar.gz --name shop:1"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "push", "Send an image to the cluster.",
            more: """
                Only the layers that the cluster lacks are sent. The command returns when two \
                machines have the image on their disks, or the only one that is online. Units \
                then get it by its name, and no registry is asked. With --namespace, only that \
                namespace's units get it.
                """)
    }
    @Argument(
        help: """
            An OCI or Docker archive, '-' for one on standard input, or the name of an image of \
            the local podman, buildah or docker.
            """)
    package var source: String
    @Option(help: "The name and tag in the cluster. Default: those that the image has.")
    package var name: String?
    /// The policy with which a machine pulls the image for the cluster; see proto/image.proto.
    @Option(help: .private) package var pull: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    /// A directory does not hide the image that is named after it.
    private var isArchive: Bool {
        source == "-" || source.hasPrefix("/") || source.hasPrefix(".")
            || [".tar", ".tgz", ".gz", ".zst", ".xz", ".bz2"].contains(where: source.hasSuffix)
            || (Descriptor.exists(source) && !Descriptor.exists(source + "/."))
    }

    package func perform(_ session: CommandContext) throws(CommandError) {
        if let pull {
            return session.print(try MachinePull.answer(pull, source, session))
        }
        let push = try ImagePush(session, in: session.namespace, collectsWhenUnused: false)
        let outcomes =
            isArchive
            ? try push.push(archive: source, as: name) : [try push.push(local: source, as: name)]
        let rows = outcomes.map {
            JSON([
                "names": .strings($0.names), "digest": .string($0.digest),
                "reference": .string($0.reference), "sent_bytes": .count($0.sentBytes),
                "sent_blobs": .count($0.sentBlobs), "blobs": .count($0.blobs),
                "copies": .count($0.copies),
            ])
        }
        let lines = outcomes.map {
            "pushed \(Formatting.names($0.names)): \($0.summary)\ndigest: \($0.digest)"
        }
        session.print(.array(rows), or: lines.joined(separator: "\n"))
    }
}

package struct ImageListVerb: Verb {
    package static let examples = [Example("List the pushed images", "martlet image list")]
    package static var configuration: CommandConfiguration {
        entry(
            "list", "List the pushed images with their machines and units.",
            more: """
                An image without a tag, or one that 'martlet compose' has built or pulled, is \
                deleted when no unit has used it for an hour.
                """, aliases: ["ls"])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let reader = ClusterReader(
            [.pushedImages], optional: ImageUsage.kinds, in: session.namespace)
        let rows = try session.read(reader, "read the pushed images").view
            .imageSummaries(in: session.namespace)
        var table = Table(["NAME", "NAMESPACE", "DIGEST", "SIZE", "COPIES", "MACHINES", "UNITS"])
        for row in rows {
            let list = { (names: [String]) in names.isEmpty ? "-" : names.joined(separator: ", ") }
            table.add([
                list(row.names), row.namespace.isEmpty ? "-" : row.namespace, row.shortDigest,
                Formatting.size(Int64(clamping: row.size)), String(row.copies), list(row.machines),
                list(row.units),
            ])
        }
        session.print(.array(rows.map(\.json)), or: rows.isEmpty ? "no images found" : table.text)
    }
}

package struct ImageRemoveVerb: Verb {
    package static let examples = [Example("Remove an image", "martlet image remove shop:1")]
    package static var configuration: CommandConfiguration {
        entry(
            "remove", "Remove pushed images that no unit uses.",
            more: """
                An image with several tags loses only the one that is named. An image is in use \
                if a stored unit names it, or the previous file of a rolling update does.
                """, aliases: ["rm"])
    }
    @Argument(help: "NAME[:TAG] or NAME@DIGEST, as 'martlet image list' shows it.")
    package var names: [String]
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    /// How often it plans again because a unit or an image has just changed.
    private static let attempts = 5

    package func perform(_ session: CommandContext) throws(CommandError) {
        for name in names {
            try remove(name, session)
            session.print(JSON(["removed": .string(name)]), or: "removed '\(name.printable)'")
        }
    }

    private func remove(_ name: String, _ session: CommandContext) throws(CommandError) {
        let (what, namespace) = ("remove '\(name.printable)'", session.namespace ?? "")
        let scope = namespace.isEmpty ? nil : namespace
        for _ in 0..<ImageRemoveVerb.attempts {
            let start: RangeResponse = try session.call(what) {
                $0.range(
                    RangeRequest(key: ImageKey.prefix(of: namespace)), session.retryPolicy, then: $1
                )
            }
            let view = try session.read(ClusterReader(ImageUsage.kinds, in: scope), what).view
            let request: TxnRequest
            do throws(RequestError) {
                request = try ImageUsage(view).removal(
                    of: ImageName(name), in: namespace, after: start.header?.revision ?? 0)
            } catch {
                throw .failed("cannot \(what): \(error.message.printable)")
            }
            let result: TxnResponse = try session.call(what) {
                $0.transact(request, session.retryPolicy, then: $1)
            }
            if result.succeeded { return }
        }
        throw .failed("cannot \(what): the units or images keep changing. Try again")
    }
}
