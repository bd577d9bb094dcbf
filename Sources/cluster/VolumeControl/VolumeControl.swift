/// Decides how volumes move, which machine keeps their standby copy, and when that takes over.
///
/// - `VolumeRequest` turns an operator's command into a record, or refuses it.
/// - `VolumeController` runs on the leading scheduler. Each of its steps is one transaction:
///   `OperationSteps` advances the operations, `CopyUpkeep` sets aside and deletes copies,
///   `AutomaticOperations` starts what nobody has to ask for, and `TaskLists` tells the machines.
/// - `AutomaticPromotion` says whether a standby copy takes over, by the units' `Downtime`.
/// - `LossUpkeep` records lost data, until `VolumePruning` accepts that.
///   `MachineNotes` carries those records over a restore of the store.
/// - `OneOffUpkeep` deletes the records that `martlet compose run` leaves.
/// - `VolumeCreation` and `VolumeRemoval` plan the beginning and the end of a volume without units.
///   `VolumeTrash` has the scripts that delete a project's volumes, and `VolumeExport` chooses a copy to read.
/// - `VolumeWorker` runs on each machine, and orders its tasks. `StandbyImages` orders its pulls.
/// - `ProjectShare` says which volumes a project's deployer may have moved, read or replaced.
/// - `VolumeTargets` says which machines can take a volume.
///
/// Invariants:
/// - A volume has one current copy at all times, which its `VolumeRecord`s name.
/// - A move changes them only after the units have left the source, and the target has verified and
///   installed what the source had then. A new leader repeats that part.
/// - An older copy becomes current only by an operator's request, or by `promote=` in `Standby=`.
/// - Data that was ever current is deleted only by an operator, or once its successor is healthy.
/// - A planned switch that breaks its units is undone by a second move, which loses no write.
/// - A restored store continues nothing. Its records follow the disks (`GenerationUpkeep`), and
///   nothing is copied from a volume that is in doubt or has vanished.
///
/// Imports: `Problems`, `Readiness`, `Records`, `Placement`, `ClusterModel`, `Volumes`, `UnitFiles`, `Wire`, `Base`.
/// Never: the store, files, clocks.
package import Base
package import ClusterModel
package import Volumes
package import Wire

package struct VolumeController {
    package struct Context {
        let now: Instant
        /// Nanoseconds since 1970.
        let time: UInt64
        let leadership: Compare
        let cluster: UInt64
        let secret: () -> [UInt8]

        /// `secret` returns new random bytes each time.
        package init(
            now: Instant, time: UInt64, leadership: Compare, cluster: UInt64,
            secret: @escaping () -> [UInt8]
        ) {
            (self.now, self.time, self.leadership) = (now, time, leadership)
            (self.cluster, self.secret) = (cluster, secret)
        }
    }

    package struct Step {
        package let transaction: TxnRequest
        /// The operations whose phase it changes.
        package let operations: [VolumeOperation]
    }

    private var timers = ConditionTimers()
    private var downtimes: [String: Downtime] = [:]
    private var lastStep = Instant.zero
    private var groups: [VolumeGroup] = []
    /// What `groups` was made from.
    private var basis: (records: [VolumeRecord]?, units: [String: DesiredUnitRecord]) = (nil, [:])

    package init() {}

    /// Call it after each change of the records, and once a second.
    package mutating func step(_ view: ClusterView, _ work: VolumeWork, _ context: Context) -> Step?
    {
        if context.now.since(exchange(&lastStep, with: context.now)) > Limits.gap {
            timers = ConditionTimers()
        }
        if basis.records != view.volumes || basis.units != view.desiredStates {
            groups = view.volumeGroups
        }
        basis = (view.volumes, view.desiredStates)
        let draft = Draft(view, groups, work, timers, context)
        let generations = GenerationUpkeep(draft)
        draft.unrecalled = MachineNotes(draft: draft).recall()
        LossUpkeep(draft: draft).run()
        CopyUpkeep(draft: draft).run()
        OperationSteps(draft: draft).run()
        AutomaticOperations(draft: draft).run(&downtimes)
        generations.run()
        OneOffUpkeep(draft: draft).run()
        TaskLists(draft: draft).write()
        timers = draft.timers.next
        return draft.finish()
    }
}

/// The machines' tasks and their reports, by machine.
package struct VolumeWork: Equatable, Sendable {
    private(set) var tasks: [String: VolumeTasks] = [:]
    private(set) var revisions: [String: Int64] = [:]
    private var reports: [String: VolumeTaskReports] = [:]

    package init() {}

    /// `value` is nil for a deleted key.
    package mutating func apply(_ pair: KeyValue, _ value: [UInt8]?) {
        let machine = String(decoding: pair.key.split(separator: 0x2F).last ?? [], as: UTF8.self)
        if pair.key.starts(with: SystemKeys.volumeTasks) {
            tasks[machine] = VolumeTasks(stored: value)
            revisions[machine] = value == nil ? nil : pair.modRevision
        } else if pair.key.starts(with: SystemKeys.volumeReports) {
            reports[machine] = VolumeTaskReports(stored: value)
        }
    }

    func hasAnnouncedReboot(_ machine: String) -> Bool { reports[machine]?.rebooting == true }

    /// Why the copy's machine lacks an image of its units; empty if it reports no failure.
    func imageFailure(for copy: VolumeCopy) -> String {
        let missing = reports[copy.machine]?.missingImages.first {
            copy.contents.units.contains($0.unit)
        }
        return missing.map {
            String("cannot pull '\($0.image)': \($0.failure)".prefix(Limits.reason))
        } ?? ""
    }

    func report(_ task: String, by machine: String) -> VolumeTaskReport? {
        reports[machine]?.reports.first { $0.name == task }
    }
}

extension ClusterView {
    package var volumeGroups: [VolumeGroup] {
        guard let volumes, !volumes.isEmpty else { return [] }
        return VolumeGroup.all(volumes, files: desiredStates.mapValues(\.text))
    }
}
