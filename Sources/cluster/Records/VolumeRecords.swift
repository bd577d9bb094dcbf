package import Placement
internal import UnitFiles
internal import Volumes
package import Wire

extension VolumeBinding {
    /// Nil for an invalid unit name, or for a kind of volume that this version does not know.
    package init?(_ record: VolumeRecord) {
        guard let unit = try? UnitName(record.unit), let volume = record.volume else { return nil }
        self.init(
            unit, volume, on: record.machine, machineID: record.machineID,
            isAbandoned: record.abandoned)
    }

    package var record: VolumeRecord {
        VolumeRecord(
            name: volume.name, kind: VolumeKind(volume.kind),
            namespace: String(unit.namespace ?? ""), unit: unit.description, machine: machine,
            machineID: machineID, abandoned: isAbandoned)
    }
}
