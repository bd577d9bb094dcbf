internal import ClusterModel
package import Placement
internal import UnitFiles
package import Volumes
package import Wire

/// Adds generations to the bindings and the assignments that placement decides.
package struct GrantTable {
    /// The store's ID. Nothing is added while it is unknown.
    package var cluster: UInt64?
    private var byUnit: [String: [VolumeRecord]] = [:]

    package init() {}

    /// Takes a record of the store, and returns what placement is to know of it.
    package mutating func set(_ record: VolumeRecord, isStored: Bool) -> VolumeBinding? {
        let others = (byUnit[record.unit] ?? []).filter { $0.key != record.key }
        byUnit[record.unit] = isStored ? others + [record] : others.isEmpty ? nil : others
        var binding = VolumeBinding(record)
        guard let cluster else { return binding }
        binding?.isInDoubt = record.isInDoubt(in: cluster)
        if record.isRestored(in: cluster) { binding?.movingTo = "" }
        return binding
    }

    package func grants(of unit: String, on machine: String, _ transfers: VolumeTransfers)
        -> [VolumeGrant]
    {
        byUnit[unit].map { VolumeGrant.all(on: machine, $0, transfers) } ?? []
    }

    /// The record to write. Only the first binding to a copy begins a generation.
    package mutating func record(
        for binding: VolumeBinding, at time: UInt64, _ machines: [String: MachineRecord]
    ) -> VolumeRecord {
        var record = binding.record
        guard let cluster else { return record }
        let known = byUnit.values.joined().filter { $0.volume == record.volume }
        let same = known.filter {
            !$0.abandoned && $0.machine == record.machine
                && ($0.machineID == record.machineID
                    || [$0.machineID, record.machineID].contains(""))
        }
        if let old = same.max(by: { ($0.generation, $0.unit) < ($1.generation, $1.unit) }) {
            (record.generation, record.cluster, record.copy) = (
                old.generation, old.cluster, old.copy
            )
            (record.doubt, record.bestMachine, record.chosen) = (
                old.doubt, old.bestMachine, old.chosen
            )
        } else {
            record.generation = known.map(\.generation).max() ?? 0
            record.confirm(generation: record.nextGeneration(at: time, machines), in: cluster)
        }
        _ = set(record, isStored: true)
        return record
    }
}
