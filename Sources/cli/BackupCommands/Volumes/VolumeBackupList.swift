internal import BackupOperations
internal import Backups
internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import VolumeControl
internal import Wire

/// What `martlet volume restore NAME` prints.
struct VolumeBackupList {
    private var table = Table(["BACKUP", "AGE", "SIZE", "VOLUMES", "NOTE"], right: [2])
    private var rows: [JSON] = []
    private var warnings: [String] = []

    init(_ catalog: VolumeCatalog, _ request: VolumeRequest, in view: ClusterView) throws {
        let marked = try catalog.history(of: request, in: view).marked
        for backup in catalog.backups(for: request) {
            add(backup, try catalog.readableIndex(backup), isMarked: marked.contains(backup))
            do { _ = try catalog.index(backup) } catch {
                warnings.append(BackupFailure(error).message)
            }
        }
    }

    private mutating func add(_ backup: BackupName, _ index: BackupIndex?, isMarked: Bool) {
        let (time, volumes) = (UTC.text(seconds: backup.time), index?.data.volumes.map(\.name))
        table.add([
            time, Formatting.age(of: backup.time),
            index.map { Formatting.size(Int64($0.size)) } ?? "-",
            volumes?.joined(separator: ", ") ?? "cannot be read",
            isMarked ? "the last before a volume began again" : "",
        ])
        rows.append(
            JSON([
                "name": .string(backup.description), "time": .string(time),
                "bytes": index.map { .count($0.size) } ?? .null, "volumes": .strings(volumes ?? []),
                "began_again_after": .bool(isMarked),
            ]))
    }

    func print(of name: String, _ session: CommandContext) {
        if let warning = warnings.first { session.note("warning: \(warning)".printable) }
        session.print(.array(rows), or: rows.isEmpty ? "no backups found" : table.text)
        if !rows.isEmpty, !session.isJSON {
            session.note("to restore one, run 'martlet volume restore \(name.printable) BACKUP'")
        }
    }
}
