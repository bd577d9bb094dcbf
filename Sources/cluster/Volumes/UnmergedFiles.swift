internal import Base
package import Wire

/// A version of a relative mount that conflicts with the mount's volume.
///
/// It is kept as a volume of its own, "VOLUME.ORIGIN.ID". So its machine reports it, and
/// `martlet volume remove` deletes it.
package struct UnmergedFiles: Equatable, Sendable {
    package enum Origin: String, Sendable {
        /// A second container has made its first write during an update.
        case writes = "unmerged-writes"
        /// A plain unit has brought edits of files that its container has changed.
        case edits = "unmerged-edits"
    }

    /// The name of the mount's volume.
    package let volume: String
    package let origin: Origin

    /// Nil for any other volume.
    package init?(_ usage: VolumeUsage) {
        let parts = usage.name.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count > 2, let origin = Origin(rawValue: String(parts[parts.count - 2])),
            UInt64(parts[parts.count - 1], radix: 16) != nil
        else { return nil }
        (volume, self.origin) = (parts.dropLast(2).joined(separator: "."), origin)
    }

    package static func name(for volume: VolumeName, _ origin: Origin, id: UInt64) -> VolumeName {
        VolumeName(name: "\(volume.name.prefix(200)).\(origin.rawValue).\(Hex.id(id))")
    }
}
