internal import Base
internal import ClusterModel
internal import Placement
internal import Records
internal import UnitFiles
internal import Volumes
internal import Wire

/// Lets a unit with data use a new lock only if the store still assigns it to this machine.
///
/// A machine that was cut off or frozen may get a free lock before its watch has caught up. Its unit would
/// then write to a copy that a promotion has replaced.
extension Agent {
    /// The assignment is read under the lock's own call, so that dropping the claim cancels that too.
    mutating func handleLock(_ reply: StoreReply, of unit: String, at now: Instant) {
        var reply = reply
        if case .pairs(let pairs) = reply {
            let isValid = mayWrite(unit, under: Assignment(stored: pairs.first?.value))
            reply = isValid ? .done : .failed(nil, "its copy may have been replaced")
        } else if reply.failure == nil, hasStamps(unit) {
            let key = SystemKeys.assignments(of: machine) + unit.utf8
            return effects.append(.store(.call(.lock(unit), .get(key), .standard)))
        }
        fence.handleLock(unit, reply, at: now, &effects)
    }

    private func mayWrite(_ unit: String, under assignment: Assignment?) -> Bool {
        let ledger = volumeGate.ledger
        guard let assignment else {
            // A unit that a restored store does not know goes on, unless another copy could have taken over.
            let volumes = reconciler.runtimeOptions(of: unit)?.volumes ?? []
            return volumes.allSatisfy { ledger.stamp(of: $0)?.followers.isEmpty != false }
        }
        return assignment.target != .gone
            && assignment.volumes.allSatisfy { $0.cluster == ledger.cluster }
    }
}
