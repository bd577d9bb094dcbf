package import UnitFiles
internal import Wire

/// Units that run on a machine although the store has no assignment for them, as after a restore.
extension SchedulerState {
    /// The units that follow the desired state stored under `name`: the unit itself, or those
    /// instances of a template that have no desired state of their own. Only units that are
    /// assigned or reported are listed.
    package func placedUnits(of name: UnitName) -> [String] {
        guard name.isTemplate else {
            return locations[name.description] == nil ? [] : [name.description]
        }
        return locations.keys.filter {
            desiredStates[$0] == nil && (try? UnitName($0))?.template == name
        }.sorted()
    }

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
