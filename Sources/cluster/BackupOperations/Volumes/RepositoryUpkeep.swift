internal import Backups
internal import ClusterModel
internal import UnitFiles
internal import VolumeControl
internal import Volumes
internal import Wire

/// Checks the repository and deletes old backups. A failure stays in `state` until that step succeeds.
struct RepositoryUpkeep {
    let place: OpenTarget
    let schedule: BackupSchedule
    let session: any BackupSession
    var state: BackupUpkeep

    /// This cluster's backups in the repository.
    private func listed() throws -> [BackupName] {
        try place.vault.list(BackupName.snapshotPrefix).filter { $0.series == schedule.series }
    }

    /// Returns the failure, if a check was due and has failed.
    mutating func check(isForced: Bool) -> String? {
        let hasFailed = !state.checkFailure.isEmpty
        guard isForced || schedule.isCheckDue(last: state.checked, hasFailed: hasFailed),
            // The backups report a target that is down, and the check stays due.
            let names = try? listed()
        else { return nil }
        state.checkFailure = ""
        guard !names.isEmpty else { return nil }
        state.checked = schedule.now
        do { try check(names, again: hasFailed) } catch {
            state.checkFailure = BackupFailure(error).message
            return state.checkFailure
        }
        return nil
    }

    private mutating func check(_ names: [BackupName], again: Bool) throws {
        let indexes = try names.filter(place.vault.canOpen).map(place.vault.index)
        let sizes = Dictionary(indexes.map { ($0.name.subject, $0.size) }, uniquingKeysWith: max)
        let share = CheckedShare(part: state.part, parts: state.parts)
            .next(hasFailed: again, bytes: sizes.values.reduce(0, &+))
        (state.part, state.parts) = (share.part, share.parts)
        let repositories = try place.allRepositories()
        for repository in repositories { try repository.check(share) }
        let snapshots = Dictionary(
            grouping: try repositories.flatMap { try $0.snapshots() }, by: \.backup)
        for index in indexes {
            let isWhole = index.archives.allSatisfy { archive in
                snapshots[index.name, default: []].contains { $0.id.hasPrefix(archive.snapshot) }
            }
            guard isWhole else {
                throw BackupFailure(
                    "the repository lacks a snapshot of '\(index.name)'. If it is lost, delete that file"
                )
            }
        }
    }

    /// Deletes unused images, and applies the retention of the volumes that have a new backup, or of all
    /// after a failure. Nothing is deleted after a failed check, since the old backups
    /// may be the intact ones. Returns the failure.
    mutating func prune(after taken: [VolumeSet], isForced: Bool) -> String? {
        let isRetry = !state.pruneFailure.isEmpty
        guard state.checkFailure.isEmpty,
            !taken.isEmpty || isForced || schedule.isDeletionDue(last: state.pruned),
            // The backups report a target that is down.
            !taken.isEmpty || (try? listed()) != nil
        else { return nil }
        let failure = BackupFailure.message { try prune(taken, isRetry: isRetry) }
        (state.pruned, state.pruneFailure) = (schedule.now, failure)
        return failure.isEmpty ? nil : failure
    }

    private func prune(_ taken: [VolumeSet], isRetry: Bool) throws {
        let view = try session.volumeView()
        var (deleted, failures) = ([BackupName](), [any Error]())
        do { try ImageBackups(place.vault, view, session).collect(schedule) } catch {
            failures.append(error)
        }
        let groups = view.volumeGroups.filter {
            $0.isOnline(view.machines)
                && (taken.contains($0.data) || isRetry && $0.wantsBackups(hasTarget: true))
        }
        let former = groups.isEmpty ? [] : try formerSets(in: view)
        for group in groups {
            let replaced = former.filter {
                $0.isRelated(to: group.data) && $0.volumes.allSatisfy(group.data.volumes.contains)
            }
            do { try expire(group, replacing: replaced, &deleted) } catch { failures.append(error) }
        }
        if deleted.contains(where: \.isInRepository) || isRetry && failures.isEmpty {
            try forget(deleted)
        }
        if let failure = failures.first { throw failure }
    }

    /// The sets of volumes that have backups and are no group any more, as when a unit has gained a volume.
    private func formerSets(in view: ClusterView) throws -> [VolumeSet] {
        var labels = Set(view.volumeGroups.map(\.data.backupLabel))
        return try schedule.own(BackupName.volumePrefixes.flatMap(place.vault.list))
            .filter { place.vault.canOpen($0) && labels.insert($0.label).inserted }
            .compactMap { try place.vault.intactIndex($0)?.data }
    }

    /// The backups of a former set count together with those of the group that has all its volumes.
    private func expire(
        _ group: VolumeGroup, replacing former: [VolumeSet], _ deleted: inout [BackupName]
    ) throws {
        let policy = group.backup ?? BackupPolicy()
        let retention = Retention(newest: policy.keep, days: policy.keepDays)
        let own = try place.vault.backups(of: group.data)
        var expired = schedule.expired(own, retention)
        for older in try former.map(place.vault.backups) {
            expired += schedule.expired(own + older, retention).filter(older.contains)
        }
        guard try expired.isEmpty || !session.lossHistory(of: group).holdsRetention else { return }
        let incomplete = try place.vault.incomplete(BackupName.partsPrefix + group.data.backupLabel)
        for name in expired + incomplete.filter(schedule.isAbandoned) {
            try place.vault.delete(name)
            deleted.append(name)
        }
    }

    /// Deletes the snapshots of these backups, and those that earlier runs have left without an index.
    private func forget(_ deleted: [BackupName]) throws {
        let names = try listed()
        guard !names.isEmpty else { return }
        // Where nothing can be deleted, restic's exclusive lock would stay and block all backups.
        try place.vault.checkDeletion()
        for repository in try place.allRepositories() {
            let unlisted = try repository.snapshots().filter {
                deleted.contains($0.backup) || schedule.forgets($0.backup, listed: names)
            }
            try repository.prune(forgetting: unlisted)
        }
    }
}
