package import Base
package import Wire

/// What an operator can do to the rollout in progress.
package enum RolloutControl: Equatable, Sendable {
    case pause
    case resume(skipping: [String])
    case abort
    case rollBack

    package var verb: String {
        switch self {
        case .pause: "pause"
        case .resume: "resume"
        case .abort, .rollBack: "abort"
        }
    }

    /// Returns the changed rollout. `time` counts from 1970.
    package func apply(to kind: RolloutKind, in cluster: ClusterView, at time: Instant)
        throws(RequestError)
        -> ReleaseRollout
    {
        guard var rollout = cluster.active(kind) else {
            throw .failed("cannot \(verb) the rollout: none is in progress")
        }
        switch self {
        case .pause: if rollout.phase == .running { rollout.phase = .paused }
        case .resume(let skipped):
            if let name = skipped.first(where: { !rollout.machines.map(\.name).contains($0) }) {
                throw .invalid("'\(name)' is not in the rollout")
            }
            if let dead = cluster.lockHolders.first(where: { cluster.machines[$0] == nil }),
                rollout.phase == .halted
            {
                throw .failed("cannot resume the rollout: \(cluster.describeLock(of: dead))")
            }
            rollout.resume(skipping: skipped, at: time)
        case .abort: rollout.phase = .aborted
        case .rollBack:
            if !rollout.rollingBack { rollout.turnBack(because: "an operator aborted it") }
            rollout.resume(skipping: [], at: time)
        }
        return rollout
    }
}
