package import ClusterModel
internal import UnitFiles
internal import Volumes
internal import Wire

/// What an operator must know about units with volumes before the store is replaced.
package struct RecoveryNotice {
    package private(set) var lines = [
        "Volumes are not taken back: each unit stays with the newest copy on any disk. It does not "
            + "start while a machine that may have a newer one is missing. A volume that no disk has "
            + "returns from its own backup, which may be older than the store's."
    ]

    /// `view` is that of the store which is replaced; nil if it cannot be read.
    package init(_ view: ClusterView?) {
        guard let view else { return }
        for group in view.volumeGroups where group.isOnline(view.machines) {
            let missing = view.volumeTransfers.followers(of: group.data).first {
                view.machines[$0] == nil
            }
            let sequel =
                missing.map {
                    "It then waits until '\($0)', which has another copy, returns, or until you choose one; see 'martlet health'."
                } ?? "It starts again on the same data."
            for unit in view.runningUnits(of: group) where group.specs[unit]?.isExclusive == true {
                lines.append(
                    "'\(unit)' stops on '\(group.machine)' for about a minute, because it cannot renew its lock. \(sequel)"
                )
            }
        }
    }
}
