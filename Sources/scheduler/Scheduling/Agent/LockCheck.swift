internal import Base
internal import ClusterModel
internal import Records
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
        } else if reply.failure == nil, !stamps(of: unit).isEmpty {
            let key = SystemKeys.assignments(of: machine) + unit.utf8
            return effects.append(.store(.call(.lock(unit), .get(key), .standard)))
        }
        fence.handleLock(unit, reply, at: now, &effects)
    }

    /// The unit's file cannot tell: an order to stop replaces it while the unit still runs.
    private func stamps(of unit: String) -> [VolumeStamp] {
        volumeGate.ledger.stamps.filter { $0.units.contains(unit) }
    }

    private func mayWrite(_ unit: String, under assignment: Assignment?) -> Bool {
        guard let assignment else {
            // A unit that a restored store does not know goes on, unless another copy could have taken over.
            return stamps(of: unit).allSatisfy(\.followers.isEmpty)
        }
        return assignment.target != .gone
            && assignment.volumes.allSatisfy { $0.cluster == volumeGate.ledger.cluster }
    }
}
