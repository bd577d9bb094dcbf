internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Join
internal import Membership
internal import Patches
internal import Problems
internal import Takeover

/// Waits for the cluster between the steps of a change.
struct ClusterWait {
    private let session: CommandContext
    private var loop: Loop { session.loop }

    init(_ session: CommandContext) { self.session = session }

    /// The cluster's state, if its store has a leader and the user may read all of it.
    func working() throws(CommandError) -> ClusterHealth {
        let deadline = loop.now + .seconds(20)
        while true {
            let health = try ClusterHealth(session, in: nil)
            if health.store.leading != nil, health.gap == nil { return health }
            guard loop.now < deadline else {
                throw .failed(
                    health.gap
                        ?? "the store has no leader, or does not answer. See 'martlet status'. If a majority of the "
                        + "members is lost, run 'martlet cluster recover'")
            }
            loop.pause()
        }
    }

    /// Waits until the machines work, and the cluster has no error that is not among the `earlier` ones.
    /// `done` says what the command has achieved in any case.
    func settle(
        _ machines: [PlannedMachine], members: [String] = [], earlier: [Problem]?, done: String
    )
        throws(CommandError)
    {
        let settling = Settling(
            machines: machines.map(\.name),
            members: members + machines.filter { $0.role == .member }.map(\.name),
            behindNAT: machines.filter(\.isBehindNAT).map(\.name), earlier: earlier)
        let (start, deadline) = (loop.now, loop.now + Limits.settling)
        var shown = ""
        while true {
            let obstacle: String?
            do throws(CommandError) {
                let health = try ClusterHealth(session, in: nil)
                obstacle =
                    health.gap
                    ?? settling.obstacle(
                        in: health.view, problems: health.problems + health.transitions)
            } catch {
                obstacle = error.message
            }
            guard let obstacle else { return }
            guard loop.now < deadline else {
                throw .failed(
                    "\(done), but the cluster is not healthy: \(obstacle). See 'martlet health'"
                        .printable)
            }
            if obstacle != shown, loop.now.since(start) > .seconds(5) {
                session.note("waiting: \(obstacle)".printable)
                shown = obstacle
            }
            loop.pause()
        }
    }

    /// New machines reboot into the cluster's release. They should have done so before they get data.
    func awaitRelease(on machines: [PlannedMachine]) {
        let deadline = loop.now + Limits.catchingUp
        var shown: Set<String> = []
        while loop.now < deadline, !loop.isStopping {
            if let plan = (try? session.updateCluster()).map(PatchPlan.init) {
                guard
                    let (name, state) = machines.lazy.compactMap({ machine in
                        plan.catchUp(of: machine.name).map { (machine.name, $0) }
                    }).first
                else { return }
                let line = "waiting for '\(name)' to take version \(plan.current ?? ""): \(state)"
                if shown.insert(line).inserted { session.note(line.printable) }
            }
            loop.pause()
        }
        session.note(
            "warning: a new machine is still being updated. See 'martlet update status --all'")
    }

    /// Names the errors that a change has neither caused nor solved.
    func mentionErrors() {
        let problems = (try? ClusterHealth(session, in: nil))?.problems ?? []
        for problem in problems where problem.severity == .error {
            session.note("warning: \(problem.sentence). See 'martlet health'".printable)
        }
    }
}
