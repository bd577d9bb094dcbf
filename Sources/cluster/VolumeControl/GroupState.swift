package import ClusterModel
internal import Problems
internal import Readiness
internal import UnitFiles
package import Volumes
internal import Wire

/// What the records say about the units and the machine of a group of volumes.
extension ClusterView {
    /// Whether `machine drain --move-volumes` is in force.
    package func isEmptying(_ machine: String) -> Bool {
        marks[machine].map { $0.draining && $0.movesVolumes } ?? false
    }

    /// The leader gives a reason only to the machine whose turn it is.
    func holdsRebootLock(_ machine: String) -> Bool {
        rebootLocks[machine].map { !$0.keepsUnits && ($0.granted != 0 || !$0.reason.isEmpty) }
            ?? false
    }

    /// Those of the group's units that should be running all the time.
    package func runningUnits(of group: VolumeGroup) -> [String] {
        group.data.units.filter { group.specs[$0]?.isJob == false && shouldRun($0) }
    }

    /// Nil if all of those are healthy. One that fails comes before one that is starting.
    func fault(of group: VolumeGroup, _ health: UnitConditions) -> GroupFault? {
        let faults = runningUnits(of: group).compactMap { fault(of: $0, on: group.machine, health) }
        return faults.first { $0.observation == .failing } ?? faults.first
    }

    private func fault(of unit: String, on machine: String, _ health: UnitConditions) -> GroupFault?
    {
        guard let location = locations[unit]?.first(where: { $0.machine == machine }) else {
            let reason = verdicts[unit].map { ": \($0.reason)" } ?? ""
            return GroupFault(unit: unit, observation: .starting, state: "pending" + reason)
        }
        let condition = health.condition(of: unit, location)
        guard condition != .healthy else { return nil }
        if condition == .exited, let report = location.report, health.expectsExit(of: unit, report)
        {
            return nil
        }
        let detail = health.detail(of: unit, location)
        return GroupFault(
            unit: unit,
            observation: [.crashLoop, .failed, .unhealthy, .exited].contains(condition)
                ? .failing : .starting,
            state: condition.rawValue + (detail.isEmpty ? "" : ": \(detail)"))
    }
}

/// A unit that keeps a group of volumes from being healthy.
struct GroupFault: CustomStringConvertible {
    let unit: String
    let observation: ReadinessTimer.Observation
    let state: String

    var description: String { "'\(unit)' is \(state)" }
}
