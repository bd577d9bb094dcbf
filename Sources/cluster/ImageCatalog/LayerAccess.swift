package import ClusterModel
internal import UnitFiles
package import Wire

/// Who gets a layer. It may hold a project's code and mounted files, so only those who need it do.
package struct LayerAccess {
    package enum Caller: Equatable {
        /// A member, or the user `root`.
        case trusted
        case worker(String)
        case user(String)

        /// `name` is the common name of its certificate.
        package init(_ name: String) {
            let parts = name.split(separator: ":", maxSplits: 1).map(String.init)
            switch (parts.first, parts.count) {
            case ("root", 1), ("member", 2): self = .trusted
            case ("worker", 2), ("machine", 2): self = .worker(parts[1])
            default: self = .user(name)
            }
        }
    }

    private let records: ImageRecords
    private let blob: BlobID

    /// Nil for a manifest or a config, which whoever deploys the image has to read.
    package init?(to blob: BlobID, _ records: ImageRecords) {
        let platforms = [records.images, records.uploads].flatMap(\.values).flatMap(\.platforms)
        let isLayer = platforms.contains { $0.layers.contains { $0.sha256 == blob } }
        let isKnown = records.images.values.contains { $0.blobs.contains { $0.sha256 == blob } }
        guard isLayer || !isKnown else { return nil }
        self.records = records
        self.blob = blob
    }

    /// Whether the worker is to have the cluster's second copy.
    package func isKept(by worker: String) -> Bool {
        BlobPlacement(records.inventories).keepers(of: blob).contains { $0.name == worker }
    }

    /// `assignments` are a worker's, by unit. `tasks` has the images of the data that comes to it.
    package func isNeeded(by assignments: [String: Assignment], _ tasks: VolumeTasks) -> Bool {
        let ahead = tasks.standbyImages + tasks.tasks.flatMap(\.images)
        let texts = assignments.map { ($0.key, $0.value.text) } + ahead.map { ($0.unit, $0.image) }
        let images = records.images.filter { $0.value.blobs.contains { $0.sha256 == blob } }.keys
        return texts.contains { unit, text in
            guard let name = UnitName(exactly: unit) else { return false }
            // A unit that runs podman itself names its image anywhere in a command.
            let expanded = UnitName.expand(text, of: unit)
            return images.contains { image in
                ["", String(name.namespace ?? "")].contains(image.namespace)
                    && expanded.contains(image.name.prefix { $0 != "@" })
            }
        }
    }
}
