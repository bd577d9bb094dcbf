internal import Base
package import Wire

/// A volume that no unit has had yet is recorded under the name of a unit that does not exist.
/// Records outlive their units, so all operations, and earlier releases, treat it as any other.
extension VolumeRecord {
    private static let placeholderPrefix = "martlet-volume."

    /// Volumes that are made together share one, and so stay together.
    package static func placeholder(for names: [String], in namespace: String) -> String {
        let hash = Hex.id(Hash64.of(Array(names.joined(separator: "/").utf8)))
        return (namespace.isEmpty ? "" : namespace + ":") + "\(placeholderPrefix)\(hash).service"
    }

    package static func isPlaceholder(_ unit: String) -> Bool {
        unit.utf8.split(separator: UInt8(ascii: ":")).last?.starts(with: placeholderPrefix.utf8)
            ?? false
    }

    package var isPlaceholder: Bool { VolumeRecord.isPlaceholder(unit) }

    /// The volume was made without a namespace, and belongs to the first that uses it.
    package var isUnclaimed: Bool { namespace.isEmpty && isPlaceholder }
}

extension VolumeList.Copy {
    /// The units to show.
    package var users: [String] { units.filter { !VolumeRecord.isPlaceholder($0) } }
}
