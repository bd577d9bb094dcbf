package import ClusterModel
package import Plans
package import Records
package import UnitFiles
internal import Wire

/// Moves the variables and files of a unit from `martlet run` into a secret.
package struct RunSecrets {
    package let text: String
    /// They come before the unit. They keep what its present file needs, for a revert.
    package let writes: [GuardedWrite]

    /// The keys of the unit's secrets begin with this.
    package static func prefix(of unit: UnitName) -> [UInt8] {
        SystemKeys.secrets + unit.runSecretPrefix.utf8
    }

    /// `stored` has the pairs under `prefix`. The view has the machines, and the unit.
    package init(
        _ text: String, of unit: UnitName, stored: [(key: [UInt8], value: [UInt8])],
        _ view: ClusterView
    ) throws(PlanRefusal) {
        let folder = SystemKeys.secrets + (unit.namespace.map { "\($0):" } ?? "").utf8
        let values = stored.reduce(into: [String: [UInt8]]()) {
            $0[String(decoding: $1.key.dropFirst(folder.count), as: UTF8.self)] = $1.value
        }
        let obstacles = Concealment.obstacles(for: [unit.description], in: view)
        let names = obstacles.variables == nil ? Set(PlainVariables(text).values.keys) : []

        var secrets = ProjectSecrets([], stored: values, owned: values.keys.sorted())
        let wanted = Concealment(outside: names, takesFiles: obstacles.files == nil)
        let next =
            try secrets.concealing(wanted, in: ServiceUnit(unit.runSecretOwner, unit, text: text))
            ?? text
        let earlier = [
            view.desiredStates[unit.description]?.text,
            view.rollingUpdates[unit.description]?.before,
        ]
        let used = ([next] + earlier.compactMap { $0 }).flatMap { UnitSpec($0, of: unit).secrets }
        self.text = next
        writes =
            secrets.added.map {
                GuardedWrite(
                    key: folder + $0.name.utf8, revision: 0,
                    operation: .put(folder + $0.name.utf8, $0.value))
            }
            + values.keys.sorted().filter { !used.contains($0) }.map {
                GuardedWrite(key: folder + $0.utf8, operation: .delete(folder + $0.utf8))
            }
    }
}
