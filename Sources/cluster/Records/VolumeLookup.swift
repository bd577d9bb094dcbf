package import ClusterModel
package import UnitFiles
package import Volumes
package import Wire

/// Where volumes are, and how clients change their records.
extension ClusterView {
    /// Whether a unit of the namespace that names this volume would find it.
    package func hasVolume(_ volume: UnitVolume, in namespace: String) -> Bool {
        (volumes ?? []).contains {
            $0.volume == volume && !$0.abandoned && ($0.namespace == namespace || $0.isUnclaimed)
        } || !machines(withUnrecorded: volume).isEmpty
    }

    /// Those that have found it on their disks, and for which no record accounts.
    package func machines(withUnrecorded volume: UnitVolume) -> [String] {
        let recorded = (volumes ?? []).filter { $0.volume == volume }.map(\.machine)
        return machines.keys.sorted().filter { !recorded.contains($0) && reports(volume, on: $0) }
    }

    package func reports(_ volume: UnitVolume, on machine: String) -> Bool {
        machines[machine]?.inventory?.volumes.contains { $0.volume == volume } ?? false
    }

    /// It fails if the record has changed since this view was read.
    package func write(_ record: some VolumeSetRecord) -> GuardedWrite {
        writeVolumeKey(record.key, record.encoded)
    }

    package func writeVolumeKey(_ key: [UInt8], _ value: [UInt8]?) -> GuardedWrite {
        GuardedWrite(key: key, revision: volumeRevisions[key] ?? 0, operation: .write(key, value))
    }

    /// The writes that end the problems of these losses.
    package func accepting(_ losses: [VolumeLoss]) -> [GuardedWrite] {
        losses.filter { !$0.accepted }.map {
            var loss = $0
            loss.accepted = true
            return write(loss)
        }
    }
}
