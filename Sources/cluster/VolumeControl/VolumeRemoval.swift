internal import Base
package import ClusterModel
package import Records
internal import UnitFiles
internal import Volumes
internal import Wire

/// What `martlet volume remove` deletes. The machines do that as they would for an old copy, so one
/// that is offline does it when it returns.
package struct VolumeRemoval {
    private let address: VolumeAddress
    private let volume: VolumeName
    private let view: ClusterView
    private let records: [VolumeRecord]
    /// The machines that have it where a unit would find it.
    private let homes: [String]
    private let copies: [VolumeCopy]
    private let isComplete: Bool

    /// With `machine`, only the copies there are deleted.
    package init(_ address: VolumeAddress, on machine: String?, in view: ClusterView)
        throws(RequestError)
    {
        if machine != nil { try address.checkCertain(in: view) }
        let isChosen = { (name: String) in machine ?? name == name }
        let named = (view.volumes ?? []).filter(address.matches)
        let kept = view.volumeTransfers.copies.filter {
            $0.role != .discarded && address.volume(in: $0.contents) != nil
        }
        let volume =
            named.first?.volume.flatMap { VolumeName($0) }
            ?? kept.first.flatMap { address.volume(in: $0.contents) }
            ?? VolumeName(name: address.name)
        let isForeign =
            named.isEmpty && (!address.namespace.isEmpty || address.twin(in: view) != nil)
        let found = isForeign ? [] : view.machines(withUnrecorded: volume.volume)
        (self.address, self.volume, self.view) = (address, volume, view)
        records = named.filter { $0.volume == volume.volume && isChosen($0.machine) }
        homes = Set(records.map(\.machine) + found.filter(isChosen)).sorted()
        copies = kept.filter { isChosen($0.machine) && !view.needs($0, without: volume) }
        isComplete = machine == nil
        guard !machines.isEmpty else {
            throw .failed(
                "there is no volume '\(address)'" + (machine.map { " on '\($0)'" } ?? "")
                    + (address.twin(in: view).map { "; did you mean '\($0)'?" }
                        ?? ". Try 'martlet volume list'"))
        }
        if let obstacle { throw .failed("cannot remove '\(address)': \(obstacle)") }
    }

    package var machines: [String] { Set(homes + copies.map(\.machine)).sorted() }

    private var data: VolumeSet {
        VolumeSet(
            namespace: address.namespace, volumes: [volume],
            units: Set(records.map(\.unit)).sorted())
    }

    private var obstacle: String? {
        if let user {
            return "the unit '\(user)' names it. First remove that with 'martlet unit remove', "
                + "or its project with 'martlet compose down'"
        }
        let data = data
        if let open = view.volumeTransfers.operations.first(where: {
            !$0.isOver && $0.contents.overlaps(data)
                && (machines.contains($0.target) || homes.contains($0.source))
        }) {
            return "an operation is \(open.activity). Try again after it"
        }
        if let other = view.volumes?.first(where: {
            homes.contains($0.machine) && !$0.abandoned && data.overlaps($0)
                && !records.contains($0)
        }) {
            return
                "'\(other.unit)' keeps '\(other.name)' in the same directory on '\(other.machine)'"
        }
        return machines.first { view.machines[$0]?.copiesVolumes == false }.map {
            "'\($0)' runs an earlier release, or its scheduler has --user"
        }
    }

    /// A unit that is bound to one of the copies, or is assigned to its machine.
    private var user: String? {
        let bound = records.filter { !$0.abandoned }.map(\.unit).filter {
            view.desiredStates[$0] != nil || view.locations[$0]?.isEmpty == false
                || view.verdicts[$0] != nil
        }
        let present = view.locations.keys.sorted().filter { unit in
            view.locations[unit]!.contains { homes.contains($0.machine) }
        }
        let stored = view.desiredStates.keys.sorted().filter {
            isComplete && (try? UnitName($0))?.namespace ?? "" == address.namespace
        }
        var specs = SpecCache(view)
        return (bound + present + stored).first { unit in
            guard let name = try? UnitName(unit), let spec = specs[unit]?.spec else { return false }
            return spec.volumes.contains { $0.resolved(for: name).overlaps(volume.volume) }
        }
    }

    /// `time` is in nanoseconds since 1970. No unit starts on a copy whose records are abandoned.
    package func writes(at time: UInt64, cluster: UInt64) -> [GuardedWrite] {
        let abandoned = records.map {
            var record = $0
            record.abandoned = true
            return view.writeVolumeKey(record.key, record.encoded)
        }
        let leaving = view.volumeTransfers.copies.filter {
            $0.place == .inPlace && $0.contents.volumes.contains(volume)
        }
        let retired = homes.filter { !leaving.map(\.machine).contains($0) }.map { machine in
            VolumeCopy(
                id: time, place: .inPlace, data: data, machine: machine,
                machineID: view.machines[machine]?.id
                    ?? records.first { $0.machine == machine }?.machineID ?? "",
                time: time, cluster: cluster)
        }
        let losses = view.openLosses(of: address, endingWith: copies, orAll: isComplete)
        return abandoned + view.discarding(copies + retired) + view.accepting(losses)
            + [.volumeRevision]
    }

    /// What the machines that are online have yet to do; nil for nothing.
    package func remainder(in view: ClusterView) -> (text: String, hasFailed: Bool)? {
        let left = view.volumeTransfers.copies.filter {
            $0.role == .discarded && machines.contains($0.machine)
                && view.machines[$0.machine] != nil && $0.contents.volumes.contains(volume)
        }
        if let failed = left.first(where: { !$0.failure.isEmpty }) {
            return ("'\(failed.machine)' cannot delete '\(address)': \(failed.failure)", true)
        }
        let machine = left.first?.machine ?? homes.first { view.reports(volume.volume, on: $0) }
        return machine.map { ("'\($0)' has not deleted '\(address)' yet", false) }
    }
}

extension ClusterView {
    /// Whether the copy also has another volume that still exists.
    fileprivate func needs(_ copy: VolumeCopy, without volume: VolumeName) -> Bool {
        (volumes ?? []).contains {
            !$0.abandoned && $0.namespace == copy.contents.namespace && copy.contents.contains($0)
                && $0.volume != volume.volume
        }
    }
}
