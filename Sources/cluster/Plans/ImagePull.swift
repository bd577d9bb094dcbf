internal import ClusterModel
internal import UnitFiles
internal import Wire

/// A download that a unit's start waits for. Its machine reports it only while it advances.
package struct ImagePull: Equatable {
    package let unit: String
    package let image: String

    /// The first one among a unit's locations, or a template's instances.
    init?(of name: UnitName, _ view: ClusterView) {
        for unit in view.placedUnits(of: name) {
            let images = (view.locations[unit] ?? []).compactMap { $0.report?.pulling }
            guard let image = images.first(where: { !$0.isEmpty }) else { continue }
            self.unit = unit
            self.image = image
            return
        }
        return nil
    }

    var summary: String { "'\(unit)' is pulling \(image)" }
}
