package import ClusterModel
internal import Problems
internal import UnitFiles
package import Volumes
internal import Wire

/// What the records say about the units and the machine of a group of volumes.
extension ClusterView {
    /// Whether `machine drain --move-volumes` is in force.
    func isEmptying(_ machine: String) -> Bool {
        marks[machine].map { $0.draining && $0.movesVolumes } ?? false
    }

    /// The leader gives a reason only to the machine whose turn it is.
    func holdsRebootLock(_ machine: String) -> Bool {
        rebootLocks[machine].map { !$0.keepsUnits && ($0.granted != 0 || !$0.reason.isEmpty) }
            ?? false
    }

    /// Those of the group's units that should be running all the time.
    package func runningUnits(of group: VolumeGroup) -> [String] {
        group.data.units.filter { unit in
            guard group.specs[unit]?.isJob == false, let desired = desiredState(of: unit),
                desired.target == .launched, !hasEnded(unit), let name = UnitName(exactly: unit)
            else { return false }
            return desiredStates[unit] != nil || desired.covers(name)
        }
    }

    /// Nil if all of those are healthy.
    func fault(of group: VolumeGroup, _ health: UnitConditions) -> String? {
        for unit in runningUnits(of: group) {
            guard let location = locations[unit]?.first(where: { $0.machine == group.machine })
            else {
                return "'\(unit)' is pending" + (verdicts[unit].map { ": \($0.reason)" } ?? "")
            }
            let (condition, detail) = (
                health.condition(of: unit, location), health.detail(of: unit, location)
            )
            guard condition == .healthy || condition == .exited else {
                return "'\(unit)' is \(condition.rawValue)" + (detail.isEmpty ? "" : ": \(detail)")
            }
        }
        return nil
    }
}
