internal import Backups
internal import Base
internal import Client
internal import ClusterModel
internal import UnitFiles
internal import VolumeControl
internal import Volumes
internal import Wire

/// One run of the backups of volumes and pushed images. It is a member's, because workers have neither
/// the key nor the target's credentials.
package struct VolumeBackupRun {
    private let session: any BackupSession
    private let key: Result<CAKey, BackupFailure>
    private let isForced: Bool
    private var target: BackupTarget?
    private var opened: OpenTarget?
    package private(set) var taken: [BackupIndex] = []
    package private(set) var failures: [String] = []
    /// What has gone wrong without harm to any backup.
    package private(set) var warnings: [String] = []

    private static let overtaken = BackupFailure(
        "a move, promotion or restore of the data came in between. Try again when it has ended")

    /// With `isForced`, backups are taken even if none is due.
    package init(_ session: any BackupSession, key: Result<CAKey, BackupFailure>, isForced: Bool) {
        (self.session, self.key, self.isForced) = (session, key, isForced)
    }

    /// `only` is the ID of one set of volumes.
    package mutating func perform(only: String?) throws {
        target = try BackupTarget(reading: session)
        guard target != nil || !isForced else { throw BackupFailure(BackupTarget.unset) }
        let view = try session.volumeView()
        let groups = view.volumeGroups.filter { group in
            only.map { $0 == group.data.id } ?? group.wantsBackups(hasTarget: target != nil)
        }
        var keys: [[UInt8]] = []
        for group in groups {
            keys.append(try record(group.data, view) { try $0.backUp(group, in: view, &$1) })
        }
        if target != nil, case .success = key {
            keys.append(try record(VolumeSet(), view) { try $0.finish(&$1, isWhole: only == nil) })
        }
        for stale in view.volumeTransfers.backups where only == nil && !keys.contains(stale.key) {
            let _: DeleteRangeResponse = try session.call("record the backups") { [session] in
                $0.delete(DeleteRangeRequest(key: stale.key), session.retryPolicy, then: $1)
            }
        }
    }

    /// Returns the key of the record.
    private mutating func record(
        _ data: VolumeSet, _ view: ClusterView,
        _ body: (inout Self, inout VolumeBackup) throws -> Void
    ) throws -> [UInt8] {
        let blank = VolumeBackup(data: data)
        let old = view.volumeTransfers.backups.first { $0.key == blank.key } ?? blank
        var status = old
        status.data = data
        do { try body(&self, &status) } catch {
            status.failure = BackupFailure(error).message
            let subject = data.volumes.isEmpty ? "the pushed images" : data.names
            failures.append("cannot back up \(subject): \(status.failure)")
        }
        if status != old { try session.put(status.key, status.encoded, "record the backup") }
        return status.key
    }

    /// The schedule has the present time, since each backup may take hours.
    private mutating func open() throws -> (OpenTarget, BackupSchedule) {
        guard let target else { throw BackupFailure(BackupTarget.unset) }
        let key = try key.get()
        let schedule = try BackupSchedule(reading: session, keyID: key.id)
        let place = try opened ?? OpenTarget(target, series: schedule.series, key, session)
        opened = place
        return (place, schedule)
    }

    /// Backs up the images, and looks after the repository even if that fails.
    private mutating func finish(_ status: inout VolumeBackup, isWhole: Bool) throws {
        let (place, schedule) = try open()
        let view = try session.volumeView()
        defer { status.upkeep = keepUp(status.upkeep, place, schedule, isWhole: isWhole) }
        guard isWhole else { return }
        status.failure = ""
        try ImageBackups(place.vault, view, session).backUp(schedule)
    }

    private mutating func keepUp(
        _ last: BackupUpkeep?, _ place: OpenTarget, _ schedule: BackupSchedule, isWhole: Bool
    ) -> BackupUpkeep? {
        var upkeep = RepositoryUpkeep(
            place: place, schedule: schedule, session: session, state: last ?? BackupUpkeep())
        if isWhole, let failure = upkeep.check(isForced: isForced) {
            failures.append("the backups of volumes have failed their check: \(failure)")
        }
        if let failure = upkeep.prune(after: taken.map(\.data), isForced: isForced) {
            warnings.append("cannot delete old backups: \(failure)")
        }
        return upkeep.state == BackupUpkeep() ? nil : upkeep.state
    }

    private mutating func backUp(
        _ known: VolumeGroup, in earlier: ClusterView, _ status: inout VolumeBackup
    ) throws {
        let (place, schedule) = try open()
        let kept = try place.vault.backups(of: known.data)
        let interval = UInt64((known.backup ?? BackupPolicy()).interval.wholeSeconds)
        let requested = known.requestedBackup(in: earlier, at: schedule.now)
        var good = kept
        if let newest = schedule.own(kept).first {
            (status.time, status.intervalSeconds) = (newest.time, interval)
            if try newest.time < requested || isUndone(newest, of: known, in: place.vault) {
                good = []
            }
        }
        if !schedule.isDue(good, every: interval, failed: nil) { status.failure = "" }
        let failed = status.failure.isEmpty || status.attempted < requested ? nil : status.attempted
        guard isForced || schedule.isDue(good, every: interval, failed: failed) else { return }
        // The backups before this one may have taken hours.
        let view = try session.volumeView()
        guard let group = view.volumeGroups.first(where: { $0.data == known.data }) else { return }
        let request = VolumeRequest(group, in: view)
        guard isForced || request.isReadyForBackup else { return }
        status.attempted = schedule.now
        try request.checkOnline("read")
        if let obstacle = group.copyObstacle(view.machines) { throw BackupFailure(obstacle) }
        let name = BackupName(
            schedule, revision: (kept.map(\.revision).max() ?? 0) + 1,
            of: BackupName.snapshotPrefix + group.data.backupLabel)
        do { taken.append(try take(name, of: group, view, place)) } catch {
            guard (try? isOvertaken(group, since: view)) == true else { throw error }
            // It stays due, and the next run finds the volumes in their new place.
            guard isForced else { return }
            throw VolumeBackupRun.overtaken
        }
        (status.time, status.intervalSeconds, status.failure) = (name.time, interval, "")
    }

    private func isUndone(_ backup: BackupName, of group: VolumeGroup, in vault: DataVault) throws
        -> Bool
    {
        guard backup.time <= group.replaced, vault.canOpen(backup) else { return false }
        let start = try vault.intactIndex(backup)?.freshStart
        return VolumeHistory([(backup, start)], known: [], replaced: group.replaced).isNewestUndone
    }

    private func take(
        _ name: BackupName, of group: VolumeGroup, _ view: ClusterView, _ place: OpenTarget
    ) throws -> BackupIndex {
        var index = BackupIndex(name: name, data: group.data)
        index.archives = try place.repository.store(group.data.archiveNames, as: name) { add in
            try runCommands(of: group, view)
            try session.export(group, receive: add)
        }
        // Volumes are renamed one by one, so some could be missing, or be of another copy.
        if group.data.outermostVolumes.count > 1, try isOvertaken(group, since: view) {
            throw VolumeBackupRun.overtaken
        }
        guard index.size > 0 else { throw BackupFailure("it does not exist on '\(group.machine)'") }
        // The backup is worth most if the machine has just been lost.
        let losses =
            (try? session.lossHistory(of: group))
            ?? LossHistory(of: group.data, view.volumeTransfers)
        index.freshStart = losses.freshStarts.last { !$0.isAccepted } ?? losses.freshStarts.last
        try place.vault.commit(index)
        return index
    }

    private func isOvertaken(_ group: VolumeGroup, since view: ClusterView) throws -> Bool {
        VolumeRequest(group, in: view).isOvertaken(in: try session.volumeView())
    }

    private func runCommands(of group: VolumeGroup, _ view: ClusterView) throws {
        for unit in view.runningUnits(of: group) {
            guard let command = group.specs[unit]?.backupCommand, let name = UnitName(exactly: unit)
            else { continue }
            try session.runBackupCommand(command, in: name, on: group.machine)
        }
    }
}

/// The two parts of a target that a run writes to.
struct OpenTarget {
    let vault: DataVault
    let repository: ResticRepository
    /// Those of earlier CAs.
    private let earlier: [ResticRepository]

    init(_ target: BackupTarget, series: String, _ key: CAKey, _ session: any BackupSession) throws
    {
        vault = try DataVault(target.location, [key], session)
        try vault.keys.store(key, session)
        let all = try vault.keys.repositories(upTo: key).map {
            try ResticRepository(
                target.location, series: series, suffix: $0.suffix, password: $0.password,
                on: session.loop)
        }
        (repository, earlier) = (all[all.count - 1], all.dropLast())
    }

    func allRepositories() throws -> [ResticRepository] {
        try earlier.filter { try $0.exists() } + [repository]
    }
}
