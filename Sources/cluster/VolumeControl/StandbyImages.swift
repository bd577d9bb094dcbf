package import Base
package import Wire

/// Decides when a machine pulls the images of the units whose standby copies it has, so that a
/// promotion needs no registry. It pulls one at a time, and a failure holds up no copy.
package struct StandbyImages: Equatable, Sendable {
    private struct Entry: Equatable, Sendable {
        let image: VolumeImage
        var due = Instant.zero
        /// The pulls that have failed since the last success, and why the last did.
        var failures = 0
        var reason = ""
    }

    private var entries: [Entry] = []
    private var pulling: VolumeImage?

    package init() {}

    /// When to call `next` again.
    package var due: Instant { pulling == nil ? entries.map(\.due).min() ?? .never : .never }

    /// Adds the images whose pull has failed twice in a row to the machine's reports.
    package func addingFailures(to reports: VolumeTaskReports?) -> VolumeTaskReports? {
        let missing = entries.filter { $0.failures > 1 }.map {
            VolumeImage(unit: $0.image.unit, image: $0.image.image, failure: $0.reason)
        }
        return missing.isEmpty
            ? reports : VolumeTaskReports(reports: reports?.reports ?? [], missingImages: missing)
    }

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
    package mutating func finished(failure: String?, at now: Instant) {
        for index in entries.indices where entries[index].image == pulling {
            entries[index].due = now + (failure == nil ? Limits.imageCheck : Limits.imageRetry)
            entries[index].failures = failure == nil ? 0 : entries[index].failures + 1
            entries[index].reason = String((failure ?? "").prefix(Limits.reason))
        }
        pulling = nil
    }
}
