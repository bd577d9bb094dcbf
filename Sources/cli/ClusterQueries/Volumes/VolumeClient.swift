package import ArgumentParser
internal import Base
internal import Client
package import ClusterModel
internal import ClusterOperations
package import CommandBase
internal import EventLoop
package import Records
package import VolumeControl
internal import Volumes
package import Wire

/// The arguments that name one volume.
package struct VolumeChoice: ParsableArguments {
    package static var nameHelp: ArgumentHelp {
        "The name of the volume, as 'martlet volume list' shows it."
    }
    package static var machineHelp: ArgumentHelp {
        "The machine that it is on, if several instances each have one."
    }

    @Argument(help: nameHelp) package var name: String
    @Option(help: machineHelp) package var machine: String?

    package init() {}
}

/// Stores operations on volumes, and follows them.
package struct VolumeClient {
    package let view: ClusterView
    let session: CommandContext
    private let scope: String?

    /// How long an operation may be left alone, or the store unreachable, before that is said.
    private static let slowStep = Instant.Span.seconds(15)

    /// A role may be limited to the namespace of `name`.
    package init(_ session: CommandContext, for name: String = "") throws(CommandError) {
        let owner = name.contains(":") ? String(name.prefix { $0 != ":" }) : session.namespace
        scope = try session.mayRead(SystemKeys.volumes, "read the volumes") ? nil : owner
        let reader = ClusterReader(
            RecordKind.scheduling + [.volumes],
            optional: [.reboots, .pushedImages, .jobs, .projects],
            in: scope)
        (self.session, view) = (session, try session.read(reader, "read the volumes").view)
        guard let share = ProjectScope(session).map({ ProjectShare($0.project) }) else { return }
        let mayBeNew = ["export", "import", "remove"].contains(session.verbName)
        try CommandError.mapping(share.check(name, in: view, mayBeNew: mayBeNew))
    }

    package func request(_ name: String, on machine: String?) throws(CommandError) -> VolumeRequest
    {
        try CommandError.mapping(
            VolumeRequest(name, namespace: session.namespace, machine: machine, in: view))
    }

    /// `what` describes it in the timeline. One that has an ID is stored already.
    package func submit(_ draft: VolumeOperation, as what: String, with others: [GuardedWrite] = [])
        throws(CommandError)
        -> VolumeOperation
    {
        guard draft.id == 0 else { return draft }
        var operation = draft
        let time = Loop.wallClock
        (operation.id, operation.since) = (time.nanoseconds, time.nanoseconds)
        operation.cluster = try session.client().clusterID ?? 0
        let write = GuardedWrite(
            key: operation.key, revision: 0, operation: .put(operation.key, operation.encoded))
        guard try session.commit(what.printable, [write] + others) || others.isEmpty else {
            throw .failed("the volume's records have just changed, and nothing was done. Try again")
        }
        session.recordRequest(
            what.printable, machine: "",
            units: operation.contents.units.filter { !VolumeRecord.isPlaceholder($0) }, at: time)
        return operation
    }

    /// Shows the operation's progress, and returns its record when it has ended.
    package func follow(_ operation: VolumeOperation) throws(CommandError) -> VolumeOperation {
        let mirror = ClusterMirror(try session.client(), [.volumes], in: scope, needsQuorum: true)
        defer { mirror.close() }
        let refusals = RefusalNotes(session)
        defer { refusals.close() }
        var (shown, changed, last) = ("", session.loop.now, operation)
        let deadline = session.globalOptions.timeout.map { session.loop.now + $0.span } ?? .never
        while session.loop.now < deadline {
            let found = { mirror.view.volumeTransfers.operations.first { $0.id == operation.id } }
            _ = session.loop.run(for: .seconds(1)) { mirror.isLoaded && found() != last }
            guard let current = found() ?? (mirror.isLoaded ? nil : last) else {
                throw .failed("the operation's record has been deleted. Try 'martlet volume list'")
            }
            guard !current.isOver else { return current }
            if current.step != last.step { changed = session.loop.now }
            let waited = session.loop.now.since(changed)
            let line =
                mirror.isLoaded ? mirror.staleness.map { "cannot reach the store: \($0)" } : nil
            if let line = line ?? describe(current, isSlow: waited >= VolumeClient.slowStep),
                line != shown
            {
                session.note(line.printable)
                shown = line
            }
            showProgress(of: current, after: waited)
            last = current
        }
        throw .failed(
            "timed out while \(last.activity). The operation goes on; see 'martlet volume list'"
                .printable)
    }

    private func describe(_ operation: VolumeOperation, isSlow: Bool) -> String? {
        if operation.phase == .requested, operation.reason.isEmpty {
            return isSlow
                ? "waiting for the leading scheduler, which may be down or of an earlier release"
                : nil
        }
        let isExplained = isSlow && operation.phase != .requested && !operation.reason.isEmpty
        return operation.activity + (isExplained ? ": \(operation.reason)" : "")
    }

    private func showProgress(of operation: VolumeOperation, after time: Instant.Span) {
        guard operation.phase == .copying, let progress = operation.progress else { return }
        let total = Int64(min(progress.totalBytes, 1 << 50))
        let bar = ProgressBar(
            "copying", done: min(total, Int64(clamping: progress.doneBytes)), total: total,
            milliseconds: time.nanoseconds / 1_000_000, unit: .bytes)
        session.terminal.show(bar: bar.text)
    }

    /// Throws unless the units are healthy on the operation's copy in the end.
    package func complete(_ operation: VolumeOperation, _ what: String) throws(CommandError) {
        let last = try follow(operation)
        guard last.phase != .done else { return }
        throw .failed("cannot \(what): \(last.reason)".printable)
    }

    /// Stores the operation, waits unless told not to, and prints the result.
    package func carryOut(
        _ draft: VolumeOperation, _ what: String, done: String, waits: Bool = true
    ) throws(CommandError) {
        let operation = try submit(draft, as: what)
        if waits { try complete(operation, what) }
        let begun = "began to \(what); 'martlet volume list' shows the progress"
        report(operation, waits ? done : begun, isDone: waits)
    }

    package func report(_ operation: VolumeOperation, _ text: String, isDone: Bool = true) {
        session.print(
            JSON([
                "volumes": .strings(operation.contents.volumes.map(\.name)),
                "from": .string(operation.source),
                "to": .string(operation.target), "done": .bool(isDone),
            ]), or: text.printable)
    }
}

extension Formatting {
    /// How long ago that was; it is in seconds since 1970.
    package static func age(of seconds: UInt64) -> String {
        time(
            seconds: max(
                0, Int64(Loop.wallClock.nanoseconds / 1_000_000_000) - Int64(clamping: seconds)))
    }
}
