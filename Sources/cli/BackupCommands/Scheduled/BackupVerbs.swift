package import ArgumentParser
internal import BackupOperations
internal import Backups
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Daemon
internal import EventLoop
internal import Glibc
internal import ObjectStorage
internal import Volumes
internal import Wire

package struct BackupListVerb: Verb {
    package static let examples = [
        Example("List the backups on the members and in the target", "martlet backup list"),
        Example("List the target's while no member runs", "martlet backup list --offline cluster"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "list", "List the backups on the members and in the target.",
            more: "Exits with 1 if the target cannot be read.", aliases: ["ls"])
    }
    @Option(help: offlineHelp) package var offline: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let inventory: BackupInventory
        if let offline {
            inventory = try BackupInventory(try ClusterDirectory(offline).requiredTarget().location)
        } else {
            inventory = try BackupInventory(session)
        }
        let rows = inventory.backups.map { Row($0, series: inventory.series) }
        var table = Table(["NAME", "AGE", "SIZE", "KEPT BY", "NOTE"], right: [2])
        for row in rows { table.add(row.cells) }
        let none = inventory.failure == nil ? "no backups found" : "the members keep no backups"
        session.print(.array(rows.map(\.json)), or: rows.isEmpty ? none : table.text)
        if let failure = inventory.failure { throw failure }
    }

    private struct Row {
        let name: BackupName
        let size: Int
        var holders: [String] = []
        let isOfOtherCluster: Bool

        init(_ copies: [BackupInventory.Copy], series: String?) {
            (name, size) = (copies[0].entry.name, copies[0].entry.size)
            isOfOtherCluster = series != nil && series != name.series
            for copy in copies where !holders.contains(copy.holder) { holders.append(copy.holder) }
        }

        var cells: [String] {
            [
                name.description,
                Formatting.time(seconds: Int64(Loop.wallSeconds) - Int64(name.time)),
                Formatting.size(Int64(size)), holders.joined(separator: ", "),
                isOfOtherCluster ? "of another cluster" : "",
            ]
        }

        var json: JSON {
            JSON([
                "name": .string(name.description), "time": .string(UTC.text(seconds: name.time)),
                "revision": .integer(name.revision), "bytes": .count(size),
                "series": .string(name.series), "empty": .bool(name.isEmpty),
                "encrypted": .bool(name.keyID != BackupName.noKey), "kept_by": .strings(holders),
            ])
        }
    }
}

private var offlineHelp: ArgumentHelp {
    ArgumentHelp(
        "Do not contact the cluster; use the target and the CA key in this directory from "
            + "'martlet cluster init'.", valueName: "dir")
}

package struct BackupCreateVerb: Verb {
    package static let examples = [
        Example("Take a backup before a change", "martlet backup create")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "create", "Have a member take a backup now, and send it to the target.",
            more:
                "It is of the store; see also 'martlet volume backup'. Needs the permission for 'martlet machine shell'."
        )
    }
    @Option(help: "The member's machine. Default: the first that is online.")
    package var machine: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let members = try MachineShell.members(session).filter {
            machine ?? $0.machine == $0.machine
        }
        for member in members {
            guard let result = try member.runBackup(["--now"]) else { continue }
            return session.print(
                result.adding([.init("machine", .string(member.machine))]),
                or: "on '\(member.machine)': \(BackupRunVerb.summary(result))")
        }
        let subject = machine.map { "'\($0.printable)' is no member that" } ?? "no member"
        throw .failed(
            "cannot take a backup: \(subject) is online and has a release with scheduled backups. "
                + "Use 'martlet store backup FILE'")
    }
}

package struct BackupGetVerb: Verb {
    package static let examples = [
        Example("Copy the newest backup to this directory", "martlet backup get latest"),
        Example(
            "Copy it from the target while no member runs",
            "martlet backup get latest --offline cluster --output last.backup"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "get", "Copy a backup from a member or the target to a file.",
            more: """
                The copy stays encrypted. It is verified if the CA key is at hand, as with \
                --config DIR/config. No file is overwritten.
                """)
    }
    @Argument(help: "A name from 'martlet backup list', or 'latest'.") package var name: String
    @Option(help: ArgumentHelp("The file to write. Default: the backup's name.", valueName: "file"))
    package var output: String?
    @Option(help: offlineHelp) package var offline: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard name == "latest" || BackupName(name) != nil else {
            throw .usage("'\(name.printable)' is not a backup's name. Try 'martlet backup list'")
        }
        guard let offline else {
            let (backup, places) = try find(session)
            return try get(backup, from: places[...], CAKey.atHand(session), session)
        }
        let directory = try ClusterDirectory(offline)
        let location = try directory.requiredTarget().location
        let backup: BackupName
        if let named = BackupName(name) {
            backup = named
        } else {
            backup = try directory.newest(in: location)
        }
        try get(backup, from: [BackupPlace(location)], directory.keys, session)
    }

    private func find(_ session: CommandContext) throws(CommandError) -> (BackupName, [BackupPlace])
    {
        let inventory = try BackupInventory(session)
        let found = inventory.backups.first {
            name == "latest"
                ? $0[0].entry.name.series == inventory.series : $0[0].entry.name.description == name
        }
        guard let found else {
            throw inventory.failure
                ?? .failed("backup '\(name)' not found. Try 'martlet backup list'")
        }
        if let failure = inventory.failure { session.note(failure.message) }
        return (found[0].entry.name, found.map(\.place))
    }

    /// Tries each place in turn.
    private func get(
        _ backup: BackupName, from places: ArraySlice<BackupPlace>, _ keys: [CAKey],
        _ session: CommandContext
    ) throws(CommandError) {
        let (path, place) = (output ?? backup.description, places[places.startIndex])
        guard !Descriptor.exists(path) else {
            throw .failed("'\(path)' already exists. Choose another name with --output")
        }
        let access: BackupAccess?
        do throws(CommandError) {
            try place.download(backup, to: path)
            access = try BackupAccess(path, nil, keys)
            _ = try access?.verify(path)
        } catch {
            Descriptor.remove(path)
            guard places.count > 1 else { throw error }
            session.note("\(error.message); trying another copy")
            return try get(backup, from: places.dropFirst(), keys, session)
        }
        session.print(
            JSON([
                "name": .string(backup.description), "file": .string(path),
                "source": .string(place.label), "verified": .bool(access != nil),
            ]),
            or: "saved '\(path)' from '\(place.label)'; "
                + (access == nil ? "it is not verified, for lack of its CA key" : "it is intact"))
    }
}

package struct BackupRunVerb: Verb {
    package static let examples = [Example("Do what is due on this member", "martlet backup run")]
    package static var configuration: CommandConfiguration {
        entry(
            "run", "Take, verify, send and delete this member's backups as is due.",
            more: """
                martlet-backup.timer runs this on each member every five minutes. The result is \
                recorded for 'martlet health'.
                """)
    }
    @Flag(help: "Take and send a backup even if none is due.") package var now = false
    @Option(help: "Where the backups are kept.") package var directory = LocalBackups.defaultPath
    @Option(help: ArgumentHelp("The CA key to encrypt them with, if it exists.", valueName: "file"))
    package var caKey = CAKey.machineDirectory + "/ca.key"
    @Option(help: "The name to record the result under. Default: the host name.")
    package var machine: String?
    @Flag(help: "Back up the volumes and the pushed images instead of the store.") package
        var volumes = false
    /// The ID of the one set of volumes that `volume backup` asks for.
    @Option(help: .private) package var only: String?
    /// Only checks that this directory can be a target; `backup target set` asks each member to.
    @Option(help: .private) package var checkTarget: String?
    /// Only serves a `ResticDump` as a `RemoteStream`, for a restore on a computer without restic.
    @Flag(help: .private) package var dump = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if let checkTarget { return try BackupTargetSetVerb.check(.directory(checkTarget)) }
        if dump {
            return try job(
                RemoteStream.serve { try ResticDump(decoding: $0).start(on: session.loop) })
        }
        if volumes { return try backUpVolumes(session) }
        var run = try job(
            BackupRun(JobSession(session), machine: machine ?? ThisMachine.name) {
                try LocalBackups(
                    directory, Descriptor.exists(caKey) ? CAKey(path: caKey) : nil, session)
            })
        try job(run.perform(isForced: now))
        if let damage = run.damage { session.note(damage) }
        let result = JSON([
            "taken": run.taken.map { .string($0.description) } ?? .null,
            "sent_to": run.sentTo.map(JSON.string) ?? .null,
        ])
        if session.isJSON || run.taken != nil || run.sentTo != nil {
            session.print(result, or: Self.summary(result))
        }
        guard run.failures.isEmpty else { throw .failed(run.failures.joined(separator: "; ")) }
    }

    /// Without --now, only the first member does anything.
    private func backUpVolumes(_ session: CommandContext) throws(CommandError) {
        let key = Result { try CAKey(path: caKey) }.mapError { BackupFailure($0) }
        var run = VolumeBackupRun(JobSession(session), key: key, isForced: now)
        let first = now ? nil : try MachineShell.volumeBackupMember(session)
        if now || first?.machine == machine ?? ThisMachine.name {
            // Runs on one machine take turns.
            let lock = try? FileDescriptor(opening: caKey, O_RDONLY)
            defer { extendLifetime(lock) }
            _ = try BlockingCalls(session).run { lock.map { flock($0.raw, LOCK_EX) } }
            try job(run.perform(only: only))
        }
        let taken = run.taken.map { "\($0.data.names) (\(Formatting.size(Int64($0.size))))" }
        if session.isJSON || !taken.isEmpty {
            session.print(
                JSON(["taken": .strings(taken)]),
                or: "backed up \(taken.joined(separator: ", "))".printable)
        }
        for warning in run.warnings { session.note("warning: \(warning)".printable) }
        guard run.failures.isEmpty else {
            throw .failed(run.failures.joined(separator: "; ").printable)
        }
    }

    static func summary(_ result: JSON) -> String {
        let (taken, address) = (
            result["taken"]?.text?.printable, result["sent_to"]?.text?.printable
        )
        guard let taken else { return "sent the newest backup to '\(address ?? "")'" }
        return "took and verified '\(taken)'" + (address.map { ", and sent it to '\($0)'" } ?? "")
    }
}
