package import ArgumentParser
internal import Backups
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import VolumeControl
internal import Volumes
internal import Wire

package struct VolumeBackupVerb: Verb {
    package static let examples = [
        Example("Back up one volume before a change", "martlet volume backup pgdata"),
        Example("Back up all that a recovery needs", "martlet volume backup"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "backup", "Back up volumes to the backup target now.",
            more: """
                Without a name, this backs up every volume that has scheduled backups, the pushed \
                images and the store. Needs the permission for 'martlet machine shell'.
                """)
    }

    @Argument(help: VolumeChoice.nameHelp) package var name: String?
    @Option(help: VolumeChoice.machineHelp) package var machine: String?
    @OptionGroup package var globalOptions: GlobalOptions

    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var options = ["--volumes", "--now"]
        if let name {
            options += [
                "--only",
                try VolumeClient(session, for: name).request(name, on: machine).group.data.id,
            ]
        }
        guard let member = try MachineShell.volumeBackupMember(session) else {
            throw .failed(
                "cannot take a backup: no member is online and has a release that backs up volumes")
        }
        session.note("'\(member.machine)' is taking the backup")
        if name == nil { _ = try member.runBackup(["--now"]) }
        let result = try member.runBackup(options, silence: Limits.volumeBackups) ?? .null
        let taken =
            (result["taken"]?.items?.compactMap(\.text) ?? [])
            + (name == nil ? ["the pushed images", "the store"] : [])
        guard !taken.isEmpty else {
            throw .failed("the volume has just changed, and no backup was taken. Try again")
        }
        session.print(result, or: "backed up \(taken.joined(separator: ", "))".printable)
    }
}

package struct VolumeRestoreVerb: Verb {
    package static let examples = [
        Example("List a volume's backups", "martlet volume restore pgdata"),
        Example("Restore the newest", "martlet volume restore pgdata latest"),
        Example("Restore all that was on lost machines", "martlet volume restore --lost"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "restore", "List a volume's backups, or restore one.",
            more: """
                The backup is unpacked and checked beside the volume, or on another machine if that \
                one is lost. Only then do the units restart on it, and what they had is set aside as \
                'diverged'. Volumes that were backed up together are restored together. The command \
                needs the CA key and access to the target, so run it with the config file from \
                'martlet cluster init', or on a member.
                """)
    }

    @Argument(help: VolumeChoice.nameHelp) package var name: String?
    @Argument(help: "The time of a backup, as the list shows it, or 'latest'.") package var backup:
        String?
    @Option(help: VolumeChoice.machineHelp) package var machine: String?
    @Flag(help: "Restore every volume and pushed image of which no online machine has a copy.")
    package var lost = false
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions

    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard lost == (name == nil) else { throw .usage("specify either a volume or --lost") }
        guard backup != nil || lost || !yes else {
            throw .usage("--yes needs a backup, such as 'latest'")
        }
        guard let restore = try VolumeRestore(session) else {
            throw .failed("no backup target is set. See 'martlet backup target set'")
        }
        guard let name else {
            let names = try restore.restoreLost(isAgreed: yes)
            return session.print(
                .strings(names),
                or: names.isEmpty
                    ? "no volume was restored. Those of machines that 'martlet machine list' still shows online are not lost"
                    : "restored \(Formatting.names(names))".printable)
        }
        let client = try VolumeClient(session, for: name)
        let request = try client.request(name, on: machine)
        let backups = restore.backups(for: request)
        guard let backup else { return list(backups, of: name, restore.vault, session) }
        guard
            let chosen = backups.first(where: {
                ["latest", UTC.text(seconds: $0.time), $0.description].contains(backup)
            })
        else {
            throw .failed(
                "'\(name)' has no backup '\(backup)'. 'martlet volume restore \(name)' lists them"
                    .printable)
        }
        let index = try restore.vault.index(chosen)
        let draft = try CommandError.mapping(request.restore(index.data.volumes))
        let subject =
            "\(draft.contents.names) on '\(draft.target)' from the backup of \(chosen.timeAndAge)"
        if let warning = request.fencingWarning { session.note(warning.printable) }
        try session.confirm(yes, "restore \(subject), without what was written since".printable)
        try client.carryOut(
            try restore.stage(draft, from: index, client), "restore \(subject)",
            done: "restored \(subject)")
    }

    private func list(
        _ backups: [BackupName], of name: String, _ vault: DataVault, _ session: CommandContext
    ) {
        var (table, rows) = (Table(["BACKUP", "AGE", "SIZE", "VOLUMES"], right: [2]), [JSON]())
        for backup in backups {
            let (index, time) = (try? vault.index(backup), UTC.text(seconds: backup.time))
            let volumes = index?.data.volumes.map(\.name)
            table.add([
                time, Formatting.age(of: backup.time),
                index.map { Formatting.size(Int64($0.size)) } ?? "-",
                volumes?.joined(separator: ", ") ?? "cannot be read",
            ])
            rows.append(
                JSON([
                    "name": .string(backup.description), "time": .string(time),
                    "bytes": index.map { .count($0.size) } ?? .null,
                    "volumes": .strings(volumes ?? []),
                ]))
        }
        session.print(.array(rows), or: rows.isEmpty ? "no backups found" : table.text)
        if !rows.isEmpty, !session.isJSON {
            session.note("to restore one, run 'martlet volume restore \(name.printable) BACKUP'")
        }
    }
}
