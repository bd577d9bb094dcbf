/// The decisions of updates on one machine.
///
/// - `UpdateAgent` decides a machine's next action from its slots, its journal and the cluster's
///   records: check, download, install, take the reboot lock, reboot, release the lock.
/// - In a rollout it acts on the stage that `RolloutEngine` gives the machine.
/// - Without a source it takes the releases that `Patches` offers, and starts the job that builds them.
/// - `RebootSurvey` says whether a reboot would cost the quorum or a service.
///
/// The agent acts on present state, not on past events, so it continues after a crash at any point.
///
/// Invariants:
/// - A coordinated reboot needs the granted lock, and the lock is released only by a healthy machine.
/// - With the strategy `cluster`, only a rollout installs a release from the source.
/// - A machine that is unhealthy already begins no trial boot under the lock.
/// - A version that failed or was rolled back is installed again only on an operator's order.
///
/// Imports: `BootSlots`, `Patches`, `ReleaseBundle` (for versions), `Omaha`, `Wire`, `Base`. Never:
/// files, clocks, the store.
package import Base
package import ClusterModel

/// The settings of update.conf that decisions depend on.
package struct UpdatePolicy: Equatable, Sendable {
    /// What follows the download of a release from the source.
    package enum Strategy: String, CaseIterable, Sendable {
        case cluster
        case reboot
        case off
    }

    package var hasSource = false
    package var strategy = Strategy.cluster
    /// Empty if any time will do.
    package var windows: [MaintenanceWindow] = []
    package var checkInterval = Instant.Span.seconds(45 * 60)
    /// Between two comparisons of the cluster's release with Debian's archive.
    package var patchInterval = Instant.Span.seconds(86_400)
    package var bootDeadline = Instant.Span.seconds(5 * 60)
    /// As in `RebootRecord`.
    package var drainSeconds: UInt32 = 0

    package init() {}
}
