package import ClusterModel
internal import Placement
internal import Records
internal import UnitFiles
package import Volumes
internal import Wire

/// Says which machines can take a group of volumes, and run its units.
package final class VolumeTargets {
    package enum Choice: Equatable {
        case machine(String)
        case refused(String)

        package var machine: String? { if case .machine(let name) = self { name } else { nil } }
    }

    private let view: ClusterView
    private lazy var rehearsal = Rehearsal(view.placement())
    private lazy var records = Dictionary(grouping: view.volumes ?? [], by: \.machine)
    private lazy var copies = Dictionary(grouping: view.volumeTransfers.copies, by: \.machine)

    package init(_ view: ClusterView) { self.view = view }

    /// Nil if the group can move there.
    package func obstacle(to group: VolumeGroup, on name: String) -> String? {
        if let obstacle = group.anchor ?? plainObstacle(to: group, on: name) { return obstacle }
        guard view.marks[name]?.cordoned != true else { return "'\(name)' is cordoned" }
        var trial = rehearsal
        return trial.move(group.records.compactMap(VolumeBinding.init), to: name)
    }

    /// What rules the machine out whatever else runs there.
    private func plainObstacle(to group: VolumeGroup, on name: String) -> String? {
        guard let machine = view.machines[name] else { return "'\(name)' is offline" }
        if let old = [name, group.machine].first(where: {
            view.machines[$0]?.copiesVolumes == false
        }) {
            return "'\(old)' runs an earlier release, or its scheduler has --user"
        }
        if group.specs.values.contains(where: { !$0.latentVolumes.isEmpty }),
            let old = [name, group.machine].first(where: { view.machines[$0]?.keepsMounts == false }
            )
        {
            return "'\(old)' runs an earlier release, which ignores the volume of a relative mount"
        }
        if view.holdsRebootLock(name)
            || view.rebootLocks[name]?.wave ?? 0 != 0 && view.rebootLocks[name]?.keepsUnits == false
        {
            return "'\(name)' is about to reboot"
        }
        guard !view.isEmptying(name) else { return "'\(name)' is being drained" }
        let isTaken =
            name != group.machine
            && records[name]?.contains { !$0.abandoned && group.data.overlaps($0) } == true
            || copies[name]?.contains {
                $0.role == .standby && $0.contents.overlaps(group.data)
                    && !$0.contents.isRelated(to: group.data)
            } == true
        guard !isTaken else { return "'\(name)' has another unit's volume of the same name" }
        if !machine.takesSecretVariables,
            group.specs.values.contains(where: { $0.environmentSecret != nil })
        {
            return "'\(name)' runs an earlier release, which has no SecretEnvironment="
        }
        if !machine.takesSecretFiles, group.specs.values.contains(where: \.hasSecretFiles) {
            return "'\(name)' runs an earlier release, which takes no files from a secret"
        }
        let labels = Machine(machine, view.marks[name], name: name)
        let unfit = group.data.units.first { unit in
            guard let spec = group.specs[unit] else { return false }
            return ![nil, name, machine.id, String(machine.id.prefix(8))].contains(spec.machine)
                || !spec.metadata.allSatisfy { $0.isMet(by: labels.values(of: $0.label)) }
        }
        return unfit.map { "MachineID= or MachineMetadata= of '\($0)' rules out '\(name)'" }
    }

    /// For a move. `near` is the first choice, and the machine of the last failure is the last.
    package func choose(for group: VolumeGroup, near: String? = nil, failed: String? = nil)
        -> Choice
    {
        first(for: group) { $0 == failed ? 2 : $0 == near ? 0 : 1 }
    }

    /// A standby copy stays where it is, unless it can get to another zone.
    func chooseStandby(for group: VolumeGroup, present: String?, failed: String?) -> Choice {
        let zone = view.zone(of: group.machine)
        let kept = present.flatMap { plainObstacle(to: group, on: $0) == nil ? $0 : nil }
        return first(for: group, accepting: kept) { name in
            name == failed && name != kept
                ? 4 : (view.zone(of: name) == zone ? 2 : 0) + (name == kept ? 0 : 1)
        }
    }

    private func first(for group: VolumeGroup, accepting kept: String? = nil, rank: (String) -> Int)
        -> Choice
    {
        let others = view.machines.keys.filter {
            $0 != group.machine || !group.isOnline(view.machines)
        }
        let ordered = others.map { name in
            (
                plainObstacle(to: group, on: name) == nil ? 0 : 1, rank(name),
                (records[name]?.count ?? 0) + (copies[name]?.count ?? 0), name
            )
        }.sorted { $0 < $1 }.map(\.3)
        var reason: String?
        for name in ordered.prefix(Limits.candidates) {
            guard name != kept, let obstacle = obstacle(to: group, on: name) else {
                return .machine(name)
            }
            reason = reason ?? obstacle
        }
        return kept.map { .machine($0) }
            ?? .refused(
                reason.map { "no other machine can take it: \($0)" } ?? "no other machine is online"
            )
    }
}
