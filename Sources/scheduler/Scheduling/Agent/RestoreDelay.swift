internal import Base
internal import Placement

/// After a restore, holds back the starts of units that must not run twice.
///
/// The backup may assign a unit to a machine that it has left since. The leader corrects that as soon
/// as the other machine has reported its copy.
extension Agent {
    mutating func beginRestoreDelay(at now: Instant) {
        (restoreDelayEnd, reconciler.holdsSingletons) = (now + Limits.restoreDelay, true)
        effects.log(.info, "the store was restored; delaying the units that must not run twice")
    }

    /// The new ID is saved only now, so that the delay outlasts a restart of this process.
    mutating func endRestoreDelay() {
        (restoreDelayEnd, reconciler.holdsSingletons) = (.never, false)
        if isAdmitted { effects.append(.saveClusterID) }
        planSoon()
    }
}
