package import Base
package import UnitFiles
package import Wire

/// Decides what a machine measures of its volumes, when, and whether the result is worth a write.
package struct VolumeSurvey: Equatable, Sendable {
    /// A volume that exists, and its directory.
    package struct Folder: Equatable, Sendable {
        package var volume: UnitVolume
        package var path: String

        package init(_ volume: UnitVolume, at path: String) {
            self.volume = volume
            self.path = path
        }
    }

    /// What was last published; nil before the first measurement.
    private var published: VolumeInventory?
    private var duration = Instant.Span(nanoseconds: 0)

    /// How far a published time of modification can be behind, with room for slow measurements.
    package static let lagSeconds = 2 * Limits.notableAge

    package init() {}

    /// Whether an entry of podman's folder of volumes is a named volume.
    package static func isNamedVolume(_ name: String) -> Bool {
        name != "backingFsBlockDev" && !(name.utf8.count == 64 && name.allSatisfy(\.isHexDigit))
    }

    /// The command that measures the folders; du(1).
    package static func command(for folders: [Folder]) -> [String] {
        [
            "du", "--summarize", "--block-size=1", "--time", "--time-style=+%s", "--null",
            "--dereference-args", "--one-file-system", "--count-links", "--",
        ] + folders.prefix(Limits.inventory).map(\.path)
    }

    /// The pause until the next measurement. Volumes with many files are measured less often.
    package func pause(afterChange: Bool) -> Instant.Span {
        max(
            afterChange ? Limits.afterChange : Limits.interval,
            Instant.Span(nanoseconds: duration.nanoseconds * (afterChange ? 1 : Limits.idleFactor)))
    }

    /// Takes the command's output, and returns the inventory if it is to be published. A folder that
    /// could not be measured keeps its last figures.
    package mutating func record(
        _ output: String, of folders: [Folder], took duration: Instant.Span,
        freshStart: (UnitVolume) -> VolumeFreshStart? = { _ in nil }
    ) -> VolumeInventory? {
        self.duration = duration
        let figures = VolumeSurvey.figures(in: output)
        let known = Dictionary((published?.volumes ?? []).map { ($0.volume, $0) }) { $1 }
        let volumes = folders.prefix(Limits.inventory).map { folder in
            let old = known[folder.volume]
            let (size, modified) = figures[folder.path] ?? (old?.size ?? 0, old?.modified ?? 0)
            let start = freshStart(folder.volume)
            return VolumeUsage(
                name: folder.volume.name, kind: VolumeKind(folder.volume.kind), size: size,
                modified: modified, beganAgain: start?.beganAgain ?? 0,
                lastIntact: start?.lastIntact ?? 0)
        }
        let inventory = VolumeInventory(volumes: volumes, truncated: folders.count > volumes.count)
        guard published.map({ inventory.differsNotably(from: $0) }) ?? true else { return nil }
        published = inventory
        return inventory
    }

    /// Lists a new volume ahead of its measurement, and returns the inventory if that has changed it.
    /// `time` counts from 1970.
    package mutating func add(_ volume: UnitVolume, at time: Instant) -> VolumeInventory? {
        guard let known = published, !known.truncated,
            !known.volumes.contains(where: { $0.volume == volume })
        else { return nil }
        published?.volumes.append(
            VolumeUsage(
                name: volume.name, kind: VolumeKind(volume.kind),
                modified: time.nanoseconds / 1_000_000_000))
        return published
    }

    /// Each line is "SIZE\tTIME\tPATH\0".
    private static func figures(in output: String) -> [String: (UInt64, UInt64)] {
        var figures: [String: (UInt64, UInt64)] = [:]
        for line in output.utf8.split(separator: 0) {
            let fields = line.split(separator: UInt8(ascii: "\t"), maxSplits: 2)
                .map { String(decoding: $0, as: UTF8.self) }
            guard fields.count == 3, let size = UInt64(fields[0]) else { continue }
            figures[fields[2]] = (size, UInt64(fields[1]) ?? 0)
        }
        return figures
    }
}

extension VolumeInventory {
    fileprivate func differsNotably(from old: VolumeInventory) -> Bool {
        let distance = { (first: UInt64, second: UInt64) in max(first, second) - min(first, second)
        }
        return truncated != old.truncated || volumes.map(\.volume) != old.volumes.map(\.volume)
            || zip(volumes, old.volumes).contains { new, old in
                distance(new.size, old.size) > old.size / Limits.notableSize
                    || distance(new.modified, old.modified) > Limits.notableAge
                    || new.beganAgain != old.beganAgain
            }
    }
}
