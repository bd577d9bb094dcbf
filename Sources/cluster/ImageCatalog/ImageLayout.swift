internal import Base
package import ClusterModel
package import Wire

/// The files from which podman loads an image on one kind of processor.
package struct ImageLayout: Equatable {
    package struct File: Equatable {
        package let name: String
        package let blob: ImageBlob
    }

    package let files: [File]

    /// Fails if the image is not for this architecture.
    package init?(_ image: PushedImage, for architecture: String) {
        let platforms = image.platforms(for: architecture)
        guard !platforms.isEmpty else { return nil }
        let manifests = image.index == nil ? [] : platforms.compactMap(\.manifest)
        let others = platforms.flatMap { [$0.config].compactMap { $0 } + $0.layers }
        var names: Set<String> = []
        files =
            ([File(name: "manifest.json", blob: image.root)]
            + manifests.map { File(name: Hex.text($0.sha256) + ".manifest.json", blob: $0) }
            + others.map { File(name: Hex.text($0.sha256), blob: $0) })
            .filter { names.insert($0.name).inserted }
    }
}

extension PushedImage {
    /// Its tag in podman's storage.
    package var localTag: String { "sha256-" + Hex.text(root.sha256) }

    fileprivate func platforms(for architecture: String) -> [ImagePlatform] {
        platforms.filter { [architecture, ""].contains($0.architecture) }
    }
}

extension ImageRecords {
    /// The layers that a machine has, to judge by the tags in podman's storage.
    package func layers(ofImagesTagged tags: Set<String>, for architecture: String) -> Set<BlobID> {
        let present = images.values.filter { tags.contains($0.localTag) }
        return Set(
            present.flatMap { $0.platforms(for: architecture) }.flatMap(\.layers).map(\.sha256))
    }
}
