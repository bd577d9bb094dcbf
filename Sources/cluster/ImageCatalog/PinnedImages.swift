package import Base
package import ClusterModel
internal import Containers
internal import UnitFiles
internal import Wire

/// Has the members keep every image that a unit needs by its digest, because a registry may delete it.
///
/// It runs in the leading scheduler, and asks for the pull that `martlet compose up` asks for. One pull
/// is open at a time. An image that is not in the cluster after its pull is tried again, ever more rarely.
package struct PinnedImages {
    package struct Pull: Equatable, Sendable {
        package let namespace: String
        /// With its digest.
        package let image: String
        /// They are asked in this order.
        package let machines: [String]
        /// The number of earlier pulls.
        package let attempt: UInt64

        fileprivate var key: String { "\(namespace) \(image)" }
    }

    private var open: Pull?
    /// For the images that have been pulled and are still missing.
    private var retries: [String: (attempts: UInt64, due: Instant)] = [:]

    package init() {}

    /// Whether a change of this key can make an image missing at once.
    package static func depends(on key: [UInt8], _ view: ClusterView) -> Bool {
        guard key.starts(with: SystemKeys.units) else {
            return key.starts(with: SystemKeys.imagePins)
        }
        let unit = String(decoding: key.dropFirst(SystemKeys.units.count), as: UTF8.self)
        return view.desiredStates[unit].map(namesDigest) ?? false
    }

    private static func namesDigest(_ unit: DesiredUnitRecord) -> Bool {
        unit.text.utf8.contains("@sha256:".utf8)
    }

    /// When the next retry is due.
    package func due(after now: Instant) -> Instant {
        retries.values.map(\.due).filter { $0 > now }.min() ?? .never
    }

    /// The same pull until `finish` is called, or until its image is kept or no longer needed.
    package mutating func pull(in view: ClusterView, at now: Instant) -> Pull? {
        let missing = PinnedImages.missing(in: view).map { need in
            let key = "\(need.namespace) \(need.reference)"
            return (key: key, need: need, attempts: retries[key]?.attempts ?? 0)
        }
        let keys = Set(missing.map(\.key))
        retries = retries.filter { keys.contains($0.key) }
        if let open, keys.contains(open.key) { return open }
        let next = missing.filter { retries[$0.key]?.due ?? .zero <= now }
            .min { ($0.attempts, $0.key, $0.need.owner) < ($1.attempts, $1.key, $1.need.owner) }
        open = next.flatMap { next in
            let machines = PinnedImages.machines(for: next.need.owner, in: view)
            guard !machines.isEmpty else { return nil }
            return Pull(
                namespace: next.need.namespace, image: next.need.reference, machines: machines,
                attempt: next.attempts)
        }
        return open
    }

    /// The open pull has been answered. Only the cluster's records say whether it has succeeded.
    package mutating func finish(at now: Instant) {
        guard let pull = open.take() else { return }
        let pause = Limits.keepPauses[min(Int(pull.attempt), Limits.keepPauses.count - 1)]
        retries[pull.key] = (pull.attempt + 1, now + .seconds(pause))
    }

    /// No registry has an image that was pushed, so only its owner can bring that back.
    private static func missing(in view: ClusterView) -> [ImageUsage.Need] {
        guard !view.imagePins.isEmpty || view.desiredStates.values.contains(where: namesDigest)
        else { return [] }
        let placement = BlobPlacement(view.pushedImages.inventories)
        return ImageUsage.needs(in: view).filter { need in
            let name = ImageName(need.reference)
            guard name.digest.map({ ImageReference.isDigest($0) }) == true,
                !need.reference.hasPrefix("localhost/")
            else { return false }
            guard let image = view.pushedImages.find(name, in: need.namespace) else { return true }
            return image.content.root.digest != name.digest && image.key.namespace == need.namespace
                && placement.copies(of: image.content) == 0
        }
    }

    /// Only a member can keep an image. One that runs the unit has it, and needs no registry.
    private static func machines(for unit: String, in view: ClusterView) -> [String] {
        let members = (view.store?.members ?? []).map {
            view.machines.machine(ofMember: $0.name, at: $0.peerAddress)
        }
        let able = members.filter { view.machines[$0]?.takesContainerCalls == true }.sorted()
        let units = UnitName(exactly: unit).map(view.placedUnits) ?? []
        let own = Set(units.flatMap(view.currentLocations).map(\.machine))
        return Array(
            (able.filter(own.contains) + able).withoutRepeats.prefix(Limits.keepingMachines))
    }
}
