package import ClusterModel
package import Wire

/// Which machines have each blob, and which should have it.
package struct BlobPlacement {
    package struct Machine: Equatable, Sendable {
        package let holder: BlobHolder
        package let inventory: BlobInventory
        let blobs: Set<BlobID>

        package var name: String { holder.machine }

        package func has(_ blob: BlobID) -> Bool { blobs.contains(blob) }
    }

    /// Members come first.
    package let machines: [Machine]
    private let nonempty: [Machine]

    package init(_ inventories: [BlobHolder: BlobInventory]) {
        machines = inventories.sorted { $0.key < $1.key }.map { holder, inventory in
            let (bytes, size) = (inventory.blobs, Limits.digestBytes)
            let ids = (0..<bytes.count / size).map { Array(bytes[$0 * size..<($0 + 1) * size]) }
            return Machine(holder: holder, inventory: inventory, blobs: Set(ids))
        }
        nonempty = machines.filter { !$0.blobs.isEmpty }
    }

    package func holders(of blob: BlobID) -> [Machine] { nonempty.filter { $0.has(blob) } }

    /// The machines that should have the blob: members before workers, and of each kind those that
    /// have it before those that can take it.
    package func keepers(of blob: BlobID) -> [Machine] {
        var found: [Machine] = []
        let holders = holders(of: blob)
        for isWorker in [false, true] {
            found += holders.filter { $0.holder.isWorker == isWorker }
            for machine in machines where found.count < Limits.copies {
                let isAble = machine.inventory.failure.isEmpty && !machine.has(blob)
                if isAble, machine.holder.isWorker == isWorker { found.append(machine) }
            }
        }
        return Array(found.prefix(Limits.copies))
    }

    /// The number of machines that have the rarest of the image's blobs.
    package func copies(of image: PushedImage) -> Int {
        image.blobs.map { blob in nonempty.count { $0.has(blob.sha256) } }.min() ?? 0
    }

    /// The machines that have any of the image's blobs.
    package func machineNames(of image: PushedImage) -> [String] {
        let blobs = image.blobs
        return nonempty.filter { machine in blobs.contains { machine.has($0.sha256) } }.map(\.name)
            .sorted()
    }

    /// Whether the members cannot make all copies by themselves.
    var needsWorkers: Bool {
        machines.count { !$0.holder.isWorker && $0.inventory.failure.isEmpty } < Limits.copies
    }
}
