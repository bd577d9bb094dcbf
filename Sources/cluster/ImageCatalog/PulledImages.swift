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

    /// The registry's digest of the image that waits for the next deployment under this name.
    package func pending(_ name: ImageName, in namespace: String) -> String? {
        images(of: name, in: namespace).flatMap(\.content.pending).map { ImageName($0) }.first {
            $0.tag == name.tag && [nil, $0.digest].contains(name.digest)
        }?.digest
    }

    /// Lets `added` wait for the next deployment in place of other digests of their tags, and lets
    /// no digest wait for the tags of `taken`. Nil if that is so already.
    package func settingPending(
        _ added: [ImageName], removing taken: [ImageName] = [], in namespace: String
    ) -> TxnRequest? {
        let tags = Set((added + taken).map(\.tagged))
        let owners = added.map { find(origin: $0, in: namespace)?.key }
        var request = TxnRequest()
        for image in stored where image.key.namespace == namespace {
            var record = image.content
            record.pending.removeAll { tags.contains(ImageName($0).tagged) }
            record.pending +=
                zip(added, owners).filter { $1 == image.key }.map(\.0.origin)
                .withoutRepeats
            guard record != image.content else { continue }
            request.compare.append(
                Compare(target: .value, key: image.key.key, value: image.content.encoded))
            request.success.append(.put(image.key.key, record.encoded))
        }
        return request.success.isEmpty ? nil : request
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
    /// Its form in `PushedImage.origins`.
    var origin: String { "\(tagged)@\(digest ?? "")" }
}
