internal import UnitFiles
internal import Volumes
package import Wire

extension VolumeRequest {
    /// The volume whose archive in a backup of `data` has the named one. State directories may be nested.
    package func archived(in data: VolumeSet) -> VolumeName {
        data.outermostVolumes.first { $0.volume.overlaps(volume.volume) } ?? volume
    }

    /// The volumes that a restore takes from a backup of `data`. The units of a lost machine need them all.
    package func restored(from data: VolumeSet, all: Bool) -> [VolumeName] {
        data.volumes.filter { all || !isOnline || $0.volume.overlaps(archived(in: data).volume) }
    }
}
