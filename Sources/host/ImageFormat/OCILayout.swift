internal import Base
internal import Wire

/// The image layout of the OCI Image Format Specification.
extension ArchiveFiles {
    mutating func ociImages() throws(ImageFormatError) -> [ImageArchive.Image] {
        let index = try json(at: "index.json")
        let entries = try list(index["manifests"], of: "images", limit: Limits.images)
        let names = entries.compactMap(ArchiveFiles.name).withoutRepeats
        let digests = entries.map { $0["digest"]?.text ?? "" }.withoutRepeats
        if digests.count > 1, names.count <= 1, entries.allSatisfy({ $0["platform"] != nil }) {
            let content = PushedImage(
                index: try blob(at: "index.json"), platforms: try platforms(listedIn: index))
            return [.init(names: names, content: content)]
        }
        var images: [ImageArchive.Image] = []
        for digest in digests {
            let same = entries.filter { $0["digest"]?.text ?? "" == digest }
            // Signatures and attestations refer to an image, and are none themselves.
            if same[0]["annotations"]?["io.containerd.manifest.subject"] != nil { continue }
            let content = try image(same[0])
            images.append(.init(names: same.compactMap(ArchiveFiles.name), content: content))
        }
        return images
    }

    /// The standard annotation may be only a tag.
    private static func name(in descriptor: JSON) -> String? {
        let annotations = descriptor["annotations"]
        let standard = annotations?["org.opencontainers.image.ref.name"]?.text
        return annotations?["io.containerd.image.name"]?.text
            ?? standard.flatMap { $0.contains(":") || $0.contains("/") ? $0 : nil }
    }

    private mutating func image(_ descriptor: JSON) throws(ImageFormatError) -> PushedImage {
        let (top, document) = (try blob(descriptor), try json(at: ArchiveFiles.path(descriptor)))
        guard document["manifests"] != nil else {
            return PushedImage(platforms: [try platform(top, document)])
        }
        return PushedImage(index: top, platforms: try platforms(listedIn: document))
    }

    /// An archive may leave out the platforms that its machine has not pulled.
    private mutating func platforms(listedIn index: JSON) throws(ImageFormatError)
        -> [ImagePlatform]
    {
        var found: [ImagePlatform] = []
        for entry in try list(index["manifests"], of: "manifests", limit: Limits.images)
        where entry["platform"]?["os"]?.text ?? "linux" == "linux" {
            guard contains(ArchiveFiles.path(entry)) else { continue }
            let (manifest, document) = (try blob(entry), try json(at: ArchiveFiles.path(entry)))
            let needed = [document["config"] ?? .null] + (document["layers"]?.items ?? [])
            guard needed.allSatisfy({ contains(ArchiveFiles.path($0)) }) else { continue }
            found.append(try platform(manifest, document))
        }
        guard !found.isEmpty else { throw .init("it has no complete image for Linux") }
        guard found.count <= Limits.platforms else {
            throw .init("an image in it has more than \(Limits.platforms) platforms")
        }
        return found
    }

    private mutating func platform(_ manifest: ImageBlob, _ document: JSON)
        throws(ImageFormatError) -> ImagePlatform
    {
        let entry = document["config"] ?? .null
        let (config, settings) = (try blob(entry), try json(at: ArchiveFiles.path(entry)))
        var layers: [ImageBlob] = []
        for layer in try list(document["layers"], of: "layers", limit: Limits.layers) {
            layers.append(try blob(layer))
        }
        return ImagePlatform(
            architecture: try architecture(in: settings, layers: layers.count), manifest: manifest,
            config: config, layers: layers)
    }

    private static func path(_ descriptor: JSON) -> String {
        "blobs/sha256/" + (descriptor["digest"]?.text ?? "").dropFirst("sha256:".count)
    }

    private mutating func blob(_ descriptor: JSON) throws(ImageFormatError) -> ImageBlob {
        let digest = descriptor["digest"]?.text ?? ""
        guard digest.hasPrefix("sha256:"), digest.utf8.count == 71 else {
            throw .init("a manifest in it has \(quoted(digest)) in place of a SHA-256 digest")
        }
        let found = try blob(at: ArchiveFiles.path(descriptor))
        guard found.digestText == digest, descriptor["size"]?.integer == Int64(clamping: found.size)
        else {
            throw .init("the blob \(quoted(digest)) is damaged: its digest or its size is wrong")
        }
        return found
    }
}
