internal import ClusterModel
package import UnitFiles
internal import Wire

/// Units that run on a machine although the store has no assignment for them, as after a restore.
extension ClusterView {
    /// The writes that make machines remove the unassigned copies of a unit or template.
    package func removals(ofUnassigned name: UnitName) -> [FleetPlan.Change] {
        placedUnits(of: name).flatMap { unit in
            (locations[unit] ?? []).filter { $0.assignment == nil }.map {
                FleetPlan.Change(
                    key: SystemKeys.assignments + Array("\($0.machine)/\(unit)".utf8),
                    value: Assignment(target: .gone).encoded)
            }
        }
    }
}
