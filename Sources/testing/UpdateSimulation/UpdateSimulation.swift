/// Runs updates on simulated machines whose power fails at random steps.
///
/// The decisions are those that ship: `UpdateAgent`, `SlotWriter`, `SlotTable`, `BootGate`,
/// `LoaderUpdate`, `RolloutController` and the scheduler's `RebootLocks`. The models are the disk,
/// which tears and forgets what was not synced, systemd-boot, the source and the store.
///
/// Checked at every step or boot:
/// - The boot loader and every entry's content are intact, and one entry is confirmed.
/// - The running slot is not written, and saved progress is never ahead of the disk.
/// - A release that failed is not installed again without an order.
/// - In a cluster, no reboot is begun that costs the quorum, or while another machine has the lock.
/// - When the faults end, so does the update.
///
/// Imports: `UpdateEngine`, `BootSlots`, `Placement`, `Wire`, `Base`. Never: files, clocks.
package enum UpdateSimulation {
    package enum Scenario: String, CaseIterable, Sendable {
        /// One machine follows a source through several releases.
        case machine
        /// A rollout through three members and two workers.
        case rollout
    }

    package struct Report: Equatable, Sendable {
        package var powerCuts = 0
        package var confirmations = 0
        package var fallbacks = 0
        package var resumedInstallations = 0
        package var violation: String?

        package init() {}
    }

    package static func run(_ scenario: Scenario, seed: UInt64, bug: PlantedBug? = nil) -> Report {
        let world = World(scenario, seed: seed, bug: bug)
        world.run()
        return world.report
    }
}
