/// Data that a unit keeps on its machine under a name.
package struct UnitVolume: Hashable, Comparable, Sendable, CustomStringConvertible {
    package enum Kind: Int, Sendable {
        case podman
        /// A directory of `StateDirectory=`.
        case stateDirectory
        /// Whatever a unit with `Sticky=yes` keeps on its machine. It has the unit's name.
        case sticky
    }

    package var kind: Kind
    /// The name on the machine. It is the same for all namespaces.
    package var name: String

    package init(_ kind: Kind, _ name: String) {
        self.kind = kind
        self.name = name
    }

    /// With `%i` and its like replaced.
    package func resolved(for unit: UnitName) -> UnitVolume { UnitVolume(kind, unit.expand(name)) }

    /// The name by which users address it. That of a sticky unit has its namespace already.
    package func fullName(in namespace: String) -> String {
        namespace.isEmpty || kind == .sticky ? name : "\(namespace):\(name)"
    }

    package var description: String {
        switch kind {
        case .podman: "volume '\(name)'"
        case .stateDirectory: "state directory '\(name)'"
        case .sticky: "data of the sticky unit '\(name)'"
        }
    }

    package static func < (left: UnitVolume, right: UnitVolume) -> Bool {
        (left.name, left.kind.rawValue) < (right.name, right.kind.rawValue)
    }
}
