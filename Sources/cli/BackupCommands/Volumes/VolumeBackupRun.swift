internal import Backups
internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Daemon
internal import EventLoop
internal import Glibc
internal import Records
internal import Tickets
internal import UnitFiles
internal import VolumeControl
internal import Volumes
internal import Wire

/// One run of the backups of volumes and pushed images. It is a member's, because workers have neither
/// the key nor the target's credentials.
struct VolumeBackupRun {
    private let session: CommandContext
    private let keyPath: String
    private let isForced: Bool
    private(set) var taken: [String] = []
    private(set) var failures: [String] = []

    private static let noTarget = "no backup target is set. See 'martlet backup target set'"

    init(_ session: CommandContext, caKey: String, isForced: Bool) {
        (self.session, keyPath, self.isForced) = (session, caKey, isForced)
    }

    /// `only` is the ID of one set of volumes. Unless it is forced, only the first member does anything.
    mutating func perform(on machine: String, only: String?) throws(CommandError) {
        if !isForced, try MachineShell.volumeBackupMember(session)?.machine != machine { return }
        let target = try BackupTarget.read(session)
        guard target != nil || !isForced else { throw .failed(VolumeBackupRun.noTarget) }
        // Runs on one machine take turns.
        let lock = try? FileDescriptor(opening: keyPath, O_RDONLY)
        defer { extendLifetime(lock) }
        _ = try BlockingCalls(session).run { lock.map { flock($0.raw, LOCK_EX) } }
        let view = try VolumeClient(session).view
        let groups = view.volumeGroups.filter { group in
            only.map { $0 == group.data.id } ?? group.wantsBackups(hasTarget: target != nil)
        }
        var statuses: [VolumeBackup] = []
        for group in groups {
            statuses.append(
                try record(group.data, view) { run, status throws(CommandError) in
                    try run.backUp(group, target, &status)
                })
        }
        guard only == nil else { return }
        if let target, lock != nil {
            statuses.append(
                try record(VolumeSet(), view) { run, _ throws(CommandError) in
                    let (vault, schedule) = try run.open(target)
                    try ImageBackups(vault, try VolumeClient(run.session).view, run.session).backUp(
                        schedule)
                })
        }
        let stale = Set(view.volumeTransfers.backups.map(\.key)).subtracting(statuses.map(\.key))
        guard !stale.isEmpty else { return }
        _ = try session.commit(
            "record the backups", stale.map { GuardedWrite(key: $0, operation: .delete($0)) })
    }

    private mutating func record(
        _ data: VolumeSet, _ view: ClusterView,
        _ body: (inout Self, inout VolumeBackup) throws(CommandError) -> Void
    ) throws(CommandError) -> VolumeBackup {
        let old =
            view.volumeTransfers.backups.first { $0.key == VolumeBackup(data: data).key }
            ?? VolumeBackup(data: data)
        var status = old
        status.data = data
        if data.volumes.isEmpty { status.failure = "" }
        do throws(CommandError) { try body(&self, &status) } catch {
            status.failure = error.message
            failures.append(
                "cannot back up \(data.volumes.isEmpty ? "the pushed images" : data.names): \(error.message)"
            )
        }
        guard status != old else { return status }
        _ = try session.commit(
            "record the backup",
            [GuardedWrite(key: status.key, operation: .put(status.key, status.encoded))])
        return status
    }

    private func open(_ target: BackupTarget?) throws(CommandError) -> (DataVault, BackupSchedule) {
        guard let target else { throw .failed(VolumeBackupRun.noTarget) }
        let key = try CAKey(path: keyPath)
        return (
            DataVault(target.location, [key], session),
            try BackupSchedule(reading: session, keyID: key.id)
        )
    }

    private mutating func backUp(
        _ known: VolumeGroup, _ target: BackupTarget?, _ status: inout VolumeBackup
    ) throws(CommandError) {
        let (vault, schedule) = try open(target)
        let (policy, subject) = (known.backup ?? BackupPolicy(), known.data.backupSubject)
        let (kept, interval) = (try vault.list(subject + "-"), UInt64(policy.interval.wholeSeconds))
        if let newest = schedule.own(kept).first {
            (status.time, status.intervalSeconds) = (newest.time, interval)
        }
        if !schedule.isDue(kept, every: interval, failed: nil) { status.failure = "" }
        let failed = status.failure.isEmpty ? nil : status.attempted
        guard isForced || schedule.isDue(kept, every: interval, failed: failed) else { return }
        // The backups before this one may have taken hours.
        let client = try VolumeClient(session)
        guard let group = client.view.volumeGroups.first(where: { $0.data == known.data }) else {
            return
        }
        let request = VolumeRequest(group, in: client.view)
        guard isForced || request.isReadyForBackup else { return }
        status.attempted = schedule.now
        try CommandError.mapping(request.checkOnline("read"))
        let name = BackupName(
            schedule, revision: (kept.map(\.revision).max() ?? 0) + 1, of: subject)
        try take(name, of: group, client, vault)
        (status.time, status.intervalSeconds, status.failure) = (name.time, interval, "")
        let expired = schedule.expired(
            kept + [name], Retention(newest: policy.keep, days: policy.keepDays))
        for old in expired + (try vault.incomplete(subject)).filter(schedule.isAbandoned) {
            try vault.delete(old)
        }
    }

    private mutating func take(
        _ name: BackupName, of group: VolumeGroup, _ client: VolumeClient, _ vault: DataVault
    ) throws(CommandError) {
        for unit in client.view.runningUnits(of: group) {
            guard let command = group.specs[unit]?.backupCommand, let name = UnitName(exactly: unit)
            else { continue }
            let exit = try MachineShell(group.machine, client.view, session)
                .run(
                    ["/bin/sh", "-c", "exec </dev/null >/dev/null; " + command], as: .exec(name),
                    silence: Limits.backupCommand
                ) { _ in true }
            guard exit.code == 0 else {
                throw .failed(
                    "BackupCommand= of '\(unit)' exited with \(exit.code): \(exit.message)")
            }
        }
        let index = try vault.write(name, of: group.data) { add throws(CommandError) in
            var exists = false
            try client.export(group.data, from: group.machine, pause: group.exportPause) {
                bytes throws(CommandError) in
                exists = exists || !bytes.isEmpty
                try add(bytes)
            }
            guard exists else { throw .failed("it does not exist on '\(group.machine)'") }
        }
        taken.append("\(group.data.names) (\(Formatting.size(Int64(index.size))))")
    }
}

extension VolumeSet {
    static let backupPrefix = "volume."

    /// The start of the names of its backups.
    var backupSubject: String {
        let label = (volumes.first?.name ?? "").prefix(60).map {
            $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_"
        }
        return "\(VolumeSet.backupPrefix)\(String(label)).\(id)"
    }
}

extension MachineShell {
    static func volumeBackupMember(_ session: CommandContext) throws(CommandError) -> MachineShell?
    {
        try members(session).first { $0.view.machines[$0.machine]?.copiesVolumes == true }
    }
}
