internal import ClusterModel
internal import Placement
internal import Records
internal import VolumeControl
internal import Volumes
internal import Wire

/// Follows the volumes with a standby copy through the waves of a rollout.
struct PlannedSwitches {
    private struct Pair {
        var bindings: [VolumeBinding]
        var units: [String]
        var machine: String
        var standby: String
    }

    private var pairs: [Pair] = []

    init() {}

    /// A cloud-config switches nothing.
    init(_ view: ClusterView, for kind: RolloutKind) {
        guard kind == .release, !view.volumeTransfers.copies.isEmpty else { return }
        pairs = view.volumeGroups.compactMap { group in
            guard
                let copy = view.volumeTransfers.copies(of: group.data).first(where: {
                    $0.role == .standby
                }),
                group.anchor == nil
            else { return nil }
            return Pair(
                bindings: group.records.compactMap(VolumeBinding.init),
                units: view.runningUnits(of: group),
                machine: group.machine, standby: copy.machine)
        }
    }

    /// Whether the machine has one copy of a volume, and one of the others has the second.
    func pairs(_ machine: String, with others: Set<String>) -> Bool {
        pairs.contains {
            $0.machine == machine && others.contains($0.standby)
                || $0.standby == machine && others.contains($0.machine)
        }
    }

    /// Those of the machines whose volumes would not switch to another of them, and then have to
    /// switch again. If each has such a volume, they are those of a circle that have the fewest.
    func unblocked(among machines: [String]) -> [String] {
        let all = Set(machines)
        let awaited = Dictionary(
            grouping: pairs.filter { !$0.units.isEmpty && all.contains($0.standby) }, by: \.machine)
        let free = machines.filter { awaited[$0] == nil }
        guard free.isEmpty, var next = machines.first else { return free }
        var path: [String] = []
        while !path.contains(next) {
            path.append(next)
            next = awaited[next]![0].standby
        }
        let circle = Set(path.drop { $0 != next })
        let fewest = circle.map { awaited[$0]!.count }.min()
        return machines.filter { circle.contains($0) && awaited[$0]!.count == fewest }
    }

    /// Returns the units that switch away from the machine, which then has their standby copy.
    mutating func leave(_ machine: String, in rehearsal: inout Rehearsal) -> [(
        unit: String, to: String
    )] {
        var switches: [(unit: String, to: String)] = []
        for (index, pair) in pairs.enumerated() where pair.machine == machine && !pair.units.isEmpty
        {
            var trial = rehearsal
            guard trial.move(pair.bindings, to: pair.standby) == nil else { continue }
            rehearsal = trial
            pairs[index].bindings = pair.bindings.map {
                VolumeBinding($0.unit, $0.volume, on: pair.standby)
            }
            (pairs[index].machine, pairs[index].standby) = (pair.standby, machine)
            switches += pair.units.map { ($0, pair.standby) }
        }
        return switches
    }
}

extension RolloutController {
    /// A switch of this wave that goes back has called a reboot off. The release is to blame if
    /// the units have failed on a machine that runs it.
    mutating func followSwitches() {
        for move in cluster.volumeTransfers.operations {
            guard let planned = move.plannedSwitch, planned.wave == rollout.waveID,
                let failure = move.switchFailure
            else { continue }
            if !rollout.rollingBack, !planned.unit.isEmpty, findings.changed.contains(move.source),
                !findings.updating.contains(planned.unit.application)
            {
                blame(RolloutSuspect(machine: move.source, unit: planned.unit), failure)
            } else if rollout.isChanging(move.target) {
                halt("the reboot of '\(move.target)' was called off: \(failure)")
            }
        }
    }
}
