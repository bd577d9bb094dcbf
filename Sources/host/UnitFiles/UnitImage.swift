internal import Base

extension UnitSpec {
    /// The variable in which a unit with `Image=` gets the image to run.
    package static let imageVariable = "MARTLET_IMAGE"
}

/// The image of a unit with `Image=`, or a `FileImage` that it mounts.
package struct UnitImage: Equatable, Sendable {
    package let reference: String
    /// The system key that holds the digest for all instances of this version of the unit.
    /// It is empty for a mounted image, whose digest is in the unit's file.
    package let pinKey: String

    package var isMounted: Bool { pinKey.isEmpty }

    private init(mounting reference: String) { (self.reference, pinKey) = (reference, "") }

    package init?(_ spec: UnitSpec, text: String, of unit: UnitName) {
        guard let image = spec.image else { return nil }
        reference = image
        pinKey =
            UnitImage.pinPrefix(of: unit.template ?? unit)
            + Hex.id(Hash64.of(Array((text + image).utf8)))
    }

    /// All that a start needs. The one that it runs comes last.
    package static func all(_ spec: UnitSpec, _ file: UnitFile, text: String, of unit: UnitName)
        -> [UnitImage]
    {
        let mounted = FileImage.all(in: file).map(\.reference).withoutRepeats.map {
            UnitImage(mounting: $0)
        }
        guard let own = UnitImage(spec, text: text, of: unit) else { return mounted }
        return mounted + [own]
    }

    package static func pinPrefix(of unit: UnitName) -> String { "images/\(unit)/" }
}
