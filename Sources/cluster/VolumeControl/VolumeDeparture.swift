package import UnitFiles
internal import Volumes

/// A machine's note that a volume has left it. A store that is restored from an earlier backup assigns
/// the units there again, and they must not start empty. It does the work of a `VolumeStamp` for the
/// previous release, and for assignments without generations.
package struct VolumeDeparture: Equatable, Sendable {
    private let cluster: UInt64
    private let target: String

    package init(to target: String, cluster: UInt64) {
        (self.cluster, self.target) = (cluster, target)
    }

    package init?(text: String) {
        let words = text.split(separator: " ")
        guard words.count == 2 else { return nil }
        self.init(to: String(words[1]), cluster: UInt64(words[0]) ?? 0)
    }

    package var text: String { "\(cluster) \(target)" }

    /// Why the unit must not be installed; nil if the note is out of date. The store that has ordered
    /// the move knows what it assigns.
    package func obstacle(to unit: String, using volume: UnitVolume, exists: Bool, cluster: UInt64?)
        -> String?
    {
        guard cluster != self.cluster, !exists else { return nil }
        let name = volume.fullName(in: String((try? UnitName(unit))?.namespace ?? ""))
        return "the \(volume) has moved to '\(target)', and the store was restored since. Run "
            + "'martlet volume abandon \(name) --use \(target)'; to start empty, create the volume here"
    }
}
