package import ArgumentParser
internal import Base
internal import ClusterModel
package import CommandBase
internal import EventLoop
internal import Salvage
internal import Secrets
internal import Wire

package struct RestoreVerb: Verb {
    package static let examples = [
        Example(
            "Restore the first of three members",
            "martlet store restore monday.backup --data-dir /var/lib/martlet/store/m1 --name m1 "
                + "--initial-cluster m1=10.0.0.1:2380,m2=10.0.0.2:2380,m3=10.0.0.3:2380"),
        Example(
            "Restore to a point in time",
            "martlet store restore monday.backup tuesday.backup --data-dir m1 --name m1 "
                + "--to-time 2026-11-21T05:40:00Z"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "restore", "Restore backups into the data directory of a new cluster's member.",
            more: """
                Creates a data directory from a full backup and any incremental backups that \
                follow it. Run it on every machine of the new cluster with the same backups and \
                the same --initial-cluster, each with its own --name. Then start the members with \
                that member list, or without one. A directory that is in use or not empty is never \
                overwritten. Replaces 'etcdutl snapshot restore'.

                The new cluster gets a new cluster ID, so its members cannot mix with those of the \
                old one. Keys keep their history and revisions, leases restart with their full \
                TTL, and client sessions are preserved.

                With --to-revision or --to-time, the log in the incremental backups is replayed up \
                to the last whole entry that does not pass that point. Within an incremental \
                backup of kind 'changes', only keys and their leases advance to --to-revision; the \
                v2 keys tree, users and all other state stay as in the preceding backup, and \
                client sessions end.

                Secrets need the old cluster's secrets key. A member that still has its key file \
                needs nothing more; otherwise pass the file from 'martlet secret save-key' with \
                --secrets-key. Without the key, all else is restored.

                The CA key opens a scheduled backup, and the secrets key that a backup carries. It \
                is used if it is beside the CA certificate: on a member, or with --config \
                DIR/config.

                With --decrypt, every backup must be encrypted with that key; unencrypted backups \
                are rejected because they cannot be authenticated.
                """)
    }

    @Argument(help: "A full backup, followed by its incremental backups in order.") package
        var backups: [String]
    @Option(
        name: .customLong("data-dir"),
        help: ArgumentHelp("The data directory to create.", valueName: "directory"))
    package var dataDir: String
    @Option(help: "The member name.") package var name = "default"
    @Option(
        name: .customLong("initial-cluster"),
        help: ArgumentHelp(
            "All members of the new cluster, as comma-separated name=host:port pairs. "
                + "Default: only this member.",
            valueName: "members"))
    package var initialCluster: String?
    @Option(
        name: .customLong("cluster-token"),
        help: ArgumentHelp("The cluster token, as passed to martlet-store.", valueName: "token"))
    package var token = ""
    @Option(
        name: .customLong("to-revision"),
        help: ArgumentHelp("Restore the state at this revision.", valueName: "revision"))
    package var toRevision: Int64?
    @Option(
        name: .customLong("to-time"),
        help: ArgumentHelp(
            "Restore the state at this time, by the leader's clock: UTC, such as "
                + "2026-11-21T05:40:00Z, or seconds since the Unix epoch.",
            valueName: "time"))
    package var toTime: String?
    @Option(name: .customLong("bump-revision"), help: bumpHelp) package var bump: Int64 = 0
    @Option(
        help: ArgumentHelp(
            "Decrypt the backups with the key in this file.", valueName: "key-file"))
    package var decrypt: String?
    @Option(name: .customLong("secrets-key"), help: secretsKeyHelp) package var secretsKey: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let limit = try limit()
        try check(bump: bump)
        let access = try BackupAccess(backups[0], decrypt: decrypt, session)
        let key = access.key
        let secretsKeys = try access.secretsKeys(adding: try SecretsKeyring.read(secretsKey))
        let progress = OfflineProgress(session, "restore")
        defer { progress.end() }
        let outcome = try attempt { () throws(Salvage.Failure) in
            try Restoration(backups, to: dataDir, limit: limit, key: key).run(
                name: name, peerAddress: "127.0.0.1:2380", initialCluster: initialCluster,
                token: token, skipping: bump, progress: progress.show)
        }
        progress.end()
        let secrets = try RestoredSecrets(outcome.secretKeyIDs, in: dataDir, adding: secretsKeys)
        session.print(Rendering.object(json(outcome) + secrets.json), or: words(outcome))
        secrets.warnIfKeyIsMissing(session)
        notePause(of: outcome.rollouts, session)
    }

    private func limit() throws(CommandError) -> Restoration.Limit {
        guard toRevision == nil || toTime == nil else {
            throw .usage("--to-revision and --to-time are mutually exclusive")
        }
        if let toRevision {
            guard toRevision > 0 else { throw .usage("--to-revision must be greater than 0") }
            return .revision(toRevision)
        }
        guard let toTime else { return .end }
        guard let seconds = UTC.seconds(toTime) else {
            throw .usage(
                "invalid --to-time '\(toTime)': expected a time such as "
                    + "2026-11-21T05:40:00Z, or seconds since the Unix epoch"
            )
        }
        return .time(seconds)
    }

    private func words(_ outcome: Restoration.Outcome) -> String {
        let others =
            outcome.members == 1
            ? ""
            : " Restore the \(Formatting.count(outcome.members - 1, "other member")) the same "
                + "way, then start all members."
        return "restored \(Formatting.count(outcome.keys, "key")) at revision "
            + "\(outcome.revision) for member '\(name)' of cluster "
            + "\(Hex.id(outcome.cluster)) in '\(dataDir)'." + others
    }

    private func json(_ outcome: Restoration.Outcome) -> [(String, JSON)] {
        [
            ("directory", .string(dataDir)), ("cluster", .string(Hex.id(outcome.cluster))),
            ("member", .string(Hex.id(outcome.member))), ("revision", .integer(outcome.revision)),
            ("keys", .integer(Int64(outcome.keys))),
            ("index", .integer(Int64(clamping: outcome.index))),
            ("entries", .integer(Int64(outcome.entries))),
        ]
    }
}

package struct ForceNewClusterVerb: Verb {
    package static let examples = [
        Example(
            "Recover from the only surviving member",
            "martlet store force-new-cluster --data-dir /var/lib/martlet/store/m1 --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "force-new-cluster", "Turn a surviving member into a new single-member cluster.",
            more: """
                Use this only when quorum is permanently lost, and stop the member first. If the \
                other members are only temporarily down, bring them back instead; if all members \
                are lost, restore a backup. In a cluster from 'martlet cluster init', 'martlet \
                cluster recover' does all of this.

                The member keeps its state and applies every entry in its log, including entries \
                not known to be committed. Acknowledged writes that had not reached this member \
                are lost. The new cluster gets a new cluster ID, so the old members must rejoin \
                with empty data directories. The original data directory is kept next to the new \
                one.
                """)
    }

    @Option(
        name: .customLong("data-dir"),
        help: ArgumentHelp("The data directory of the stopped member.", valueName: "directory")
    )
    package var dataDir: String
    @Option(name: .customLong("secrets-key"), help: secretsKeyHelp) package var secretsKey: String?
    @Option(name: .customLong("bump-revision"), help: bumpHelp) package var bump: Int64 = 0
    @Option(
        help: ArgumentHelp(
            "Create the new data directory here, and leave the original where it is.",
            valueName: "directory"))
    package var output: String?
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try check(bump: bump)
        let forced = try attempt { () throws(Salvage.Failure) in try ForcedCluster(dataDir) }
        let given = try SecretsKeyring.read(secretsKey)
        // A key file inside the directory is moved aside with it.
        let keys = (try? SecretsKeyFile(inside: dataDir).read().adding(given)) ?? given
        try session.confirm(yes, question(forced))
        let outcome = try attempt { () throws(Salvage.Failure) in
            try forced.run(into: output, skipping: bump)
        }
        let secrets = try RestoredSecrets(outcome.secretKeyIDs, in: output ?? dataDir, adding: keys)
        session.print(
            Rendering.object(json(outcome, forced) + secrets.json), or: words(outcome, forced))
        secrets.warnIfKeyIsMissing(session)
        notePause(of: outcome.rollouts, session)
    }

    private func question(_ forced: ForcedCluster) -> String {
        let others = Formatting.count(max(0, forced.oldMembers - 1), "other member")
        return
            "turn member '\(forced.name)' into a new cluster at revision "
            + "\(forced.revision) or later, dropping \(others) and any writes that did not "
            + "reach this member"
    }

    private func words(_ outcome: ForcedCluster.Outcome, _ forced: ForcedCluster) -> String {
        let entries =
            "\(Formatting.count(outcome.entries)) log \(outcome.entries == 1 ? "entry" : "entries")"
        return
            "member '\(forced.name)' now forms cluster \(Hex.id(outcome.cluster)), with "
            + "\(Formatting.count(outcome.keys, "key")) at revision \(outcome.revision) "
            + "(\(entries) applied). Writes that reached only the other members are lost. "
            + "Start the member, then add new members. The original data directory is kept "
            + "in '\(outcome.kept)'"
    }

    private func json(_ outcome: ForcedCluster.Outcome, _ forced: ForcedCluster) -> [(String, JSON)]
    {
        [
            ("name", .string(forced.name)), ("cluster", .string(Hex.id(outcome.cluster))),
            ("member", .string(Hex.id(outcome.member))), ("revision", .integer(outcome.revision)),
            ("keys", .integer(Int64(outcome.keys))),
            ("entries", .integer(Int64(outcome.entries))), ("kept", .string(outcome.kept)),
        ]
    }
}

private var bumpHelp: ArgumentHelp {
    ArgumentHelp(
        "Increase the revision by this amount and mark earlier revisions as compacted, so that "
            + "clients of the old cluster never see the revision decrease.", valueName: "count")
}

private func check(bump: Int64) throws(CommandError) {
    guard (0...Limits.bump).contains(bump) else {
        throw .usage("--bump-revision must be between 0 and \(Limits.bump)")
    }
}

private func notePause(of rollouts: [[UInt8]], _ session: CommandContext) {
    if rollouts.contains(where: ReleaseRollout.isUnderWay) {
        session.note(ReleaseRollout.pauseNotice)
    }
}

private var secretsKeyHelp: ArgumentHelp {
    ArgumentHelp(
        "Add the key in this file, from 'martlet secret save-key', to the member's default "
            + "secrets key file.", valueName: "file")
}

/// A deed on files, whose failure is told as it is.
func attempt<R>(_ body: () throws(Salvage.Failure) -> R) throws(CommandError) -> R {
    do throws(Salvage.Failure) { return try body() } catch { throw .failed(error.description) }
}

/// The bar of a work that leaves the loop no turn.
final class OfflineProgress {
    private let session: CommandContext
    private let verb: String
    private let started: Instant
    private var shown = 0

    init(_ session: CommandContext, _ verb: String) {
        self.session = session
        self.verb = verb
        started = Loop.wallClock
    }

    func show(_ done: Int, of size: Int) {
        guard session.terminal.err.isTerminal, done - shown >= Limits.progressBytes else { return }
        shown = done
        let milliseconds = Loop.wallClock.since(started).nanoseconds / 1_000_000
        let bar = ProgressBar(
            verb, done: Int64(done), total: Int64(size), milliseconds: milliseconds, unit: .bytes)
        session.terminal.show(bar: bar.text)
    }

    func end() { session.terminal.eraseBar() }
}
