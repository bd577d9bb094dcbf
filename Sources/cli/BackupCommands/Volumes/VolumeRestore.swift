internal import BackupOperations
internal import Backups
internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import UnitFiles
internal import VolumeControl
internal import Volumes
internal import Wire

/// Restores volumes from their backups.
struct VolumeRestore {
    let catalog: VolumeCatalog
    private let session: CommandContext

    /// Nil if the cluster has no target. A restored store may have older credentials than `directory`.
    init?(_ session: CommandContext, _ directory: ClusterDirectory? = nil) throws(CommandError) {
        var target = try directory?.savedTarget()
        if target == nil { target = try BackupTarget.read(session) }
        guard let target else { return nil }
        let keys = directory?.keys ?? CAKey.atHand(session)
        catalog = try job(VolumeCatalog(target, keys, JobSession(session)))
        self.session = session
    }

    /// `word` is a backup's time or name, or "latest".
    func choose(_ word: String, for request: VolumeRequest, in view: ClusterView)
        throws(CommandError) -> BackupIndex
    {
        let name = request.single.name
        let chosen = catalog.backups(for: request).first {
            ["latest", UTC.text(seconds: $0.time), $0.description].contains(word)
        }
        guard let chosen else {
            throw .failed(
                "'\(name)' has no backup '\(word)'. 'martlet volume restore \(name)' lists them"
                    .printable)
        }
        if word == "latest" { try checkIsIntact(chosen, request, view) }
        return try job(catalog.index(chosen))
    }

    /// Only an operator can tell whether the data from before a fresh start counts, or that from after it.
    private func checkIsIntact(_ newest: BackupName, _ request: VolumeRequest, _ view: ClusterView)
        throws(CommandError)
    {
        guard let intact = try job(catalog.history(of: request, in: view)).lastIntact else {
            return
        }
        let message =
            "the newest backup (\(newest.timeAndAge)) was taken after a volume began again. Name that "
            + "time, or restore the last backup before with 'martlet volume restore "
            + "\(request.single.name) \(UTC.text(seconds: intact.time))'"
        throw .failed(message.printable)
    }

    func stage(_ draft: VolumeOperation, from index: BackupIndex, _ client: VolumeClient)
        throws(CommandError) -> VolumeOperation
    {
        var open: ByteSource?
        return try client.stage(draft, isTrusted: true) { volume throws(CommandError) in
            let next = try job(open ?? catalog.archive(of: volume, in: index))
            let bytes = try job(next())
            open = bytes.isEmpty ? nil : next
            return bytes
        }
    }

    func write(_ volume: VolumeName, of index: BackupIndex, to output: ArchiveOutput)
        throws(CommandError)
    {
        let next = try job(catalog.archive(of: volume, in: index))
        var bytes = try job(next())
        guard !bytes.isEmpty else {
            throw .failed("'\(volume.name)' did not exist when that backup was taken".printable)
        }
        try output.write("downloading") { add throws(CommandError) in
            while !bytes.isEmpty {
                try add(bytes)
                bytes = try job(next())
            }
        }
    }

    /// Restores the pushed images that no machine has, and the volumes of which none has any copy.
    /// Returns the names of the volumes.
    func restoreLost(isAgreed: Bool) throws(CommandError) -> [String] {
        let view = try VolumeClient(session).view
        let images = try job(catalog.restoreLostImages(view))
        if images.restored > 0 {
            session.note("restored \(Formatting.count(images.restored, "blob")) of pushed images")
        }

        let plan = LostVolumePlan(view) { catalog.backups(for: $0).first }
        var (operations, failures) = ([VolumeOperation](), plan.failures.map(\.printable))
        for (data, machine, name) in plan.restores {
            let lost = "\(data.names) was on '\(machine)', which is lost or offline".printable
            session.note("\(lost). Its newest backup is from \(name.timeAndAge)")
            guard let gap = gap(in: name, of: data) else { continue }
            session.note("warning: \(gap)")
            failures.append(gap)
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
        // A unit may need another to be healthy, so all are started first. One that lacks a volume stays down.
        for operation in operations
        where plan.restores.contains(where: { $0.data == operation.contents }) {
            do throws(CommandError) {
                let what = "run the units of \(operation.contents.names) on its backup"
                try VolumeClient(session).complete(operation, what)
            } catch {
                failures.append(error.message)
            }
        }
        guard failures.isEmpty else { throw .failed(failures.joined(separator: "; ")) }
        return plan.restores.flatMap { data, _, _ in
            data.volumes.map { $0.volume.fullName(in: data.namespace) }
        }
    }

    /// Names the volumes that the units have gained since the backup. `begin` reports an unreadable index.
    private func gap(in name: BackupName, of data: VolumeSet) -> String? {
        guard let index = try? catalog.index(name) else { return nil }
        var rest = data
        rest.volumes.removeAll(where: index.data.volumes.contains)
        guard !rest.volumes.isEmpty else { return nil }
        let advice =
            "See 'martlet volume restore \(rest.name)', or give it up with 'martlet volume abandon'"
        return "the newest backup lacks \(rest.names), which its units wait for. \(advice)"
            .printable
    }

    private func begin(_ data: VolumeSet, from name: BackupName) throws(CommandError)
        -> VolumeOperation
    {
        let (client, index) = (try VolumeClient(session), try job(catalog.index(name)))
        guard let group = client.view.volumeGroups.first(where: { $0.data == data }),
            !group.isOnline(client.view.machines)
        else { throw .failed("it is no longer lost") }
        let request = VolumeRequest(
            group, data.volumes.first(where: index.data.volumes.contains), in: client.view)
        try checkIsIntact(name, request, client.view)
        let draft = try CommandError.mapping(request.restore(index.data.volumes))
        return try client.submit(
            try stage(draft, from: index, client), as: "restore \(data.names) from a backup")
    }
}

extension BackupName {
    var timeAndAge: String { "\(UTC.text(seconds: time)), \(Formatting.age(of: time)) ago" }
}
