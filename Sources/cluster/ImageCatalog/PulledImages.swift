internal import Base
package import ClusterModel
package import Wire

/// The images that the cluster has taken from a registry.
///
/// Such an image has no tag here, so it never hides the registry's from another unit. Units name it by
/// the registry's digest, and so can still pull it if the cluster has lost its layers.
extension ImageRecords {
    /// The image that was pulled with the digest of this name.
    func find(origin name: ImageName, in namespace: String) -> StoredImage? {
        images(of: name, in: namespace).first { image in
            image.content.origins.contains { ImageName($0).digest == name.digest }
        }
    }

    /// Those of one repository, sorted.
    func images(of name: ImageName, in namespace: String) -> [StoredImage] {
        let prefix = name.imageKey("", in: namespace).name
        return images.keys.filter { $0.namespace == namespace && $0.name.hasPrefix(prefix) }
            .sorted().map { StoredImage(key: $0, content: images[$0]!) }
    }

    package func hasCopy(of image: PushedImage) -> Bool {
        BlobPlacement(inventories).copies(of: image) > 0
    }
}

extension ImageName {
    /// Its form in `PushedImage.origins` and `ProjectRecord.pendingImages`.
    package var origin: String { "\(tagged)@\(digest ?? "")" }
}
