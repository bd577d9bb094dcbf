internal import Base
package import ClusterModel
package import Wire

/// The cloud-configs that belong to the cluster, and so also to the machines that come later.
extension ClusterConfig {
    /// So many of one selector are kept, for rollbacks.
    private static let kept = 10

    package static func textKey(_ id: UInt64) -> [UInt8] {
        SystemKeys.clusterConfigTexts + Hex.id(id).utf8
    }

    /// What becomes of the list when a rollout has reached all of its machines.
    fileprivate static func list(_ configs: [ClusterConfig], after change: ConfigChange)
        -> [ClusterConfig]
    {
        var list = configs
        let same = list.indices.filter { list[$0].selector == change.selector }
        if change.rollback {
            if let last = same.last { list.remove(at: last) }
        } else if change.textID != 0 {
            if same.count >= kept { list.remove(at: same[0]) }
            list.append(
                ClusterConfig(
                    selector: change.selector, role: change.role, digest: change.digest,
                    textID: change.textID, source: change.source))
        }
        return list
    }
}

extension [ClusterConfig] {
    /// The one that a machine is to have.
    package func wanted(by machine: String, labels: [MachineLabel], isMember: Bool)
        -> ClusterConfig?
    {
        last { config in
            ["", isMember ? "member" : "worker"].contains(config.role)
                && (try? MachineSelector(config.selector))?.selects(machine, labels: labels) == true
        }
    }
}

extension ClusterConfig {
    /// The one that an online machine lacks, with these labels of the operator.
    package static func missing(on machine: String, marked mark: MachineMark?, in view: ClusterView)
        -> ClusterConfig?
    {
        guard let record = view.machines[machine], let status = view.provisioning[machine] else {
            return nil
        }
        let wanted = view.clusterConfigs.wanted(
            by: machine, labels: record.labels(marked: mark), isMember: record.takesProjectCalls)
        return wanted?.digest == status.digest ? nil : wanted
    }

    /// What goes with storing `next` as the rollout of a cloud-config.
    package static func writes(with next: ReleaseRollout, in view: ClusterView) -> [Operation] {
        guard let old = view.configRollout, let change = old.config, !old.hasEnded,
            old.id != next.id || next.hasEnded
        else { return [] }
        let isDone = old.id == next.id && next.phase == .finished && !next.rollingBack
        let before = view.clusterConfigs
        let after = isDone ? list(before, after: change) : before
        let unused = (before.map(\.textID) + [change.textID]).filter { id in
            id != 0 && !after.contains { $0.textID == id }
        }
        let record = Operation.put(
            SystemKeys.clusterConfigs, ClusterConfigs(configs: after).encoded)
        return (after == before ? [] : [record]) + unused.map { .delete(textKey($0)) }
    }
}
