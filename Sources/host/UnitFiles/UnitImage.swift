internal import Base

extension UnitSpec {
    /// The variable in which a unit with `Image=` gets the image to run.
    package static let imageVariable = "MARTLET_IMAGE"
}

/// The image of a unit with `Image=`.
package struct UnitImage: Equatable, Sendable {
    package let reference: String
    /// The system key that holds the digest for all instances of this version of the unit.
    package let pinKey: String

    package init?(_ spec: UnitSpec, text: String, of unit: UnitName) {
        guard let image = spec.image else { return nil }
        reference = image
        pinKey =
            UnitImage.pinPrefix(of: unit.template ?? unit)
            + Hex.id(Hash64.of(Array((text + image).utf8)))
    }

    package static func pinPrefix(of unit: UnitName) -> String { "images/\(unit)/" }
}
