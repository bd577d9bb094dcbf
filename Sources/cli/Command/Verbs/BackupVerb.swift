internal import Archive
package import ArgumentParser
internal import Base
internal import Client
internal import Disk
internal import EventLoop
internal import Salvage
internal import Wire

package struct BackupVerb: Verb {
    package static let examples = [
        Example("The whole state, to a file", "martlet store backup monday.backup"),
        Example(
            "What was written since", "martlet store backup tuesday.backup --since monday.backup"),
        Example("Gently", "martlet store backup monday.backup --rate 10MiB"),
        Example(
            "For a place where others can read it",
            "martlet store backup monday.backup --encrypt backup.key"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "backup", "Keep the whole state, or what was written since, in a file.",
            more: """
                Keys with their history, leases, users, directories and all else, as of one entry of \
                the log, while the store goes on serving. What was acknowledged before is in it. The \
                file gets its name only when all is in it and durable; checksums find whatever is \
                altered or cut off later ('martlet store verify FILE'). An increment holds the log \
                since another backup; a full backup and increments that follow one another without a \
                gap can be restored up to any revision or time among them. The log reaches back some \
                16 MiB: when that is not enough, the increment holds what changed since instead, \
                every revision of the keys and all else as it is now, and says so. It can be restored up \
                to any revision, but of times only up to its end. That works until the revisions since \
                are compacted: then take a full backup. In place of 'etcdctl snapshot save'.

                ENCRYPTION. With --encrypt nobody can read the file or change it unnoticed who does \
                not have the key (AES-256-GCM, with a key that scrypt makes of yours for each file). \
                Draw one with 'head -c 32 /dev/urandom | base64 >backup.key', and keep it elsewhere \
                than the backups: without it they are lost. A full backup and its increments have the \
                same key; 'restore' and 'verify' take it with --decrypt.
                """)
    }

    @Argument(help: "The file to write.") package var file: String
    @Option(help: ArgumentHelp("Only what was written since this backup.", valueName: "backup"))
    package var since: String?
    @Option(
        help: ArgumentHelp(
            "At most so many bytes a second, as in '500KiB', '10MiB'. Else as fast as can be.",
            valueName: "size"))
    package var rate: Size?
    @Option(
        help: ArgumentHelp(
            "Encrypt it with the key in this file, with which the one of --since is encrypted, too.",
            valueName: "key-file"))
    package var encrypt: String?
    @Flag(help: "Replace a file of that name.") package var force = false
    @Flag(
        help: "What the asked member has, without asking the others: works without a majority.")
    package var serializable = false
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        var request = BackupRequest(
            bytesPerSecond: rate?.bytes ?? 0, serializable: serializable)
        let key = try KeyFile.read(encrypt)
        let base = try since.map { (path) throws(Complaint) in
            try BackupVerb.label(of: path, key)
        }
        if let base {
            request.sinceIndex = base.mark.index
            request.sinceTerm = base.mark.term
            request.sinceRevision = base.revision
            request.changes = true
        }
        // Before there is anything that it would leave behind.
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        let sink = try BackupSink(file, overwrites: force, since: base, key)
        sink.note = { session.note($0) }
        let progress = Progress(session, "backup", unit: .bytes, sink.state)
        defer { progress.end() }
        // Whatever holds on to the sink: nothing is left of what is not whole.
        defer { sink.discard() }
        interrupt.onCome = { sink.giveUp("interrupted: there is no backup '\(sink.path)'") }
        try run(request, sink, session)
        progress.end()
        session.print(sink.json, or: sink.words)
    }

    private func run(
        _ request: BackupRequest, _ sink: BackupSink, _ session: Session
    ) throws(Complaint) {
        let patience = patience(session)
        do throws(Complaint) {
            let _: BackupResponse = try session.ask("back up to '\(file)'") { client, then in
                sink.then = then
                sink.backup = client.backup(request, patience, onPart: sink.add, then: then)
            }
        } catch {
            throw sink.broken.map { .failed($0) } ?? error
        }
        if let words = sink.broken { throw .failed(words) }
        try sink.finish()
    }

    private static func label(
        of path: String, _ key: BackupKey?
    ) throws(Complaint) -> Archive.Label {
        do throws(ArchiveReader.Failure) {
            return try ArchiveReader(path, key: key).label
        } catch {
            guard case .sealed(_, .needsKey) = error else { throw .failed(error.description) }
            throw .failed(
                "cannot go on from '\(path)': it is encrypted. Name the file with its key: --encrypt"
            )
        }
    }

    /// How long nothing may come: a checkpoint must be written first, and at a low rate one part
    /// takes a while.
    private func patience(_ session: Session) -> Patience {
        var patience = session.patience
        let pause = rate.map { Limits.backupPart / $0.bytes } ?? 0
        let least = reach.timeout?.span ?? Limits.backupSilence
        patience.timeout = .milliseconds(least.nanoseconds / 1_000_000 + pause * 1000)
        return patience
    }
}

/// Where the parts of a backup go.
final class BackupSink {
    private let writer: ArchiveWriter
    private let since: Archive.Label?
    private let isEncrypted: Bool
    private var head: BackupHead?
    private var label: Archive.Label?
    /// Why it cannot be written.
    private(set) var broken: String?
    var backup: Backup?
    var then: Client.Then<BackupResponse>?
    /// Hears what the backup waits for.
    var note: (String) -> Void = { _ in }
    private var waiting = ""

    init(
        _ path: String, overwrites: Bool, since: Archive.Label?, _ key: BackupKey?
    ) throws(Complaint) {
        self.since = since
        isEncrypted = key != nil
        do throws(ArchiveWriter.Refusal) {
            writer = try ArchiveWriter(path, overwrites: overwrites, key: key)
        } catch {
            throw .failed("cannot write a backup: \(error)")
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
        do throws(DiskFailure) {
            if let head = part.head { try begin(head, part.header) }
            try writer.add(part.records.span)
        } catch {
            giveUp(error.description)
        }
    }

    private func begin(_ head: BackupHead, _ header: ResponseHeader?) throws(DiskFailure) {
        let label = Archive.Label(
            kind: since == nil ? .full : head.changes ? .changes : .increment,
            cluster: header?.clusterID ?? 0,
            member: header?.memberID ?? 0, from: since?.mark ?? .zero,
            mark: Archive.Mark(index: head.index, term: head.term), revision: head.revision,
            digest: head.digest, clusterTime: head.clusterTime, wallTime: head.wallTime)
        if let since, since.cluster != label.cluster {
            return giveUp(
                "cannot go on from that backup: it is of cluster \(Hex.id(since.cluster)), and this "
                    + "is \(Hex.id(label.cluster)). Take a full backup")
        }
        self.head = head
        self.label = label
        try writer.begin(label)
    }

    func giveUp(_ words: String) {
        guard broken == nil else { return }
        broken = words
        backup?.cancel()
        then?(.failure(.cancelled))
    }

    func finish() throws(Complaint) {
        do throws(DiskFailure) { try writer.finish() } catch { throw .failed(error.description) }
    }

    var path: String { writer.path }

    func discard() { writer.discard() }

    private var size: Int64 { Int64(clamping: writer.totals.bytes) }

    var words: String {
        guard let label else { return "" }
        let revision = Spelling.count(label.revision)
        let what =
            switch label.kind {
            case .full: "the state at revision \(revision)"
            case .increment:
                "entries \(label.from.index + 1) to \(label.mark.index), up to revision \(revision)"
            case .changes:
                "what changed in entries \(label.from.index + 1) to \(label.mark.index), up to revision "
                    + "\(revision), as the log no longer reaches back (to be restored up to any "
                    + "revision, but to no time before its end),"
            }
        return "backed up \(what) in '\(writer.path)', \(Spelling.size(size))"
            + (isEncrypted ? ", encrypted" : "")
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
    static func members(_ label: Archive.Label) -> [(String, JSON)] {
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
