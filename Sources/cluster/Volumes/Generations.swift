package import UnitFiles
package import Wire

/// How a generation passes from a record to an assignment; see `VolumeRecord` in proto/scheduler.proto.
extension VolumeRecord {
    /// It follows the clock, so that it also outranks the copies of machines that have not reported.
    /// `time` is in nanoseconds since 1970.
    package func nextGeneration(at time: UInt64, _ machines: [String: MachineRecord]) -> UInt64 {
        let stamps = machines.values.compactMap { $0.ledger?.stamp(of: volume)?.generation }
        return max(min(max(generation, stamps.max() ?? 0), .max - 1) + 1, time / 1_000_000)
    }

    package mutating func confirm(generation: UInt64, in cluster: UInt64) {
        (self.generation, self.cluster) = (generation, cluster)
        (doubt, bestMachine, chosen) = ("", "", false)
    }

    package func isRestored(in cluster: UInt64) -> Bool { ![0, cluster].contains(self.cluster) }

    package func isInDoubt(in cluster: UInt64) -> Bool { isRestored(in: cluster) || !doubt.isEmpty }

    /// Whether its machine has had the volume in this generation, and no longer finds it.
    package func hasVanished(_ machines: [String: MachineRecord]) -> Bool {
        guard !abandoned, !chosen, generation != 0, machines.has(machine, id: machineID),
            let stamp = machines[machine]?.ledger?.stamp(of: volume)
        else { return false }
        return stamp.wasFound && !stamp.exists
            && (stamp.tenure == .arrived ? stamp.copy == copy : stamp.generation >= generation)
    }

    /// The volume alone, with this unit.
    package var data: VolumeSet {
        VolumeSet(
            namespace: namespace, volumes: volume.flatMap { VolumeName($0) }.map { [$0] } ?? [],
            units: [unit])
    }
}

extension VolumeGrant {
    /// Those of an assignment. `records` are all that its unit has.
    package static func all(
        on machine: String, _ records: [VolumeRecord], _ transfers: VolumeTransfers
    ) -> [VolumeGrant] {
        records.filter { $0.machine == machine && $0.cluster != 0 }.map { record in
            let isReplaced =
                record.abandoned && records.contains { !$0.abandoned && $0.volume == record.volume }
            let isValid = record.doubt.isEmpty && !record.chosen && !isReplaced
            return VolumeGrant(
                name: record.name, kind: record.kind, generation: record.generation,
                cluster: isValid ? record.cluster : 0,
                followers: transfers.followers(of: record.data).filter { $0 != machine },
                copy: record.copy)
        }.sorted { ($0.name, $0.kind.rawValue) < ($1.name, $1.kind.rawValue) }
    }

    var volume: UnitVolume? { kind.volume(name) }
}

extension VolumeTransfers {
    /// The machines that have or are getting a copy which could take over; sorted.
    package func followers(of data: VolumeSet) -> [String] {
        // A lost machine has to return before its diverged copy can be promoted.
        let kept = copies(of: data).filter { $0.role != .diverged || $0.place != .inPlace }
        let sent = operations(on: data).filter { $0.phase == .copying || $0.holdsUnits }
        return Set(kept.map(\.machine) + sent.map(\.target)).sorted()
    }
}

extension MachineRecord {
    /// Whether a unit would find the volume there.
    package func hasInPlace(_ volume: UnitVolume?) -> Bool {
        ledger?.stamp(of: volume)?.exists
            ?? (inventory?.volumes.contains { $0.volume == volume } == true)
    }
}

extension VolumeGroup {
    /// Those of its vanished volumes that a unit's file still names.
    package func vanished(_ machines: [String: MachineRecord]) -> [VolumeRecord] {
        records.filter { record in
            guard record.hasVanished(machines), let unit = try? UnitName(record.unit) else {
                return false
            }
            return specs[record.unit]?.volumes.contains { $0.resolved(for: unit) == record.volume }
                == true
        }
    }

    /// Why a copy of what its machine has must not replace any other.
    package func copyObstacle(_ machines: [String: MachineRecord]) -> String? {
        if let record = records.first(where: { !$0.doubt.isEmpty }) {
            return "the store was restored, and \(record.doubt)"
        }
        return vanished(machines).first?.volume.map { "the \($0) does not exist on '\(machine)'" }
    }
}
