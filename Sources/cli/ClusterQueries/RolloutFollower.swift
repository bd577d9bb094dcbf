package import Base
internal import Client
package import ClusterModel
internal import ClusterOperations
package import CommandBase
internal import EventLoop
package import Wire

/// Prints a line for each change of a rollout, until it stops.
package final class RolloutFollower {
    private let session: CommandContext
    private let kind: RolloutKind
    private var cluster = ClusterView()
    /// The last line about the rollout, and about each machine.
    private var shown: [String: String] = [:]
    /// With `--json`, whether the record is printed at the end.
    package var printsRecord = true

    /// Of a larger wave, the machines' steps would drown the rollout's.
    private static let shownMachines = 8

    package init(_ kind: RolloutKind, _ session: CommandContext) {
        (self.kind, self.session) = (kind, session)
    }

    /// The record as it was last seen.
    package var rollout: ReleaseRollout? { cluster[kind] }

    /// Throws unless the rollout completes, or `waits` is false.
    package func run(waits: Bool, timeout: Instant.Span? = nil) throws(CommandError) {
        cluster = try session.updateCluster()
        guard let rollout else {
            let advice =
                kind == .release
                ? "specify a release bundle" : "use 'martlet provision apply --machines'"
            throw .failed("there has been no rollout. To start one, \(advice)")
        }
        guard waits, rollout.phase != .finished || rollout.rollingBack else {
            return session.print(
                cluster.rolloutJSON(kind),
                or: (rollout.phase == .finished ? "the last " : "") + cluster.rolloutLine(kind)!)
        }
        try follow(cluster, timeout: timeout)
    }

    /// Throws unless the rollout of this view completes.
    package func follow(_ start: ClusterView, timeout: Instant.Span? = nil) throws(CommandError) {
        cluster = start
        if let rollout, rollout.phase == .running { try awaitEnd(of: rollout.id, timeout: timeout) }
        if session.isJSON, printsRecord { session.print(cluster.rolloutJSON(kind)) }
        try conclude()
    }

    private func awaitEnd(of id: UInt64, timeout: Instant.Span?) throws(CommandError) {
        let mirror = ClusterMirror(try session.client(), RecordKind.updating, needsQuorum: true)
        mirror.onNotice = { [self, unowned mirror] _ in if mirror.isLoaded { cluster = mirror.view }
        }
        defer { mirror.close() }
        let refusals = RefusalNotes(session)
        defer { refusals.close() }
        let deadline = timeout.map { session.loop.now + $0 } ?? .never
        // A member of an earlier release drops the ID.
        var isReplaced: Bool { ![0, id].contains(rollout?.id) && id != 0 && rollout != nil }
        while session.loop.now < deadline, !session.loop.isStopping {
            let isOver = session.loop.run(for: min(.seconds(1), deadline.since(session.loop.now))) {
                guard rollout?.phase == .running, !isReplaced else { return true }
                if !session.isJSON { showChanges(mirror.isLoaded ? mirror.staleness : nil) }
                return false
            }
            if isReplaced { throw .failed("the rollout has ended, and another one has begun") }
            if isOver { return }
        }
        throw .failed(
            "timed out; the rollout continues. Follow it with '\(kind.command("follow"))'")
    }

    private func showChanges(_ staleness: String?) {
        guard let rollout, let line = cluster.rolloutLine(kind) else { return }
        let stall =
            staleness.map { "cannot follow the rollout: \($0); retrying" }
            ?? rollout.stall(at: Loop.wallClock)
        if let stall { return show(stall, about: "") }
        if rollout.rollingBack { show(rollout.cause, about: " cause") }
        show(line, about: "")
        let names = [rollout.current] + rollout.machines.filter(\.stage.isChanging).map(\.name)
        for name in names.withoutRepeats.prefix(RolloutFollower.shownMachines)
        where kind == .release {
            guard let progress = cluster.updateRecords[name]?.progress, !progress.isEmpty else {
                continue
            }
            show("  \(name): \(progress)", about: name)
        }
    }

    private func show(_ line: String, about subject: String) {
        guard shown.updateValue(line, forKey: subject) != line else { return }
        session.terminal.print(
            "\(UTC.text(Loop.wallClock).dropFirst(11).prefix(8)) \(line.printable)")
        session.terminal.flush()
    }

    private func conclude() throws(CommandError) {
        guard let rollout, let line = cluster.rolloutLine(kind) else {
            throw .failed("the rollout's record was deleted")
        }
        switch rollout.phase {
        case .finished where rollout.rollingBack:
            showLog(of: rollout)
            let isOfBoot =
                kind == .release && rollout.suspect == nil
                && cluster.updateRecords.values.contains {
                    $0.failure?.booted == true && $0.failure?.version == rollout.version
                }
            let hint = isOfBoot ? ". For that boot's log, see 'martlet update why --all'" : ""
            throw .failed("\(line): \(rollout.cause.printable)\(hint)")
        case .finished: if !session.isJSON { show(line, about: "") }
        case .aborted: throw .failed(line)
        default:
            if rollout.phase == .halted { showLog(of: rollout) }
            let cause =
                rollout.rollingBack ? ". It was rolling back: \(rollout.cause.printable)" : ""
            throw .failed(
                "\(line)\(cause). Continue with '\(kind.command("resume"))', or use '\(kind.command("abort"))'"
            )
        }
    }

    /// A user who may not read them gets the cause alone.
    private func showLog(of rollout: ReleaseRollout) {
        guard let suspect = rollout.suspect,
            let pair = try? session.readKey(kind.logKey, "read the rollout's log"),
            let log = RolloutLog(stored: pair.value), log.id == rollout.id, !log.lines.isEmpty
        else { return }
        session.terminal.printError(
            "the last log lines of '\(suspect.unit)' on '\(suspect.machine)':".printable)
        for line in log.lines { session.terminal.printError("  " + line.printable) }
    }
}
