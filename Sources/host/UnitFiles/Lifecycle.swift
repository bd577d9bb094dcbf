/// What a unit is, for everything that starts or stops it: updates, drains, trials, moves and
/// rollbacks. `UnitSpec.lifecycle` is the only place that decides this.
package struct Lifecycle: Hashable, Sendable {
    /// After which exits a service is not started again: `Ends=`.
    package enum Ending: String, CaseIterable, Sendable {
        case never
        case onSuccess = "on-success"
        case onExit = "on-exit"
    }

    /// How a rollout may try the unit on a changed machine.
    package enum Trial: Sendable {
        /// It is judged only where it runs.
        case inPlace
        /// It stops, starts on that machine, and stays there.
        case move
        /// A second copy starts there.
        case copy
    }

    /// An instance may run beside its successor. If not, it stops first.
    package let overlaps: Bool
    /// An update may run more instances than the count, as far as `Update=` asks for that.
    package let surges: Bool
    package let trial: Trial
    /// A job has `never`, because its runs are counted instead.
    package let ending: Ending
}

extension UnitSpec {
    /// It depends on `count`, which the caller must set if the template has been scaled.
    package var lifecycle: Lifecycle {
        let ending = isJob || isGlobal ? .never : lifecycleOptions.ending
        let overlap = lifecycleOptions.overlap
        let isAlwaysAlone = isExclusive || isJob || keepsData
        let isAllowed = overlap == .replicas ? count ?? 1 > 1 : overlap == .yes
        let overlaps = isAllowed && !isAlwaysAlone
        let staysInPlace =
            isAlwaysAlone || isGlobal || sticky != nil || !machineOf.isEmpty || ending == .onExit
            || (!overlaps && drain == 0)
        // An additional instance has a lock of its own, but it needs the data of the others.
        return Lifecycle(
            overlaps: overlaps, surges: isAllowed && (!keepsData || mayShareData),
            trial: staysInPlace ? .inPlace : overlaps ? .copy : .move,
            ending: ending)
    }

    /// How many instances an update runs in addition to `count`.
    package var surplus: Int {
        lifecycle.surges && !(updatesQuickly && lifecycleOptions.pace == .quick) ? update.surge : 0
    }

    /// Whether a quick `Pace=` applies, which needs most instances to stay up at any time.
    package var updatesQuickly: Bool {
        lifecycleOptions.pace != .careful && count ?? 1 > 2 * update.parallel
    }

    /// The file says that instances may overlap, and runs them all beside a volume that they share.
    private var mayShareData: Bool {
        lifecycleOptions.isOverlapStated && keepsInstancesTogether && sticky != .forever
            && volumes.contains { !UnitName.dependsOnInstance($0.name) }
    }
}
