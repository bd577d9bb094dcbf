package import ArgumentParser
internal import BackupOperations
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
                images and the store, and checks a part of the volumes' backups. Needs the \
                permission for 'martlet machine shell', or the role of the volume's project.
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
        Example(
            "Write it to an archive instead",
            "martlet volume restore pgdata latest --output pgdata.tar"),
        Example("Restore all that was on lost machines", "martlet volume restore --lost"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "restore", "List a volume's backups, or restore one.",
            more: """
                The backup is unpacked and checked beside the volume, or on another machine if that \
                one is lost. Only then do the units restart on it, and what they had is set aside as \
                'diverged'. Their other volumes stay as they are, unless they are lost too. It \
                needs the project's role, or else the CA key: run it with the config file from \
                'martlet cluster init', or on a member.
                """)
    }

    @Argument(help: VolumeChoice.nameHelp) package var name: String?
    @Argument(help: "The time of a backup, as the list shows it, or 'latest'.") package var backup:
        String?
    @Option(help: VolumeChoice.machineHelp) package var machine: String?
    @Flag(help: "Restore every volume and pushed image of which no online machine has a copy.")
    package var lost = false
    @Flag(help: "Also restore the volumes that were backed up together with this one.")
    package var all = false
    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Write the backup as a tar archive, or '-' for standard output, and change no volume.",
            valueName: "file"))
    package var output: String?
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions

    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try checkUsage()
        guard let restore = try VolumeRestore(session) else { throw .failed(BackupTarget.unset) }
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
        guard let backup else {
            return try job(VolumeBackupList(restore.catalog, request, in: client.view)).print(
                of: name, session)
        }
        let index = try restore.choose(backup, for: request, in: client.view)
        guard let output else { return try replace(request, from: index, restore, client, session) }
        try restore.write(
            request.archived(in: index.data), of: index, to: try ArchiveOutput(output, session))
    }

    private func checkUsage() throws(CommandError) {
        guard lost == (name == nil) else { throw .usage("specify either a volume or --lost") }
        guard !all || output == nil else {
            throw .usage("an archive has one volume, so --output excludes --all")
        }
        let flags = [("--yes", yes && !lost), ("--all", all && !lost), ("--output", output != nil)]
        if backup == nil, let (flag, _) = flags.first(where: \.1) {
            throw .usage("\(flag) needs a backup, such as 'latest'")
        }
    }

    private func replace(
        _ request: VolumeRequest, from index: BackupIndex, _ restore: VolumeRestore,
        _ client: VolumeClient, _ session: CommandContext
    ) throws(CommandError) {
        let volumes = request.restored(from: index.data, all: all)
        let draft = try CommandError.mapping(request.restore(volumes))
        var others = index.data
        others.volumes.removeAll(where: volumes.contains)
        if !others.volumes.isEmpty {
            session.note("the backup also has \(others.names), which only --all restores".printable)
        }
        let subject =
            "\(draft.contents.names) on '\(draft.target)' from the backup of \(index.name.timeAndAge)"
        if let warning = request.fencingWarning { session.note(warning.printable) }
        try session.confirm(yes, "restore \(subject), without what was written since".printable)
        try client.carryOut(
            try restore.stage(draft, from: index, client), "restore \(subject)",
            done: "restored \(subject)")
    }
}
