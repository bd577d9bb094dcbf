internal import Base
package import ClusterModel
internal import Problems
internal import UnitFiles
package import Volumes
package import Wire

/// What an operator can ask for one volume, and why it is refused.
package struct VolumeRequest {
    package let group: VolumeGroup
    package let volume: VolumeName
    private let view: ClusterView

    /// `name` may have a namespace. `machine` chooses among the copies of a template's instances.
    package init(_ name: String, namespace: String?, machine: String?, in view: ClusterView)
        throws(RequestError)
    {
        let address = VolumeAddress(name, namespace: namespace)
        let isNamed = { (record: VolumeRecord) in
            record.namespace == address.namespace && [address.name, name].contains(record.name)
        }
        let named = view.volumeGroups.filter { $0.records.contains(where: isNamed) }
        guard !named.isEmpty else {
            let known = view.volumeGroups.flatMap(\.records).first {
                $0.name.hasSuffix(address.name)
            }
            let hint = known?.volume.map {
                "; did you mean '\($0.fullName(in: known!.namespace))'?"
            }
            throw .failed(
                "no unit has a volume '\(name)'" + (hint ?? ". Try 'martlet volume list'"))
        }
        let chosen = named.filter { machine ?? $0.machine == $0.machine }
        guard chosen.count == 1 else {
            let machines = named.map { "'\($0.machine)'" }.joined(separator: ", ")
            throw .failed("'\(name)' is in use on \(machines). Choose one of them with --machine")
        }
        guard let volume = chosen[0].data.volumes.first(where: { $0.name == address.name }) else {
            throw .failed("'\(name)' stands for data outside any volume, which cannot be copied")
        }
        (group, self.volume, self.view) = (chosen[0], volume, view)
    }

    package init(_ group: VolumeGroup, _ volume: VolumeName? = nil, in view: ClusterView) {
        (self.group, self.volume, self.view) = (group, volume ?? group.data.volumes[0], view)
    }

    package var isOnline: Bool { group.isOnline(view.machines) }

    /// The named volume alone, with all units that may write to it.
    package var single: VolumeSet {
        VolumeSet(namespace: group.data.namespace, volumes: [volume], units: group.data.units)
    }

    /// The move, promotion or restore that has not ended.
    package var open: VolumeOperation? {
        view.volumeTransfers.operations(on: group.data).last { !$0.isOver && $0.kind != .replicate }
    }

    /// What an operator must know before the units start elsewhere.
    package var fencingWarning: String? {
        guard view.machines[group.machine] == nil,
            let unit = view.runningUnits(of: group).first(where: {
                group.specs[$0]?.isExclusive == false
            })
        else { return nil }
        return
            "warning: if '\(group.machine)' is only cut off, '\(unit)' keeps running there until it "
            + "reaches the store again, because it has no Exclusive=yes"
    }

    /// One for each unit that the operation takes away from a writable path of its machine.
    package func hostPathWarnings(for operation: VolumeOperation) -> [String] {
        guard operation.target != operation.source else { return [] }
        var specs = SpecCache(view)
        return operation.contents.units.compactMap {
            specs.warning(aboutMoving: $0, from: operation.source)
        }.map { "warning: \($0)" }
    }

    /// An online machine that has some copy, which may be newer than any backup.
    package var machineWithCopy: String? {
        VolumeList(view.volumes ?? [], machines: view.machines, transfers: view.volumeTransfers)
            .copies.first { copy in
                guard copy.volume == volume.volume, copy.isOnline else { return false }
                guard let kept = copy.kept else { return copy.units.isEmpty }
                return kept.role != .diverged && kept.contents.isRelated(to: group.data)
                    && view.machines.has(kept.machine, id: kept.machineID)
            }?.machine
    }

    package var isReadyForBackup: Bool {
        isOnline && open == nil && group.exists(view.machines)
            && group.copyObstacle(view.machines) == nil
    }

    /// Whether an operation may have stopped the units, or renamed the volumes, since this view.
    package func isOvertaken(in later: ClusterView) -> Bool {
        later.volumeTransfers.operations(on: group.data).contains(where: \.holdsUnits)
            || !group.records.allSatisfy { old in
                (later.volumes ?? []).contains {
                    !$0.abandoned && $0.copy == old.copy && $0.key == old.key
                }
            }
    }

    /// The instances of a template each have their own data under one name.
    package func canUseBackup(of data: VolumeSet) -> Bool {
        let isOfSibling =
            !data.isRelated(to: single)
            && data.units.compactMap(\.templateName).contains(
                where: group.data.units.compactMap(\.templateName).contains)
        return data.namespace == group.data.namespace && data.volumes.contains(volume)
            && !isOfSibling
    }

    private func refusal(_ verb: String, _ reason: String) -> RequestError {
        .failed("cannot \(verb) '\(single.name)': \(reason)")
    }

    private func checkIdle(_ verb: String) throws(RequestError) {
        guard let open, open.phase != .starting, isOnline || !open.awaitsSource else { return }
        throw refusal(
            verb,
            "another operation is \(open.activity). Wait for it, or run 'martlet volume cancel \(single.name)'"
        )
    }

    package func checkOnline(_ verb: String) throws(RequestError) {
        guard isOnline else {
            let state = view.machines[group.machine] == nil ? "is offline" : "was installed again"
            throw refusal(
                verb,
                "its machine '\(group.machine)' \(state). If it is lost, see 'martlet volume promote' and 'restore'"
            )
        }
        guard view.machines[group.machine]?.copiesVolumes == true else {
            throw refusal(
                verb, "'\(group.machine)' runs an earlier release, or its scheduler has --user")
        }
    }

    /// Nil if the volume is there already. A move that is under way is returned as it is.
    package func move(to target: String) throws(RequestError) -> VolumeOperation? {
        if let open, open.kind == .move, open.target == target, !open.cancel { return open }
        try checkIdle("move")
        try checkOnline("move")
        guard target != group.machine else {
            guard let fault = view.fault(of: group, UnitConditions(view)) else { return nil }
            throw .failed("'\(single.name)' is on '\(target)' already, but \(fault)")
        }
        if let obstacle = VolumeTargets(view).obstacle(to: group, on: target) {
            throw refusal("move", obstacle)
        }
        return VolumeOperation(.move, of: group, to: target, in: view)
    }

    /// Without `machine` it is the standby copy, and only after the loss of the current one. With it,
    /// a copy that was set aside there comes first.
    package func promote(from machine: String?) throws(RequestError) -> (
        VolumeOperation, VolumeCopy
    ) {
        try checkIdle("promote")
        let there = view.volumeTransfers.copies(of: single).filter { $0.machine == machine }
        let found =
            machine == nil
            ? view.volumeTransfers.standby(of: single)
            : view.volumeTransfers.copiesBeforeFreshStarts(of: single).first(where: there.contains)
                ?? there.first { $0.role != .standby } ?? there.first
        guard let copy = found else {
            throw refusal(
                "promote",
                machine.map { "'\($0)' keeps no copy aside. Try 'martlet volume list'" }
                    ?? "it has no standby copy. Try 'martlet volume restore \(single.name)'")
        }
        if let machine, copy.role == .standby, copy.place == .aside,
            view.machines[machine]?.hasInPlace(volume.volume) == true
        {
            throw refusal(
                "promote",
                "'\(machine)' has a standby copy, and another in the volume's place. For the latter, run "
                    + "'martlet volume abandon \(single.name) --use \(machine)'; for the standby copy, export and remove the other first"
            )
        }
        let isIntact = group.exists(view.machines) && group.vanished(view.machines).isEmpty
        guard machine != nil || !isOnline || !isIntact else {
            throw refusal(
                "promote",
                "'\(group.machine)' is online with newer data. 'martlet volume move \(single.name) "
                    + "\(copy.machine)' loses nothing; to go back to the older copy, add --from \(copy.machine)"
            )
        }
        guard view.machines.has(copy.machine, id: copy.machineID) else {
            throw refusal("promote", "the copy is on '\(copy.machine)', which is offline")
        }
        var operation = VolumeOperation(.promote, of: group, to: copy.machine, in: view)
        operation.data?.volumes.removeAll { !copy.contents.volumes.contains($0) }
        guard copy.machine == group.machine || !isOnline || operation.data == group.data else {
            throw refusal(
                "promote",
                "the copy on '\(copy.machine)' is of \(copy.contents.names) alone, and the units have other volumes. Move them to '\(copy.machine)' first"
            )
        }
        operation.copy = copy.id
        return (operation, copy)
    }

    /// Data is restored where it is. If that machine is lost, it joins the units' other volumes.
    package func restore(_ volumes: [VolumeName], verb: String = "restore") throws(RequestError)
        -> VolumeOperation
    {
        try checkIdle(verb)
        var target = group.machine
        if isOnline {
            try checkOnline(verb)
        } else if let anchor = group.anchor {
            throw refusal(
                verb,
                "\(anchor). Give that up with 'martlet volume abandon \(single.name)', and then restore the volume"
            )
        } else {
            let sibling = view.volumes?.first {
                !$0.abandoned && group.data.units.contains($0.unit)
                    && view.machines.has($0.machine, id: $0.machineID)
            }
            switch sibling.map({ .machine($0.machine) })
                ?? VolumeTargets(view).choose(for: group, near: group.machine)
            {
            case .machine(let name): target = name
            case .refused(let reason): throw refusal(verb, reason)
            }
        }
        var operation = VolumeOperation(.restore, of: group, to: target, in: view)
        operation.data?.volumes.removeAll { !volumes.contains($0) }
        return operation
    }

    package func cancel() throws(RequestError) -> VolumeOperation {
        guard var open else { throw refusal("cancel the operation on", "none is under way") }
        guard open.phase != .starting, !open.isIrreversible else {
            throw refusal("cancel the operation on", "it is already \(open.activity)")
        }
        open.cancel = true
        return open
    }
}

extension VolumeOperation {
    /// Whoever stores it adds its ID and the cluster's.
    init(
        _ kind: VolumeOperationKind, of group: VolumeGroup, to target: String, in view: ClusterView
    ) {
        self.init(
            kind: kind, data: group.data, source: group.machine, target: target,
            needsLostSource: !group.isOnline(view.machines), sourceID: group.machineID,
            targetID: view.machines[target]?.id ?? "")
    }
}
