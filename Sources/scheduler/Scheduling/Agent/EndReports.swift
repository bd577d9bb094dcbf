internal import Base
internal import ClusterModel
internal import Placement
internal import Records
internal import Wire

/// Keeps a unit that has ended until the store has its last report.
///
/// A drain may order its removal just before that report arrives. The removal deletes the report, and
/// the leader would start the unit again on another machine.
extension Agent {
    mutating func awaitEndReport(of unit: String) {
        assignments.awaitingEnd[unit] = .never
        let key = SystemKeys.report(of: unit, by: machine)
        effects.append(.store(.call(.readReport(unit), .get(key))))
    }

    /// A report that is on its way gets one pause to arrive.
    mutating func handleEndReport(_ reply: StoreReply, of unit: String, at now: Instant) {
        guard assignments.awaitingEnd[unit] != nil else { return }
        if case .pairs(let pairs) = reply, let report = UnitReport(stored: pairs.first?.value),
            report.ended || report.exit != nil
        {
            return removeEnded(unit)
        }
        assignments.awaitingEnd[unit] = now + Limits.removalPause
    }

    mutating func removeEnded(_ unit: String) {
        assignments.awaitingEnd[unit] = nil
        setDesired(unit, Assignment(target: .gone), isFromSnapshot: false)
    }
}
