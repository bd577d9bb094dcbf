/// The decisions about the images that were pushed to the cluster; see proto/image.proto.
///
/// - `ImageName` is an image's name, and `ImageRecords.find` the image that a unit gets for it.
/// - PulledImages.swift has those that a machine has taken from a registry.
/// - `PinnedImages` asks for such a pull when a unit needs a digest that the cluster lacks.
/// - `BlobPlacement` says which machines have a blob, and which should have it.
/// - `BlobKeeper` decides what one machine fetches, deletes and publishes.
/// - `PushPlan` decides what a client sends, and when a push is complete.
/// - `ImageUsage` says which units need an image, and what may be removed or collected.
/// - `ImageLayout` is what podman loads, and `ImageSummary` what people are shown.
///
/// Invariants:
/// - A machine deletes a blob that a record names only if two machines that rank before it have the
///   blob. The ranks are the same everywhere, so no outdated view deletes the last two copies.
/// - A member never relies on a worker's copy.
/// - A unit gets the images of its own namespace, or else those without one.
///
/// Imports: `ClusterModel`, `Containers`, `UnitFiles`, `Wire`, `Base`. Never: the store, files,
/// clocks.
internal import Base
package import ClusterModel
package import Wire

/// The 32 bytes of a blob's SHA-256 digest.
package typealias BlobID = [UInt8]

extension ImageBlob {
    package var digest: String { "sha256:" + Hex.text(sha256) }
}

extension ImagePlatform {
    package var blobs: [ImageBlob] { [manifest, config].compactMap { $0 } + layers }
}

extension PushedImage {
    /// The manifest or the list of manifests whose digest is the image's.
    package var root: ImageBlob { index ?? platforms.first?.manifest ?? ImageBlob() }

    /// Each blob is listed once.
    package var blobs: [ImageBlob] {
        var seen: Set<BlobID> = []
        return ([root] + platforms.flatMap(\.blobs)).filter {
            $0.sha256.count == Limits.digestBytes && seen.insert($0.sha256).inserted
        }
    }

    package var size: UInt64 { blobs.reduce(0) { $0 &+ $1.size } }

    /// podman and docker know an image by the digest of its config or by its own.
    package func hasID(_ id: String) -> Bool {
        root.digest == id || platforms.map(\.config?.digest) == [id]
    }
}

/// An image with its key.
package struct StoredImage: Equatable, Sendable {
    package let key: ImageKey
    package let content: PushedImage

    package var name: ImageName { ImageName(key.name) }
}

extension ImageRecords {
    package var stored: [StoredImage] {
        images.keys.sorted().map { StoredImage(key: $0, content: images[$0]!) }
    }

    /// The image that a unit in `namespace` gets for this name. Nil leaves it to a registry.
    package func find(_ name: ImageName, in namespace: String) -> StoredImage? {
        ImageRecords.scopes(of: namespace).lazy.compactMap { find(name, exactlyIn: $0) }.first
    }

    func find(_ name: ImageName, exactlyIn namespace: String) -> StoredImage? {
        guard let digest = name.digest ?? tags[name.tagKey(in: namespace)] else { return nil }
        let key = name.imageKey(digest, in: namespace)
        if let image = images[key], image.root.digest == digest {
            return StoredImage(key: key, content: image)
        }
        // A unit may also pin one platform of a list.
        for image in images(of: name, in: namespace) {
            if let platform = image.content.platforms.first(where: { $0.manifest?.digest == digest }
            ) {
                return StoredImage(key: image.key, content: PushedImage(platforms: [platform]))
            }
        }
        return find(origin: name, in: namespace)
    }

    /// The image that podman or docker knows by this ID, under any name. It prefers `name`, so that
    /// the digest stays.
    package func image(withID id: String, named name: ImageName, in namespace: String)
        -> PushedImage?
    {
        let all = stored.filter { $0.key.namespace == namespace && $0.content.hasID(id) }
        let same = all.filter { $0.name.repository == name.repository }
        let tagged = tags[name.tagKey(in: namespace)]
        return (same.first { $0.name.digest == tagged } ?? same.first ?? all.first)?.content
    }

    /// Whether each of the names is a tag of this image, and none waits for its collection.
    package func keeps(_ image: PushedImage, as names: [ImageName], in namespace: String) -> Bool {
        names.map { find($0, exactlyIn: namespace)?.content }
            .allSatisfy { $0?.root == image.root && $0?.unusedSince == 0 }
    }

    /// Gives an image that waits for its collection another hour. Nil if it does not wait.
    package func renewal(of key: ImageKey) -> TxnRequest? {
        guard let old = images[key], old.unusedSince != 0 else { return nil }
        var new = old
        new.unusedSince = 0
        return TxnRequest(
            compare: [Compare(target: .value, key: key.key, value: old.encoded)],
            success: [.put(key.key, new.encoded)])
    }

    private static func scopes(of namespace: String) -> [String] { [namespace, ""].withoutRepeats }

    /// Reads all that `find` needs for this name.
    package static func query(for name: ImageName, in namespace: String) -> TxnRequest {
        let ranges = scopes(of: namespace).flatMap { scope in
            let prefix = name.imageKey("", in: scope).key
            return [
                RangeRequest(key: name.tagKey(in: scope).key),
                RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix)),
            ]
        }
        return TxnRequest(success: ranges.map { Operation(operation: .range($0)) })
    }

    /// Takes the response to `query`.
    package init(_ response: TxnResponse) {
        self.init()
        for result in response.responses {
            guard case .range(let range)? = result.response else { continue }
            for pair in range.kvs { apply(pair.key, pair.value) }
        }
    }

    /// The keys of the tags of each image, sorted.
    package var tagsByImage: [ImageKey: [ImageKey]] {
        Dictionary(grouping: tags.keys.sorted()) {
            ImageName($0.name).imageKey(tags[$0]!, in: $0.namespace)
        }
    }

    /// The blobs of all images and uploads, with the largest size that any record gives them.
    package var namedBlobs: [BlobID: UInt64] {
        let blobs = (Array(images.values) + uploads.values).flatMap(\.blobs)
        return Dictionary(blobs.map { ($0.sha256, $0.size) }, uniquingKeysWith: max)
    }
}
