package import ArgumentParser
internal import BackupOperations
internal import Backups
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import ObjectStorage
internal import TLS
internal import Wire

package struct BackupTargetNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "target", "Manage the directory or bucket that backups are sent to.",
            [BackupTargetSetVerb.self, BackupTargetShowVerb.self, BackupTargetRemoveVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct BackupTargetSetVerb: Verb {
    package static let examples = [
        Example(
            "Send backups to a bucket, with the credentials in the environment",
            "martlet backup target set s3://backups/production --cluster-dir cluster"),
        Example(
            "Send them to a file system that the members have mounted",
            "martlet backup target set /mnt/backups --keep-days 90 --cluster-dir cluster"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "set", "Check a directory or an S3-compatible bucket, and send backups there.",
            more: """
                A bucket's settings are read from AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, \
                AWS_REGION, AWS_ENDPOINT_URL and AWS_CA_BUNDLE, and stored as a secret. It is \
                checked from here. A directory must exist on every member, and is checked there. \
                If the check fails, nothing is changed.

                Then the members send a first backup. If they cannot, the command exits with 1, \
                and they keep trying.
                """)
    }
    @Argument(help: "An absolute path, or s3://BUCKET[/PREFIX].") package var address: String
    @Option(help: ArgumentHelp("Keep this many of the newest backups.", valueName: "count"))
    package var keep = Retention.target.newest
    @Option(
        help: ArgumentHelp("Also keep the last backup of this many days.", valueName: "count"))
    package var keepDays = Retention.target.days
    @Option(
        help: ArgumentHelp(
            "Save the setting in this directory from 'martlet cluster init', for a recovery. "
                + "Default: the one that holds the config file.", valueName: "dir"))
    package var clusterDir: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let target = try target(session)
        let directory = try ClusterDirectory.find(clusterDir, session)
        try directory?.checkIsOfCluster(session)
        let members = try MachineShell.members(session)
        if case .directory(let path) = target.location, !members.isEmpty {
            for member in members { _ = try member.runBackup(["--check-target", path]) }
        } else {
            try Self.check(target.location)
        }
        try store(target, in: directory, session)
        let isSent = try sendFirstBackup(members, session)
        let saved = directory.map { " The setting is saved in '\($0.targetFile)'." } ?? ""
        session.print(
            target.json.adding([
                .init("saved", directory.map { .string($0.targetFile) } ?? .null),
                .init("sent", .bool(isSent)),
            ]),
            or: "\(target.summary)." + (isSent ? " It has a recent backup of the store." : "")
                + saved)
    }

    private func target(_ session: CommandContext) throws(CommandError) -> BackupTarget {
        guard (1...Limits.kept).contains(keep), (0...Limits.kept).contains(keepDays) else {
            throw .usage("--keep must be 1 to \(Limits.kept), and --keep-days 0 to \(Limits.kept)")
        }
        let location = try StorageLocation(address, session)
        switch location {
        case .bucket(let bucket) where bucket.isTemporary:
            throw .usage("credentials with AWS_SESSION_TOKEN expire. Use a permanent access key")
        case .directory(let path):
            let parent = Limits.readOnlyDirectories.first { (path + "/").hasPrefix($0 + "/") }
            if let parent { throw .usage("martlet-backup.service may not write below '\(parent)'") }
        case .bucket: break
        }
        return BackupTarget(location, Retention(newest: keep, days: keepDays))
    }

    static func check(_ location: StorageLocation) throws(CommandError) {
        try storage("use '\(location)' for backups") { () throws(StorageFailure) in
            try location.open().check()
        }
    }

    /// The file is written first and renamed last, so that a failure changes neither.
    private func store(
        _ target: BackupTarget, in directory: ClusterDirectory?, _ session: CommandContext
    ) throws(CommandError) {
        let draft = directory.map { $0.targetFile + ".new" }
        if let draft { try Descriptor.replace(draft, target.encoded, mode: 0o600) }
        defer { draft.map(Descriptor.remove) }
        let request = PutRequest(key: SystemKeys.backupTarget, value: target.encoded)
        let _: PutResponse = try session.call("set the backup target") {
            $0.put(request, session.retryPolicy, then: $1)
        }
        guard let directory, let draft else {
            return session.note(
                "a recovery needs this setting after the cluster is lost. To save it, run this "
                    + "again with --cluster-dir and the directory of 'martlet cluster init'")
        }
        try Descriptor.finish(try Descriptor.openToRead(draft), draft, as: directory.targetFile)
    }

    /// Returns false if no member could be asked.
    private func sendFirstBackup(_ members: [MachineShell], _ session: CommandContext)
        throws(CommandError) -> Bool
    {
        var (isSent, failures) = (false, [String]())
        for member in members {
            do throws(CommandError) { isSent = try member.runBackup([]) != nil || isSent } catch {
                failures.append(error.message)
            }
        }
        guard let failure = failures.first else { return isSent }
        throw .failed("the target is set, but does not work \(failure). The members keep trying")
    }
}

package struct BackupTargetShowVerb: Verb {
    package static let examples = [Example("Show where backups go", "martlet backup target show")]
    package static var configuration: CommandConfiguration {
        entry(
            "show", "Show the target and its retention, without the credentials.",
            more: "Exits with 1 if no target is set.")
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard let target = try BackupTarget.read(session) else {
            throw .failed("no backup target is set. Use 'martlet backup target set ADDRESS'")
        }
        session.print(target.json, or: target.summary)
    }
}

package struct BackupTargetRemoveVerb: Verb {
    package static let examples = [Example("Stop sending backups", "martlet backup target remove")]
    package static var configuration: CommandConfiguration {
        entry(
            "remove", "Stop sending backups to the target.",
            more: """
                The backups there stay, and so does the copy of the setting in the cluster's \
                directory. The members keep taking their own.
                """, aliases: ["rm"])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer: DeleteRangeResponse = try session.call("remove the backup target") {
            $0.delete(
                DeleteRangeRequest(key: SystemKeys.backupTarget), session.retryPolicy, then: $1)
        }
        // This ends their problems with the target now, and not at the timer's next run.
        for member in answer.deleted > 0 ? (try? MachineShell.members(session)) ?? [] : [] {
            _ = try? member.runBackup([])
        }
        session.print(
            JSON(["removed": .bool(answer.deleted > 0)]),
            or: answer.deleted > 0 ? "removed the backup target" : "no backup target was set")
    }
}

extension BackupTarget {
    private var endpoint: String? {
        if case .bucket(let bucket) = location { bucket.endpoint } else { nil }
    }

    fileprivate var summary: String {
        "backups are sent to '\(location)'" + (endpoint.map { " at \($0)" } ?? "")
            + ", which keeps the newest \(retention.newest) and one each of "
            + Formatting.count(retention.days, "day")
    }

    fileprivate var json: JSON {
        JSON([
            "address": .string(location.description),
            "endpoint": endpoint.map(JSON.string) ?? .null,
            "keep": .count(retention.newest), "keep_days": .count(retention.days),
        ])
    }
}

extension ClusterDirectory {
    /// Another cluster's directory would lose the address of its own backups.
    fileprivate func checkIsOfCluster(_ session: CommandContext) throws(CommandError) {
        guard let files = try session.tlsFiles() else { return }
        let trusted = try files.authorities().compactMap { $0.publicKey?.pem }
        guard keys.contains(where: { trusted.contains($0.key.publicKey.pem) }) else {
            throw .failed(
                "'\(path)' is the directory of another cluster: its CA is not in '\(files.caCertificate)'"
            )
        }
    }
}
