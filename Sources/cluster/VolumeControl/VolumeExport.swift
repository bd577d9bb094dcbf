package import Base
package import ClusterModel
internal import UnitFiles
internal import Volumes
package import Wire

/// The copy of a volume that `martlet volume export` reads.
package struct VolumeExport: Equatable {
    package let data: VolumeSet
    package let machine: String
    /// Nil for what is in the volume's place, where units may write to it.
    package private(set) var aside: VolumeCopy?
    /// How long those units may be frozen.
    package private(set) var pause: Instant.Span = BackupPolicy().pause
}

extension VolumeExport {
    /// `copy` is a state, such as "standby", or a copy's ID. Without one it is the current copy, unless
    /// `machine` has only another.
    package init(_ address: VolumeAddress, machine: String?, copy: String?, in view: ClusterView)
        throws(RequestError)
    {
        let all = VolumeList(
            view.volumes ?? [], machines: view.machines, transfers: view.volumeTransfers
        ).copies.filter { $0.namespace == address.namespace && $0.volume.name == address.name }
        let there = all.filter { machine ?? $0.machine == $0.machine }
        let isCurrent = [nil, "current"].contains(copy) && there.contains(where: \.isInUse)
        if all.isEmpty, copy == nil, let machine, view.machines[machine]?.has(address) == true {
            let volumes = [VolumeName(name: address.name)]
            self.init(data: .init(namespace: address.namespace, volumes: volumes), machine: machine)
        } else if all.isEmpty || isCurrent {
            let request = try VolumeRequest(
                "\(address)", namespace: nil, machine: machine, in: view)
            try request.checkOnline("export")
            let group = request.group
            self.init(data: request.single, machine: group.machine, pause: group.exportPause)
        } else {
            let chosen = there.filter { copy.map($0.selectors.contains) ?? true }
            guard chosen.count == 1 else {
                let choices = (chosen.isEmpty ? all : chosen).map(\.choice).joined(separator: "; ")
                throw .failed(
                    "'\(address)' has \(chosen.isEmpty ? "no such copy" : "several such copies"). "
                        + "Choose one of these: \(choices)")
            }
            let found = chosen[0]
            if let reason = found.obstacle(view.machines) {
                throw .failed(
                    "cannot export the \(found.state.rawValue) copy of '\(address)': \(reason)")
            }
            let aside = found.kept?.place == .aside ? found.kept : nil
            self.init(data: found.data, machine: found.machine, aside: aside)
        }
    }
}

extension VolumeList.Copy {
    fileprivate var isInUse: Bool { state != .abandoned && !units.isEmpty }

    fileprivate var selectors: [String] { [state.rawValue] + (kept.map { [Hex.id($0.id)] } ?? []) }

    /// One that its machine has failed to set aside is read where it is.
    fileprivate func obstacle(_ machines: [String: MachineRecord]) -> String? {
        guard let name = VolumeName(volume) else { return "it has no directory" }
        guard isOnline, machines.has(machine, id: kept?.machineID ?? "") else {
            return "its machine '\(machine)' is offline"
        }
        guard let kept else { return nil }
        let outer = kept.contents.outermostVolumes.first { $0.volume.overlaps(volume) } ?? name
        guard outer == name else {
            return "it is part of '\(outer.volume.fullName(in: namespace))'. Export that"
        }
        return kept.place == .aside || kept.place == .inPlace && !kept.failure.isEmpty
            ? nil : "'\(machine)' is setting it aside. Try again in a moment"
    }

    /// The options that name it, and what it is.
    fileprivate var choice: String {
        guard let kept else { return "--machine \(machine) --copy \(state.rawValue)" }
        let time = UTC.text(seconds: kept.time / 1_000_000_000)
        return "--copy \(Hex.id(kept.id)) (\(state.rawValue), on '\(machine)', from \(time))"
    }
}

extension MachineRecord {
    /// Whether it has a podman volume of this name that needs no record to be the namespace's.
    fileprivate func has(_ address: VolumeAddress) -> Bool {
        (inventory?.volumes ?? []).contains {
            $0.volume == UnitVolume(.podman, address.name)
                && (address.namespace.isEmpty || UnmergedFiles($0) != nil)
        }
    }
}
