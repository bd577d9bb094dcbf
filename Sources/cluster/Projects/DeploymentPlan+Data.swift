internal import Base
internal import ClusterModel
internal import Plans
internal import Records
package import UnitFiles
internal import Volumes
internal import Wire

/// What a deployment means for the services' data.
extension DeploymentPlan {
    /// The new services that keep nothing. Docker would keep their containers' files over a restart.
    package var addedWithoutVolumes: [String] {
        entries.filter { entry in
            guard entry.action == .add, let text = entry.wanted?.text else { return false }
            let spec = UnitSpec(text, of: entry.name)
            return spec.volumes.isEmpty && spec.latentVolumes.isEmpty && !spec.isJob
        }.map(\.service.name)
    }

    /// A phrase for each service that would start without a volume that it has, and that no other service
    /// goes on using. That takes the operator's confirmation.
    package var startsWithoutData: [String] {
        let kept = entries.flatMap { $0.volumes(in: $0.wanted, existing) }
        let staying = Set(entries.filter { $0.wanted != nil }.map(\.service.name))
        return entries.filter { staying.contains($0.service.name) }.flatMap { entry in
            entry.volumes(in: entry.stored, existing).filter { !kept.contains($0) }.map {
                "'\(entry.service.name)' without its \($0)"
            }
        }.withoutRepeats
    }

    /// A phrase for each service that gets a volume which no machine has.
    func startsEmpty(_ view: ClusterView, of project: String) -> [String] {
        let present = entries.flatMap { $0.volumes(in: $0.stored, existing) }
        return entries.filter { $0.action != nil }.flatMap { entry in
            entry.volumes(in: entry.wanted, existing).filter {
                !present.contains($0) && view.machines(with: $0, ofProject: project).isEmpty
            }.map { "'\(entry.service.name)' with an empty \($0)" }
        }.withoutRepeats
    }

    /// As in Docker, an external volume must exist. A machine that lists only some may have it.
    func refuseMissingVolumes(of request: DeploymentRequest, _ view: ClusterView)
        throws(PlanRefusal)
    {
        guard view.volumes != nil,
            !view.machines.values.contains(where: { $0.inventory?.truncated == true })
        else { return }
        for (service, entry) in zip(request.services, entries) where entry.action != nil {
            for name in service.externalVolumes
            where !view.hasVolume(UnitVolume(.podman, name), in: request.project) {
                let full = UnitVolume(.podman, name).fullName(in: request.project)
                throw .failed(
                    "the external volume '\(name)' of '\(service.name)' does not exist. Run "
                        + "'martlet volume create \(full)', or 'martlet volume import \(full) FILE'"
                )
            }
        }
    }

    /// Why what is written to a new relative mount may be lost. That takes the operator's confirmation.
    package var unkeptWrites: String? {
        guard let machine = forgetfulMachine else { return nil }
        for entry in entries {
            let old = ((try? FileMount.all(in: UnitFile(entry.stored?.text ?? ""))) ?? []).map(
                \.target)
            let new = RelativeMount.attached(in: UnitFile(entry.wanted?.text ?? ""))
            guard let mount = new.first(where: { $0.access != .reader && !old.contains($0.target) })
            else { continue }
            return "'\(machine)' runs an earlier release or a scheduler with --user, so what "
                + "'\(entry.service.name)' writes to '\(mount.target)' there is lost at each restart. "
                + "Add ':ro' if it only reads that"
        }
        return nil
    }

    /// The files of the units that have the volume, and of those that share any other with these.
    package func units(tiedTo volume: UnitVolume) -> [String: String] {
        let volumes = entries.map { $0.volumes(in: $0.wanted, existing) }
        var (units, open) = ([String: String](), [volume])
        while let next = open.popLast() {
            for (entry, own) in zip(entries, volumes)
            where own.contains(next) && units[entry.service.unit] == nil {
                units[entry.service.unit] = entry.wanted?.text
                open += own
            }
        }
        return units
    }

    /// Docker would give the service that volume. Here it would get an empty one on another machine.
    func refuseForeignVolumes(in project: String, _ records: [VolumeRecord]) throws(PlanRefusal) {
        for entry in entries where entry.action != nil {
            for volume in entry.volumes(in: entry.wanted, existing) {
                let owners = records.filter {
                    !$0.abandoned && !$0.isUnclaimed && $0.volume == volume
                }.map(
                    \.namespace)
                guard let owner = owners.first, !owners.contains(project) else { continue }
                throw .failed(
                    "the \(volume) of '\(entry.service.name)' belongs to "
                        + (owner.isEmpty ? "a unit without a namespace" : "the project '\(owner)'")
                        + ", and cannot be shared. Give it another name"
                        + (owner.isEmpty ? "" : ", or deploy with '-p \(owner)'"))
            }
        }
    }
}

extension DeploymentPlan.Entry {
    /// Those of its first instance.
    fileprivate func volumes(in state: ProjectUnitState?, _ existing: Set<UnitVolume>)
        -> [UnitVolume]
    {
        UnitSpec(state?.text ?? "", of: name).keeping(where: existing.contains).volumes.map {
            $0.resolved(for: name.isTemplate ? name.instance(1) : name)
        }
    }
}
