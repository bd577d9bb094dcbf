internal import Base
package import ClusterModel
package import Wire

/// Moves a rollout on. The machines' agents act on its `current` and report in their records.
package struct RolloutController {
    private let cluster: ClusterView
    private var rollout: ReleaseRollout

    /// The rollout's next state; nil if it stays as it is. `time` is in seconds since 1970.
    package static func advance(_ cluster: ClusterView, at time: UInt64) -> ReleaseRollout? {
        guard let rollout = cluster.activeRollout else { return nil }
        var controller = RolloutController(cluster: cluster, rollout: rollout)
        controller.turnBackAfterFailedBoot()
        if rollout.phase == .running { controller.proceed(at: time) }
        return controller.rollout == rollout ? nil : controller.rollout
    }

    private func failure(of machine: String) -> UpdateFailure? {
        cluster.updateRecords[machine]?.failure.flatMap { $0.attempt == rollout.attempt ? $0 : nil }
    }

    /// The failed machine stays the current one until it is healthy again.
    private mutating func turnBackAfterFailedBoot() {
        guard !rollout.rollingBack else { return }
        for machine in rollout.machines.map(\.name) {
            guard let failure = failure(of: machine), failure.booted else { continue }
            (rollout.rollingBack, rollout.current) = (true, machine)
            rollout.cause = "version \(rollout.version) failed on '\(machine)': \(failure.reason)"
        }
    }

    private mutating func proceed(at time: UInt64) {
        if let reason = haltReason(at: time) {
            (rollout.phase, rollout.halt) = (.halted, reason)
            return
        }
        guard rollout.current.isEmpty || mayLeave(rollout.current) else { return }
        let remaining = rollout.remaining(in: cluster)
        rollout.current = remaining.first(where: cluster.isAvailable) ?? ""
        if remaining.isEmpty { rollout.phase = .finished }
    }

    private func haltReason(at time: UInt64) -> String? {
        if let failure = failure(of: rollout.current), !failure.booted {
            return "'\(rollout.current)' failed: \(failure.reason)"
        }
        for (name, lock) in cluster.rebootLocks.sorted(by: { $0.key < $1.key }) {
            let isOnline = cluster.machines[name] != nil
            let start = max(max(lock.granted, lock.asked) / 1_000_000_000, rollout.since)
            guard lock.granted != 0 || !isOnline, time >= start + UInt64(rollout.rebootSeconds)
            else { continue }
            return "'\(name)' has held the reboot lock for over \(rollout.rebootSeconds) s, and "
                + (isOnline
                    ? "is \(cluster.updateRecords[name]?.progress ?? "not reporting")"
                    : "is offline")
        }
        return nil
    }

    /// Whether the machine is done, or on hold and untouched, or was removed from the cluster.
    private func mayLeave(_ machine: String) -> Bool {
        guard let record = cluster.updateRecords[machine] else { return true }
        guard cluster.rebootLocks[machine] == nil, record.confirmed, record.staged.isEmpty else {
            return false
        }
        // An offline machine may have installed the release and gone down before it reported that.
        return rollout.isDone(record) || (cluster.machines[machine] != nil && !record.hold.isEmpty)
    }
}
