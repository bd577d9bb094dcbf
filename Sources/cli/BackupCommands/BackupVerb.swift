internal import Archive
package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
package import CommandBase
internal import Disk
internal import EventLoop
internal import Salvage
internal import Secrets
internal import TLS
internal import Wire

package struct BackupVerb: Verb {
    package static let examples = [
        Example("Take a full backup", "martlet store backup monday.backup"),
        Example(
            "Take an incremental backup",
            "martlet store backup tuesday.backup --since monday.backup"),
        Example("Limit the transfer rate", "martlet store backup monday.backup --rate 10MiB"),
        Example(
            "Encrypt the backup",
            "martlet store backup monday.backup --encrypt backup.key"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "backup", "Save a full or incremental backup to a file.",
            more: """
                A backup contains the keys with their history, leases, users, the v2 keys tree and \
                all other state as of one Raft log entry, including every write acknowledged \
                before it started. The store keeps serving requests. The file gets its final name \
                only when it is complete and synced to disk; checksums detect later corruption or \
                truncation ('martlet store verify FILE'). Replaces 'etcdctl snapshot save'.

                An incremental backup (--since) contains the log entries since an earlier backup. \
                A full backup and an unbroken chain of incremental backups can be restored to any \
                revision or time that they cover.

                Members retain about 16 MiB of log. If the entries are gone, the command reports \
                this and writes a backup of kind 'changes' instead: every key revision since the \
                earlier backup, plus the current value of all other state. It can be restored to \
                any revision, but not to a time before its end. Once those revisions have been \
                compacted, take a full backup.

                Secrets are encrypted with the cluster's secrets key. A full backup that the role \
                'root' takes over TLS carries that key, sealed so that only the CA key opens it. \
                For any other, save the key with 'martlet secret save-key FILE'.

                With --encrypt, the file cannot be read or modified undetected without the key \
                (AES-256-GCM, with a per-file key derived by scrypt). Generate a key with 'head -c \
                32 /dev/urandom | base64 >backup.key' and store it apart from the backups: they \
                cannot be restored without it. A full backup and its incremental backups must use \
                the same key. Pass it to 'restore' and 'verify' with --decrypt.
                """)
    }

    @Argument(help: "The file to write.") package var file: String
    @Option(
        help: ArgumentHelp(
            "Take an incremental backup of the changes since this backup.", valueName: "backup"))
    package var since: String?
    @Option(
        help: ArgumentHelp(
            "Maximum bytes per second, such as '500KiB' or '10MiB'. Default: unlimited.",
            valueName: "size"))
    package var rate: SizeArgument?
    @Option(
        help: ArgumentHelp(
            "Encrypt with the key in this file. The --since backup must use the same key.",
            valueName: "key-file"))
    package var encrypt: String?
    @Flag(help: "Overwrite the file if it exists.") package var force = false
    @Flag(
        help: ArgumentHelp(
            "Back up the contacted member's local state, which may be stale. Works without "
                + "quorum, unless the member has log entries that it has not applied."))
    package var serializable = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var request = BackupRequest(
            bytesPerSecond: rate?.bytes ?? 0, serializable: serializable)
        let key = try KeyFile.read(encrypt)
        let base = try since.map { (path) throws(CommandError) in
            try BackupVerb.label(of: path, key)
        }
        if let base {
            request.sinceIndex = base.mark.index
            request.sinceTerm = base.mark.term
            request.sinceRevision = base.revision
            request.changes = true
        }
        if serializable { try BackupVerb.checkLog(session) }
        // Before there is anything that it would leave behind.
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        let sink = try BackupSink(file, overwrites: force, since: base, key)
        sink.note = { session.note($0) }
        let progress = ProgressReporter(session, "backup", unit: .bytes, sink.state)
        defer { progress.end() }
        // Whatever holds on to the sink: nothing is left of what is not whole.
        defer { sink.discard() }
        interrupt.onCome = { sink.giveUp("interrupted; backup '\(sink.path)' was not written") }
        let transfer = BackupTransfer(
            request: request, policy: downloadPolicy(session),
            authorities: base == nil ? try authorities(session) : [], session: session)
        let carriesKeys = try transfer.run(into: sink, as: file)
        progress.end()
        session.print(sink.json, or: sink.words)
        guard sink.hasEncryptedSecrets, !carriesKeys else { return }
        session.note(
            "the secrets in this backup can be restored only with the cluster's secrets key. If you "
                + "have not saved it yet, run 'martlet secret save-key FILE'")
    }

    /// The CAs that the command trusts; none without TLS.
    private func authorities(_ session: CommandContext) throws(CommandError) -> [PublicKey] {
        try session.tlsFiles()?.authorities().compactMap(\.publicKey) ?? []
    }

    /// A backup holds what the member has applied, and must not pass for all that it has.
    private static func checkLog(_ session: CommandContext) throws(CommandError) {
        let status: StatusResponse = try session.call("read the member's status") {
            $0.status(of: nil, session.retryPolicy, then: $1)
        }
        guard status.strandedEntries > 0 else { return }
        throw .failed(
            "cannot back up '\(status.name)': without a leader it cannot apply the last "
                + "\(counted(status.strandedEntries, "entry", "entries")) of its log, which may hold "
                + "acknowledged writes. 'martlet cluster recover' and 'martlet store "
                + "force-new-cluster' apply them, and keep the data directory as it is")
    }

    private static func label(
        of path: String, _ key: BackupKey?
    ) throws(CommandError) -> Archive.Header {
        do throws(ArchiveReader.Failure) {
            return try ArchiveReader(path, key: key).header
        } catch {
            guard case .sealed(_, .needsKey) = error else { throw .failed(error.description) }
            throw .failed(
                "cannot read base backup '\(path)': it is encrypted. Pass its key file "
                    + "with --encrypt"
            )
        }
    }

    /// How long nothing may come: a checkpoint must be written first, and at a low rate one part
    /// takes a while.
    private func downloadPolicy(_ session: CommandContext) -> CallPolicy {
        var policy = session.retryPolicy
        let pause = rate.map { Limits.backupPart / $0.bytes } ?? 0
        let least = globalOptions.timeout?.span ?? Limits.backupIdleTimeout
        policy.timeout = .milliseconds(least.nanoseconds / 1_000_000 + pause * 1000)
        return policy
    }
}

/// Where the parts of a backup go.
final class BackupSink {
    private let writer: ArchiveWriter
    private let since: Archive.Header?
    private let isEncrypted: Bool
    private var head: BackupHead?
    private var label: Archive.Header?
    /// Why it cannot be written.
    private(set) var broken: String?
    private(set) var hasEncryptedSecrets = false
    var backup: Backup?
    var then: Client.Then<BackupResponse>?
    /// Hears what the backup waits for.
    var note: (String) -> Void = { _ in }
    /// A block that comes before the store's; empty for none.
    var preamble: [UInt8] = []
    /// Is asked before each part, with its size and that of the file so far.
    var admit: (Int, Int) throws(CommandError) -> Void = { _, _ in }
    private var waiting = ""

    init(
        _ path: String, overwrites: Bool, since: Archive.Header?, _ key: BackupKey?
    ) throws(CommandError) {
        self.since = since
        isEncrypted = key != nil
        do throws(ArchiveWriter.Refusal) {
            writer = try ArchiveWriter(path, overwrites: overwrites, key: key)
        } catch {
            throw .failed("cannot write the backup: \(error)")
        }
    }

    /// Bytes that came, and how many will if that is known.
    func state() -> (done: Int64, total: Int64?, keys: Int) {
        let total = Int64(clamping: head?.expectedBytes ?? 0)
        return (Int64(clamping: writer.totals.bytes), total > 0 ? total : nil, 0)
    }

    func add(_ part: BackupResponse) {
        guard broken == nil else { return }
        if !part.waiting.isEmpty, part.waiting != waiting {
            waiting = part.waiting
            note(waiting)
        }
        hasEncryptedSecrets =
            hasEncryptedSecrets || SecretResponses.hasEncryptedSecret(part.records.span)
        do throws(CommandError) { try admit(part.records.count, writer.size) } catch {
            return giveUp(error.message)
        }
        do throws(DiskFailure) {
            if let head = part.head { try begin(head, part.header) }
            try writer.add(part.records.span)
        } catch {
            giveUp(error.description)
        }
    }

    private func begin(_ head: BackupHead, _ header: ResponseHeader?) throws(DiskFailure) {
        let label = Archive.Header(
            kind: since == nil ? .full : head.changes ? .changes : .increment,
            cluster: header?.clusterID ?? 0,
            member: header?.memberID ?? 0, from: since?.mark ?? .zero,
            mark: Archive.Mark(index: head.index, term: head.term), revision: head.revision,
            digest: head.digest, clusterTime: head.clusterTime, wallTime: head.wallTime)
        if let since, since.cluster != label.cluster {
            return giveUp(
                "cannot take an incremental backup: the base backup is from cluster "
                    + "\(Hex.id(since.cluster)), but this is cluster \(Hex.id(label.cluster)). "
                    + "Take a full backup"
            )
        }
        self.head = head
        self.label = label
        try writer.begin(label)
        let preamble = preamble
        try writer.add(preamble.span)
    }

    func giveUp(_ words: String) {
        guard broken == nil else { return }
        broken = words
        backup?.cancel()
        then?(.failure(.cancelled))
    }

    func finish() throws(CommandError) {
        do throws(DiskFailure) { try writer.finish() } catch { throw .failed(error.description) }
    }

    var path: String { writer.path }

    func discard() { writer.discard() }

    private var size: Int64 { Int64(writer.size) }

    var words: String {
        guard let label else { return "" }
        let revision = label.revision
        let entries =
            label.from.index == label.mark.index
            ? "without changes" : "of log entries \(label.from.index + 1) to \(label.mark.index)"
        let what =
            label.kind == .full
            ? "full backup at revision \(revision)"
            : "incremental backup \(entries), up to revision \(revision),"
        let details = Formatting.size(size) + (isEncrypted ? ", encrypted" : "")
        let saved = "saved \(what) to '\(writer.path)' (\(details))"
        guard label.kind == .changes else { return saved }
        return saved
            + ". The log no longer has those entries, so the backup contains their changes: "
            + "it can be restored to any revision, but not to a time before its end"
    }

    var json: JSON {
        guard let label else { return .null }
        return Rendering.object(
            [
                ("file", .string(writer.path)), ("bytes", .integer(size)),
                ("encrypted", .bool(isEncrypted)),
            ] + Rendering.members(label))
    }
}

extension Rendering {
    static func members(_ label: Archive.Header) -> [(String, JSON)] {
        var members: [(String, JSON)] = [
            ("kind", .string("\(label.kind)")),
            ("cluster", .string(Hex.id(label.cluster))),
            ("member", .string(Hex.id(label.member))),
        ]
        if label.kind != .full {
            members.append(("from_index", .integer(Int64(clamping: label.from.index))))
        }
        return members + [
            ("index", .integer(Int64(clamping: label.mark.index))),
            ("term", .integer(Int64(clamping: label.mark.term))),
            ("revision", .integer(label.revision)), ("digest", .string(Hex.id(label.digest))),
            ("time", .string(UTC.text(seconds: label.wallTime / 1_000_000_000))),
        ]
    }
}
