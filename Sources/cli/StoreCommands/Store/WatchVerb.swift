package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import Wire

package struct WatchVerb: Verb {
    package static let examples = [
        Example("Watch all keys with a prefix", "martlet store watch config/ --prefix"),
        Example(
            "Watch from revision 7, as JSON", "martlet store watch --all --revision 7 --json"),
        Example("Include previous values", "martlet store watch greeting --previous"),
        Example(
            "Watch deletes of keys that match a pattern",
            "martlet store watch units/ --prefix --glob 'units/*/state' --no-put"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "watch", "Watch keys for changes until interrupted.",
            more: """
                Prints one tab-separated line per event: the revision, 'put' or 'delete', the key \
                and the value. After a lost connection the watch resumes without missing or \
                repeating a revision. With --json, the first line has the type 'created' and the \
                last revision before the watch started.
                """)
    }

    @OptionGroup package var selection: KeySelectionOptions
    @OptionGroup package var notation: EncodingOptions
    @Option(
        help: ArgumentHelp(
            "Start at this revision. Default: the next change.", valueName: "revision"))
    package var revision: Int64?
    @Flag(help: "Also print the previous value.") package var previous = false
    @Flag(name: .customLong("no-put"), help: "Omit put events.") package var noPut = false
    @Flag(name: .customLong("no-delete"), help: "Omit delete events.") package var noDelete = false
    @Flag(name: .customLong("keys-only"), help: "Omit values.")
    package var keysOnly = false
    @Option(
        help: ArgumentHelp(
            "Watch only keys that match this pattern: * matches any text without '/', ** "
                + "any text, and ? and [a-z] one byte.",
            valueName: "pattern"))
    package var glob: String?
    @Flag(help: "Periodically print the revision up to which all events have been delivered.")
    package var progress = false
    @Option(
        name: .customLong("progress-interval"),
        help: ArgumentHelp(
            "The interval between progress notifications, in milliseconds. Implies --progress.",
            valueName: "ms"))
    package var progressInterval: UInt32?
    @Option(help: ArgumentHelp("Exit after this many events.", valueName: "count"))
    package var limit: Int?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard limit ?? 1 > 0 else { throw .usage("--limit must be greater than 0") }
        guard !(noPut && noDelete) else {
            throw .usage("--no-put and --no-delete are mutually exclusive")
        }
        let interval = try selection.interval(notation)
        // Progress notifications keep the place to resume from ahead of compaction.
        let request = WatchRequest(
            key: interval.key, rangeEnd: interval.end,
            startRevision: try positiveRevision(revision),
            previous: previous, noPut: noPut, noDelete: noDelete,
            progress: true, keysOnly: keysOnly,
            glob: Array((glob ?? "").utf8), progressIntervalMs: progressInterval ?? 0)
        let client = try session.client()
        let printer = WatchPrinter(
            session, limit: limit, showsProgress: progress || progressInterval != nil)
        printer.watch = client.watch(
            request, session.retryPolicy, onNotice: printer.notice, onAnswer: printer.answer,
            then: printer.ended)
        try printer.run("watch \(interval.description)")
    }
}

/// Prints a watch's events until it reaches its limit, is interrupted, or fails.
private final class WatchPrinter {
    private let session: CommandContext
    private let limit: Int?
    private let showsProgress: Bool
    private var count = 0
    private var isDone = false
    private var hasStarted = false
    private var failure: ClientFailure?
    var watch: Watch?

    init(_ session: CommandContext, limit: Int?, showsProgress: Bool) {
        self.session = session
        self.showsProgress = showsProgress
        self.limit = limit
    }

    func run(_ what: String) throws(CommandError) {
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        while !isDone {
            _ = session.loop.run(for: .seconds(3600)) { self.isDone || interrupt.came }
            if interrupt.came { break }
        }
        watch?.cancel()
        guard let failure else { return }
        throw complaint(what, failure)
    }

    private func complaint(_ what: String, _ failure: ClientFailure) -> CommandError {
        guard failure.code == .compacted, case .refused(let error, _) = failure else {
            return session.commandError(what, failure)
        }
        let next = watch?.next ?? 0
        return .failed(
            "cannot \(what) from revision \(next): revisions before \(error.revision) "
                + "have been compacted. Read the current keys with 'martlet store range', then "
                + "watch from that revision"
        )
    }

    func notice(_ notice: Watch.Notice) {
        switch notice {
        case .began(let revision):
            if session.isJSON, !hasStarted { created(revision) }
            hasStarted = true
            session.note("watching from revision \(revision)")
        case .interrupted(let why): session.note("watch interrupted, retrying: \(why)")
        }
    }

    /// Prints the first JSON line, which has the last revision before the watch started.
    private func created(_ revision: Int64) {
        session.print(
            Rendering.object([("revision", .integer(revision - 1)), ("type", "created")]))
        session.terminal.flush()
    }

    func answer(_ answer: WatchResponse) {
        guard !isDone else { return }
        if answer.events.isEmpty, showsProgress {
            let revision = answer.header?.revision ?? 0
            session.print(
                Rendering.object([("revision", .integer(revision)), ("type", "progress")]),
                or: "\(revision)\tprogress")
        }
        for event in answer.events where !isDone {
            session.print(Rendering.json(event), or: Rendering.plainText(event))
            count += 1
            isDone = count == limit
        }
        session.terminal.flush()
        if session.terminal.writeError != nil { isDone = true }
    }

    func ended(_ failure: ClientFailure) {
        self.failure = failure
        isDone = true
    }
}

extension Rendering {
    static func json(_ event: Event) -> JSON {
        let pair = event.kv ?? KeyValue()
        var members: [(String, JSON)] = [
            ("revision", .integer(pair.modRevision)),
            ("type", .string(event.type == .delete ? "delete" : "put")), bytes("key", pair.key),
        ]
        if event.type != .delete {
            members.append(bytes("value", pair.value))
            members.append(("create_revision", .integer(pair.createRevision)))
            members.append(("version", .integer(pair.version)))
            if pair.lease != 0 { members.append(("lease", .string(Hex.id(pair.lease)))) }
        }
        if let previous = event.previous {
            members.append(("previous", json(previous, keysOnly: false)))
        }
        return object(members)
    }

    static func plainText(_ event: Event) -> String {
        let pair = event.kv ?? KeyValue()
        var parts = [String(pair.modRevision), event.type == .delete ? "delete" : "put"]
        parts.append(Formatting.line(pair.key))
        if event.type != .delete { parts.append(Formatting.line(pair.value)) }
        if let previous = event.previous { parts.append("was " + Formatting.line(previous.value)) }
        return parts.joined(separator: "\t")
    }
}
