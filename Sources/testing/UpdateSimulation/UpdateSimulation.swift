/// Runs updates on simulated machines whose power fails at random steps.
///
/// The decisions are those that ship: `UpdateAgent`, `SlotWriter`, `SlotTable`, `BootGate`,
/// `LoaderUpdate`, `Patches`, all of `RolloutEngine` with the health rule, and the scheduler's `Controller`. The
/// models are the disk, which tears and forgets what was not synced, systemd-boot, GRUB, the source, the
/// store, and in `Cluster/` the applications, provisioning and the operator.
///
/// Checked at every step or boot:
/// - The boot loader and every entry's content are intact, and one entry is confirmed.
/// - The running slot is not written, and saved progress is never ahead of the disk.
/// - A release gets three tries. By its seed, a single machine boots by UEFI, by BIOS, or by either.
/// - A release that failed is not installed again without an order.
/// - In a cluster, no change is begun that costs the quorum or a service's minimum, or while a machine
///   of another wave has the lock.
/// - No rollout is complete while an application that worked is broken, a change that breaks every
///   machine reaches only the first canary, and a good one is not rolled back without a fault.
/// - A running rollout says what it waits for. When the faults end, so does the update.
///
/// Imports: `UpdateEngine`, `BootSlots`, `RolloutEngine`, `ClusterModel`, `Placement`, `Records`,
/// `UnitFiles`, `Wire`, `Base`. Never: files, clocks.
package enum UpdateSimulation {
    package enum Scenario: String, CaseIterable, Sendable {
        /// One machine follows a source through several releases.
        case machine
        /// Rollouts of a release, a cloud-config or both, through three members and some workers.
        case rollout
        /// Such a cluster, or one machine with applications, follows a source through a release that
        /// may be bad, and then a good one.
        case automatic
        /// The same without a source: the cluster builds those releases from an archive.
        case patches

        var isAutomatic: Bool { self == .automatic || self == .patches }
    }

    package struct Report: Equatable, Sendable {
        package var powerCuts = 0
        package var confirmations = 0
        package var fallbacks = 0
        package var triesByBIOS = 0
        package var resumedInstallations = 0
        package var completions = 0
        package var rollbacks = 0
        package var halts = 0
        package var restores = 0
        package var builds = 0
        /// Of the longest rollout: as it was planned, and as it ran.
        package var plannedWaves = 0
        package var waves = 0
        /// The instances of the web tier, and how often one has started on a machine since the rollouts began.
        package var units = 0
        package var unitStarts = 0
        package var seconds: UInt64 = 0
        package var violation: String?

        package init() {}
    }

    package struct Options: Sendable {
        package var bug: PlantedBug?
        package var rolloutBug: RolloutBug?
        /// Of a rollout; nil for 5 to 12, or for 1, 5 or 6 with automatic updates.
        package var machines: Int?
        /// A good release is rolled out without any fault.
        package var isCalm: Bool

        package init(
            bug: PlantedBug? = nil, rolloutBug: RolloutBug? = nil, machines: Int? = nil,
            isCalm: Bool = false
        ) {
            (self.bug, self.rolloutBug, self.machines, self.isCalm) = (
                bug, rolloutBug, machines, isCalm
            )
        }
    }

    /// `trace` gets a line whenever a rollout or a machine does something else.
    package static func run(
        _ scenario: Scenario, seed: UInt64, _ options: Options = Options(),
        trace: ((String) -> Void)? = nil
    ) -> Report {
        let world = World(scenario, seed: seed, options)
        world.run(trace: trace)
        return world.report
    }
}
