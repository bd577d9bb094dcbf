package import Wire

/// The key of a pushed image, a tag or an upload; see proto/image.proto.
package struct ImageKey: Hashable, Comparable, Sendable {
    package enum Kind: String, Sendable { case image, tag, upload }

    package var kind: Kind
    /// Empty for what every namespace may use.
    package var namespace: String
    /// "NAME@DIGEST", "NAME:TAG" or an upload's ID.
    package var name: String

    package init(_ kind: Kind, _ name: String, in namespace: String) {
        (self.kind, self.name, self.namespace) = (kind, name, namespace)
    }

    package init?(key: [UInt8]) {
        guard key.starts(with: SystemKeys.imageNames) else { return nil }
        let parts = key.dropFirst(SystemKeys.imageNames.count)
            .split(separator: UInt8(ascii: "/"), maxSplits: 2, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        guard parts.count == 3, let kind = Kind(rawValue: parts[1]) else { return nil }
        self.init(kind, parts[2], in: parts[0])
    }

    package static func prefix(of namespace: String) -> [UInt8] {
        SystemKeys.imageNames + Array("\(namespace)/".utf8)
    }

    package var key: [UInt8] {
        ImageKey.prefix(of: namespace) + Array("\(kind.rawValue)/\(name)".utf8)
    }

    package static func < (left: ImageKey, right: ImageKey) -> Bool {
        (left.namespace, left.name, left.kind.rawValue)
            < (right.namespace, right.name, right.kind.rawValue)
    }
}

/// A machine that keeps blobs. Members sort first.
package struct BlobHolder: Hashable, Comparable, Sendable {
    package var machine: String
    package var isWorker: Bool

    package init(_ machine: String, isWorker: Bool) {
        (self.machine, self.isWorker) = (machine, isWorker)
    }

    fileprivate init?(key: [UInt8]) {
        let isWorker = key.starts(with: SystemKeys.workerBlobs)
        let prefix = isWorker ? SystemKeys.workerBlobs : SystemKeys.memberBlobs
        guard key.starts(with: prefix) else { return nil }
        self.init(String(decoding: key.dropFirst(prefix.count), as: UTF8.self), isWorker: isWorker)
    }

    package var key: [UInt8] {
        (isWorker ? SystemKeys.workerBlobs : SystemKeys.memberBlobs) + Array(machine.utf8)
    }

    package static func < (left: BlobHolder, right: BlobHolder) -> Bool {
        left.isWorker == right.isWorker ? left.machine < right.machine : right.isWorker
    }
}

/// The images that were pushed to the cluster, and the machines that have their blobs.
package struct ImageRecords: Equatable, Sendable {
    package var images: [ImageKey: PushedImage] = [:]
    /// The values are digests.
    package var tags: [ImageKey: String] = [:]
    package var uploads: [ImageKey: PushedImage] = [:]
    package var inventories: [BlobHolder: BlobInventory] = [:]

    package init() {}

    package mutating func removeAll(under prefix: [UInt8]) {
        let names = Array(images.keys) + tags.keys + uploads.keys
        for key in names.map(\.key) + inventories.keys.map(\.key) where key.starts(with: prefix) {
            apply(key, nil)
        }
    }

    /// `value` is nil for a deleted key.
    package mutating func apply(_ key: [UInt8], _ value: [UInt8]?) {
        if let holder = BlobHolder(key: key) { inventories[holder] = BlobInventory(stored: value) }
        guard let name = ImageKey(key: key) else { return }
        switch name.kind {
        case .image: images[name] = PushedImage(stored: value)
        case .tag: tags[name] = value.map { String(decoding: $0, as: UTF8.self) }
        case .upload: uploads[name] = PushedImage(stored: value)
        }
    }
}
