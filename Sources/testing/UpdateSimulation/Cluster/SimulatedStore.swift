internal import Base
internal import ClusterModel
internal import RolloutEngine
internal import Wire

/// The store's keys, as the controller and the machines read them.
extension World {
    func write(_ operations: [Operation]) {
        for operation in operations {
            var value: [UInt8]?
            if case .put(let put)? = operation.operation { value = put.value }
            guard operation.key.starts(with: SystemKeys.changeRequests) else {
                cluster.apply(operation.key, value)
                continue
            }
            let name = operation.key.dropFirst(SystemKeys.changeRequests.count)
            inputs.requests[String(decoding: name, as: UTF8.self)] = value.flatMap(
                ChangeRequest.init)
        }
    }

    /// What `StoreSurvey` would find. The first member that votes is the leader.
    var storeReport: StoreReport {
        let leader = UInt64((members.firstIndex { machine($0).votes } ?? -1) + 1)
        return StoreReport(
            members.enumerated().map { index, name in
                var status = StatusResponse(
                    header: ResponseHeader(clusterID: clusterID), name: name)
                let id = UInt64(index + 1)
                (status.role, status.leaderID) = (id == leader ? .leader : .follower, leader)
                let machine = machine(name)
                var member = StoreReport.Member(
                    id: id, name: name,
                    response: machine.isHealthy && machine.isOnline
                        ? .status(status, at: name) : .unreachable("connection refused"))
                member.peerAddress = "\(name):2380"
                member.isStalled = machine.isStalled && rolloutBug != .stalledMemberCounts
                return member
            })
    }

    /// The records of rollouts and their locks. Machines write their own again after a restore.
    struct Backup {
        fileprivate var cluster: ClusterView
        fileprivate var requests: [String: ChangeRequest]
    }

    var backup: Backup { Backup(cluster: cluster, requests: inputs.requests) }

    func restore(_ backup: Backup) {
        for kind in RolloutKind.allCases { cluster[kind] = backup.cluster[kind] }
        (cluster.rebootLocks, inputs.requests) = (backup.cluster.rebootLocks, backup.requests)
        cluster.patches.record = backup.cluster.patches.record
        (cluster.patches.job, patchJob) = (nil, nil)
        clusterID += 1
        scheduler = nil
        report.restores += 1
    }
}
