package import Placement
internal import UnitFiles
package import Volumes
package import Wire

extension VolumeBinding {
    /// Nil for an invalid unit name, or for a kind of volume that this version does not know.
    package init?(_ record: VolumeRecord) {
        guard let unit = try? UnitName(record.unit), let volume = record.volume else { return nil }
        self.init(
            unit, volume, on: record.machine, machineID: record.machineID,
            isAbandoned: record.abandoned)
        (movingTo, resumes) = (record.movingTo, record.resumes)
        isPlaceholder = record.isPlaceholder
    }

    package var record: VolumeRecord {
        VolumeRecord(
            name: volume.name, kind: VolumeKind(volume.kind),
            namespace: String(unit.namespace ?? ""), unit: unit.description, machine: machine,
            machineID: machineID, abandoned: isAbandoned, movingTo: movingTo, resumes: resumes)
    }
}

extension VolumeTransfers {
    /// A machine reboots after its volumes have switched to their standby copies, and not amid a move.
    package var rebootWaits: [RebootLocks.VolumeWait] {
        let moves = operations.filter { !$0.isOver && $0.kind != .replicate }.flatMap { operation in
            [operation.source, operation.target].map {
                RebootLocks.VolumeWait(
                    on: $0, "moving \(operation.contents.names) to '\(operation.target)'",
                    outlastsDeadline: operation.isSwitching)
            }
        }
        return moves
            + copies.filter { $0.role == .standby }.map {
                .init(
                    on: $0.source, "moving \($0.contents.names) to '\($0.machine)'",
                    tried: $0.reboot)
            }
    }

    /// A machine does not reboot if its units have failed on their standby copy.
    package var rebootCancellations: [RebootLocks.Cancellation] {
        operations.compactMap { operation in
            guard let planned = operation.plannedSwitch, let reason = operation.switchFailure else {
                return nil
            }
            return .init(on: operation.target, asked: planned.asked, reason)
        }
    }
}

extension VolumeOperation {
    /// From when a planned switch stops its units, it needs both machines for the way back.
    fileprivate var isSwitching: Bool {
        plannedSwitch.map { $0.goesBack || holdsUnits || phase == .starting } ?? false
    }
}
