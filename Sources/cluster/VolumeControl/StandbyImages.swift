package import Base
package import Wire

/// Decides when a machine pulls the images of the units whose standby copies it has, so that a
/// promotion needs no registry. It pulls one at a time, and a failure holds up no copy.
package struct StandbyImages: Equatable, Sendable {
    private struct Entry: Equatable, Sendable {
        let image: VolumeImage
        var due = Instant.zero
    }

    private var entries: [Entry] = []
    private var pulling: VolumeImage?

    package init() {}

    /// When to call `next` again.
    package var due: Instant { pulling == nil ? entries.map(\.due).min() ?? .never : .never }

    package mutating func set(_ images: [VolumeImage]) {
        entries = images.map { image in entries.first { $0.image == image } ?? Entry(image: image) }
    }

    /// The image to pull now; completed by `finished`.
    package mutating func next(at now: Instant) -> VolumeImage? {
        guard due <= now else { return nil }
        pulling = entries.min { $0.due < $1.due }?.image
        return pulling
    }

    /// An image that is here is looked for again later, because somebody may delete it.
    package mutating func finished(hasFailed: Bool, at now: Instant) {
        for index in entries.indices where entries[index].image == pulling {
            entries[index].due = now + (hasFailed ? Limits.imageRetry : Limits.imageCheck)
        }
        pulling = nil
    }
}
