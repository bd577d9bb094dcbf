package import ClusterModel
package import Plans
package import Records
package import UnitFiles
internal import VolumeControl
internal import Volumes
internal import Wire

/// The volumes of a project, which `martlet compose down --volumes` deletes.
package struct ProjectVolumes {
    /// What to run on each online machine. A machine reports a new volume late, and a cache has no
    /// record, so every machine is asked.
    package private(set) var deletions: [(machine: String, command: [String])] = []
    /// The machines that have a copy and are offline.
    package private(set) var offline: [String] = []

    private let keys: ProjectKeys
    private let view: ClusterView
    private let records: [VolumeRecord]

    /// podman exits with 1 for a volume that it has no record of, such as a written relative mount. It
    /// refuses to remove one that is in use, also by the container of a unit that has ended. Those stay
    /// behind when their project's limits keep podman from running. It only notices the end of a killed
    /// container when it first fails to remove it. The script prints what it has put into the trash.
    private static let script = """
        \(VolumeTrash.function) volumes=/var/lib/containers/storage/volumes; \
        release() { podman ps --all --filter "volume=$1" \
        --format '{{.ID}} {{index .Labels "PODMAN_SYSTEMD_UNIT"}}' | while read -r id unit; do \
        case $unit in *:*) case $(systemctl is-active "$unit") in inactive | failed) \
        { podman rm -f -t 0 "$id" 2>&1 || podman rm -f -t 0 "$id"; } >/dev/null ;; \
        esac ;; esac; done; }; \
        unused() { users=$(podman ps --all --quiet --filter "volume=$1") || return; \
        [ -z "$users" ] || { echo "the volume '$1' is being used by the container" $users >&2; false; }; }; \
        for name; do case $name in /*) trash "$name" ;; \
        *) podman volume exists "$name"; case $? in 0) release "$name"; unused "$name" && \
        trash "$volumes/${name:?}" && podman volume rm "$name" >/dev/null ;; \
        127) ;; \
        1) trash "$volumes/${name:?}" ;; \
        *) false ;; esac ;; esac || exit; \
        rm -rf "/var/lib/.martlet-copies/${name##*/}/.census" \
        "$volumes/.martlet-copies/$name/.census"; done
        """

    /// What to run on each machine whose deletion has printed something, once the records are gone.
    /// It frees the space, which may take long.
    package static let cleanUp = ["/bin/sh", "-c", VolumeTrash.emptying]

    /// Throws if a unit outside the project names one of them. The deployer writes the list, so
    /// `isForDeployer` leaves out those that are not named after the project.
    package init(of project: String, _ view: ClusterView, isForDeployer: Bool = false)
        throws(PlanRefusal)
    {
        let record = view.projects[project] ?? ProjectRecord()
        let volumes = view.volumeEntries(ofProject: project).compactMap {
            UnitVolume(entry: $0, inProject: project)
        }.filter { !isForDeployer || ProjectShare(project).isNamedAfterProject($0) }
        let all = (view.volumes ?? []).filter { $0.volume.map(volumes.contains) == true }
        (keys, self.view) = (ProjectKeys(project: project), view)
        records = all.filter { $0.namespace == project }
        try check(volumes, besides: Set(record.services.map(\.unit)))
        for machine in view.machines.keys.sorted() {
            let foreign = all.filter { $0.namespace != project && $0.machine == machine }.map(
                \.volume)
            let entries = volumes.filter { !foreign.contains($0) }.compactMap {
                $0.entry(inProject: project)
            }
            for start in stride(from: 0, to: entries.count, by: Limits.deletedVolumes) {
                let some = entries[start...].prefix(Limits.deletedVolumes)
                deletions.append((machine, ["/bin/sh", "-c", ProjectVolumes.script, "sh"] + some))
            }
        }
        offline = Set(records.filter { !$0.abandoned }.map(\.machine))
            .filter { view.machines[$0] == nil }.sorted()
    }

    private func check(_ volumes: [UnitVolume], besides own: Set<String>) throws(PlanRefusal) {
        for (unit, spec) in view.desiredStates.sorted(by: { $0.key < $1.key })
        where !own.contains(unit) {
            guard let name = UnitName(exactly: unit),
                let shared = UnitSpec(spec.text, of: name).volumes.first(where: volumes.contains)
            else { continue }
            throw .failed("cannot delete the \(shared): the unit '\(unit)' names it too")
        }
    }

    /// Deletes the records of the copies that are gone now, and then that of the project.
    package func writes(afterDeletingOn machines: Set<String>) -> [GuardedWrite] {
        let left = Set(offline + deletions.map(\.machine)).subtracting(machines)
        var own = view.write(nil, keys)
        if !left.isEmpty { own.operation = nil }
        let copies = view.volumeTransfers.copies.filter { copy in
            copy.contents.namespace == keys.project
                && records.contains { machines.contains($0.machine) && copy.contents.contains($0) }
        }.map { copy in
            var discarded = copy
            discarded.role = .discarded
            return GuardedWrite(key: copy.key, operation: .put(copy.key, discarded.encoded))
        }
        let losses = view.volumeTransfers.losses.filter { loss in
            loss.contents.namespace == keys.project
                && records.contains { machines.contains($0.machine) && loss.contents.contains($0) }
        }
        own.interimValue = view.projects[keys.project]?.encoded
        return [own] + copies + view.accepting(losses)
            + records.filter { machines.contains($0.machine) }.map {
                GuardedWrite(key: $0.key, operation: .delete($0.key))
            }
    }
}

extension UnitVolume {
    private static let stateDirectories = "/var/lib/"

    /// Its form in `ProjectRecord.volumes`: a podman volume's name, or a state directory's path. Nil
    /// for a state directory that is not named after the project, which may be anybody's.
    func entry(inProject project: String) -> String? {
        guard name.first?.isLetter == true || name.first?.isNumber == true,
            !name.contains(where: "/%".contains)
        else { return nil }
        switch kind {
        case .podman: return name
        case .stateDirectory:
            return name.hasPrefix(project + ".") ? UnitVolume.stateDirectories + name : nil
        case .sticky: return nil
        }
    }

    init?(entry: String, inProject project: String) {
        let name = entry.trimmingPrefix(UnitVolume.stateDirectories)
        self.init(name.count == entry.count ? .podman : .stateDirectory, String(name))
        guard self.entry(inProject: project) == entry else { return nil }
    }
}

extension ClusterView {
    /// The volumes that the project has, or that its namespace has records of.
    package func volumes(ofProject project: String) -> Set<UnitVolume> {
        let own = volumeEntries(ofProject: project).compactMap {
            UnitVolume(entry: $0, inProject: project)
        }
        return Set(own + (volumes ?? []).filter { $0.namespace == project }.compactMap(\.volume))
    }

    /// `ProjectRecord.volumes`, and the relative mounts that have become volumes since it was written.
    package func volumeEntries(ofProject project: String) -> [String] {
        let written = latentVolumes(ofProject: project).filter {
            !machines(with: $0, ofProject: project).isEmpty
        }
        let entries = written.compactMap { $0.entry(inProject: project) }
        return Set((projects[project]?.volumes ?? []) + entries).sorted()
    }

    /// Those of `volumeEntries` that a service names or a machine has. The others were removed.
    package func existingVolumeEntries(ofProject project: String) -> [String] {
        let services = (projects[project]?.services ?? []).compactMap { service in
            UnitName(exactly: service.unit).map {
                DeploymentRequest.Service(
                    service.name, unit: $0, text: desiredStates[service.unit]?.text ?? "")
            }
        }
        let named = Set(DeploymentRequest(project, services).volumes(after: []))
        return volumeEntries(ofProject: project).filter { entry in
            guard !named.contains(entry), let volume = UnitVolume(entry: entry, inProject: project)
            else { return true }
            return !machines(with: volume, ofProject: project).isEmpty
        }
    }

    package func latentVolumes(ofProject project: String) -> [UnitVolume] {
        (projects[project]?.services ?? []).flatMap {
            RelativeMount.attached(in: UnitFile(desiredStates[$0.unit]?.text ?? "")).map(\.volume)
        }
    }

    /// False for a volume that an earlier release has deployed, or that no unit has.
    package func isRelativeMount(_ volume: UnitVolume, ofProject project: String) -> Bool {
        (projects[project]?.services ?? []).contains { service in
            RelativeMount.all(in: UnitFile(desiredStates[service.unit]?.text ?? ""))
                .contains { $0.volume == volume }
        }
    }

    /// Those with a current copy. A volume that is new, or of a global service, has no record.
    package func machines(with volume: UnitVolume, ofProject project: String) -> [String] {
        let records = (volumes ?? []).filter { $0.namespace == project && $0.volume == volume }
        guard records.isEmpty else {
            return Set(records.filter { !$0.abandoned }.map(\.machine)).sorted()
        }
        return machines.keys.sorted().filter { name in
            machines[name]?.inventory?.volumes.contains { $0.volume == volume } == true
        }
    }
}
