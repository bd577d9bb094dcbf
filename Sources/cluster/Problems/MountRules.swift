internal import Base
internal import ClusterModel
internal import UnitFiles
internal import Volumes
internal import Wire

/// The findings about relative mounts. They are warnings about volumes, so they hold up no rollout,
/// which may be their remedy.
extension ClusterView {
    var mountFindings: [Finding] {
        let unmerged = machines.keys.sorted().flatMap { machine in
            (machines[machine]?.inventory?.volumes ?? []).compactMap { conflict($0, on: machine) }
        }
        return (unmerged + ignoredMounts).map { Finding($0) }
    }

    private func conflict(_ usage: VolumeUsage, on machine: String) -> Problem? {
        guard let files = UnmergedFiles(usage) else { return nil }
        let namespace = volumes?.first { $0.name == files.volume }?.namespace ?? ""
        let missing =
            switch files.origin {
            case .writes: "the writes of a second container, which conflicted during an update"
            case .edits: "edits that came with its unit, because they conflict with its own files"
            }
        let path = "\(VolumeName(name: usage.name).home(below: "/var/lib"))/\(usage.name)/_data"
        let name = UnitVolume(.podman, usage.name).fullName(in: namespace)
        let place = "--machine \(machine.shellWord)"
        return Problem(
            "diverged/\(machine)/\(usage.name)", .volumeDiverged, .warning,
            .init(.volume, UnitVolume(.podman, files.volume).fullName(in: namespace)),
            "lacks \(missing); they are on '\(machine)' in \(path). Once you have what you need "
                + "of them, 'martlet volume remove \(usage.name.shellWord) \(place)' deletes them",
            run:
                "martlet volume export \(name.shellWord) \(place) --output \((usage.name + ".tar").shellWord)"
        )
    }

    /// The units that an earlier release has deployed have no latent volumes.
    private var ignoredMounts: [Problem] {
        guard machines.values.contains(where: { !$0.keepsMounts }) else { return [] }
        var (specs, problems) = (SpecCache(self), [Problem]())
        for unit in locations.keys.sorted() {
            for place in locations[unit] ?? [] where machines[place.machine]?.keepsMounts == false {
                for volume in specs[unit]?.spec.latentVolumes ?? []
                where shouldRun(unit) && isWritten(volume) {
                    problems.append(ignoring(volume, by: unit, on: place.machine))
                }
            }
        }
        return problems
    }

    /// A leader of an earlier release makes no record of it.
    private func isWritten(_ volume: UnitVolume) -> Bool {
        let records = (volumes ?? []).filter { $0.volume == volume }
        guard records.isEmpty else { return records.contains { !$0.abandoned } }
        return machines.values.contains { machine in
            (machine.inventory?.volumes ?? []).contains { $0.volume == volume }
        }
    }

    private func ignoring(_ volume: UnitVolume, by unit: String, on machine: String) -> Problem {
        let namespace = String((try? UnitName(unit))?.namespace ?? "")
        let stored = desiredStates[unit] == nil ? unit.templateName ?? unit : unit
        return Problem(
            "mount/\(machine)/\(unit)/\(volume.name)", .volumeNotMounted, .warning,
            .init(.volume, volume.fullName(in: namespace)),
            "is not mounted on '\(machine)', which runs an earlier release: each start of '\(unit)' "
                + "gets a fresh copy of the deployed files, and its writes are lost. Update that "
                + "machine, and stop the unit until then",
            run: "martlet unit stop \(stored.shellWord)")
    }
}
