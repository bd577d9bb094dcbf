internal import Backups
internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import ObjectStorage
internal import VolumeControl
internal import Volumes
internal import Wire

/// Finds the backups of volumes, and restores them.
final class VolumeRestore {
    let vault: DataVault
    private let session: CommandContext
    private let series: String?
    /// The backups of each subject, newest first, with the volumes and units that they are of.
    private var subjects: [(data: VolumeSet, backups: [BackupName])] = []

    /// Nil if the cluster has no target. A restored store may have older credentials than `directory`.
    init?(_ session: CommandContext, _ directory: ClusterDirectory? = nil) throws(CommandError) {
        var target = try directory?.savedTarget()
        if target == nil { target = try BackupTarget.read(session) }
        guard let target else { return nil }
        vault = DataVault(target.location, directory?.keys ?? CAKey.atHand(session), session)
        (self.session, series) = (session, try BackupSchedule.series(session))
        let all = try vault.list(VolumeSet.backupPrefix).filter {
            $0.series == series || vault.canOpen($0)
        }
        for (_, backups) in Dictionary(grouping: all.sorted(by: >), by: \.subject) {
            for name in backups {
                do throws(CommandError) {
                    subjects.append((try vault.index(name).data, backups))
                    break
                } catch {
                    session.note("warning: \(error.message)")
                }
            }
        }
    }

    var isEmpty: Bool { subjects.isEmpty }

    /// Newest first, and those of an earlier cluster from the same directory last.
    func backups(for request: VolumeRequest) -> [BackupName] {
        let all = subjects.filter { request.canUseBackup(of: $0.data) }.flatMap(\.backups).sorted(
            by: >)
        return all.filter { $0.series == series } + all.filter { $0.series != series }
    }

    func stage(_ draft: VolumeOperation, from index: DataVault.Index, _ client: VolumeClient)
        throws(CommandError) -> VolumeOperation
    {
        var parts: [Int: Int] = [:]
        return try client.stage(draft, isTrusted: true) { volume throws(CommandError) in
            let stream = index.data.outermostVolumes.firstIndex(of: volume) ?? -1
            defer { parts[stream, default: 0] += 1 }
            return try vault.read(index, stream: stream, part: parts[stream] ?? 0)
        }
    }

    /// Restores the pushed images that no machine has, and the volumes of which none has any copy.
    /// Returns the names of the volumes.
    func restoreLost(isAgreed: Bool) throws(CommandError) -> [String] {
        let view = try VolumeClient(session).view
        let images = try ImageBackups(vault, view, session).restoreLost()
        if images.restored > 0 {
            session.note("restored \(Formatting.count(images.restored, "blob")) of pushed images")
        }

        let plan = LostVolumePlan(view) { backups(for: $0).first }
        var (operations, failures) = ([VolumeOperation](), plan.failures.map(\.printable))
        for (data, machine, name) in plan.restores {
            let lost = "\(data.names) was on '\(machine)', which is lost or offline".printable
            session.note("\(lost). Its newest backup is from \(name.timeAndAge)")
        }
        for warning in plan.warnings { session.note(warning.printable) }
        if images.missing > 0 {
            failures.append("some pushed images have no backup. See 'martlet health'")
        }
        if !plan.restores.isEmpty {
            try session.confirm(
                isAgreed, "restore these volumes, without what was written since their backups")
        }
        for (data, _, name) in plan.restores {
            do throws(CommandError) { operations.append(try begin(data, from: name)) } catch {
                failures.append("\(data.names): \(error.message)".printable)
            }
        }
        // A unit may need another to be healthy, so all are started first.
        for operation in operations {
            do throws(CommandError) {
                try VolumeClient(session).complete(operation, "restore \(operation.contents.names)")
            } catch {
                failures.append(error.message)
            }
        }
        guard failures.isEmpty else { throw .failed(failures.joined(separator: "; ")) }
        return plan.restores.map(\.data.name)
    }

    private func begin(_ data: VolumeSet, from name: BackupName) throws(CommandError)
        -> VolumeOperation
    {
        let (client, index) = (try VolumeClient(session), try vault.index(name))
        guard let group = client.view.volumeGroups.first(where: { $0.data == data }),
            !group.isOnline(client.view.machines)
        else { throw .failed("it is no longer lost") }
        let draft = try CommandError.mapping(
            VolumeRequest(group, in: client.view).restore(index.data.volumes))
        return try client.submit(
            try stage(draft, from: index, client), as: "restore \(data.names) from a backup")
    }
}

extension BackupName {
    var timeAndAge: String { "\(UTC.text(seconds: time)), \(Formatting.age(of: time)) ago" }
}
