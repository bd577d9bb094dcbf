internal import Base
internal import Placement

/// After a restore, holds back the starts of units that must not run twice.
///
/// The backup may assign a unit to a machine that it has left since. The leader corrects that as soon
/// as the other machine has reported its copy.
extension Agent {
    /// No correction arrives while the store is unreachable.
    var restoreDelayEnd: Instant {
        guard let restoredAt, let since = registration.connectedSince else { return .never }
        return max(restoredAt + Limits.restoreDelay, since + Limits.restoreContact)
    }

    mutating func beginRestoreDelay(at now: Instant) {
        (restoredAt, reconciler.holdsSingletons) = (now, true)
        effects.log(.info, "the store was restored; delaying the units that must not run twice")
    }

    /// The new ID is saved only now, so that the delay outlasts a restart of this process.
    mutating func endRestoreDelay() {
        (restoredAt, reconciler.holdsSingletons) = (nil, false)
        if isAdmitted { effects.append(.saveClusterID) }
        planSoon()
    }
}
