package import Base
package import ClusterModel
internal import UnitFiles
internal import Wire

/// One pushed image, as lists and problems show it.
package struct ImageSummary: Equatable, Sendable {
    package let namespace: String
    package let repository: String
    package let digest: String
    /// Each is "NAME:TAG".
    package let tags: [String]
    package let size: UInt64
    package let copies: Int
    package let machines: [String]
    package let units: [String]
    fileprivate let record: PushedImage

    package var shortDigest: String { String(digest.prefix("sha256:".count + 12)) }

    /// What `martlet image remove` takes.
    package var names: [String] {
        let known = tags + origins.map(ServiceImage.shortened)
        return known.isEmpty ? ["\(repository)@\(shortDigest)"] : known
    }

    /// The names under which it was pulled from a registry.
    package var origins: [String] { record.origins }

    package var json: JSON {
        let time = { (seconds: UInt64) in
            seconds == 0 ? JSON.null : .string(UTC.text(seconds: seconds))
        }
        return JSON([
            "name": .string(repository), "namespace": .string(namespace), "tags": .strings(tags),
            "digest": .string(digest), "size": .count(size), "copies": .count(copies),
            "machines": .strings(machines), "units": .strings(units),
            "build": .bool(record.isBuild && origins.isEmpty), "origins": .strings(origins),
            "pushed": time(record.pushed), "unused_since": time(record.unusedSince),
        ])
    }
}

extension ClusterView {
    /// The images that units of this namespace can use, or all if it is nil. With `fewerCopiesThan`,
    /// the units are parsed only if there is such an image.
    package func imageSummaries(in namespace: String?, fewerCopiesThan limit: Int = .max)
        -> [ImageSummary]
    {
        let placement = BlobPlacement(pushedImages.inventories)
        let images = pushedImages.stored.filter {
            [namespace ?? $0.key.namespace, ""].contains($0.key.namespace)
                && placement.copies(of: $0.content) < limit
        }
        guard !images.isEmpty else { return [] }
        let (usage, tags) = (ImageUsage(self), pushedImages.tagsByImage)
        return images.map {
            ImageSummary(
                namespace: $0.key.namespace, repository: $0.name.repository,
                digest: $0.content.root.digest, tags: tags[$0.key]?.map(\.name) ?? [],
                size: $0.content.size, copies: placement.copies(of: $0.content),
                machines: placement.machineNames(of: $0.content), units: usage.units(of: $0.key),
                record: $0.content)
        }
    }
}
