internal import Base
internal import ClusterModel
internal import UnitFiles
internal import Volumes
package import Wire

extension Problem.Kind {
    /// It is about the past, and lasts until an operator ends it.
    package var isDataLoss: Bool {
        [.volumeBeganAgain, .writesLost, .volumeDiverged].contains(self)
    }
}

/// The findings about data that a current copy lacks. They are warnings: the applications work, and
/// no rollout or drain would end them by waiting. Their commands delete no copy.
extension ClusterView {
    var lossFindings: [Finding] {
        let open = volumeTransfers.losses.filter { !$0.accepted }
        let diverged = volumeTransfers.copies.filter { copy in
            copy.role == .diverged && !open.contains { $0.copy == copy.id }
        }
        return open.filter(isNews).map(finding) + diverged.map(finding) + unrecordedCopies
            + unreportedCopies
    }

    /// A volume that is emptied again and again is one problem, and one more for each copy.
    private func isNews(_ loss: VolumeLoss) -> Bool {
        loss.kind != .beganAgain || volumeTransfers.copy(with: loss) != nil
            || volumeTransfers.losses(of: loss.contents).first {
                !$0.accepted && $0.kind == .beganAgain
            } == loss
    }

    private func finding(_ loss: VolumeLoss) -> Finding {
        let (data, copy) = (loss.contents, volumeTransfers.copy(with: loss))
        let (id, prune) = ("loss/\(data.name)/\(Hex.id(loss.id))", data.command("prune"))
        guard loss.kind == .beganAgain else {
            let cause =
                "lacks \(loss.missingData), because its copy on '\(loss.successor)' was promoted; "
                + (copy.map { "those writes are \(place(of: $0, data)). \($0.advice)" }
                    ?? "\(whereabouts(of: loss)); '\(prune)' accepts the loss")
            let command = copy?.saving(data, machines) ?? accepting(data)
            return warning(id, .writesLost, data.name, cause, run: command)
        }
        let (source, command) = remedy(forEmptied: data, copy)
        let cause =
            "began again: it lost \(loss.missingData); \(source); '\(prune)' accepts the loss"
            + (copy == nil ? "" : ", and deletes that copy")
        return warning(id, .volumeBeganAgain, data.name, cause, run: command)
    }

    /// A restored store has no record of a copy until its machine has reported.
    private func whereabouts(of loss: VolumeLoss) -> String {
        loss.copy != 0 && machines[loss.machine] == nil
            ? "only '\(loss.machine)' can have them, which is offline or was removed"
            : "no machine of the cluster has them"
    }

    private func remedy(forEmptied data: VolumeSet, _ copy: VolumeCopy?) -> (String, String) {
        if let copy {
            let offered = volumeTransfers.copiesBeforeFreshStarts(of: data).first {
                $0.machine == copy.machine
            }
            return (
                "its copy from \(copy.date) is \(place(of: copy, data))",
                copy != offered
                    ? copy.saving(data, machines)
                    : data.command("promote") + " --from \(copy.machine.shellWord)"
            )
        }
        return volumeTransfers.backup(of: data)?.time ?? 0 > 0
            ? ("its backups are kept", data.command("restore"))
            : ("it has no known copy and no backup", accepting(data))
    }

    private func finding(_ copy: VolumeCopy) -> Finding {
        let data = copy.contents
        return warning(
            "diverged/\(copy.machine)/\(data.name)/\(Hex.id(copy.id))", .volumeDiverged, data.name,
            "has a diverged copy from \(copy.date), which may have writes that the current one lacks; "
                + "it is \(place(of: copy, data)). \(copy.advice)",
            run: copy.saving(data, machines))
    }

    /// Pruning also deletes the copies of the volume's other losses, and lets its backups expire.
    private func accepting(_ data: VolumeSet) -> String {
        let hasCopies = volumeTransfers.copies.contains {
            [.diverged, .previous].contains($0.role) && $0.contents.overlaps(data)
        }
        let needsBackups =
            volumeTransfers.backup(of: data)?.time ?? 0 > 0
            && volumeTransfers.losses(of: data).contains { !$0.accepted && $0.kind == .beganAgain }
        let isInDoubt = (volumes ?? []).contains { data.contains($0) && !$0.doubt.isEmpty }
        return hasCopies || needsBackups || isInDoubt
            ? "martlet volume list" : data.command("prune")
    }

    private func place(of copy: VolumeCopy, _ data: VolumeSet) -> String {
        let volume = data.outermostVolumes.first ?? VolumeName()
        let path = "\(volume.copiesFolder())/copy-\(Hex.id(copy.id))/data"
        return "on '\(copy.machine)'"
            + (copy.place == .aside ? " in \(path)" : ", and will be set aside there in \(path)")
    }

    /// Volumes with the name of one that is in use on another machine. After a move, the source's
    /// inventory lags behind for a moment.
    private var unrecordedCopies: [Finding] {
        guard let volumes, !volumes.isEmpty else { return [] }
        let byVolume = Dictionary(grouping: volumes, by: \.volume)
        return machines.keys.sorted().flatMap { machine in
            (machines[machine]?.inventory?.volumes ?? []).compactMap { usage -> Finding? in
                guard let volume = usage.volume, let records = byVolume[volume],
                    !records.contains(where: { $0.machine == machine }),
                    let current = records.first(where: { !$0.abandoned && shouldRun($0.unit) }),
                    !isExpected(volume, on: machine)
                else { return nil }
                let name = volume.fullName(in: current.namespace)
                let choice = "\(name.shellWord) --machine \(machine.shellWord)"
                let file = "\(volume.name)-\(machine).tar".replacing("/", with: "-")
                return warning(
                    "diverged/\(machine)/\(name)", .volumeDiverged, name,
                    "is recorded on '\(current.machine)', and '\(machine)' has other data under that name. "
                        + "Once you have what you need of it, 'martlet volume remove \(choice)' deletes it",
                    run:
                        "martlet volume export \(choice) --copy diverged --output \(file.shellWord)",
                    after: Limits.standbySlack)
            }
        }
    }

    /// A restored store does not know whether a move or a promotion has replaced them.
    private var unreportedCopies: [Finding] {
        let replaced = (volumes ?? []).filter { record in
            record.abandoned && !record.doubt.isEmpty && machines[record.machine] == nil
                && !volumeTransfers.copies(of: record.data).contains {
                    $0.machine == record.machine
                }
        }
        return VolumeList(replaced, machines: [:]).copies.map {
            let name = $0.volume.fullName(in: $0.namespace)
            return warning(
                "diverged/\($0.machine)/\(name)", .volumeDiverged, name,
                "was on '\($0.machine)', which is offline and may have writes that the current copy "
                    + "lacks; its copy is set aside when it returns", run: "martlet volume list")
        }
    }

    /// A cache or a global unit has no record, and neither has the target of an operation.
    private func isExpected(_ volume: UnitVolume, on machine: String) -> Bool {
        var specs = SpecCache(self)
        return volumeTransfers.operations.contains { $0.target == machine && $0.holdsUnits }
            || locations.contains { unit, places in
                guard places.contains(where: { $0.machine == machine }),
                    let name = try? UnitName(unit), let spec = specs[unit]?.spec
                else { return false }
                return spec.volumes.contains { $0.resolved(for: name) == volume }
            }
    }

    private func warning(
        _ id: String, _ kind: Problem.Kind, _ name: String, _ cause: String, run command: String,
        after delay: Instant.Span = .seconds(0)
    ) -> Finding {
        Finding(
            Problem(id, kind, .warning, .init(.volume, name), cause, run: command), after: delay)
    }
}

extension VolumeSet {
    fileprivate func command(_ verb: String) -> String {
        "martlet volume \(verb) \(name.shellWord)"
    }
}

extension VolumeCopy {
    fileprivate var date: String { UTC.text(seconds: time / 1_000_000_000) }

    /// The command that writes the first volume of `data`, as this copy has it, to a file.
    package func exportCommand(for data: VolumeSet) -> String {
        let volume = data.outermostVolumes.first ?? VolumeName()
        let name = volume.volume.fullName(in: data.namespace)
        return "martlet volume export \(name.shellWord) --copy \(Hex.id(id)) "
            + "--output \(volume.fileName)-\(Hex.id(id)).tar"
    }

    /// Nothing can be read while its machine is away.
    fileprivate func saving(_ data: VolumeSet, _ machines: [String: MachineRecord]) -> String {
        machines.has(machine, id: machineID) ? exportCommand(for: data) : "martlet volume list"
    }

    /// A sentence on how its warning ends.
    fileprivate var advice: String {
        let count = contents.outermostVolumes.count
        return "Once you have what you need of \(count > 1 ? "its \(count) volumes" : "it"), "
            + "'\(contents.command("prune")) --machine \(machine.shellWord)' deletes what is set aside there"
    }
}
