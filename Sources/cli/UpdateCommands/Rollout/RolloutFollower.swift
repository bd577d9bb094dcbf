internal import Base
internal import Client
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Wire

/// Prints a line for each change of the rollout, until it stops.
final class RolloutFollower {
    private let session: CommandContext
    private var cluster = ClusterView()
    /// The last line about the rollout, and about each machine.
    private var shown: [String: String] = [:]

    init(_ session: CommandContext) { self.session = session }

    func run(waits: Bool) throws(CommandError) {
        cluster = try session.updateCluster()
        guard let rollout = cluster.releaseRollout else {
            throw .failed("there has been no rollout. To start one, specify a release bundle")
        }
        guard waits, rollout.phase != .finished || rollout.rollingBack else {
            return session.print(
                cluster.rolloutJSON,
                or: (rollout.phase == .finished ? "the last " : "") + cluster.rolloutLine!)
        }
        if rollout.phase == .running { try follow() }
        if session.isJSON { session.print(cluster.rolloutJSON) }
        try conclude()
    }

    private func follow() throws(CommandError) {
        let mirror = ClusterMirror(try session.client(), RecordKind.updating)
        mirror.onNotice = { [self, unowned mirror] _ in if mirror.isLoaded { cluster = mirror.view }
        }
        defer { mirror.close() }
        let limit = session.globalOptions.timeout?.span
        repeat {
            let isOver = session.loop.run(for: limit ?? CommandBase.Limits.maximumTimeout) {
                if cluster.releaseRollout?.phase == .running, !session.isJSON { showChanges() }
                return cluster.releaseRollout?.phase != .running
            }
            if isOver { return }
        } while limit == nil
        throw .failed("timed out; the rollout continues. Follow it with 'martlet update rollout'")
    }

    private func showChanges() {
        guard let rollout = cluster.releaseRollout, let line = cluster.rolloutLine else { return }
        if rollout.rollingBack { show(rollout.cause, about: " cause") }
        show(line, about: "")
        guard let progress = cluster.updateRecords[rollout.current]?.progress, !progress.isEmpty
        else {
            return
        }
        show("  \(rollout.current): \(progress)", about: rollout.current)
    }

    private func show(_ line: String, about subject: String) {
        guard shown.updateValue(line, forKey: subject) != line else { return }
        session.terminal.print(
            "\(UTC.text(Loop.wallClock).dropFirst(11).prefix(8)) \(line.printable)")
        session.terminal.flush()
    }

    private func conclude() throws(CommandError) {
        guard let rollout = cluster.releaseRollout, let line = cluster.rolloutLine else {
            throw .failed("the rollout's record was deleted")
        }
        switch rollout.phase {
        case .finished where rollout.rollingBack:
            let hint =
                rollout.cause.contains("failed on")
                ? ". For that boot's log, see 'martlet update why --all'" : ""
            throw .failed("\(line): \(rollout.cause.printable)\(hint)")
        case .finished: if !session.isJSON { show(line, about: "") }
        case .aborted: throw .failed(line)
        default:
            throw .failed(
                "\(line). Continue with 'martlet update resume', or use 'martlet update abort'")
        }
    }
}
