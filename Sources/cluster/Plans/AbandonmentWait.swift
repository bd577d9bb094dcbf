internal import Base
package import ClusterModel
internal import Placement
internal import Records
internal import UnitFiles
package import Volumes
internal import Wire

/// Follows the units that have given up their data, until each has another machine or can get none.
package struct AbandonmentWait {
    /// The services among them that should run.
    package let units: [String]
    private let lost: [VolumeRecord]
    /// The scheduler's verdicts from before the change, which say nothing about it.
    private let oldVerdicts: [String: Verdict]

    package init(_ change: Abandonment, before view: ClusterView) {
        let wanted = Set(view.units)
        var specs = SpecCache(view)
        units = change.units.filter { unit in
            guard wanted.contains(unit), let stored = specs[unit] else { return false }
            return stored.desired.target == .launched && !stored.spec.isJob && !view.hasEnded(unit)
        }
        lost = change.lost
        oldVerdicts = view.verdicts
    }

    /// The online machine that has the unit, other than the one with the lost data.
    package func machine(of unit: String, in view: ClusterView) -> String? {
        view.currentLocations(unit).map(\.machine).first { machine in
            guard let id = view.machines[machine]?.id else { return false }
            return !lost.contains { $0.machine == machine && $0.machineID == id }
        }
    }

    package func isOver(in view: ClusterView) -> Bool {
        units.allSatisfy { unit in
            guard machine(of: unit, in: view) == nil else { return true }
            guard let verdict = view.verdicts[unit], verdict != oldVerdicts[unit] else {
                return false
            }
            var rehearsal = Rehearsal(view.placement())
            return rehearsal.leavesPending(unit)
        }
    }
}
