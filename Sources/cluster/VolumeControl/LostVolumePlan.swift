package import ClusterModel
internal import Volumes
package import Wire

/// Chooses a backup for each group of volumes of which no machine has a copy. A greater backup is newer.
package struct LostVolumePlan<Backup: Comparable> {
    package private(set) var restores: [(data: VolumeSet, machine: String, backup: Backup)] = []
    /// Why volumes that should have backups stay lost.
    package private(set) var failures: [String] = []
    package private(set) var warnings: [String] = []

    /// `backup` returns the one that a restore of that volume alone would use.
    package init(_ view: ClusterView, backup: (VolumeRequest) -> Backup?) {
        for group in view.volumeGroups
        where !group.isOnline(view.machines) && !group.data.volumes.isEmpty {
            let requests = group.data.volumes.map { VolumeRequest(group, $0, in: view) }
            if let machine = requests.compactMap(\.machineWithCopy).first {
                skip(
                    group,
                    "is not restored, because '\(machine)' has a copy that may be newer. See 'martlet volume list' and 'martlet volume promote'"
                )
            } else if let newest = requests.compactMap(backup).max() {
                restores.append((group.data, group.machine, newest))
                if let warning = requests[0].fencingWarning { warnings.append(warning) }
            } else {
                skip(group, "has no backup")
            }
        }
    }

    private mutating func skip(_ group: VolumeGroup, _ reason: String) {
        let message = "\(group.data.names) was on '\(group.machine)', and \(reason)"
        if group.wantsBackups(hasTarget: true) {
            failures.append(message)
        } else {
            warnings.append("warning: \(message)")
        }
    }
}
