internal import BackupOperations
internal import Backups
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
internal import CommandBase
internal import ObjectStorage

/// The scheduled backups of a running cluster, on its members and in its target.
struct BackupInventory {
    struct Copy {
        let entry: BackupPlace.Entry
        /// A member's name, or the target's address.
        let holder: String
        let place: BackupPlace
    }

    private(set) var copies: [Copy] = []
    /// Why the target's backups are missing.
    private(set) var failure: CommandError?
    /// Nil if it is unknown.
    private(set) var series: String?

    /// The members' backups are those that their last runs have recorded.
    init(_ session: CommandContext) throws(CommandError) {
        let members = try MachineShell.members(session)
        let statuses = try session.read(ClusterReader([.health], in: nil), "read the backups")
            .view.backups
        series = try job(BackupSchedule.series(JobSession(session)))
        for member in members {
            let entries = (statuses[member.machine]?.files ?? []).compactMap { file in
                BackupName(file.name).map { BackupPlace.Entry(name: $0, size: file.size) }
            }
            add(entries, of: member.machine, member.place(LocalBackups.defaultPath))
        }
        do throws(CommandError) { try addTarget(members, session) } catch { failure = error }
    }

    /// Only those in a target, which needs no cluster.
    init(_ location: StorageLocation) throws(CommandError) {
        let place = BackupPlace(location)
        add(try place.list(), of: place.label, place)
    }

    /// A directory is read on the members, which may or may not share it.
    private mutating func addTarget(_ members: [MachineShell], _ session: CommandContext)
        throws(CommandError)
    {
        guard let location = try BackupTarget.read(session)?.location else { return }
        var places = [BackupPlace(location)]
        if case .directory(let path) = location, !members.isEmpty {
            places = members.map { $0.place(path) }
        }
        for place in places { add(try place.list(), of: location.description, place) }
    }

    private mutating func add(
        _ entries: [BackupPlace.Entry], of holder: String, _ place: BackupPlace
    ) {
        copies += entries.map { Copy(entry: $0, holder: holder, place: place) }
    }

    /// The copies of each backup, newest backup first.
    var backups: [[Copy]] {
        Dictionary(grouping: copies, by: \.entry.name).sorted { $0.key > $1.key }.map(\.value)
    }
}
