package import ClusterModel
package import Placement
internal import Problems
internal import Records
internal import UnitFiles
package import Volumes
package import Wire

/// The data that a machine has to give up before it leaves the cluster.
package struct MachineVolumes {
    package let groups: [VolumeGroup]
    private let machine: String
    private let view: ClusterView

    package init(on machine: String, _ view: ClusterView) {
        (self.machine, self.view) = (machine, view)
        groups = view.volumeGroups.filter { $0.machine == machine }
    }

    private var standbys: [VolumeCopy] {
        view.volumeTransfers.copies.filter { $0.machine == machine && $0.role == .standby }
    }

    /// Why the machine must not be removed or reset, and what to do first.
    package var refusal: String? {
        for group in groups {
            guard let binding = VolumeBinding(group.records[0]) else { continue }
            let name = binding.volume.fullName(in: group.data.namespace)
            if group.isOnline(view.machines) {
                return
                    "it has the only current copy of '\(name)'. Run 'martlet machine drain \(machine) --move-volumes' first"
            }
            guard view.machines[machine] == nil, view.volumeTransfers.standby(of: group.data) == nil
            else { continue }
            return
                "it has the only copy of '\(name)'. Run 'martlet volume restore \(name)' or '\(binding.abandonCommand)' first"
        }
        let lost = view.volumeGroups.first {
            !$0.isOnline(view.machines)
                && view.volumeTransfers.standby(of: $0.data)?.machine == machine
        }
        return lost.map {
            "it has the only copy of '\($0.data.name)' besides that on '\($0.machine)', which is lost or offline. Promote it first"
        } ?? divergedRefusal
    }

    private var divergedRefusal: String? {
        let copy = view.volumeTransfers.copies.first {
            $0.machine == machine && $0.role == .diverged
                && view.machines.has(machine, id: $0.machineID)
        }
        return copy.map {
            "it keeps a diverged copy of '\($0.contents.name)', which may have writes that no other has. "
                + "Save it with '\($0.exportCommand(for: $0.contents))', and then prune it"
        }
    }

    /// The failed attempts to take the machine's data elsewhere. A new drain deletes them.
    package var failures: [VolumeOperation] {
        view.volumeTransfers.operations.filter { operation in
            operation.automatic && operation.phase == .failed
                && (operation.kind == .move
                    ? operation.source == machine
                    : operation.kind == .replicate
                        && standbys.contains { $0.contents.isRelated(to: operation.contents) })
        }
    }

    /// What a drain with `--move-volumes` still waits for, a line for each group of volumes.
    package var pending: [String] {
        let moving = view.volumeTransfers.operations.filter {
            $0.kind == .move && $0.source == machine && $0.phase == .starting
        }
        let wanted = view.volumeGroups.filter { $0.standby != nil }
        let followed = standbys.map(\.contents).filter { data in
            wanted.contains { $0.data.isRelated(to: data) }
        }
        let failures = failures
        return (groups.map(\.data) + moving.map(\.contents) + followed).compactMap { data in
            guard !data.volumes.isEmpty,
                !failures.contains(where: { $0.contents.isRelated(to: data) })
            else { return nil }
            let operation = view.volumeTransfers.operations(on: data).last { !$0.isOver }
            let subject = operation?.kind == .replicate ? "the standby copy of " : ""
            return "\(subject)\(data.names): \(operation?.activity ?? "waiting for its turn")"
        }
    }

    /// Why such a drain has ended without success.
    package var drainFailure: String? {
        guard pending.isEmpty else {
            if view.machines[machine] == nil, !groups.isEmpty {
                return "'\(machine)' is offline. The drain continues when it returns"
            }
            return view.isEmptying(machine) ? nil : "the drain of '\(machine)' was called off"
        }
        let lines = failures.map {
            "cannot move \($0.kind == .move ? "" : "the standby copy of ")\($0.contents.names): \($0.reason)"
        }
        return lines.isEmpty ? nil : lines.joined(separator: "; ") + ". The drain keeps trying"
    }

    /// The moves of a drain, if the units follow their volumes.
    package func following(_ moves: [Placement.Move]) -> [Placement.Move] {
        let targets = VolumeTargets(view)
        return moves.map { move in
            guard case .staysWithData(let unit, let volume) = move,
                let group = groups.first(where: { $0.data.volumes.contains { $0.volume == volume } }
                )
            else { return move }
            switch targets.choose(
                for: group, near: view.volumeTransfers.standby(of: group.data)?.machine)
            {
            case .machine(let name): return .moves(unit, to: name)
            case .refused(let reason): return .stays(unit, because: reason)
            }
        }
    }
}
