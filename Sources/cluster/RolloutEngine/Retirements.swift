internal import ClusterModel
internal import VolumeControl
internal import Volumes
internal import Wire

extension RolloutController {
    /// A machine whose volumes are still leaving it, for a retirement or a drain. A reboot of that
    /// machine, or of one that receives them, would interrupt the moves.
    var emptyingMachine: String? {
        cluster.marks.keys.sorted().first { name in
            guard cluster.isEmptying(name), cluster.machines[name] != nil else { return false }
            let volumes = MachineVolumes(on: name, cluster)
            let failures = volumes.failures
            return cluster.volumeTransfers.operations.contains {
                $0.kind == .move && $0.source == name && !$0.isOver
            }
                || volumes.groups.contains { group in
                    !group.data.volumes.isEmpty && group.isOnline(cluster.machines)
                        && !failures.contains { $0.contents.isRelated(to: group.data) }
                }
        }
    }
}
