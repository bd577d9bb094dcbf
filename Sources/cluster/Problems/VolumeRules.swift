internal import Base
internal import ClusterModel
internal import UnitFiles
internal import Volumes
internal import Wire

/// The findings about standby copies and backups of volumes. They are all warnings.
extension ClusterView {
    func volumeFindings(_ reboots: PlannedReboots, at now: Instant) -> [Finding] {
        var specs = SpecCache(self)
        let old = volumeTransfers.copies.compactMap { oldStandby($0, &specs, reboots, at: now) }
        let stuck = volumeTransfers.copies.filter { !$0.failure.isEmpty }.map {
            Finding(
                problem(
                    "volume-copy/\($0.machine)", .volumeCopyLeft, $0.contents,
                    "has an old copy that '\($0.machine)' cannot put away: \($0.failure)"),
                after: Limits.standbySlack)
        }
        return old + missingStandbys.map { $0.excused(if: reboots.isAnyUnderWay) } + stuck
            + volumeTransfers.copies.compactMap { vanished($0) ?? missingImage($0) }
            + volumeTransfers.backups.compactMap { finding(of: $0, at: now) }
    }

    private func problem(
        _ prefix: String, _ kind: Problem.Kind, _ data: VolumeSet, _ cause: String,
        run command: String = "martlet volume list"
    ) -> Problem {
        Problem(
            "\(prefix)/\(data.name)/\(data.id)", kind, .warning, .init(.volume, data.name), cause,
            run: command)
    }

    private func oldStandby(
        _ copy: VolumeCopy, _ specs: inout SpecCache, _ reboots: PlannedReboots, at now: Instant
    ) -> Finding? {
        let age = now.since(Instant(nanoseconds: copy.time))
        guard copy.role == .standby, machines[copy.source] != nil, age > Limits.standbySlack,
            let interval = copy.contents.units.compactMap({ specs[$0]?.spec }).standby?.interval,
            age.nanoseconds > 2 * interval.nanoseconds + Limits.standbySlack.nanoseconds
        else { return nil }
        let operations = volumeTransfers.operations(on: copy.contents)
        let reason =
            machines[copy.machine] == nil
            ? "that machine is offline"
            : operations.last { $0.kind == .replicate && $0.isOver }?.reason
                ?? operations.last { !$0.isOver }?.activity
        let cause =
            "has a standby copy on '\(copy.machine)' from \(UTC.text(seconds: copy.time / 1_000_000_000)), which is too old"
        return Finding(
            problem(
                "standby", .standbyTooOld, copy.contents, cause + (reason.map { ": \($0)" } ?? ""))
        )
        .excused(if: reboots.isAnyUnderWay)
    }

    /// A standby copy shows that the volume has existed, on a machine that has no stamp of that.
    private func vanished(_ copy: VolumeCopy) -> Finding? {
        guard copy.role == .standby, let inventory = machines[copy.source]?.inventory,
            !inventory.truncated,
            machines[copy.source]?.ledger?.stamp(of: copy.contents.volumes.first?.volume)?.wasFound
                != true,
            !inventory.volumes.contains(where: { usage in
                copy.contents.volumes.contains { $0.volume == usage.volume }
            })
        else { return nil }
        let cause = "is not found on '\(copy.source)', and has a standby copy on '\(copy.machine)'"
        return Finding(
            problem(
                "volume", .volumeLost, copy.contents, cause, run: remedy(forLost: copy.contents)),
            after: Limits.standbySlack)
    }

    private func missingImage(_ copy: VolumeCopy) -> Finding? {
        guard copy.role == .standby, !copy.imageFailure.isEmpty else { return nil }
        let cause =
            "has a standby copy on '\(copy.machine)', where its units could not start: \(copy.imageFailure)"
        return Finding(problem("standby-image", .standbyMissing, copy.contents, cause))
    }

    private var missingStandbys: [Finding] {
        volumeTransfers.operations.filter {
            $0.kind == .replicate && $0.phase == .failed
                && volumeTransfers.standby(of: $0.contents) == nil
        }.map {
            Finding(
                problem(
                    "standby", .standbyMissing, $0.contents, "has no standby copy: \($0.reason)"))
        }
    }

    private func finding(of backup: VolumeBackup, at now: Instant) -> Finding? {
        let (data, command) = (backup.contents, "martlet volume backup")
        guard !data.volumes.isEmpty else {
            let cause = "cannot back up its pushed images: \(backup.failure)"
            return backup.failure.isEmpty
                ? nil
                : Finding(
                    Problem(
                        "image-backup", .backupFailed, .warning, .init(.cluster, "cluster"), cause,
                        run: command))
        }
        let own = "\(command) \(data.name.shellWord)"
        guard backup.failure.isEmpty else {
            return Finding(
                problem(
                    "volume-backup", .backupFailed, data,
                    "was not backed up at the last attempt: \(backup.failure)",
                    run: own))
        }
        guard now.seconds > backup.time, (now.seconds - backup.time) / 2 > backup.intervalSeconds
        else { return nil }
        let cause = "has had no backup since \(UTC.text(seconds: backup.time))"
        return Finding(
            problem("volume-backup", .backupOverdue, data, cause, run: own),
            after: Limits.backupCatchUp)
    }

    /// The command that brings back a volume whose machine is lost.
    func remedy(forLost data: VolumeSet) -> String {
        if volumeTransfers.standby(of: data) != nil {
            return "martlet volume promote \(data.name.shellWord)"
        }
        return volumeTransfers.backup(of: data)?.time ?? 0 > 0
            ? "martlet volume restore \(data.name.shellWord)" : "martlet volume list"
    }

    /// A sentence to append about `promote=`; empty without that. The leader records why it does not
    /// promote as a failed operation.
    func promotionNotice(for data: VolumeSet, on machine: String, _ specs: inout SpecCache)
        -> String
    {
        let attempts = volumeTransfers.operations(on: data).filter {
            $0.kind == .promote && $0.source == machine
        }
        if let open = attempts.last(where: { !$0.isOver }) {
            return "; its copy on '\(open.target)' is taking over"
        }
        if let failed = attempts.last(where: { $0.automatic && $0.phase == .failed }) {
            return failed.target.isEmpty
                ? "; no copy will take over by itself: \(failed.reason)"
                : "; its standby copy has failed to take over, and tries again: \(failed.reason)"
        }
        guard let copy = volumeTransfers.standby(of: data), copy.role == .standby, copy.fenced,
            machines.has(copy.machine, id: copy.machineID),
            copy.contents.units.compactMap({ specs[$0]?.spec }).standby?.promote != nil
        else { return "" }
        return "; its standby copy on '\(copy.machine)' takes over by itself"
    }

    /// Whether a move holds the unit, and has not overrun.
    func isMoving(_ unit: String, at now: Instant) -> Bool {
        volumeTransfers.operations.contains {
            $0.holdsUnits && $0.contents.units.contains(unit)
                && now.since(Instant(nanoseconds: $0.since)) < Limits.standbySlack
        }
    }
}
