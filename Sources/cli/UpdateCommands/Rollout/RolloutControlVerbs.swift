package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Records
internal import Wire

package struct UpdatePauseVerb: Verb {
    package static let examples = [
        Example("Stop after the machine that is rebooting", "martlet update pause")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "pause", "Pause the rollout.",
            more:
                "A machine that is already rebooting finishes. No other reboots until 'martlet update resume'."
        )
    }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.changeActiveRollout("pause the rollout") { rollout, _ in
            if rollout.phase == .running { rollout.phase = .paused }
        }
    }
}

package struct UpdateResumeVerb: Verb {
    package static let examples = [
        Example("Continue", "martlet update resume"),
        Example("Continue without a machine that has failed", "martlet update resume --skip m4"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "resume", "Continue a paused or halted rollout.",
            more: "To follow it again, run 'martlet update rollout'.")
    }

    @Option(
        help: ArgumentHelp(
            "Leave this machine out from now on. May be repeated.", valueName: "name")) package
        var skip: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.changeActiveRollout("resume the rollout") {
            rollout, cluster throws(CommandError) in
            if let name = skip.first(where: { !rollout.machines.map(\.name).contains($0) }) {
                throw .usage("'\(name)' is not in the rollout")
            }
            if let dead = cluster.lockHolders.first(where: { cluster.machines[$0] == nil }),
                rollout.phase == .halted
            {
                throw .failed("cannot resume the rollout: \(cluster.describeLock(of: dead))")
            }
            rollout.resume(skipping: skip, at: Loop.wallClock)
        }
    }
}

package struct UpdateAbortVerb: Verb {
    package static let examples = [
        Example("Stop, and leave each machine on its version", "martlet update abort"),
        Example(
            "Stop, and return the updated machines to their previous version",
            "martlet update abort --roll-back"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "abort", "End the rollout.",
            more:
                "A machine that is already rebooting finishes. One that has only installed the release withdraws it."
        )
    }

    @Flag(help: "Roll the updated machines back, one at a time.") package var rollBack = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.changeActiveRollout("abort the rollout") { rollout, _ in
            guard rollBack else {
                rollout.phase = .aborted
                return
            }
            if !rollout.rollingBack {
                (rollout.rollingBack, rollout.cause) = (true, "an operator aborted it")
            }
            rollout.resume(skipping: [], at: Loop.wallClock)
        }
    }
}

extension CommandContext {
    func changeRollout(
        _ what: String, to next: (ClusterView) throws(CommandError) -> ReleaseRollout
    ) throws(CommandError) {
        try commit(what) { () throws(CommandError) in
            let cluster = try updateCluster()
            let key = SystemKeys.releaseRollout
            return [
                GuardedWrite(
                    key: key, revision: cluster.rolloutRevision,
                    operation: .put(key, try next(cluster).encoded))
            ]
        }
    }

    fileprivate func changeActiveRollout(
        _ what: String, _ change: (inout ReleaseRollout, ClusterView) throws(CommandError) -> Void
    ) throws(CommandError) {
        var changed = ClusterView()
        try changeRollout(what) { cluster throws(CommandError) in
            guard var rollout = cluster.activeRollout else {
                throw .failed("cannot \(what): none is in progress")
            }
            try change(&rollout, cluster)
            changed = cluster
            changed.releaseRollout = rollout
            return rollout
        }
        print(changed.rolloutJSON, or: changed.rolloutLine!)
    }
}
